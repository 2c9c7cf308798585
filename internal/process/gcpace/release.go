package gcpace

import (
	"context"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"time"
)

const (
	releaseCheck = 5 * time.Second
	// busyBytes is the allocation between two checks from which a program counts as busy.
	busyBytes = 4 << 20
	// minSpare is the least memory in bytes that is worth a release. A large heap needs an eighth of its live size.
	minSpare = 8 << 20
	// releasePause is the least time between two releases, which bounds their CPU time.
	releasePause = 30 * time.Second
)

// heapUse holds sizes in bytes.
type heapUse struct {
	allocated uint64 // since the program started
	live      uint64 // at the last collection
	held      uint64 // live objects, garbage and free pages that are still resident
}

func readHeapUse() heapUse {
	s := []metrics.Sample{
		{Name: "/gc/heap/allocs:bytes"},
		{Name: "/gc/heap/live:bytes"},
		{Name: "/memory/classes/heap/objects:bytes"},
		{Name: "/memory/classes/heap/free:bytes"},
	}
	metrics.Read(s)
	return heapUse{allocated: s[0].Value.Uint64(), live: s[1].Value.Uint64(), held: s[2].Value.Uint64() + s[3].Value.Uint64()}
}

// releaser decides when to return memory. The zero value is ready to use.
type releaser struct {
	allocated uint64 // at the previous check
	wasBusy   bool   // since the last release
	notBefore time.Time
}

// check records the heap's state, and reports whether to return memory now.
func (r *releaser) check(now time.Time, h heapUse) bool {
	busy := h.allocated-r.allocated >= busyBytes
	r.allocated = h.allocated
	r.wasBusy = r.wasBusy || busy
	if busy || !r.wasBusy || now.Before(r.notBefore) || h.held < h.live+max(minSpare, h.live/8) {
		return false
	}
	r.wasBusy = false
	r.notBefore = now.Add(releasePause)
	return true
}

// ReleaseWhenIdle returns unused memory to the kernel after each burst of work, such as the start, until ctx is done.
// The runtime alone keeps enough pages for the next collection's garbage. It returns at once if GOGC is set.
func ReleaseWhenIdle(ctx context.Context, getenv func(string) string) {
	if getenv("GOGC") != "" {
		return
	}
	var r releaser
	for {
		select {
		case <-ctx.Done():
			return
		case <-time.After(releaseCheck):
		}
		due := r.check(time.Now(), readHeapUse())
		if due {
			runtime.GC() // pooled buffers, such as gRPC's, survive one collection
			debug.FreeOSMemory()
		}
	}
}
