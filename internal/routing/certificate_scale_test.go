package routing

import (
	"fmt"
	"runtime"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/gateway"
)

// tenants is the number of namespaces over which the hosts are spread.
const tenants = 100

// hostObjects returns the objects of one host. secure gives the host its own certificate.
type hostObjects func(i int, secure bool) []object.Change

func hostKinds() map[string]hostObjects {
	return map[string]hostObjects{"ListenerSet": listenerSetHost, "Ingress": ingressHost}
}

func hostMeta(i int) metav1.ObjectMeta {
	return metav1.ObjectMeta{
		Namespace: fmt.Sprintf("tenant-%d", i%tenants), Name: fmt.Sprintf("h%d.example.com", i), CreationTimestamp: metav1.Unix(int64(i/50), 0),
	}
}

func hostSecret(i int) object.Change {
	secret := fixtureSecret(1)
	secret.ObjectMeta = hostMeta(i)
	return change(secret, object.Secret)
}

func listenerSetHost(i int, secure bool) []object.Change {
	r := fixtureRoute(i, 1)
	r.ObjectMeta = hostMeta(i)
	r.Spec.Rules[0].BackendRefs[0].Name = "s0"
	if !secure {
		return []object.Change{change(r, object.HTTPRoute)}
	}
	name := gatewayv1.ObjectName(r.Name)
	r.Spec.ParentRefs[0].SectionName = new(gatewayv1.SectionName("http"))
	r.Spec.ParentRefs = append(r.Spec.ParentRefs, gatewayv1.ParentReference{Kind: new(gatewayv1.Kind("ListenerSet")), Name: name})
	set := &gatewayv1.ListenerSet{ObjectMeta: hostMeta(i)}
	set.Spec.ParentRef = gatewayv1.ParentGatewayReference{Name: "web", Namespace: new(gatewayv1.Namespace("infra"))}
	set.Spec.Listeners = []gatewayv1.ListenerEntry{{
		Name: "https", Port: 443, Protocol: gatewayv1.HTTPSProtocolType, Hostname: &r.Spec.Hostnames[0],
		TLS: &gatewayv1.ListenerTLSConfig{CertificateRefs: []gatewayv1.SecretObjectReference{{Name: name}}},
	}}
	return []object.Change{hostSecret(i), change(r, object.HTTPRoute), change(set, object.ListenerSet)}
}

func ingressHost(i int, secure bool) []object.Change {
	o := fixtureIngress(i, hostMeta(i).Name, "/")
	o.ObjectMeta = hostMeta(i)
	if !secure {
		return []object.Change{change(o, object.Ingress)}
	}
	o.Spec.TLS = []networkingv1.IngressTLS{{Hosts: []string{o.Name}, SecretName: o.Name}}
	return []object.Change{hostSecret(i), change(o, object.Ingress)}
}

// graphOfHosts returns a graph with one Gateway, in which the first hosts have their own certificates.
func graphOfHosts(tb testing.TB, objects hostObjects, hosts, certificates int) *Graph {
	tb.Helper()
	changes := append(fixture(0), fixtureClass("nginx", 1, configv1.IngressParametersSpec{Dialect: configv1.IngressDialectNginx})...)
	changes[1].Object.(*gatewayv1.Gateway).Spec.AllowedListeners = &gatewayv1.AllowedListeners{
		Namespaces: &gatewayv1.ListenerNamespaces{From: new(gatewayv1.NamespacesFromAll)},
	}
	for i := range min(tenants, hosts) {
		slice := fixtureSlice(0, "10.0.0.1")
		slice.Namespace = hostMeta(i).Namespace
		service := &corev1.Service{ObjectMeta: slice.ObjectMeta, Spec: corev1.ServiceSpec{Ports: []corev1.ServicePort{{Port: 80}}}}
		changes = append(changes, change(service, object.Service), change(slice, object.EndpointSlice))
	}
	for i := range hosts {
		changes = append(changes, objects(i, i < certificates)...)
	}
	g, err := New(testConfig())
	if err != nil {
		tb.Fatal(err)
	}
	g.Apply(changes)
	return g
}

// addSecureHost applies the objects of a host one at a time, and requires that its certificate is published.
func addSecureHost(tb testing.TB, g *Graph, objects hostObjects, i int) {
	tb.Helper()
	published := false
	secret := hostSecret(i).Key
	for _, c := range objects(i, true) {
		for _, delta := range g.Apply([]object.Change{c}).Resources {
			for _, r := range delta.Changed {
				published = published || slices.Contains(r.Origin, secret)
			}
		}
	}
	if !published {
		tb.Fatalf("%s was not published", secret)
	}
}

func TestCertificateCostIsIndependentOfHostCount(t *testing.T) {
	for name, objects := range hostKinds() {
		costs := func(certificates int) map[string]int {
			hosts := certificates + 210 // enough for a scope per host
			g := graphOfHosts(t, objects, hosts, certificates)
			out := map[string]int{}
			measure := func(step string, changes ...object.Change) {
				before := g.translator.Runs()
				if d := g.Apply(changes); len(d.Resources) == 0 {
					t.Errorf("%s: %s: nothing was published", name, step)
				}
				out[step] = g.translator.Runs() - before
			}
			measure("new host", objects(hosts, true)...)
			late := objects(hosts+1, true)
			measure("host without its Secret", late[1:]...)
			measure("late Secret", late[0])
			renewed := fixtureSecret(0)
			renewed.ObjectMeta = hostMeta(hosts)
			measure("renewal", change(renewed, object.Secret))
			measure("removal", object.Change{Key: late[len(late)-1].Key})
			return out
		}
		// Below the limit, every HTTPS table lists the hostnames of all others.
		if diff := cmp.Diff(costs(gateway.MisdirectionLimit), costs(gateway.MisdirectionLimit+tenants)); diff != "" {
			t.Errorf("%s: recomputed nodes (-fewer hosts +more hosts):\n%s", name, diff)
		}
	}
}

// BenchmarkNewCertificate adds a host with its own certificate to 10,000 hosts, of which 3,000 have one.
func BenchmarkNewCertificate(b *testing.B) {
	const hosts, certificates = 10_000, 3000
	for name, objects := range hostKinds() {
		b.Run(name, func(b *testing.B) {
			g := graphOfHosts(b, objects, hosts, certificates)
			before, next := g.translator.Runs(), hosts
			b.ReportAllocs()
			for b.Loop() {
				addSecureHost(b, g, objects, next)
				next++
			}
			var memory runtime.MemStats
			runtime.GC()
			runtime.ReadMemStats(&memory)
			b.ReportMetric(float64(memory.HeapAlloc)/(1<<20), "live-MiB")
			b.ReportMetric(float64(g.translator.Runs()-before)/float64(b.N), "nodes/op")
		})
	}
}
