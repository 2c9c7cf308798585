package routing

import (
	"fmt"
	"testing"

	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/envoy"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/scope"
)

// fixture returns a Gateway with an HTTP and an HTTPS listener, and n hosts with one route, Service and
// EndpointSlice each.
func fixture(n int) []object.Change {
	class := &gatewayv1.GatewayClass{ObjectMeta: metav1.ObjectMeta{Name: "coxswain"}}
	class.Spec.ControllerName = gatewayv1.GatewayController(testConfig().ControllerName)
	changes := []object.Change{change(class, object.GatewayClass), change(fixtureGateway(), object.Gateway), change(fixtureSecret(0), object.Secret)}
	for i := range n {
		service := &corev1.Service{ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: fmt.Sprintf("s%d", i)}}
		service.Spec.Ports = []corev1.ServicePort{{Port: 80}}
		changes = append(changes, change(service, object.Service), change(fixtureSlice(i, "10.0.0.1"), object.EndpointSlice), change(fixtureRoute(i, 1), object.HTTPRoute))
	}
	return changes
}

func fixtureGateway() *gatewayv1.Gateway {
	gw := &gatewayv1.Gateway{ObjectMeta: metav1.ObjectMeta{Namespace: "infra", Name: "web"}}
	all := &gatewayv1.AllowedRoutes{Namespaces: &gatewayv1.RouteNamespaces{From: ptr.To(gatewayv1.NamespacesFromAll)}}
	gw.Spec = gatewayv1.GatewaySpec{GatewayClassName: "coxswain", Listeners: []gatewayv1.Listener{
		{Name: "http", Port: 80, Protocol: gatewayv1.HTTPProtocolType, AllowedRoutes: all},
		{
			Name: "https", Port: 443, Protocol: gatewayv1.HTTPSProtocolType, AllowedRoutes: all,
			TLS: &gatewayv1.ListenerTLSConfig{CertificateRefs: []gatewayv1.SecretObjectReference{{Name: "cert"}}},
		},
	}}
	return gw
}

func fixtureSecret(which int) *corev1.Secret {
	p := pairs()[which]
	return &corev1.Secret{
		ObjectMeta: metav1.ObjectMeta{Namespace: "infra", Name: "cert"}, Type: corev1.SecretTypeTLS,
		Data: map[string][]byte{corev1.TLSCertKey: p.cert, corev1.TLSPrivateKeyKey: p.key},
	}
}

func fixtureSlice(i int, ip string) *discoveryv1.EndpointSlice {
	return &discoveryv1.EndpointSlice{
		ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: fmt.Sprintf("s%d", i), Labels: map[string]string{discoveryv1.LabelServiceName: fmt.Sprintf("s%d", i)}},
		Ports:      []discoveryv1.EndpointPort{{Port: ptr.To[int32](8080)}},
		Endpoints:  []discoveryv1.Endpoint{{Addresses: []string{ip}}},
	}
}

func fixturePolicy(i int) *gatewayv1.BackendTLSPolicy {
	p := &gatewayv1.BackendTLSPolicy{ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: "tls"}}
	p.Spec.TargetRefs = []gatewayv1.LocalPolicyTargetReferenceWithSectionName{{LocalPolicyTargetReference: gatewayv1.LocalPolicyTargetReference{
		Kind: "Service", Name: gatewayv1.ObjectName(fmt.Sprintf("s%d", i)),
	}}}
	p.Spec.Validation.Hostname = "s.example.com"
	p.Spec.Validation.WellKnownCACertificates = ptr.To(gatewayv1.WellKnownCACertificatesSystem)
	return p
}

func fixtureRoute(i, version int) *gatewayv1.HTTPRoute {
	r := &gatewayv1.HTTPRoute{ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: fmt.Sprintf("r%d", i), Generation: int64(version)}}
	r.Spec.ParentRefs = []gatewayv1.ParentReference{{Namespace: ptr.To[gatewayv1.Namespace]("infra"), Name: "web"}}
	r.Spec.Hostnames = []gatewayv1.Hostname{gatewayv1.Hostname(fmt.Sprintf("h%d.example.com", i))}
	r.Spec.Rules = []gatewayv1.HTTPRouteRule{{
		Matches: []gatewayv1.HTTPRouteMatch{{Path: &gatewayv1.HTTPPathMatch{Value: ptr.To(fmt.Sprintf("/v%d", version))}}},
		BackendRefs: []gatewayv1.HTTPBackendRef{{BackendRef: gatewayv1.BackendRef{
			BackendObjectReference: gatewayv1.BackendObjectReference{Name: gatewayv1.ObjectName(fmt.Sprintf("s%d", i)), Port: ptr.To[int32](80)},
		}}},
	}}
	return r
}

