package bootstrap

import (
	"maps"
	"net/netip"
	"sync"
	"time"
)

// knownRefresh limits how often requests cause a read of all pods.
const knownRefresh = time.Second

// knownPods gives the proxy, agent and registrar pods of each namespace a limiter of their own, so that neither
// unknown pods nor the proxies of another namespace can use up their rate. It is safe for concurrent use.
type knownPods struct {
	list   func() map[netip.Addr]string // see Config.Pods; may be nil
	limits Limits

	mu         sync.Mutex // guards the fields below
	read       time.Time
	namespaces map[netip.Addr]string
	limiters   map[string]*limiter // by namespace
}

// limiterOf returns the limiter for the pod at an address, or nil if there is no such pod.
func (k *knownPods) limiterOf(ip netip.Addr, now time.Time) *limiter {
	if k.list == nil {
		return nil
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	if now.Sub(k.read).Abs() >= knownRefresh {
		k.read, k.namespaces = now, k.list()
		inUse := map[string]bool{}
		for _, namespace := range k.namespaces {
			inUse[namespace] = true
		}
		maps.DeleteFunc(k.limiters, func(namespace string, _ *limiter) bool { return !inUse[namespace] })
	}
	namespace, known := k.namespaces[ip]
	if known && k.limiters[namespace] == nil {
		k.limiters[namespace] = newLimiter(k.limits)
	}
	return k.limiters[namespace]
}
