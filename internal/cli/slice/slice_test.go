package slice

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

func TestFilterLeavesItsInputUnchanged(t *testing.T) {
	in := []int{1, 2, 3}
	got := Filter(in, func(n int) bool { return n != 2 })
	if !slices.Equal(got, []int{1, 3}) || !slices.Equal(in, []int{1, 2, 3}) {
		t.Errorf("got %v, and the input is now %v", got, in)
	}
}

func TestParallelMapKeepsTheOrderAndTheLimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		start := time.Now()
		ends := ParallelMap([]int{5, 1, 2, 1}, 2, func(seconds int) float64 {
			<-time.After(time.Duration(seconds) * time.Second)
			return time.Since(start).Seconds()
		})
		if want := []float64{5, 1, 3, 4}; !slices.Equal(ends, want) {
			t.Errorf("the calls ended after %v seconds, want %v", ends, want)
		}
	})
}