// costs returns the number of nodes that each type of change recomputes, given n hosts.
func costs(t *testing.T, n int, route int) map[string]int {
	r := newReplica(t)
	r.apply(fixture(n)...)
	out := map[string]int{}
	measure := func(what string, c object.Change) {
		before := r.graph.translator.Runs()
		d := r.apply(c)
		out[what] = r.graph.translator.Runs() - before
		if len(d.Resources) == 0 {
			t.Errorf("%s: nothing was published", what)
		}
	}
	measure("route edit", change(fixtureRoute(route, 2), object.HTTPRoute))
	measure("endpoint change", change(fixtureSlice(route, "10.0.0.2"), object.EndpointSlice))
	measure("certificate rotation", change(fixtureSecret(1), object.Secret))
	measure("mesh configuration", change(&configv1.MeshConfig{
		ObjectMeta: metav1.ObjectMeta{Namespace: "infra", Name: "default"},
		Spec:       &configv1.MeshConfigSpec{Proxy: &configv1.ProxyConfig{AccessLogsEnabled: ptr.To(true)}},
	}, object.MeshConfig))
	measure("TLS to a backend", change(fixturePolicy(route), object.BackendTLSPolicy))
	measure("new host", change(fixtureRoute(n, 1), object.HTTPRoute))
	measure("host removed", object.Change{Key: change(fixtureRoute(n, 1), object.HTTPRoute).Key})
	return out
}

func TestChangeCostIsIndependentOfRouteCount(t *testing.T) {
	single, middle, large := costs(t, 10, 3), costs(t, 300, 200), costs(t, 3000, 1234)
	for what, cost := range large {
		if middle[what] != cost {
			t.Errorf("%s: %d nodes with 300 routes, %d with 3,000", what, middle[what], cost)
		}
	}
	if single["route edit"] != large["route edit"] {
		t.Errorf("route edit: %d nodes with 10 routes in one scope, %d with 3,000", single["route edit"], large["route edit"])
	}
	t.Logf("one scope: %v; a scope a host: %v", single, large)
}

func TestTableSplitsAboveHostThreshold(t *testing.T) {
	r := newReplica(t)
	r.apply(fixture(200)...)
	count := func() (scopes int) {
		for n := range r.resources[scope.SharedPool()] {
			if n.TypeURL == envoy.ScopedRouteType {
				scopes++
			}
		}
		return scopes
	}
	if n := count(); n != 2 {
		t.Fatalf("200 hosts in each of two tables: %d scopes, want one a table", n)
	}
	small := r.state()
	extra := change(fixtureRoute(200, 1), object.HTTPRoute)
	r.apply(extra)
	if n := count(); n != 2*202 {
		t.Fatalf("201 hosts in each of two tables: %d scopes, want one a host and one a table", n)
	}
	big := newReplica(t)
	big.apply(append(fixture(200), extra)...)
	requireEqual(t, big.state(), r.state())
	r.apply(object.Change{Key: extra.Key})
	requireEqual(t, small, r.state())
}

func BenchmarkRouteEdit(b *testing.B) {
	for _, n := range []int{10, 1000, 3000} {
		b.Run(fmt.Sprintf("hosts=%d", n), func(b *testing.B) {
			g, err := New(testConfig())
			if err != nil {
				b.Fatal(err)
			}
			g.Apply(fixture(n))
			version := 1
			b.ReportAllocs()
			for b.Loop() {
				version++
				if d := g.Apply([]object.Change{change(fixtureRoute(n/2, version), object.HTTPRoute)}); len(d.Resources) == 0 {
					b.Fatal("nothing was published")
				}
			}
		})
	}
}

// BenchmarkFirstBatch translates all objects at once, as the controller does when it starts. Allocation matters as
// much as time, because garbage collection is frequent near the memory limit.
func BenchmarkFirstBatch(b *testing.B) {
	const routes, services = 3000, 10
	changes := fixture(services)
	for i := services; i < routes; i++ {
		r := fixtureRoute(i, 1)
		r.Spec.ParentRefs[0].SectionName = ptr.To[gatewayv1.SectionName]("http")
		r.Spec.Rules = []gatewayv1.HTTPRouteRule{fixtureRoute(i%services, 1).Spec.Rules[0], fixtureRoute((i+1)%services, 2).Spec.Rules[0]}
		changes = append(changes, change(r, object.HTTPRoute))
	}
	config := testConfig()
	config.SharedMemory = DefaultSharedMemory
	b.ReportAllocs()
	for b.Loop() {
		g, err := New(config)
		if err != nil {
			b.Fatal(err)
		}
		if d := g.Apply(changes); len(d.Statuses) < routes {
			b.Fatalf("%d statuses for %d routes", len(d.Statuses), routes)
		}
	}
}
