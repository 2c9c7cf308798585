package slice

import (
	"slices"
	"testing"
)

func TestFilterLeavesItsInputUnchanged(t *testing.T) {
	in := []int{1, 2, 3}
	got := Filter(in, func(n int) bool { return n != 2 })
	if !slices.Equal(got, []int{1, 3}) || !slices.Equal(in, []int{1, 2, 3}) {
		t.Errorf("got %v, and the input is now %v", got, in)
	}
}

func TestEmptyResults(t *testing.T) {
	none := func(int) bool { return false }
	if Filter([]int{1}, none) == nil {
		t.Error("Filter returned nil, which JSON prints as null")
	}
	if Where([]int{1}, none) != nil {
		t.Error("Where returned a list, which JSON prints as []")
	}
}
