package routing

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/intstr"
	"k8s.io/utils/ptr"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/model/scope"
	"aether.io/aether/internal/routing/infra"
	"aether.io/aether/internal/routing/key"
)

// newWithServices returns a replica whose Gateways are exposed through Services.
func newWithServices(t *testing.T) *replica {
	t.Helper()
	config := testConfig()
	config.GatewayServices = true
	return newConfigured(t, config)
}

func newConfigured(t *testing.T, config Config) *replica {
	t.Helper()
	g, err := New(config)
	if err != nil {
		t.Fatal(err)
	}
	return &replica{t: t, graph: g, resources: map[scope.Scope]map[resource.Name]*resource.Resource{}, statuses: map[object.Key]Status{}}
}

var web = key.Name{Namespace: "shop", Name: "web"}

func ownScope(t *testing.T, n key.Name) scope.Scope {
	t.Helper()
	s, err := scope.Gateway(n.Namespace, n.Name)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func classOf(name string) object.Change {
	return change(&gatewayv1.GatewayClass{
		ObjectMeta: metav1.ObjectMeta{Name: name, Generation: 1},
		Spec:       gatewayv1.GatewayClassSpec{ControllerName: "config.aether.io/gateway-controller"},
	}, object.GatewayClass)
}

func gatewayOf(n key.Name, class, parameters string, created int64) object.Change {
	gw := &gatewayv1.Gateway{
		ObjectMeta: metav1.ObjectMeta{Namespace: n.Namespace, Name: n.Name, Generation: 1, UID: "uid-1", CreationTimestamp: metav1.Unix(created, 0)},
		Spec: gatewayv1.GatewaySpec{
			GatewayClassName: gatewayv1.ObjectName(class),
			Listeners:        []gatewayv1.Listener{{Name: "web", Port: 80, Protocol: gatewayv1.HTTPProtocolType}},
		},
	}
	if parameters != "" {
		gw.Spec.Infrastructure = &gatewayv1.GatewayInfrastructure{ParametersRef: &gatewayv1.LocalParametersReference{
			Group: configv1.GroupName, Kind: configv1.KindGatewayParameters, Name: parameters,
		}}
	}
	return change(gw, object.Gateway)
}

func parametersOf(namespace, name string, spec configv1.GatewayParametersSpec) object.Change {
	return change(&configv1.GatewayParameters{ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: name, Generation: 1}, Spec: spec}, object.GatewayParameters)
}

func routeTo(n key.Name) object.Change {
	return change(&gatewayv1.HTTPRoute{
		ObjectMeta: metav1.ObjectMeta{Namespace: n.Namespace, Name: "route", Generation: 1},
		Spec: gatewayv1.HTTPRouteSpec{
			CommonRouteSpec: gatewayv1.CommonRouteSpec{ParentRefs: []gatewayv1.ParentReference{{Name: gatewayv1.ObjectName(n.Name)}}},
			Rules: []gatewayv1.HTTPRouteRule{{BackendRefs: []gatewayv1.HTTPBackendRef{{BackendRef: gatewayv1.BackendRef{
				BackendObjectReference: gatewayv1.BackendObjectReference{Name: "shop", Port: ptr.To[gatewayv1.PortNumber](80)},
			}}}}},
		},
	}, object.HTTPRoute)
}

// serviceOf returns a Gateway's Service for dedicated or shared proxies. annotations are key-value
// pairs.
func serviceOf(n key.Name, class string, own bool, port int32, address string, annotations ...string) object.Change {
	m := metav1.ObjectMeta{
		Namespace: "aether-system", Name: infra.SharedName(n, class), Generation: 1,
		Labels:      map[string]string{infra.ManagedByLabel: infra.FieldManager},
		Annotations: map[string]string{infra.GatewayAnnotation: n.String()},
	}
	if own {
		m.Namespace, m.Name = n.Namespace, infra.DedicatedName(n, class)
	}
	for i := 0; i < len(annotations); i += 2 {
		m.Annotations[annotations[i]] = annotations[i+1]
	}
	s := &corev1.Service{ObjectMeta: m, Spec: corev1.ServiceSpec{
		Type: corev1.ServiceTypeLoadBalancer, Ports: []corev1.ServicePort{{Port: 80, TargetPort: intstr.FromInt32(port)}},
	}}
	if address != "" {
		s.Status.LoadBalancer.Ingress = []corev1.LoadBalancerIngress{{IP: address}}
	}
	return change(s, object.Service)
}

