package linger

import (
	"context"
	"errors"
	"fmt"
	"time"

	"golang.org/x/sync/errgroup"

	"aether.io/aether/internal/process/run"
	"aether.io/aether/internal/proxy/envoyadmin"
)

const (
	// A client sees the close of a held socket only after the next check. Checks of many sockets are rarer, so that
	// they take a small part of a worker's time.
	minInterval    = 200 * time.Millisecond
	maxInterval    = 500 * time.Millisecond
	socketInterval = 50 * time.Microsecond

	// maxLingering bounds the memory for connections that Envoy has closed. Further ones are closed at once.
	maxLingering = 4096
)

// watch starts the lingering close of each held socket that Envoy has closed, until ctx is done.
func (c *Closer) watch(ctx context.Context) error {
	var lingering errgroup.Group
	lingering.SetLimit(maxLingering)
	var next time.Time
	err := run.Loop(ctx, c.held.added, func(ctx context.Context) time.Time {
		if c.isYielding() {
			c.held.release(func(e *entry) bool { return e.upload || e.duplicate.hasBacklog() })
		}
		if time.Now().Before(next) {
			return next
		}
		for _, cookie := range c.closed(ctx) {
			c.pending.Add(1)
			e := c.held.take(cookie)
			started := lingering.TryGo(func() error {
				defer c.pending.Add(-1)
				c.finish(ctx, e)
				return nil
			})
			if !started {
				e.duplicate.close()
				c.pending.Add(-1)
				c.report(ctx, fmt.Errorf("%d connections are already closing", maxLingering))
			}
		}
		count := c.held.release(func(e *entry) bool { return time.Now().After(e.until) })
		if count == 0 {
			return time.Time{}
		}
		next = time.Now().Add(min(minInterval+time.Duration(count)*socketInterval, maxInterval))
		return next
	})
	return errors.Join(err, lingering.Wait())
}

// closed returns the cookies of the held sockets that Envoy has closed.
func (c *Closer) closed(ctx context.Context) []uint64 {
	cookies, err := c.envoy.Closed(ctx, c.held.attached())
	if errors.Is(err, envoyadmin.ErrAbsent) { // the clients of a crashed Envoy must not wait
		c.held.clear()
		return nil
	}
	c.report(ctx, err)
	return cookies
}
