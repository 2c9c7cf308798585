// Package wallclock simulates a clock step or a suspend without changing the machine's clock. Both move
// the wall clock and leave the monotonic clock alone. [time.Time.Add] moves both readings, and
// testing/synctest has only one, so neither shows code that compares the wrong reading.
package wallclock

import (
	"sync/atomic"
	"time"
	"unsafe"
)

// Clock follows real time, with an offset on the wall clock. The zero value has none. It is safe for
// concurrent use. Do not use it in a synctest bubble.
type Clock struct{ offset atomic.Int64 }

// Step moves the wall clock forward, or back if d is negative.
func (c *Clock) Step(d time.Duration) { c.offset.Add(int64(d)) }

// layout mirrors the first fields of a time.Time that has a monotonic reading.
type layout struct {
	_         uint64
	monotonic int64
}

// Now replaces time.Now.
func (c *Clock) Now() time.Time {
	offset := c.offset.Load()
	now := time.Now().Add(time.Duration(offset))
	(*layout)(unsafe.Pointer(&now)).monotonic -= offset // package time cannot set one reading alone
	return now
}