// servingScopes returns the scopes that have a listener, and checks that each also has a cluster.
func servingScopes(r *replica) []string {
	var out []string
	for s, scoped := range r.resources {
		listener, cluster := false, false
		for n := range scoped {
			listener = listener || n.TypeURL == "type.googleapis.com/envoy.config.listener.v3.Listener"
			cluster = cluster || n.TypeURL == "type.googleapis.com/envoy.config.cluster.v3.Cluster"
		}
		if listener && !cluster {
			r.t.Errorf("%s has a listener and no cluster", s)
		}
		if listener {
			out = append(out, s.String())
		}
	}
	slices.Sort(out)
	return out
}

func published(r *replica) []string {
	var out []string
	for _, a := range gatewayStatus(r.t, r, web.Object(object.Gateway)).Addresses {
		out = append(out, a.Value)
	}
	return out
}

// At every step of a migration to dedicated proxies and back, all published addresses must be served.
func TestMigrationServesBothScopesUntilOldServiceIsDeleted(t *testing.T) {
	r := newWithServices(t)
	dedicated := configv1.GatewayParametersSpec{Mode: ptr.To(configv1.GatewayModeDedicated)}
	shared, own := "SharedPool", "Gateway/shop/web"
	backend := change(&corev1.Service{ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: "shop", Generation: 1}, Spec: corev1.ServiceSpec{Ports: []corev1.ServicePort{{Port: 80}}}}, object.Service)
	r.apply(classOf("coxswain"), backend, routeTo(web), parametersOf("shop", "p", configv1.GatewayParametersSpec{}), gatewayOf(web, "coxswain", "p", 1))
	gone := func(own bool) object.Change {
		return object.Change{Key: serviceOf(web, "coxswain", own, 1, "").Key}
	}
	toOwn, toShared := parametersOf("shop", "p", dedicated), parametersOf("shop", "p", configv1.GatewayParametersSpec{})
	steps := []struct {
		what      string
		change    object.Change
		served    []string
		published []string
		counts    string // the active scope, which status depends on
	}{
		{"a shared Gateway with its Service", serviceOf(web, "coxswain", false, 10001, "192.0.2.1"), []string{shared}, []string{"192.0.2.1"}, shared},
		{"the Gateway switches to dedicated mode", toOwn, []string{shared}, []string{"192.0.2.1"}, shared},
		{"the dedicated Service is created", serviceOf(web, "coxswain", true, 10007, ""), []string{own, shared}, []string{"192.0.2.1"}, shared},
		{"the dedicated Service gets an address", serviceOf(web, "coxswain", true, 10007, "192.0.2.2"), []string{own, shared}, []string{"192.0.2.1"}, shared},
		{"the shared Service is superseded", serviceOf(web, "coxswain", false, 10001, "192.0.2.1", infra.SupersededAnnotation, "x"), []string{own, shared}, []string{"192.0.2.2", "192.0.2.1"}, own},
		{"the shared Service is retired", serviceOf(web, "coxswain", false, 10001, "192.0.2.1", infra.SupersededAnnotation, "x", infra.RetiredAnnotation, "y"), []string{own, shared}, []string{"192.0.2.2"}, own},
		{"the shared Service is deleted", gone(false), []string{own}, []string{"192.0.2.2"}, own},
		{"the Gateway switches back to shared mode", toShared, []string{own}, []string{"192.0.2.2"}, own},
		{"the shared Service is created", serviceOf(web, "coxswain", false, 10002, "192.0.2.3"), []string{own, shared}, []string{"192.0.2.2"}, own},
		{"the dedicated Service is superseded", serviceOf(web, "coxswain", true, 10007, "192.0.2.2", infra.SupersededAnnotation, "x"), []string{own, shared}, []string{"192.0.2.3", "192.0.2.2"}, shared},
		{"the mode changes during migration", toOwn, []string{own, shared}, []string{"192.0.2.3"}, shared},
		{"the Gateway switches to shared mode once more", toShared, []string{own, shared}, []string{"192.0.2.3", "192.0.2.2"}, shared},
		{"the dedicated Service is deleted", gone(true), []string{shared}, []string{"192.0.2.3"}, shared},
	}
	for _, step := range steps {
		d := r.apply(step.change)
		if step.change.Key.Kind == object.Service && len(d.Infrastructure) > 0 {
			t.Errorf("%s: a Service change altered the desired infrastructure: %v", step.what, d.Infrastructure)
		}
		if diff := cmp.Diff(step.served, servingScopes(r)); diff != "" {
			t.Errorf("%s: served (-want +got):\n%s", step.what, diff)
		}
		if diff := cmp.Diff(step.published, published(r)); diff != "" {
			t.Errorf("%s: published (-want +got):\n%s", step.what, diff)
		}
		for _, k := range []object.Key{web.Object(object.Gateway), {Kind: object.HTTPRoute, Namespace: "shop", Name: "route"}} {
			live := r.statuses[k].Requirements
			if len(live) != 1 || live[0].Scope.String() != step.counts {
				t.Errorf("%s: %s depends on %+v, want %s", step.what, k, live, step.counts)
			}
		}
	}
}

