package provision_test

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"

	"aether.io/aether/internal/controller/provision"
	"aether.io/aether/internal/routing/infra"
	"aether.io/aether/internal/routing/key"
)

func dedicated(gw infra.Spec) infra.Spec {
	gw.Dedicated, gw.UID = true, "uid"
	return gw
}

// balance gives a Service an address and a ready endpoint.
func (c *cluster) balance(n key.Name) {
	c.services[n].Status.LoadBalancer.Ingress = []corev1.LoadBalancerIngress{{IP: "192.0.2.1"}}
	c.ready[n] = true
}

// state returns a Service's migration phase, or "" if it does not exist.
func (c *cluster) state(n key.Name) string {
	s := c.services[n]
	switch {
	case s == nil:
		return ""
	case s.Annotations[infra.RetiredAnnotation] != "":
		return "retired"
	case s.Annotations[infra.SupersededAnnotation] != "":
		return "superseded"
	}
	return "active"
}

func TestMigrationPhases(t *testing.T) {
	c := newCluster()
	shared := gateway("shop", "web", 80, 443)
	own := dedicated(shared)
	c.reconcile(shared)
	c.balance(at(shared))
	want := func(what string, wanted infra.Spec, states [2]string, again time.Duration) {
		t.Helper()
		p := c.reconcile(wanted)
		if got := [2]string{c.state(at(shared)), c.state(ownAt(own))}; got != states {
			t.Fatalf("%s: the shared and dedicated Services are %q, want %q", what, got, states)
		}
		var in time.Duration
		if !p.Again.IsZero() {
			in = p.Again.Sub(c.now)
		}
		if in != again {
			t.Fatalf("%s: next reconcile in %s, want %s", what, in, again)
		}
		if stays := p.Stay[own.Gateway]; stays != (states[1] != "" && !wanted.Dedicated) {
			t.Fatalf("%s: dedicated proxies retained: %v", what, stays)
		}
	}
	want("wanted", own, [2]string{"active", "active"}, 0)
	c.services[ownAt(own)].Status.LoadBalancer.Ingress = []corev1.LoadBalancerIngress{{IP: "192.0.2.2"}}
	want("an address and no proxy", own, [2]string{"active", "active"}, 0)
	c.ready[ownAt(own)] = true
	want("ready", own, [2]string{"superseded", "active"}, overlap)
	c.now = c.now.Add(overlap - time.Second)
	c.ready[ownAt(own)] = false // losing readiness does not undo a started migration
	want("a second before", own, [2]string{"superseded", "active"}, time.Second)
	c.now = c.now.Add(time.Second)
	want("after the overlap", own, [2]string{"retired", "active"}, linger)
	c.now = c.now.Add(linger)
	want("at the end", own, [2]string{"", "active"}, 0)

	// Migrate back, reversing direction twice on the way.
	c.ready[ownAt(own)] = true
	want("shared again", shared, [2]string{"active", "active"}, 0)
	c.balance(at(shared))
	want("the shared Service is ready", shared, [2]string{"active", "superseded"}, overlap)
	c.now = c.now.Add(time.Minute)
	want("the migration is reversed", own, [2]string{"superseded", "active"}, overlap)
	want("another", shared, [2]string{"active", "superseded"}, overlap)
	c.now = c.now.Add(overlap)
	want("after the overlap", shared, [2]string{"active", "retired"}, linger)
	c.now = c.now.Add(linger)
	want("at the end", shared, [2]string{"active", ""}, 0)
}

func TestFrozenGatewaysAreLeftUnchanged(t *testing.T) {
	c := newCluster()
	a, b := gateway("shop", "web", 80), dedicated(gateway("shop", "own", 80))
	c.reconcile(a, b)
	before := c.ports(a)
	keep := func(f infra.Spec) infra.Spec { return infra.Spec{Gateway: f.Gateway, Class: f.Class, Keep: true} }
	other := gateway("blog", "web", 80)
	p := c.reconcile(keep(a), keep(b), other)
	if len(p.Delete) > 0 || len(p.Apply) != 1 || !p.Stay[b.Gateway] {
		t.Errorf("plan %+v", p)
	}
	if got := c.ports(other)[80]; got == before[80] {
		t.Errorf("another Gateway got internal port %d of a frozen Gateway", got)
	}
	if c.services[ownAt(b)] == nil || !maps.Equal(c.ports(a), before) {
		t.Errorf("Services %v", slices.Collect(maps.Keys(c.services)))
	}
	// A frozen Gateway gives up a Service name that another Gateway is entitled to.
	twin := gateway("sho", "p-web", 80)
	twin.Gateway = key.Name{Namespace: "shop-web", Name: "x"}
	clash := infra.Spec{Gateway: key.Name{Namespace: "shop", Name: "web-x"}, Class: "coxswain", Keep: true}
	c.reconcile(gateway("shop", "web-x", 80))
	if p := c.reconcile(clash, twin); len(p.Delete) != 1 || p.Problems[twin.Gateway].IsZero() {
		t.Errorf("plan %+v", p)
	}
	if c.reconcile(clash, twin); c.services[at(twin)] == nil || !infra.ManagedFor(c.services[at(twin)], twin.Gateway) {
		t.Error("the Gateway entitled to the name did not get it")
	}
}

func TestNoServiceForUnprovisionedProxies(t *testing.T) {
	c := newCluster()
	gw := dedicated(gateway("shop", "web", 80))
	p := provision.Services(provision.Input{
		Namespace: namespace, Selector: selector(), Wanted: []infra.Spec{gw}, Ready: func(key.Name) bool { return false },
		Blocked: map[key.Name]bool{gw.Gateway: true}, Now: c.now, Overlap: overlap, Linger: linger,
	})
	if len(p.Apply) != 0 {
		t.Errorf("applies %v", *p.Apply[0].Name)
	}
}

// Once a Gateway has a ready Service, it always has one. No Service outlives its Gateway.
func TestGatewayStaysReachableThroughRandomChanges(t *testing.T) {
	for seed := range uint64(60) {
		random := rand.New(rand.NewPCG(seed, 3))
		c := newCluster()
		wanted, reached := map[string]infra.Spec{}, map[string]bool{}
		for step := range 60 {
			id := fmt.Sprint("g", random.IntN(3))
			gw := gateway("ns", id, 80)
			switch random.IntN(6) {
			case 0:
				delete(wanted, id)
				delete(reached, id)
			case 1:
				wanted[id] = gw
			case 2:
				wanted[id] = dedicated(gw)
			case 3:
				if f, is := wanted[id]; is {
					f.Keep = true
					wanted[id] = f
				}
			case 4:
				c.now = c.now.Add(time.Duration(random.IntN(400)) * time.Second)
			default:
				for n := range c.services {
					if random.IntN(2) == 0 {
						c.balance(n)
					}
				}
			}
			c.reconcile(slices.Collect(maps.Values(wanted))...)
			for id, f := range wanted {
				reachable := false
				for _, n := range []key.Name{at(f), ownAt(f)} {
					reachable = reachable || c.services[n] != nil && c.ready[n] && c.state(n) != "retired"
				}
				if reached[id] && !reachable {
					t.Fatalf("seed %d step %d: Gateway %s is unreachable: shared %q, dedicated %q", seed, step, id, c.state(at(f)), c.state(ownAt(f)))
				}
				reached[id] = reached[id] || reachable
			}
			for n := range c.ready {
				if c.services[n] == nil {
					delete(c.ready, n)
				}
			}
		}
		if c.reconcile(); len(c.services) != 0 {
			t.Fatalf("seed %d: %d Services are left without a Gateway", seed, len(c.services))
		}
	}
}
