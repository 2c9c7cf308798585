package plan_test

import (
	"crypto/x509"
	"errors"
	"fmt"
	"net/netip"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"google.golang.org/protobuf/proto"

	meshv1 "aether.io/aether/api/mesh/v1"
	"aether.io/aether/internal/envoy"
	envoymesh "aether.io/aether/internal/envoy/mesh"
	"aether.io/aether/internal/mesh/plan"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/test/framework/keypair"
)

const identity = "spiffe://example.org/ns/shop/sa/cart"

func record(t testing.TB, name string, m proto.Message) *resource.Resource {
	t.Helper()
	r, err := resource.New(name, m)
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func update(t testing.TB, p *plan.Planner, from plan.Source, list ...*resource.Resource) {
	t.Helper()
	if invalid := p.Update(from, resource.Update{Changed: list}); len(invalid) > 0 {
		t.Fatal(invalid)
	}
}

func flush(t testing.TB, p *plan.Planner) plan.Change {
	t.Helper()
	c, err := p.Flush()
	if err != nil {
		t.Fatal(err)
	}
	return c
}

// newPlanner returns a flushed Planner in which the namespace shop is managed.
func newPlanner(t testing.TB) *plan.Planner {
	t.Helper()
	p := plan.New(plan.Config{Node: "here"})
	update(t, p, plan.Mesh, record(t, "mesh", &meshv1.Settings{ManagedNamespaces: []string{"shop"}}))
	flush(t, p)
	return p
}

// cart returns a Service with the HTTP port 80 and the TCP port 90.
func cart(endpoints ...*meshv1.Endpoint) *meshv1.Service {
	return &meshv1.Service{
		Namespace: "shop", Name: "cart", ClusterIps: []string{"10.96.0.1"}, HasSelector: true,
		Ports: []*meshv1.Port{{Port: 80, Http: true, Endpoints: endpoints}, {Port: 90}},
	}
}

var kinds = map[plan.Kind]string{
	plan.HTTP: "HTTP", plan.TCP: "TCP", plan.PodIP: "pod", plan.Observed: "observed", plan.Refused: "refused",
	plan.LoadBalancer: "balancer", plan.NodePort: "node port", plan.NodeIP: "node",
}

// summary omits refusals, endpoints, and the clusters that Envoy gets only on request.
func summary(c plan.Change) []string {
	var lines []string
	for _, d := range c.Captured {
		if d.Kind != plan.Refused {
			lines = append(lines, kinds[d.Kind]+" "+d.Address.String())
		}
	}
	for _, r := range c.Resources.Changed {
		if r.TypeURL != envoy.EndpointType && (!envoymesh.IsRequestable(r.Name.Name) || envoymesh.IsPreloaded(r)) {
			lines = append(lines, r.String())
		}
	}
	return lines
}

func TestWhichServicePortsAreCaptured(t *testing.T) {
	both := func(namespace string) []string {
		return []string{
			"HTTP 10.96.0.1:80", "TCP 10.96.0.1:90",
			"Cluster " + namespace + "/cart/80", "Cluster tcp/10.96.0.1:90", "ScopedRouteConfiguration mesh/10.96.0.1:80",
		}
	}
	port := &meshv1.PortRef{Namespace: "other", Name: "cart", Port: 90}
	unmanaged := func(s *meshv1.Service) { s.Namespace = "other" }
	for name, test := range map[string]struct {
		edit   func(*meshv1.Service)
		routed *meshv1.RoutedPort
		want   []string
	}{
		"managed namespace":   {edit: func(*meshv1.Service) {}, want: both("shop")},
		"unmanaged namespace": {edit: unmanaged},
		"no selector":         {edit: func(s *meshv1.Service) { s.HasSelector = false }},
		"headless":            {edit: func(s *meshv1.Service) { s.ClusterIps = nil }},
		"IPv6 only": {edit: func(s *meshv1.Service) { s.ClusterIps = []string{"fd00::1"} }, want: []string{
			"HTTP [fd00::1]:80", "TCP [fd00::1]:90", "Cluster shop/cart/80", "Cluster tcp/[fd00::1]:90", "ScopedRouteConfiguration mesh/[fd00::1]:80",
		}},
		"dual stack": {edit: func(s *meshv1.Service) { s.ClusterIps = []string{"fd00::1", "10.96.0.1"} }, want: []string{
			"HTTP 10.96.0.1:80", "HTTP [fd00::1]:80", "TCP 10.96.0.1:90", "TCP [fd00::1]:90",
			"Cluster shop/cart/80", "Cluster tcp/10.96.0.1:90", "Cluster tcp/[fd00::1]:90",
			"ScopedRouteConfiguration mesh/10.96.0.1:80", "ScopedRouteConfiguration mesh/[fd00::1]:80",
		}},
		"enrolled endpoint": {edit: func(s *meshv1.Service) {
			unmanaged(s)
			s.Ports[0].Endpoints = []*meshv1.Endpoint{{Ip: "10.0.0.1", Port: 80, Identity: identity}}
		}, want: both("other")},
		"parent of a route": {
			edit: unmanaged, routed: &meshv1.RoutedPort{Port: port},
			want: []string{"HTTP 10.96.0.1:90", "Cluster other/cart/90", "ScopedRouteConfiguration mesh/10.96.0.1:90"},
		},
		"backend of a route": {
			edit: unmanaged, routed: &meshv1.RoutedPort{Port: &meshv1.PortRef{Namespace: "a", Name: "b"}, Backends: []*meshv1.PortRef{port}},
			want: []string{"Cluster other/cart/90", "ScopedRouteConfiguration mesh/10.96.0.1:90"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			p, s := newPlanner(t), cart()
			test.edit(s)
			update(t, p, plan.Registry, record(t, s.GetNamespace()+"/cart", s))
			if test.routed != nil {
				update(t, p, plan.Mesh, record(t, "routed", test.routed))
			}
			if diff := cmp.Diff(test.want, summary(flush(t, p))); diff != "" {
				t.Errorf("(-want +got):\n%s", diff)
			}
		})
	}
}

// Without IPv6 in the kernel, Envoy rejects every resource that has an IPv6 address.
func TestIPv6AddressesArePlannedOnlyWhereNeededAndSupported(t *testing.T) {
	// The short addresses include their length prefix, because "::" is also a protobuf tag and a length.
	ipv6 := regexp.MustCompile(`\x02::|\x03::1|fd0[01]::1`)
	for name, test := range map[string]struct{ dualStack, noIPv6, want bool }{
		"IPv4 cluster":       {},
		"dual-stack cluster": {dualStack: true, want: true},
		"node without IPv6":  {dualStack: true, noIPv6: true},
	} {
		p := plan.New(plan.Config{Node: "here", NoIPv6: test.noIPv6})
		s := cart(&meshv1.Endpoint{Ip: "10.0.0.1", Port: 80, Ready: true, Identity: identity})
		if test.dualStack {
			s.ClusterIps = []string{"fd00::1", "10.96.0.1"}
			s.Ports[0].Endpoints = append(s.Ports[0].Endpoints, &meshv1.Endpoint{Ip: "fd01::1", Port: 80, Ready: true, Identity: identity})
			update(t, p, plan.Registry, record(t, "fd01::1", &meshv1.Peer{Ip: "fd01::1", Identity: identity}))
		}
		update(t, p, plan.Registry, record(t, "shop/cart", s))
		if err := p.SetPod(plan.Pod{Sandbox: "s", Netns: "/a", Namespace: "shop", Name: "a", Identity: identity, IP: netip.MustParseAddr("10.0.0.1")}); err != nil {
			t.Fatal(err)
		}
		captured := flush(t, p).Captured
		got := slices.ContainsFunc(p.Resources(), func(r *resource.Resource) bool { return ipv6.Match(r.Payload) })
		if got != test.want || captured[0].Address.String() != "10.96.0.1:80" {
			t.Errorf("%s: a resource has an IPv6 address: %t; captured %v", name, got, captured)
		}
	}
}

func TestAnEndpointChangeTouchesOnlyItsService(t *testing.T) {
	cost := func(others int) float64 {
		p := newPlanner(t)
		for i := range others {
			s := cart()
			s.Name, s.ClusterIps = "other-"+strconv.Itoa(i), []string{netip.AddrFrom4([4]byte{10, 97, byte(i >> 8), byte(i)}).String()}
			update(t, p, plan.Registry, record(t, "shop/"+s.GetName(), s))
		}
		endpoint := &meshv1.Endpoint{Ip: "10.0.0.1", Port: 80, Identity: identity}
		update(t, p, plan.Registry, record(t, "shop/cart", cart(endpoint)))
		flush(t, p)
		return testing.AllocsPerRun(10, func() {
			endpoint.Ready = !endpoint.GetReady()
			update(t, p, plan.Registry, record(t, "shop/cart", cart(endpoint)))
			if c := flush(t, p); len(c.Resources.Changed) != 2 || len(summary(c)) != 0 {
				t.Fatalf("changed %v, want only the endpoints", resource.NamesOf(c.Resources.Changed...))
			}
		})
	}
	if alone, crowded := cost(0), cost(300); crowded > 1.2*alone {
		t.Errorf("a change takes %.0f allocations among 300 Services, and %.0f alone", crowded, alone)
	}
}

func TestAScopeOutlivesItsDestination(t *testing.T) {
	p, service := newPlanner(t), record(t, "shop/cart", cart())
	update(t, p, plan.Registry, service)
	flush(t, p)
	update(t, p, plan.Mesh, record(t, "mesh", &meshv1.Settings{}))
	if c := flush(t, p); len(c.Released) != 4 || len(c.Resources.Removed) != 4 {
		t.Errorf("released %v and removed %v, want both ports, their refusals and their TCP clusters", c.Released, c.Resources.Removed)
	}

	restarted := plan.New(plan.Config{})
	restarted.Retain(p.Resources())
	update(t, restarted, plan.Registry, service)
	flush(t, restarted)
	if diff := cmp.Diff(p.Resources(), restarted.Resources()); diff != "" {
		t.Errorf("after a restart (-want +got):\n%s", diff)
	}

	p.Update(plan.Registry, resource.Update{Full: true})
	if c := flush(t, p); len(c.Resources.Removed) != 3 {
		t.Errorf("removed %v with the Service, want its scope, cluster and endpoints", c.Resources.Removed)
	}
}

func TestAcceptedRequiresEveryResource(t *testing.T) {
	p, ca := newPlanner(t), keypair.Authority(t, "ca", nil)
	pod := plan.Pod{Sandbox: "s", Netns: "/run/netns/a", Namespace: "shop", Name: "cart", Identity: identity, IP: netip.MustParseAddr("10.0.0.1")}
	if err := errors.Join(p.SetPod(pod), p.SetRoots(ca.CertPEM())); err != nil {
		t.Fatal(err)
	}
	update(t, p, plan.Registry, record(t, "shop/cart", cart()), record(t, "10.0.0.1", &meshv1.Peer{Ip: "10.0.0.1", Identity: identity}))
	flush(t, p)
	if p.Accepted(p.PodNeeds("s"), resource.Outcome{}) || p.Accepted(p.PodNeeds("unknown"), resource.Outcome{}) {
		t.Error("a pod without an SVID, or an unknown one, is accepted")
	}
	svid := keypair.New(t, &x509.Certificate{}, ca)
	if err := p.SetSVID(identity, svid.CertPEM(), svid.KeyPEM(t)); err != nil {
		t.Fatal(err)
	}
	flush(t, p)
	all := [][]resource.Name{p.PodNeeds("s")}
	for _, d := range p.Destinations() {
		if d.Kind != plan.Refused {
			all = append(all, p.Needs(d))
		}
	}
	var counts []int
	for _, needs := range all {
		counts = append(counts, len(needs))
		last := needs[len(needs)-1]
		if !p.Accepted(needs, resource.Outcome{}) || p.Accepted(needs, resource.Outcome{Pending: []resource.Name{last}}) ||
			p.Accepted(needs, resource.Outcome{Refused: []resource.Rejection{{Name: last}}}) {
			t.Errorf("Accepted does not follow the outcome of %v", needs)
		}
	}
	if want := []int{12, 3, 2, 1}; !slices.Equal(counts, want) {
		t.Errorf("the pod and the destinations need %v, want lists of %v", all, want)
	}

	pod.Leaving = true
	if err := p.SetPod(pod); err != nil {
		t.Fatal(err)
	}
	if c := flush(t, p); fmt.Sprint(c.Resources.Removed, summary(c)) != "[Listener s/outbound_http] []" {
		t.Errorf("leaving removed %v and changed %v", c.Resources.Removed, summary(c))
	}
}

func TestInvalidInputChangesNothing(t *testing.T) {
	p := newPlanner(t)
	service := record(t, "shop/cart", cart())
	update(t, p, plan.Registry, service)
	flush(t, p)
	edit := func(f func(*meshv1.Service)) *resource.Resource {
		s := cart(&meshv1.Endpoint{Ip: "10.0.0.1", Port: 80})
		f(s)
		return record(t, "shop/cart", s)
	}
	for want, test := range map[string]struct {
		from plan.Source
		r    *resource.Resource
	}{
		"Service shop/cart: decode":                 {plan.Registry, &resource.Resource{Name: service.Name, Payload: []byte{0xff}}},
		"describes Service shop/other":              {plan.Registry, edit(func(s *meshv1.Service) { s.Name = "other" })},
		`cluster IP "x"`:                            {plan.Registry, edit(func(s *meshv1.Service) { s.ClusterIps[0] = "x" })},
		"port 70000":                                {plan.Registry, edit(func(s *meshv1.Service) { s.Ports[0].Port = 70000 })},
		`port 80: endpoint "10.0.0.1": identity "x`: {plan.Registry, edit(func(s *meshv1.Service) { s.Ports[0].Endpoints[0].Identity = "x" })},
		`Peer 10.0.0.1: IP "10.0.0.2"`:              {plan.Registry, record(t, "10.0.0.1", &meshv1.Peer{Ip: "10.0.0.2", Identity: identity})},
		`Peer 10.0.0.1: identity ""`:                {plan.Registry, record(t, "10.0.0.1", &meshv1.Peer{Ip: "10.0.0.1"})},
		"only the controller":                       {plan.Registry, p.Resources()[0]},
		"Telemetry shop: trace_sample_rate":         {plan.Mesh, record(t, "shop", &meshv1.Telemetry{TraceSampleRate: 2})},
	} {
		if got := p.Update(test.from, resource.Update{Changed: []*resource.Resource{test.r}}); len(got) != 1 || !strings.Contains(got[0].Detail, want) {
			t.Errorf("got %v, want a rejection with %q", got, want)
		}
	}
	one, other := keypair.New(t, &x509.Certificate{}, nil), keypair.New(t, &x509.Certificate{}, nil)
	for want, err := range map[string]error{
		"secret client/" + identity:         p.SetSVID(identity, one.CertPEM(), other.KeyPEM(t)),
		"aether-mesh-roots":                 p.SetRoots([]byte("not PEM")),
		`pod shop/a: network namespace "/%`: p.SetPod(plan.Pod{Sandbox: "s", Netns: "/%REQ(a)%", Namespace: "shop", Name: "a"}),
	} {
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want an error with %q", err, want)
		}
	}
	if c := flush(t, p); !c.IsZero() {
		t.Errorf("the plan changed: %+v", c)
	}
}

