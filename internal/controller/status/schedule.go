package status

import (
	"math"
	"math/bits"
	"time"

	"golang.org/x/time/rate"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/process/backoff"
	"aether.io/aether/internal/routing"
)

// priority orders the queue. Lower values go first.
type priority uint8

const (
	priorityDirect   priority = iota // Gateways, their classes and ListenerSets, and recently edited MeshConfigs
	priorityBulk                     // routes, Ingresses and policies, of which there can be thousands
	priorityIndirect                 // MeshConfigs affected by an inherited edit or a lagging proxy
	priorityMinor                    // MeshConfigs where only proxy counts or minor conditions changed
)

// sharedLimits returns the total writes per second and the burst for each limited priority. One
// event, such as a new proxy, can change every MeshConfig, and must not flood the API server.
func sharedLimits() map[priority]*rate.Limiter {
	return map[priority]*rate.Limiter{
		priorityIndirect: rate.NewLimiter(100, 200),
		priorityMinor:    rate.NewLimiter(20, 40),
	}
}

// headStart moves a MeshConfig forward in the queue for each doubling of its proxy count. Unlike
// sorting by count, this cannot starve MeshConfigs with few proxies.
const headStart = 10 * time.Second

// isBulk reports whether a kind has priorityBulk.
func isBulk(k object.Kind) bool {
	kind, _ := routing.Describe(k)
	return kind.RoutesTraffic() || kind.IsPolicy()
}

// statusesPerWait is the number of statuses in one update that Config.RolloutWait allows for.
const statusesPerWait = 1000

// rolloutWait returns how long a status waits for proxies after an update of n statuses. Envoy needs
// seconds to load tens of thousands of routes, and with a fixed wait each would be written twice.
func (e *Engine) rolloutWait(k object.Kind, n int) time.Duration {
	if n <= statusesPerWait || !isBulk(k) {
		return e.c.RolloutWait
	}
	return max(e.c.RolloutWait, min(e.c.RolloutWait*time.Duration(n)/statusesPerWait, e.c.Grace))
}

// enqueue queues an object for the next batch. The caller holds mu.
func (e *Engine) enqueue(en *entry) { e.enqueueAt(en, time.Time{}) }

// enqueueAt queues an object for a later time. Any event for the object cancels the delay.
// The caller holds mu.
func (e *Engine) enqueueAt(en *entry, at time.Time) {
	now, p := e.c.Now(), priorityDirect
	switch kind := en.desired.Key.Kind; {
	case isBulk(kind):
		p = priorityBulk
	case kind == object.MeshConfig && now.Sub(en.rollout.edited) > e.c.Grace:
		p = priorityIndirect
	}
	e.queue.add(item{entry: en, priority: p, rank: e.rank(en, now), notBefore: at})
	e.wake.Send()
}

// enqueueMinor queues a minor change to a MeshConfig. While proxies are starting, it waits up to
// Config.Grace, so that one write covers them all. The caller holds mu.
func (e *Engine) enqueueMinor(en *entry, c counts) {
	if e.follower {
		return // a new leader reevaluates every status
	}
	if en.rollout.minorSince.IsZero() {
		en.rollout.minorSince = e.c.Now()
	}
	since, at := en.rollout.minorSince, en.minorBackoff.until
	if c.starting > 0 && c.outcome().phase == settled {
		at = later(at, since.Add(e.c.Grace))
	}
	e.queue.add(item{entry: en, priority: priorityMinor, rank: e.rank(en, since), notBefore: at})
	e.wake.Send()
}

// rank applies an object's head start to the time at which it was queued.
func (e *Engine) rank(en *entry, queued time.Time) time.Time {
	if en.rollout == nil {
		return queued
	}
	proxies := en.rollout.counts.total
	if en.desired.Key.Namespace == e.c.ReleaseNamespace {
		proxies = math.MaxInt32
	}
	return queued.Add(-time.Duration(bits.Len(uint(proxies))) * headStart)
}

// Per-object rate limit. A single edit needs one or two writes and is never delayed, but attaching
// a thousand routes to a Gateway does not write its status a thousand times.
const (
	writeBurst    = 4
	writeInterval = time.Second
)

// writeLimit is a token bucket for one object, stored as the earliest time of its next write.
type writeLimit struct{ next time.Time }

func (l *writeLimit) record(now time.Time) {
	l.next = later(l.next, now.Add(-(writeBurst-1)*writeInterval)).Add(writeInterval)
}

const (
	maxMinorBackoff   = 16 * time.Second
	maxRestoreBackoff = 5 * time.Minute
	cooldownReset     = 16 * time.Second // idle time after which a cooldown starts over
)

// cooldown spaces out a recurring write, starting at one second and doubling each time.
type cooldown struct {
	until time.Time
	count int
}

func (c *cooldown) record(now time.Time, limit time.Duration) {
	if now.Sub(c.until) > cooldownReset {
		c.count = 0
	}
	c.until = now.Add(backoff.Delay(time.Second, limit, c.count))
	c.count++
}
