package bootstrap

import (
	"container/list"
	"net"
	"net/netip"
	"sync"
	"time"

	"golang.org/x/time/rate"
)

// Limits bounds the server resources that clients can use. Zero fields take their defaults.
type Limits struct {
	SourceRate  rate.Limit    // requests per second per source; default 5
	SourceBurst int           // default 20
	GlobalRate  rate.Limit    // requests per second in total; default 100
	GlobalBurst int           // default 200
	Sources     int           // capacity of the LRU cache of per-source buckets; default 4096
	Handshake   time.Duration // from accept to the end of the handshake; default 10s
	RPC         time.Duration // timeout for handling a received request; default 10s
	Connection  time.Duration // maximum connection age, followed by a grace period of RPC; default 30s
}

func (l Limits) withDefaults() Limits {
	orRate := func(v *rate.Limit, d rate.Limit) {
		if *v == 0 {
			*v = d
		}
	}
	orInt := func(v *int, d int) {
		if *v == 0 {
			*v = d
		}
	}
	orTime := func(v *time.Duration, d time.Duration) {
		if *v == 0 {
			*v = d
		}
	}
	orRate(&l.SourceRate, 5)
	orInt(&l.SourceBurst, 20)
	orRate(&l.GlobalRate, 100)
	orInt(&l.GlobalBurst, 200)
	orInt(&l.Sources, 4096)
	orTime(&l.Handshake, 10*time.Second)
	orTime(&l.RPC, 10*time.Second)
	orTime(&l.Connection, 30*time.Second)
	return l
}

// limiter holds a global token bucket and one bucket per source.
type limiter struct {
	limits Limits
	global *rate.Limiter

	mu       sync.Mutex // guards what follows
	recent   *list.List // of *bucket, the most recently used first; at most limits.Sources
	bySource map[string]*list.Element
}

type bucket struct {
	source string
	*rate.Limiter
}

func newLimiter(l Limits) *limiter {
	return &limiter{
		limits: l, global: rate.NewLimiter(l.GlobalRate, l.GlobalBurst),
		recent: list.New(), bySource: map[string]*list.Element{},
	}
}

// reserve takes a token from both the source's bucket and the global bucket and returns 0. If either
// is empty, it takes nothing and returns the time to wait. The source's bucket is checked first, so
// that one source cannot drain the global bucket.
func (l *limiter) reserve(source string, now time.Time) time.Duration {
	own := l.bucket(source).ReserveN(now, 1)
	if d := own.DelayFrom(now); d > 0 {
		own.CancelAt(now)
		return d
	}
	all := l.global.ReserveN(now, 1)
	if d := all.DelayFrom(now); d > 0 {
		all.CancelAt(now)
		own.CancelAt(now)
		return d
	}
	return 0
}

// reserveSourceOnly is like reserve but bypasses the global bucket. Use it only for a small, known set
// of sources.
func (l *limiter) reserveSourceOnly(source string, now time.Time) time.Duration {
	own := l.bucket(source).ReserveN(now, 1)
	d := own.DelayFrom(now)
	if d > 0 {
		own.CancelAt(now)
	}
	return d
}

func (l *limiter) bucket(source string) *rate.Limiter {
	l.mu.Lock()
	defer l.mu.Unlock()
	if e := l.bySource[source]; e != nil {
		l.recent.MoveToFront(e)
		return e.Value.(*bucket).Limiter
	}
	if l.recent.Len() >= l.limits.Sources {
		oldest := l.recent.Back()
		delete(l.bySource, l.recent.Remove(oldest).(*bucket).source)
	}
	b := &bucket{source: source, Limiter: rate.NewLimiter(l.limits.SourceRate, l.limits.SourceBurst)}
	l.bySource[source] = l.recent.PushFront(b)
	return b.Limiter
}

// sourceOf returns the rate limit key for addr: the IPv4 address, or the IPv6 /64 prefix, because a
// single host can use every address in its /64.
func sourceOf(addr net.Addr) string {
	if addr == nil {
		return ""
	}
	ap, err := netip.ParseAddrPort(addr.String())
	if err != nil {
		return addr.String()
	}
	ip := ap.Addr().Unmap().WithZone("")
	if ip.Is4() {
		return ip.String()
	}
	p, _ := ip.Prefix(64) // cannot fail for an IPv6 address
	return p.String()
}
