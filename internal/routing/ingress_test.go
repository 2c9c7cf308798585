package routing

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/envoy"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/model/scope"
	"aether.io/aether/internal/routing/key"
	"aether.io/aether/internal/routing/report"
	"aether.io/aether/internal/routing/route"
)

// fixtureClass returns a class of the fixture's Gateway, and its parameters.
func fixtureClass(name string, created int64, spec configv1.IngressParametersSpec) []object.Change {
	spec.GatewayRef.Name = "web"
	return []object.Change{
		change(classFor(metav1.ObjectMeta{Name: name, CreationTimestamp: metav1.Unix(created, 0)}, "infra", name), object.IngressClass),
		change(&configv1.IngressParameters{ObjectMeta: metav1.ObjectMeta{Namespace: "infra", Name: name}, Spec: spec}, object.IngressParameters),
	}
}

func withIngressClass(t *testing.T, c Config, services int) *replica {
	t.Helper()
	r := newReplicaOf(t, c)
	r.apply(slices.DeleteFunc(fixture(services), func(c object.Change) bool { return c.Key.Kind == object.HTTPRoute })...)
	r.apply(fixtureClass("nginx", 1, configv1.IngressParametersSpec{Dialect: configv1.IngressDialectNginx})...)
	return r
}

func fixtureIngress(i int, host, path string) *networkingv1.Ingress {
	o := &networkingv1.Ingress{ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: fmt.Sprintf("i%d", i), CreationTimestamp: metav1.Unix(int64(i), 0)}}
	backend := networkingv1.IngressBackend{Service: &networkingv1.IngressServiceBackend{Name: "s0", Port: networkingv1.ServiceBackendPort{Number: 80}}}
	o.Spec.IngressClassName, o.Spec.Rules = new("nginx"), []networkingv1.IngressRule{{Host: host}}
	o.Spec.Rules[0].HTTP = &networkingv1.HTTPIngressRuleValue{Paths: []networkingv1.HTTPIngressPath{{Path: path, PathType: new(networkingv1.PathTypePrefix), Backend: backend}}}
	return o
}

func (r *replica) hasCause(o *networkingv1.Ingress, reason string) bool {
	return slices.ContainsFunc(r.statuses[change(o, object.Ingress).Key].Causes, func(c report.Cause) bool { return c.Reason == reason })
}

func TestIngressSelectsItsClass(t *testing.T) {
	r := withIngressClass(t, testConfig(), 1)
	r.apply(fixtureClass("old", 0, configv1.IngressParametersSpec{AdditionalClasses: []string{"nginx", "trial"}, PublishStatus: new(false)})...)
	r.apply(fixtureClass("young", 2, configv1.IngressParametersSpec{AdditionalClasses: []string{"trial"}})...)
	expect := func(field *string, annotation, want string) {
		t.Helper()
		o := fixtureIngress(0, "h.test", "/")
		o.Spec.IngressClassName, o.Annotations = field, map[string]string{"kubernetes.io/ingress.class": annotation}
		c := change(o, object.Ingress)
		r.apply(c)
		got := "ignored"
		if s, is := r.statuses[c.Key].Value.(*report.IngressStatus); is {
			got = fmt.Sprintf("%d addresses", len(s.LoadBalancer.Ingress))
		}
		if served := mentions(r, scope.SharedPool(), "h.test"); got != want || served != (want != "ignored") {
			t.Errorf("class %v with annotation %q: %s, served %t, want %s", field, annotation, got, served, want)
		}
	}
	expect(new("nginx"), "other", "1 addresses")
	expect(nil, "nginx", "1 addresses")
	expect(new("other"), "nginx", "ignored")
	expect(new("trial"), "", "0 addresses")
	expect(nil, "", "ignored")

	r.apply(fixtureClass("old", 0, configv1.IngressParametersSpec{ServeWithoutClass: true, PublishStatus: new(false)})...)
	expect(nil, "", "0 addresses")
	isDefault := fixtureClass("young", 2, configv1.IngressParametersSpec{})
	isDefault[0].Object.SetAnnotations(map[string]string{networkingv1.AnnotationIsDefaultIngressClass: "true"})
	r.apply(isDefault...)
	expect(nil, "", "1 addresses")

	r.apply(object.Change{Key: isDefault[1].Key})
	if !r.hasCause(fixtureIngress(0, "", ""), report.ReasonInvalidClass) || mentions(r, scope.SharedPool(), "h.test") {
		t.Error("an Ingress is served, or not reported, although its class has no parameters")
	}
}

