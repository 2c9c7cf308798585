package linger

import (
	"context"
	"time"
)

// yieldPeriod covers the responses that the shedding of uploads causes.
const yieldPeriod = time.Second

// Yield gives up the lingering close of uploads for a moment, because Envoy is short of memory. Their unread data counts
// toward its limit, but is not measured once it has closed them. Yield does not block.
func (c *Closer) Yield() {
	c.yieldedAt.Store(new(time.Now()))
	c.yielded.Send()
	c.held.added.Send()
}

func (c *Closer) isYielding() bool {
	at := c.yieldedAt.Load()
	return at != nil && time.Since(*at) < yieldPeriod
}

// finish closes a socket that Envoy has closed.
func (c *Closer) finish(ctx context.Context, e *entry) {
	if c.streams.has(e.duplicate.port()) {
		e.duplicate.endStream(ctx)
		return
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	if e.upload {
		yielded := c.yielded.Next()
		go func() { // ends with this call
			select {
			case <-yielded:
				cancel()
			case <-ctx.Done():
			}
		}()
	}
	e.duplicate.linger(ctx, e.upload)
}
