package plan_test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	meshv1 "aether.io/aether/api/mesh/v1"
	"aether.io/aether/internal/envoy"
	"aether.io/aether/internal/mesh/plan"
	"aether.io/aether/internal/model/resource"
)

// oneService is a budget for the clusters of one Service from cart, but not of two.
const oneService = 150_000

// budgetedPlanner returns a Planner that has not been flushed, in which the namespace shop is managed.
func budgetedPlanner(t *testing.T, budget int64, records ...*resource.Resource) *plan.Planner {
	t.Helper()
	p := plan.New(plan.Config{Node: "here", Preload: budget})
	update(t, p, plan.Mesh, record(t, "mesh", &meshv1.Settings{ManagedNamespaces: []string{"shop"}}))
	update(t, p, plan.Registry, records...)
	return p
}

// serviceAt returns the record of a Service like cart.
func serviceAt(t *testing.T, name, clusterIP string) *resource.Resource {
	t.Helper()
	s := cart()
	s.Name, s.ClusterIps = name, []string{clusterIP}
	return record(t, "shop/"+name, s)
}

func request(p *plan.Planner, clusters ...string) {
	for _, name := range clusters {
		p.Request([]resource.Name{{TypeURL: envoy.ClusterType, Name: name}})
	}
}

// expectClusters flushes, and compares the clusters that are not in an empty plan.
func expectClusters(t *testing.T, p *plan.Planner, want ...string) {
	t.Helper()
	flush(t, p)
	fixed := resource.NamesOf(newPlanner(t).Resources()...)
	var got []string
	for _, r := range p.Resources() {
		if r.TypeURL == envoy.ClusterType && !slices.Contains(fixed, r.Name) {
			got = append(got, r.Name.Name)
		}
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("clusters (-want +got):\n%s", diff)
	}
}

func TestTheBudgetLimitsClustersButNotCapture(t *testing.T) {
	records := []*resource.Resource{
		serviceAt(t, "a", "10.96.0.1"), serviceAt(t, "b", "10.96.0.2"), record(t, "10.0.0.1", &meshv1.Peer{Ip: "10.0.0.1", Identity: identity}),
	}
	limited, unlimited := budgetedPlanner(t, oneService, records...), budgetedPlanner(t, 0, records...)
	expectClusters(t, limited, "shop/a/80", "tcp/10.96.0.1:90")
	flush(t, unlimited)
	if got, want := limited.Destinations(), unlimited.Destinations(); len(want) == 0 || !slices.Equal(got, want) {
		t.Errorf("destinations %v, want %v", got, want)
	}
}

func TestARequestAddsOnlyItsClusterAndOutlastsIt(t *testing.T) {
	external := cart(&meshv1.Endpoint{Ip: "10.0.0.1", Port: 80, Ready: true})
	external.LoadBalancerIps = []string{"192.0.2.1"}
	records := []*resource.Resource{record(t, "shop/cart", external), record(t, "10.0.0.1", &meshv1.Peer{Ip: "10.0.0.1", Identity: identity})}
	for name, cluster := range map[string]string{
		"an HTTP port":        "shop/cart/80",
		"TLS on an HTTP port": "tcp/10.96.0.1:80",
		"a TCP port":          "tcp/10.96.0.1:90",
		"a load balancer":     "tcp/192.0.2.1:80",
		"a pod":               "pod/10.0.0.1",
	} {
		t.Run(name, func(t *testing.T) {
			p := budgetedPlanner(t, 1, records...)
			expectClusters(t, p)
			request(p, cluster, "unknown", "shop/unknown/80", "pod/10.0.0.9")
			expectClusters(t, p, cluster)
			p.Update(plan.Registry, resource.Update{Full: true})
			expectClusters(t, p)
			update(t, p, plan.Registry, records...) // Envoy does not request the name again
			expectClusters(t, p, cluster)
		})
	}
}

func TestOnlyADeletedServiceFreesItsBudget(t *testing.T) {
	first := serviceAt(t, "z", "10.96.0.9")
	p := budgetedPlanner(t, oneService, first)
	flush(t, p)
	update(t, p, plan.Registry, serviceAt(t, "a", "10.96.0.1"))
	expectClusters(t, p, "shop/z/80", "tcp/10.96.0.9:90")
	p.Update(plan.Registry, resource.Update{Removed: resource.NamesOf(first)})
	update(t, p, plan.Registry, serviceAt(t, "b", "10.96.0.2"))
	expectClusters(t, p, "shop/b/80", "tcp/10.96.0.2:90")
}

