package cache

import "time"

// throttle is a token bucket that limits the sustained snapshot rate, so that continuous changes
// cannot use all of the CPU. A change is sent immediately unless the balance is negative. In that case
// it waits for at most maxDelay and is batched with later changes.
//
// The caller supplies the time and serializes access.
type pace struct {
	rate  float64 // tokens added per second; one snapshot costs one token
	burst float64 // bucket capacity
	most  time.Duration

	room float64 // current balance; may be negative
	at   time.Time
}

func newPace(rate, burst int, most time.Duration) pace {
	return pace{rate: float64(rate), burst: float64(burst), most: most, room: float64(burst)}
}

// wait returns the time until the balance is no longer negative, capped at maxDelay.
func (p *pace) wait(now time.Time) time.Duration {
	p.grow(now)
	if p.room >= 0 {
		return 0
	}
	return min(time.Duration(-p.room/p.rate*float64(time.Second))+1, p.most)
}

// take removes n tokens, even if the balance becomes negative. The debt is capped at the amount that
// refills within maxDelay.
func (p *pace) take(now time.Time, n int) {
	p.grow(now)
	p.room = max(p.room-float64(n), -p.rate*p.most.Seconds())
}

func (p *pace) grow(now time.Time) {
	if d := now.Sub(p.at); d > 0 {
		p.room = min(p.burst, p.room+p.rate*d.Seconds())
		p.at = now
	}
}

// release makes a scope's changes available to its subscribers as soon as the throttle allows. A
// subscriber's first snapshot bypasses the throttle. The caller must hold mu.
func (w *World) release(a *area) {
	if a.held {
		return // the pending timer releases this change too
	}
	now := time.Now()
	if wait := w.pace.wait(now); wait > 0 {
		a.held = true
		time.AfterFunc(wait, func() { // short-lived, so it is never stopped
			w.mu.Lock()
			defer w.mu.Unlock()
			a.held = false
			w.send(a, time.Now())
		})
		return
	}
	w.send(a, now)
}

// send releases the scope's current state and wakes its subscribers. The caller must hold mu.
func (w *World) send(a *area, now time.Time) {
	a.released = a.Seq()
	w.pace.take(now, len(a.subs))
	for sub := range a.subs {
		sub.rouse()
	}
}
