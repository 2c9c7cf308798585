package cache

import "time"

// throttle is a token bucket that limits the sustained snapshot rate, so that continuous changes
// cannot use all of the CPU. A change is sent immediately unless the balance is negative. In that case
// it waits for at most maxDelay and is batched with later changes.
//
// The caller supplies the time and serializes access.
type throttle struct {
	rate     float64 // tokens added per second; one snapshot costs one token
	burst    float64 // bucket capacity
	maxDelay time.Duration

	tokens float64 // current balance; may be negative
	at     time.Time
}

func newThrottle(rate, burst int, maxDelay time.Duration) throttle {
	return throttle{rate: float64(rate), burst: float64(burst), maxDelay: maxDelay, tokens: float64(burst)}
}

// wait returns the time until the balance is no longer negative, capped at maxDelay.
func (p *throttle) wait(now time.Time) time.Duration {
	p.refill(now)
	if p.tokens >= 0 {
		return 0
	}
	return min(time.Duration(-p.tokens/p.rate*float64(time.Second))+1, p.maxDelay)
}

// take removes n tokens, even if the balance becomes negative. The debt is capped at the amount that
// refills within maxDelay.
func (p *throttle) take(now time.Time, n int) {
	p.refill(now)
	p.tokens = max(p.tokens-float64(n), -p.rate*p.maxDelay.Seconds())
}

func (p *throttle) refill(now time.Time) {
	if d := now.Sub(p.at); d > 0 {
		p.tokens = min(p.burst, p.tokens+p.rate*d.Seconds())
		p.at = now
	}
}

// release makes a scope's changes available to its subscribers as soon as the throttle allows. A
// subscriber's first snapshot bypasses the throttle. The caller must hold mu.
func (c *Cache) release(a *scopeState) {
	if a.isNode() { // it has one subscriber, and pods wait for it to start
		a.wake()
		return
	}
	if a.throttled {
		return // the pending timer releases this change too
	}
	now := time.Now()
	if wait := c.throttle.wait(now); wait > 0 {
		a.throttled = true
		time.AfterFunc(wait, func() { // short-lived, so it is never stopped
			c.mu.Lock()
			defer c.mu.Unlock()
			a.throttled = false
			c.send(a, time.Now())
		})
		return
	}
	c.send(a, now)
}

// send wakes the scope's subscribers at the cost of one token each. The caller must hold mu.
func (c *Cache) send(a *scopeState, now time.Time) {
	c.throttle.take(now, len(a.subs))
	a.wake()
}

// wake releases the scope's current state and wakes its subscribers.
func (a *scopeState) wake() {
	a.released = a.Seq()
	for sub := range a.subs {
		sub.wake.Send()
	}
}