func TestARestartKeepsEnvoysClusters(t *testing.T) {
	first, second := serviceAt(t, "z", "10.96.0.9"), serviceAt(t, "a", "10.96.0.1")
	p := budgetedPlanner(t, oneService, first)
	flush(t, p)
	update(t, p, plan.Registry, second)
	flush(t, p)
	restarted := budgetedPlanner(t, oneService, first, second)
	restarted.Retain(p.Resources())
	flush(t, restarted)
	if diff := cmp.Diff(p.Resources(), restarted.Resources()); diff != "" {
		t.Errorf("after a restart (-want +got):\n%s", diff)
	}
}

func TestAMeshFarBeyondTheBudgetPreloadsNoFurtherService(t *testing.T) {
	var records []*resource.Resource
	for i := range 10 {
		records = append(records, serviceAt(t, fmt.Sprint("s", i), fmt.Sprint("10.96.1.", i)))
	}
	p := budgetedPlanner(t, oneService, records...)
	expectClusters(t, p)

	p.Update(plan.Registry, resource.Update{Full: true, Changed: []*resource.Resource{serviceAt(t, "z", "10.96.0.9")}})
	expectClusters(t, p, "shop/z/80", "tcp/10.96.0.9:90")
	update(t, p, plan.Registry, records...)
	expectClusters(t, p, "shop/z/80", "tcp/10.96.0.9:90")

	restarted := budgetedPlanner(t, oneService, append(records, serviceAt(t, "z", "10.96.0.9"))...)
	restarted.Retain(p.Resources())
	flush(t, restarted)
	if diff := cmp.Diff(p.Resources(), restarted.Resources()); diff != "" {
		t.Errorf("after a restart (-want +got):\n%s", diff)
	}
}

func TestARequestedServiceGetsTheScopeOfAPreloadedOne(t *testing.T) {
	scope := func(p *plan.Planner) resource.Hash {
		flush(t, p)
		all := p.Resources()
		return all[slices.IndexFunc(all, func(r *resource.Resource) bool { return r.TypeURL == envoy.ScopedRouteType })].Hash
	}
	service := serviceAt(t, "a", "10.96.0.1")
	p, preloaded := budgetedPlanner(t, 1, service), scope(budgetedPlanner(t, oneService, service))
	if scope(p) == preloaded {
		t.Error("the scope does not request its missing cluster")
	}
	request(p, "shop/a/80")
	if scope(p) != preloaded {
		t.Error("the scope still requests its cluster")
	}
}

func TestARequestUpdatesTheNeedsOfAPodIP(t *testing.T) {
	p := budgetedPlanner(t, 1, record(t, "10.0.0.1", &meshv1.Peer{Ip: "10.0.0.1", Identity: identity}))
	captured := flush(t, p).Captured
	if len(captured) != 1 || len(p.Needs(captured[0])) > 0 {
		t.Fatalf("captured %v, want one destination without needs", captured)
	}
	request(p, "pod/10.0.0.1")
	c := flush(t, p)
	if needs := p.Needs(captured[0]); !slices.Equal(c.Updated, captured) || !slices.Equal(needs, resource.NamesOf(c.Resources.Changed...)) {
		t.Errorf("updated %v with the needs %v, want %v with its cluster", c.Updated, needs, captured)
	}
}

func TestRoutesGetTheirClustersBeyondTheBudget(t *testing.T) {
	p := budgetedPlanner(t, 1, serviceAt(t, "a", "10.96.0.1"), serviceAt(t, "b", "10.96.0.2"))
	update(t, p, plan.Mesh, record(t, "routed", &meshv1.RoutedPort{
		Port: &meshv1.PortRef{Namespace: "shop", Name: "a", Port: 80}, Backends: []*meshv1.PortRef{{Namespace: "shop", Name: "b", Port: 80}},
	}))
	expectClusters(t, p, "shop/a/80", "shop/b/80")
}

func TestOnlyPodsOfHeadlessServicesArePreloaded(t *testing.T) {
	headless := cart(&meshv1.Endpoint{Ip: "10.0.0.1", Port: 80, Identity: identity})
	headless.ClusterIps, headless.HeadlessIps = nil, []string{"10.0.0.1"}
	records := []*resource.Resource{
		record(t, "shop/cart", headless),
		record(t, "10.0.0.1", &meshv1.Peer{Ip: "10.0.0.1", Identity: identity}), record(t, "10.0.0.2", &meshv1.Peer{Ip: "10.0.0.2", Identity: identity}),
	}
	expectClusters(t, budgetedPlanner(t, oneService, records...), "pod/10.0.0.1")
	expectClusters(t, budgetedPlanner(t, 1, records...))
}
