package cache

import (
	"context"
	"time"
)

// Run marks proxies as lagging when they miss the ACK deadline, and removes disconnected proxies after
// the retention period. It returns nil when ctx is done. The other methods work without Run.
func (c *Cache) Run(ctx context.Context) error {
	timer := time.NewTimer(0)
	defer timer.Stop()
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-c.rearm:
		case <-timer.C:
		}
		if d, ok := c.expire(); ok {
			timer.Reset(d)
		} else {
			timer.Stop()
		}
	}
}

// expire handles the deadlines that have passed and returns the time until the next one, if any.
func (c *Cache) expire() (next time.Duration, ok bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	now := c.cfg.Now()
	c.armed = time.Time{}
	for _, a := range c.scopes {
		for _, records := range a.records {
			for _, p := range records {
				c.expireRecord(p, now)
			}
		}
		c.pruneNode(a)
	}
	return c.armed.Sub(now), !c.armed.IsZero()
}

func (c *Cache) expireRecord(p *proxy, now time.Time) {
	if !p.remote() {
		c.updateLag(p)
	}
	if !p.connected() && !now.Before(p.since.Add(c.cfg.Retention)) {
		c.drop(p)
		c.notifyObservers()
	}
	for _, t := range p.deadlines(c.cfg) {
		if t.After(now) && (c.armed.IsZero() || t.Before(c.armed)) {
			c.armed = t
		}
	}
}

// deadlines returns the proxy's deadlines, including those that have passed.
func (p *proxy) deadlines(cfg Config) []time.Time {
	if !p.connected() {
		return []time.Time{p.since.Add(cfg.Retention)}
	}
	if p.remote() {
		return nil // its own replica enforces the ACK deadline
	}
	var out []time.Time
	if t := p.sub.waiting; !t.IsZero() {
		out = append(out, t.Add(cfg.AckDeadline))
	}
	for _, t := range p.pending {
		out = append(out, t.Add(cfg.AckDeadline))
	}
	return out
}

// arm ensures that Run wakes up no later than t.
func (c *Cache) arm(t time.Time) {
	if !c.armed.IsZero() && !t.Before(c.armed) {
		return
	}
	c.armed = t
	c.rearm.Send()
}

func (c *Cache) armPending(p *proxy) {
	if t := p.oldestPending(); !t.IsZero() {
		c.arm(t.Add(c.cfg.AckDeadline))
	}
}
