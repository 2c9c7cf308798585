package reconcile

import (
	"context"
	"fmt"
	"log/slog"
	"net/netip"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"aether.io/aether/internal/mesh/agent/hostnames"
	"aether.io/aether/internal/mesh/agent/lifecycle"
	"aether.io/aether/internal/mesh/agent/warning"
	"aether.io/aether/internal/mesh/plan"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/test/framework/must"
)

func TestDestinationsCountTowardTheQuota(t *testing.T) {
	var warned []string
	r := &Reconciler{pods: map[string]*pod{}, c: Config{MaxGrants: 30, Warn: func(p warning.Pod, _, _ string) { warned = append(warned, p.Name) }}}
	policy := &mesh.Egress{Allow: []mesh.Outside{{Host: "a.test", Port: 443}, {Host: "b.test", Port: 443}, {Host: "c.test", Port: 443}}}
	for i, name := range []string{"old", "middle", "new"} {
		p := r.pod(name, time.Unix(int64(i), 0))
		p.Namespace, p.Name, p.want.Listeners = "shop", name, lifecycle.AllListeners
		p.egress.resolved = p.Egress.Next(policy)
	}
	r.admitGrants()
	for name, want := range map[string]int{"old": 3, "middle": 2, "new": 0} {
		if e := r.pods[name].egress.admitted; !e.IsEnforced() || len(e.Allow) != want {
			t.Errorf("pod %s has %+v, want %d enforced destinations", name, e, want)
		}
	}
	if got := fmt.Sprint(warned); got != "[middle new]" {
		t.Errorf("warned %s", got)
	}
}

func TestRotatingAddressesRarelyUpdateAPod(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ip := netip.MustParseAddr("192.0.2.0")
		r := &Reconciler{pods: map[string]*pod{}, planner: plan.New(plan.Config{}), hostnames: hostnames.New(hostnames.Config{
			Wake: func() {}, Log: slog.New(slog.DiscardHandler),
			Lookup: func(context.Context, string, string) ([]netip.Addr, error) {
				time.Sleep(time.Millisecond)
				ip = ip.Next()
				return []netip.Addr{ip}, nil
			},
		})}
		p := r.pod("app", time.Now())
		p.Egress = p.Egress.Next(&mesh.Egress{Allow: []mesh.Outside{{Host: "db.test"}}})
		if r.resolveEgress(t.Context(), time.Now()); p.egress.resolved != nil {
			t.Error("the policy applies before its hostname has been looked up")
		}
		const minutes = 10
		updates := 0
		for range minutes * 60 {
			time.Sleep(time.Second)
			before := p.egress.resolved
			if r.resolveEgress(t.Context(), time.Now()); p.egress.resolved != before {
				updates++
			}
		}
		if updates < minutes || updates > 1+addressBurst+minutes {
			t.Errorf("%d updates in %d minutes", updates, minutes)
		}
	})
}

func TestAStoredAuditKeepsItsFilterChains(t *testing.T) {
	r := &Reconciler{c: Config{StateFile: filepath.Join(t.TempDir(), "pods.json")}}
	const state = `{"app": {"egressListening": true, "egress": {"mode": "Audit", "allow": [{"host": "a.test"}], "audits": ["1"], "audit": "1"}}}`
	must.NoError(t, os.WriteFile(r.c.StateFile, []byte(state), 0o600))
	e := r.load()["app"].Egress
	if e.IsEnforced() || len(e.Former) != 1 || len(e.Audits) != 1 || e.Allow[0].Host != "0.0.0.0/0" || e.Next(nil) != e {
		t.Errorf("got %+v, want a stable state that keeps all connections", e)
	}
	if next := e.Next(&mesh.Egress{Allow: e.Former}); len(next.Audits)+len(next.Former) > 0 {
		t.Errorf("enforcement keeps audited connections: %+v", next)
	}
}
