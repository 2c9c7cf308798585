// Package slice has the operations on slices that aetherctl needs and the standard library lacks.
package slice

import (
	"slices"
	"sync"
)

// Filter returns a new slice with the items for which keep is true. The result is nil only if items is nil.
func Filter[T any](items []T, keep func(T) bool) []T {
	return slices.DeleteFunc(slices.Clone(items), func(item T) bool { return !keep(item) })
}

// ParallelMap returns the result of f for each item, in the order of the items. It starts the calls in that order, and
// runs at most limit of them at a time. The limit must be positive.
func ParallelMap[In, Out any](items []In, limit int, f func(In) Out) []Out {
	out := make([]Out, len(items))
	slots := make(chan struct{}, limit)
	var calls sync.WaitGroup
	for n, item := range items {
		slots <- struct{}{}
		calls.Go(func() {
			defer func() { <-slots }()
			out[n] = f(item)
		})
	}
	calls.Wait()
	return out
}