func TestIngressesAndTheirCertificatesCountTowardQuota(t *testing.T) {
	c := testConfig()
	c.SharedMemory = 400_000
	r := withIngressClass(t, c, 1)
	for _, withTLS := range []bool{false, true} {
		var over []int
		for i := range 4 {
			o := fixtureIngress(i, fmt.Sprintf("h%d.test", i), "/")
			if withTLS {
				o.Spec.TLS = []networkingv1.IngressTLS{{SecretName: "own"}}
			}
			r.apply(change(o, object.Ingress))
		}
		for i := range 4 {
			if r.hasCause(fixtureIngress(i, "", ""), string(route.ReasonQuotaExceeded)) {
				over = append(over, i)
			}
		}
		if served := mentions(r, scope.SharedPool(), "h3.test"); slices.Contains(over, 0) || slices.Contains(over, 3) != withTLS || served == withTLS {
			t.Errorf("with TLS %t: %v exceed the quota, and the newest is served: %t", withTLS, over, served)
		}
	}
}

func TestQuarantinedIngressDoesNotExposeItsPaths(t *testing.T) {
	r := withIngressClass(t, testConfig(), 1)
	admin := fixtureIngress(1, "h.test", "/admin")
	r.apply(change(fixtureIngress(0, "h.test", "/"), object.Ingress), change(admin, object.Ingress))
	adminRoute := func() string {
		hosts := describeResource(r.resources[scope.SharedPool()][resource.Name{TypeURL: envoy.ScopedRouteType, Name: "infra/web/80|*"}]).(map[string]any)
		routes := hosts["h.test"].([]any)
		return fmt.Sprint(routes[slices.IndexFunc(routes, func(r any) bool { return strings.Contains(fmt.Sprint(r), "ingress:shop/i1/") })])
	}
	if got := adminRoute(); !strings.Contains(got, "shop/s0/80") {
		t.Errorf("before the quarantine: %s", got)
	}
	r.take(r.graph.Quarantine(map[object.Key]object.Object{change(admin, object.Ingress).Key: nil}))
	if got := adminRoute(); !strings.Contains(got, "503") || !r.hasCause(admin, report.ReasonUnsupportedSetting) {
		t.Errorf("in quarantine: %s", got)
	}
}

func TestIngressReachesEnrolledPodsOverMutualTLS(t *testing.T) {
	config := serviceParentConfig()
	config.GatewayServices = true
	r := withIngressClass(t, config, 1)
	pod, slice := scheduledPod("shop", "app"), fixtureSlice(0, "10.0.0.1")
	pod.Status.PodIPs, pod.Status.Conditions = []corev1.PodIP{{IP: "10.0.0.1"}}, []corev1.PodCondition{{Type: mesh.Condition, Status: corev1.ConditionTrue}}
	slice.Endpoints[0].TargetRef = &corev1.ObjectReference{Kind: "Pod", Name: pod.Name, UID: pod.UID}
	payloads := func() (text string) {
		all := r.resources[scope.SharedPool()]
		for _, n := range key.Sorted(all, resource.Name.Compare) {
			if n.TypeURL == envoy.ClusterType || n.TypeURL == envoy.EndpointType {
				text += string(all[n].Payload)
			}
		}
		return text
	}
	asRoute := change(fixtureRoute(0, 1), object.HTTPRoute)
	r.apply(asRoute)
	plain := payloads()
	r.apply(labelNamespace("shop", "true", "strict"), change(pod, PodKind().Kind), change(slice, object.EndpointSlice))
	meshed := payloads()
	r.apply(object.Change{Key: asRoute.Key}, change(fixtureIngress(0, "h.test", "/"), object.Ingress))
	if got := payloads(); got != meshed || got == plain {
		t.Errorf("the Ingress's cluster equals the HTTPRoute's: %t; it equals the one without the mesh: %t", got == meshed, got == plain)
	}
}

func TestNewIngressDoesNotRecomputeOthers(t *testing.T) {
	for name, host := range map[string]func(int) string{"own hosts": func(i int) string { return fmt.Sprintf("h%d.test", i) }, "one host": func(int) string { return "h.test" }} {
		cost := func(n int) int {
			r := withIngressClass(t, testConfig(), 1)
			var changes []object.Change
			for i := range n + 1 {
				changes = append(changes, change(fixtureIngress(i, host(i), fmt.Sprintf("/p%d", i)), object.Ingress))
			}
			r.apply(changes[:n]...)
			before := r.graph.translator.Runs()
			r.apply(changes[n])
			return r.graph.translator.Runs() - before
		}
		if few, many := cost(100), cost(400); many > few {
			t.Errorf("%s: a new Ingress recomputes %d nodes next to 100, but %d next to 400", name, few, many)
		}
	}
}
