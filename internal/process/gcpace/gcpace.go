// Package gcpace sets the garbage collector's target percentage (GOGC) for programs whose heap is mostly
// long-lived configuration. For such a heap, collecting more often costs less than letting the heap double.
package gcpace

import (
	"context"
	"runtime/debug"
	"runtime/metrics"
	"time"
)

const (
	// heapBudget is the heap size, in bytes, at which the percentage starts to fall toward minPercent. It is
	// a little under half of the controller's default memory limit.
	heapBudget = 448 << 20
	minPercent = 20
)

// phase holds the settings for one part of a program's life.
type phase struct {
	maxPercent int
	interval   time.Duration // between checks of the live heap
}

var (
	// Loading the initial configuration allocates several times the memory that it retains.
	loading = phase{maxPercent: 200, interval: 50 * time.Millisecond}
	running = phase{maxPercent: 50, interval: time.Second}
)

// percent returns the percentage for a live heap of the given number of bytes.
func (p phase) percent(live uint64) int {
	withinBudget := 100*heapBudget/max(int64(live), 1) - 100
	return int(max(minPercent, min(int64(p.maxPercent), withinBudget)))
}

// Run adapts the percentage to the live heap until ctx is done. It allows more garbage until loaded is closed,
// unless loaded is nil. It returns at once if GOGC is set. A memory limit, such as GOMEMLIMIT, still applies.
func Run(ctx context.Context, getenv func(string) string, loaded <-chan struct{}) {
	if getenv("GOGC") != "" {
		return
	}
	live := []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
	for current := 0; ; {
		p := running
		if loaded != nil {
			p = loading
		}
		metrics.Read(live)
		if percent := p.percent(live[0].Value.Uint64()); percent != current {
			debug.SetGCPercent(percent) // stops the world briefly
			current = percent
		}
		select {
		case <-ctx.Done():
			return
		case <-loaded:
			loaded = nil
		case <-time.After(p.interval):
		}
	}
}
