package parallel

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

func TestMapKeepsTheOrderAndTheLimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		start := time.Now()
		ends := Map([]int{5, 1, 2, 1}, 2, func(seconds int) float64 {
			<-time.After(time.Duration(seconds) * time.Second)
			return time.Since(start).Seconds()
		})
		if want := []float64{5, 1, 3, 4}; !slices.Equal(ends, want) {
			t.Errorf("the calls ended after %v seconds, want %v", ends, want)
		}
	})
}
