package sets

import (
	"net/netip"
	"slices"
	"testing"
	"time"

	"aether.io/aether/internal/envoy"
	"aether.io/aether/internal/mesh/plan"
	"aether.io/aether/internal/model/resource"
)

var (
	address = netip.MustParseAddrPort("10.0.0.1:80")
	asTCP   = plan.Destination{Kind: plan.TCP, Address: address}
	asHTTP  = plan.Destination{Kind: plan.HTTP, Address: address}
	start   = time.Unix(1000, 0)
)

func needs(d plan.Destination) []resource.Name {
	return []resource.Name{{TypeURL: map[plan.Kind]string{plan.TCP: envoy.ClusterType, plan.HTTP: envoy.ScopedRouteType}[d.Kind], Name: "a"}}
}

func change(captured, released []plan.Destination) plan.Change {
	c := plan.Change{Captured: captured, Released: released}
	for _, d := range captured {
		c.Resources.Changed = append(c.Resources.Changed, &resource.Resource{Name: needs(d)[0]})
	}
	for _, d := range released {
		c.Resources.Removed = append(c.Resources.Removed, needs(d)...)
	}
	return c
}

// expect advances the Tracker, and checks the sizes of the sets and the number of removed resources.
func expect(t *testing.T, tr *Tracker, accepted bool, applied uint64, after time.Duration, http, tcp, removals int) {
	t.Helper()
	tr.Admit(func([]resource.Name) bool { return accepted })
	removed, _ := tr.Advance(applied, start.Add(after))
	s := tr.Sets()
	if got, want := []int{len(s.HTTP), len(s.TCP), len(removed)}, []int{http, tcp, removals}; !slices.Equal(got, want) {
		t.Fatalf("HTTP, TCP and removals = %v, want %v", got, want)
	}
}

func captured(t *testing.T) *Tracker {
	t.Helper()
	tr := New()
	tr.Plan(change([]plan.Destination{asTCP}, nil), needs)
	expect(t, tr, false, 0, 0, 0, 0, 0)
	expect(t, tr, true, 0, 0, 0, 1, 0)
	return tr
}

func TestResourcesOutliveTheirDestination(t *testing.T) {
	tr := captured(t)
	old := tr.Generation()
	tr.Plan(change(nil, []plan.Destination{asTCP}), needs)
	expect(t, tr, true, old, 0, 0, 0, 0)
	expect(t, tr, true, old, time.Hour, 0, 0, 0) // a pod still captures it
	expect(t, tr, true, tr.Generation(), time.Hour, 0, 0, 0)
	expect(t, tr, true, tr.Generation(), time.Hour+grace, 0, 0, 1)
}

func TestPortIsCapturedThroughoutAProtocolChange(t *testing.T) {
	tr := captured(t)
	tr.Plan(change([]plan.Destination{asHTTP}, []plan.Destination{asTCP}), needs)
	expect(t, tr, false, tr.Generation(), 0, 0, 1, 0)
	expect(t, tr, false, tr.Generation(), time.Hour, 0, 1, 0)
	expect(t, tr, true, tr.Generation(), time.Hour, 1, 0, 0)
}

func TestReturningDestinationKeepsItsResources(t *testing.T) {
	tr := captured(t)
	tr.Plan(change(nil, []plan.Destination{asTCP}), needs)
	expect(t, tr, true, tr.Generation(), 0, 0, 0, 0)
	tr.Plan(change([]plan.Destination{asTCP}, nil), needs)
	expect(t, tr, true, tr.Generation(), 0, 0, 1, 0)
	expect(t, tr, true, tr.Generation(), time.Hour, 0, 1, 0)
}

func TestRouteScopeOutlivesOpenConnections(t *testing.T) {
	for name, test := range map[string]struct {
		reused         bool
		http, removals int
	}{
		"the address stays unused":         {removals: 1},
		"another Service gets the address": {reused: true, http: 1},
	} {
		t.Run(name, func(t *testing.T) {
			tr := New()
			tr.Plan(change([]plan.Destination{asHTTP}, nil), needs)
			expect(t, tr, true, 0, 0, 1, 0, 0)
			tr.Plan(change(nil, []plan.Destination{asHTTP}), needs)
			for _, after := range []time.Duration{0, 0, grace, scopeGrace} {
				expect(t, tr, true, tr.Generation(), after, 0, 0, 0)
			}
			if test.reused {
				tr.Plan(change([]plan.Destination{asHTTP}, nil), needs)
			}
			expect(t, tr, true, tr.Generation(), grace+scopeGrace, test.http, 0, test.removals)
		})
	}
}

func TestWaitingDestinationFollowsItsNeeds(t *testing.T) {
	tr, renamed := New(), []resource.Name{{Name: "renamed"}}
	tr.Plan(change([]plan.Destination{asTCP}, nil), needs)
	tr.Plan(plan.Change{Updated: []plan.Destination{asTCP}}, func(plan.Destination) []resource.Name { return renamed })
	tr.Admit(func(names []resource.Name) bool { return slices.Equal(names, renamed) })
	expect(t, tr, false, 0, 0, 0, 1, 0)
}