func TestEndpointsAreRenamedWithTheirIdentities(t *testing.T) {
	p := newPlanner(t)
	first := &meshv1.Endpoint{Ip: "10.0.0.1", Port: 80, Identity: identity, Ready: true}
	update(t, p, plan.Registry, record(t, "shop/cart", cart(first)))
	flush(t, p)
	update(t, p, plan.Registry, record(t, "shop/cart", cart(first, &meshv1.Endpoint{Ip: "10.0.0.2", Port: 80, Identity: identity, Ready: true})))
	same := flush(t, p)
	if len(same.Resources.Changed) != 2 || len(same.Resources.Removed) != 0 {
		t.Fatalf("a pod with a known identity changed %v and removed %v", summary(same), same.Resources.Removed)
	}
	update(t, p, plan.Registry, record(t, "shop/cart", cart(first, &meshv1.Endpoint{Ip: "10.0.0.2", Port: 80, Identity: identity + "-v2", Ready: true})))
	other := flush(t, p)
	if want := resource.NamesOf(same.Resources.Changed...); !slices.Equal(other.Resources.Removed, want) || len(other.Resources.Changed) != 4 {
		t.Errorf("a new identity changed %v and removed %v, want new clusters and endpoints in place of %v",
			resource.NamesOf(other.Resources.Changed...), other.Resources.Removed, want)
	}
	if len(same.Updated) != 0 || len(other.Updated) != 1 {
		t.Errorf("updated %v and then %v, want only the HTTP port after the new identity", same.Updated, other.Updated)
	}
}

