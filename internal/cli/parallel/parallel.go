// Package parallel runs a bounded number of calls at a time.
package parallel

import "sync"

// Map returns the result of f for each item, in the order of the items. It starts the calls in that order, and
// runs at most limit of them at a time. The limit must be positive.
func Map[In, Out any](items []In, limit int, f func(In) Out) []Out {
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
