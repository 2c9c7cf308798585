package bootstrap

import (
	"maps"
	"net/netip"
	"testing"
	"time"
)

func TestKnownPodsShareALimiterPerNamespace(t *testing.T) {
	proxy, agent, tenant, stranger := netip.MustParseAddr("2001:db8::1"), netip.MustParseAddr("192.0.2.2"),
		netip.MustParseAddr("2001:db8::3"), netip.MustParseAddr("2001:db8::4")
	pods, reads := map[netip.Addr]string{proxy: "aether-system", agent: "aether-system", tenant: "shop"}, 0
	k := &knownPods{limits: Limits{}.withDefaults(), limiters: map[string]*limiter{}, list: func() map[netip.Addr]string {
		reads++
		return maps.Clone(pods)
	}}
	at := time.Unix(1000, 0)
	release := k.limiterOf(proxy, at)
	if release == nil || k.limiterOf(agent, at) != release {
		t.Error("the pods of the release have no common limiter")
	}
	if own := k.limiterOf(tenant, at); own == nil || own == release {
		t.Error("a tenant's proxy has no limiter of its own")
	}
	if k.limiterOf(stranger, at) != nil || reads != 1 {
		t.Errorf("an unknown address has a limiter, or the pods were read %d times instead of once", reads)
	}

	delete(pods, tenant)
	at = at.Add(knownRefresh)
	if k.limiterOf(tenant, at) != nil || k.limiterOf(proxy, at) != release || len(k.limiters) != 1 {
		t.Errorf("after the tenant's pod is deleted, the limiters are %v", k.limiters)
	}
}
