package bootstrap

import (
	"cmp"
	"net"
	"net/netip"
	"sync"
	"time"

	"golang.org/x/time/rate"
	"k8s.io/utils/lru"
)

// Limits bounds the server resources that clients can use. Zero fields take their defaults.
//
// A request that obtains an SVID is charged to its pod, at the source rate, instead of to its source
// and the total. The rates therefore limit failed requests, and the bursts limit concurrent ones.
// The known pods of each namespace have a total of their own.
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
	l.SourceRate = cmp.Or(l.SourceRate, 5)
	l.SourceBurst = cmp.Or(l.SourceBurst, 20)
	l.GlobalRate = cmp.Or(l.GlobalRate, 100)
	l.GlobalBurst = cmp.Or(l.GlobalBurst, 200)
	l.Sources = cmp.Or(l.Sources, 4096)
	l.Handshake = cmp.Or(l.Handshake, 10*time.Second)
	l.RPC = cmp.Or(l.RPC, 10*time.Second)
	l.Connection = cmp.Or(l.Connection, 30*time.Second)
	return l
}

// limiter holds a global token bucket and one bucket per source.
type limiter struct {
	limits Limits
	global *rate.Limiter

	mu       sync.Mutex // makes looking up and creating a bucket atomic
	bySource *lru.Cache // maps a source to its *rate.Limiter
}

func newLimiter(l Limits) *limiter {
	return &limiter{limits: l, global: rate.NewLimiter(l.GlobalRate, l.GlobalBurst), bySource: lru.New(l.Sources)}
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

// refund returns the tokens that reserve took and charges the pod instead, unless the pod has exceeded
// its own rate. A large fleet can then bootstrap at once, even from one NAT address or IPv6 prefix.
func (l *limiter) refund(source, podUID string, now time.Time) {
	if l.bucket("pod "+podUID).AllowN(now, 1) {
		l.bucket(source).AllowN(now, -1) // a negative count adds tokens, up to the burst
		l.global.AllowN(now, -1)
	}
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
	if b, ok := l.bySource.Get(source); ok {
		return b.(*rate.Limiter)
	}
	b := rate.NewLimiter(l.limits.SourceRate, l.limits.SourceBurst)
	l.bySource.Add(source, b)
	return b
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