func TestMissingParametersFallBackToLastKnownGood(t *testing.T) {
	r := newWithServices(t)
	spec := configv1.GatewayParametersSpec{
		Mode:    ptr.To(configv1.GatewayModeDedicated),
		Clients: &configv1.ClientPolicy{ProxyProtocol: &configv1.ProxyProtocol{Mode: ptr.To(configv1.ProxyProtocolRequire)}, TLS: &configv1.ClientTLS{MinVersion: ptr.To(configv1.TLS13)}},
	}
	p := parametersOf("shop", "p", spec)
	d := r.apply(classOf("coxswain"), routeTo(web), p, gatewayOf(web, "coxswain", "p", 1))
	f := d.Infrastructure[web]
	if f == nil || !f.Dedicated || f.Keep || f.UID != "uid-1" || f.Proxies.DrainSeconds != 600 || *f.Proxies.Replicas != 2 {
		t.Fatalf("desired infrastructure: %+v", f)
	}
	r.apply(serviceOf(web, "coxswain", true, 10007, "192.0.2.2", infra.ParametersAnnotation, f.Parameters))
	listener := func() *resource.Resource {
		for n, res := range r.resources[ownScope(t, web)] {
			if n.TypeURL == "type.googleapis.com/envoy.config.listener.v3.Listener" {
				return res
			}
		}
		return nil
	}
	before := listener()
	if before == nil {
		t.Fatal("no listener")
	}
	d = r.apply(object.Change{Key: p.Key})
	if f := d.Infrastructure[web]; f == nil || !f.Keep {
		t.Errorf("desired infrastructure: %+v", f)
	}
	if now := listener(); now == nil || now.Hash != before.Hash {
		t.Errorf("the listener changed or went: %v", now)
	}
	status := gatewayStatus(t, r, web.Object(object.Gateway))
	for _, c := range status.Conditions {
		if c.Type == "Accepted" && (c.Status != "False" || c.Reason != "InvalidParameters") {
			t.Errorf("Accepted is %+v", c)
		}
	}
	if len(status.Addresses) != 1 {
		t.Errorf("addresses %v", status.Addresses)
	}
	// A malformed annotation counts as missing.
	r.apply(serviceOf(web, "coxswain", true, 10007, "192.0.2.2", infra.ParametersAnnotation, "{"))
	if now := listener(); now != nil {
		t.Error("the Gateway is served by defaults")
	}
	// Restoring the parameters restores the Gateway.
	if d = r.apply(p); d.Infrastructure[web] == nil || d.Infrastructure[web].Keep || listener() == nil {
		t.Errorf("desired infrastructure: %+v", d.Infrastructure[web])
	}
}

