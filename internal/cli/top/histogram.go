package top

import (
	"cmp"
	"math"
	"slices"

	"aether.io/aether/internal/process/inspect"
)

// histogram counts requests by latency.
type histogram map[inspect.Range]uint64

func (h histogram) add(buckets []inspect.Bucket) {
	for _, b := range buckets {
		h[b.Range] += b.Count
	}
}

// buckets returns the buckets that are not empty, in ascending order.
func (h histogram) buckets() []inspect.Bucket {
	var out []inspect.Bucket
	for r, count := range h {
		if count > 0 {
			out = append(out, inspect.Bucket{Range: r, Count: count})
		}
	}
	slices.SortFunc(out, func(a, b inspect.Bucket) int { return cmp.Or(cmp.Compare(a.To, b.To), cmp.Compare(a.From, b.From)) })
	return out
}

// quantile returns a latency in milliseconds, interpolated within its bucket, or nil without requests.
func (h histogram) quantile(q float64) *float64 {
	buckets := h.buckets()
	var rank float64
	for _, b := range buckets {
		rank += float64(b.Count)
	}
	rank *= q
	for _, b := range buckets {
		count := float64(b.Count)
		if rank <= count {
			return new(math.Round(float64(b.From)+(float64(b.To)-float64(b.From))*rank/count) / 1000)
		}
		rank -= count
	}
	return nil
}