func TestDestinationsOfAServiceWithExternalAddresses(t *testing.T) {
	elsewhere := &meshv1.Endpoint{Ip: "10.0.0.1", Port: 80, Ready: true, Node: "there"}
	for name, test := range map[string]struct {
		edit func(*meshv1.Service)
		want string
	}{
		"with endpoints":    {func(*meshv1.Service) {}, "HTTP 10.96.0.1:80, balancer 192.0.2.1:80, node port 0.0.0.0:30080"},
		"on demand":         {func(s *meshv1.Service) { s.HttpOnDemand = new(true) }, "TCP 10.96.0.1:80, balancer 192.0.2.1:80, node port 0.0.0.0:30080"},
		"without endpoints": {func(s *meshv1.Service) { s.Ports[0].Endpoints = nil }, "HTTP 10.96.0.1:80, refused 10.96.0.1:80"},
		"internalTrafficPolicy Local": {
			func(s *meshv1.Service) { s.NodeLocal = true }, "HTTP 10.96.0.1:80, refused 10.96.0.1:80, balancer 192.0.2.1:80, node port 0.0.0.0:30080",
		},
		"outside the mesh": {func(s *meshv1.Service) { s.HasSelector = false }, ""},
	} {
		p, s := newPlanner(t), cart(elsewhere)
		s.Ports, s.LoadBalancerIps = s.Ports[:1], []string{"192.0.2.1", "2001:db8::1"}
		s.Ports[0].NodePort = 30080
		test.edit(s)
		update(t, p, plan.Registry, record(t, "shop/cart", s))
		var got []string
		for _, d := range flush(t, p).Captured {
			got = append(got, kinds[d.Kind]+" "+d.Address.String())
		}
		if strings.Join(got, ", ") != test.want {
			t.Errorf("%s: captured %q, want %q", name, got, test.want)
		}
	}
}

func TestALoadBalancerCannotTakeAClusterIP(t *testing.T) {
	p, own := newPlanner(t), cart(&meshv1.Endpoint{Ip: "10.0.0.1", Port: 80, Ready: true})
	update(t, p, plan.Registry, record(t, "shop/cart", own))
	flush(t, p)
	other := cart(&meshv1.Endpoint{Ip: "10.0.0.2", Port: 80, Ready: true})
	other.Name, other.ClusterIps, other.LoadBalancerIps = "a", []string{"10.96.0.2"}, own.GetClusterIps()
	update(t, p, plan.Registry, record(t, "shop/a", other))
	for _, r := range flush(t, p).Resources.Changed {
		if strings.Contains(r.Name.Name, "10.96.0.1") {
			t.Errorf("the other Service changed %s", r.Name)
		}
	}
}