// A Gateway survives the deletion of its class, even across a restart, but not a takeover of the class
// by another controller.
func TestGatewaySurvivesClassDeletion(t *testing.T) {
	web := key.Name{Namespace: "shop", Name: "web"}
	class := classOf("coxswain")
	foreign := change(&gatewayv1.GatewayClass{
		ObjectMeta: metav1.ObjectMeta{Name: "coxswain", Generation: 1}, Spec: gatewayv1.GatewayClassSpec{ControllerName: "example.com/another"},
	}, object.GatewayClass)
	for name, dedicated := range map[string]bool{"shared": false, "dedicated": true} {
		t.Run(name, func(t *testing.T) {
			scoped, spec := scope.SharedPool(), configv1.GatewayParametersSpec{}
			if dedicated {
				scoped, spec.Mode = ownScope(t, web), ptr.To(configv1.GatewayModeDedicated)
			}
			objects := []object.Change{routeTo(web), parametersOf("shop", "p", spec), gatewayOf(web, "coxswain", "p", 1)}
			r := newWithServices(t)
			f := r.apply(append(objects, class)...).Infrastructure[web]
			service := serviceOf(web, "coxswain", dedicated, 10007, "192.0.2.2", infra.ParametersAnnotation, f.Parameters)
			r.apply(service)
			listeners := func(of *replica) (n int) {
				for name := range of.resources[scoped] {
					if name.TypeURL == "type.googleapis.com/envoy.config.listener.v3.Listener" {
						n++
					}
				}
				return n
			}
			if listeners(r) != 1 {
				t.Fatal("the Gateway is not served")
			}
			late := newWithServices(t)
			specs := map[string]*infra.Spec{
				"that was there":       r.apply(object.Change{Key: class.Key}).Infrastructure[web],
				"that starts after it": late.apply(append(objects, service)...).Infrastructure[web],
			}
			for who, g := range map[string]*replica{"that was there": r, "that starts after it": late} {
				if f := specs[who]; f == nil || !f.Keep {
					t.Errorf("a graph %s wants infrastructure: %+v", who, f)
				}
				if n := listeners(g); n != 1 {
					t.Errorf("a graph %s has %d listeners", who, n)
				}
				for _, c := range gatewayStatus(t, g, web.Object(object.Gateway)).Conditions {
					if c.Type == "Accepted" && (c.Status != "False" || !strings.Contains(c.Message, "GatewayClass coxswain does not exist; the Gateway is still served with its last known good parameters")) {
						t.Errorf("Accepted is %+v", c)
					}
				}
			}
			if f := r.apply(class).Infrastructure[web]; f == nil || f.Keep {
				t.Errorf("when it is back, desired infrastructure: %+v", f)
			}
			if r.apply(foreign); listeners(r) != 0 {
				t.Error("the Gateway is served although its class belongs to another controller")
			}
		})
	}
}

