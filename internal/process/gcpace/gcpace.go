// Package gcpace sets the garbage collector's target percentage (GOGC) for programs whose heap is mostly
// long-lived configuration. For such a heap, collecting more often costs less than letting the heap double.
package gcpace

import (
	"context"
	"math"
	"runtime/debug"
	"runtime/metrics"
	"time"

	"aether.io/aether/internal/process/run"
)

const (
	// heapBudget is the heap size in bytes, garbage included, that is exceeded only if the live heap requires it.
	// With fragmentation, the runtime and the code, it amounts to about 550 MiB of resident memory.
	heapBudget = 384 << 20
	// minPercent bounds the CPU time of collection for a live heap that nearly fills the budget.
	minPercent = 10
)

// phase holds the settings for one part of a program's life.
type phase struct {
	maxPercent int
	interval   time.Duration // between checks of the live heap
}

var (
	// Loading the initial configuration allocates several times the memory that it retains.
	loading = phase{maxPercent: 100, interval: 50 * time.Millisecond}
	running = phase{maxPercent: 50, interval: 250 * time.Millisecond}
)

// percent returns the percentage for a live heap of the given number of bytes. A heap that outgrows the
// budget may add half of the excess in garbage, so that the CPU time of collection stays bounded.
func (p phase) percent(live int64) int {
	garbage := max(heapBudget-live, (live-heapBudget)/2)
	return max(minPercent, int(min(int64(p.maxPercent), 100*garbage/max(live, 1))))
}

// pause returns the time until the next check. It is longer while the heap could double without changing the percentage.
func (p phase) pause(live int64) time.Duration {
	if p == running && live < heapBudget && p.percent(2*live) == p.maxPercent {
		return run.UntilTick(time.Second)
	}
	return p.interval
}

// Run adapts the percentage to the live heap until ctx is done. It allows more garbage until loaded is closed,
// unless loaded is nil. It returns at once if GOGC is set. A memory limit, such as GOMEMLIMIT, still applies.
func Run(ctx context.Context, getenv func(string) string, loaded <-chan struct{}) {
	adapt(ctx, getenv, loaded, phase.percent)
}

// RunLean is like Run, but allows less garbage. It is for a program on every node, whose heap is mostly encoded
// records, which the collector does not scan.
func RunLean(ctx context.Context, getenv func(string) string) {
	adapt(ctx, getenv, nil, phase.leanPercent)
}

// leanPercent limits the garbage to 12 MiB or a quarter of the live heap, whichever is more.
func (p phase) leanPercent(live int64) int {
	const garbage, quarter = 12 << 20, 25
	return min(p.percent(live), max(quarter, int(100*garbage/max(live, 1))))
}

func adapt(ctx context.Context, getenv func(string) string, loaded <-chan struct{}, percentFor func(phase, int64) int) {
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
		if percent := percentFor(p, int64(live[0].Value.Uint64())); percent != current {
			debug.SetGCPercent(percent) // stops the world briefly
			current = percent
		}
		select {
		case <-ctx.Done():
			return
		case <-loaded:
			loaded = nil
		case <-time.After(p.pause(int64(live[0].Value.Uint64()))):
		}
	}
}

// Limit makes the collector keep the runtime's memory within three quarters of a container's limit in bytes. The
// rest is for the code, files in memory and the kernel. It does nothing if the limit is 0 or GOMEMLIMIT is set.
func Limit(getenv func(string) string, container uint64) {
	if container > 0 && getenv("GOMEMLIMIT") == "" {
		debug.SetMemoryLimit(int64(min(container/4*3, math.MaxInt64)))
	}
}