func TestOlderGatewayWinsNameCollision(t *testing.T) {
	dedicated := configv1.GatewayParametersSpec{Mode: ptr.To(configv1.GatewayModeDedicated)}
	for name, tt := range map[string]struct {
		older, younger key.Name
		classes        [2]string
		parameters     [2]string
	}{
		"a shared Service": {key.Name{Namespace: "a", Name: "b-c"}, key.Name{Namespace: "a-b", Name: "c"}, [2]string{"x", "x"}, [2]string{}},
		"a shared Service collides with a dedicated Service": {key.Name{Namespace: "aether-system", Name: "shop-web"}, key.Name{Namespace: "shop", Name: "web"}, [2]string{"x", "x"}, [2]string{"p"}},
		"a dedicated Service collides with a shared Service": {key.Name{Namespace: "shop", Name: "web"}, key.Name{Namespace: "aether-system", Name: "shop-web"}, [2]string{"x", "x"}, [2]string{1: "p"}},
		"a dedicated account":                                {key.Name{Namespace: "shop", Name: "a"}, key.Name{Namespace: "shop", Name: "a-b"}, [2]string{"b-x", "x"}, [2]string{"p", "p"}},
	} {
		t.Run(name, func(t *testing.T) {
			for _, order := range [][2]int{{0, 1}, {1, 0}} {
				r := newWithServices(t)
				r.apply(classOf("x"), classOf("b-x"), parametersOf("shop", "p", dedicated), parametersOf("aether-system", "p", dedicated))
				changes := []object.Change{gatewayOf(tt.older, tt.classes[0], tt.parameters[0], 1), gatewayOf(tt.younger, tt.classes[1], tt.parameters[1], 2)}
				specs := map[key.Name]*infra.Spec{}
				for _, i := range order {
					maps.Copy(specs, r.apply(changes[i]).Infrastructure)
				}
				if f := specs[tt.older]; f == nil || f.Keep {
					t.Errorf("order %v: the older Gateway has %+v", order, f)
				}
				if f := specs[tt.younger]; f == nil || !f.Keep {
					t.Errorf("order %v: the newer Gateway has %+v", order, f)
				}
				if got := programmedReason(gatewayStatus(t, r, tt.younger.Object(object.Gateway)).Conditions); got != "Invalid" {
					t.Errorf("order %v: the newer Gateway's Programmed is %s", order, got)
				}
			}
		})
	}
}

// gatewayService returns a random change to a Gateway's Service.
func (g *generator) gatewayService() object.Change {
	n := key.Name{Namespace: g.namespace(), Name: pick(g, "one", "two", "three")}
	var annotations []string
	for _, name := range []string{infra.SupersededAnnotation, infra.RetiredAnnotation} {
		if g.IntN(3) == 0 {
			annotations = append(annotations, name, "x")
		}
	}
	if g.IntN(2) == 0 {
		annotations = append(annotations, infra.ParametersAnnotation, pick(g, "{}", "{", `{"mode":"Dedicated"}`, `{"clients":{"trustedHops":1}}`))
	}
	c := serviceOf(n, pick(g, "ours", "other-ours"), g.IntN(2) == 0, int32(10000+g.IntN(3)), pick(g, "", "127.0.0.1", "192.0.2.1"), annotations...)
	if g.IntN(4) == 0 {
		c.Object = nil
	}
	return c
}

func TestIncrementalResultWithServicesEqualsFreshGraph(t *testing.T) {
	for seed := range *seeds {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			g := &generator{Rand: rand.New(rand.NewPCG(seed, 2))}
			all := map[object.Key]object.Object{}
			r, specs := newWithServices(t), map[key.Name]*infra.Spec{}
			follow := func(d Delta, into map[key.Name]*infra.Spec) {
				for n, f := range d.Infrastructure {
					if into[n] = f; f == nil {
						delete(into, n)
					}
				}
			}
			for range 80 {
				c := g.change()
				if c.Rejection = ""; g.IntN(3) == 0 {
					c = g.gatewayService()
				}
				if all[c.Key] = c.Object; c.Object == nil {
					delete(all, c.Key)
				}
				follow(r.apply(c), specs)
			}
			fresh, freshSpecs := newWithServices(t), map[key.Name]*infra.Spec{}
			var changes []object.Change
			for _, k := range shuffled(g, key.Sorted(all, object.Key.Compare)) {
				changes = append(changes, object.Change{Key: k, Object: copyOf(all[k])})
			}
			follow(fresh.apply(changes...), freshSpecs)
			requireEqual(t, []any{fresh.state(), freshSpecs}, []any{r.state(), specs})
		})
	}
}
