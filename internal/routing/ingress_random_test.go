package routing

import (
	"fmt"
	"math/rand/v2"
	"testing"

	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/model/object"
)

var randomAnnotations = [][2]string{
	{"use-regex", "true"},
	{"rewrite-target", "/$1"},
	{"canary", "true"},
	{"canary-weight", "30"},
	{"ssl-passthrough", "true"},
	{"auth-tls-secret", "one"},
	{"auth-type", "basic"},
	{"auth-secret", "two"},
	{"auth-url", "http://x.example.com/a"},
	{"auth-url", "http://one.a.svc/"},
	{"server-alias", "y.example.com"},
	{"from-to-www-redirect", "true"},
	{"app-root", "/a"},
	{"affinity", "cookie"},
	{"backend-protocol", "HTTPS"},
	{"default-backend", "two"},
	{"custom-http-errors", "404"},
	{"limit-rpm", "5"},
	{"whitelist-source-range", "10.0.0.0/8"},
	{"proxy-body-size", "odd"},
	{"server-snippet", "location /a/b { deny all; }"},
	{"server-snippet", "include other;"},
	{"configuration-snippet", "rewrite ^/a/(.*) /b/$1 last;"},
}

func (g *generator) ingress(m metav1.ObjectMeta) *networkingv1.Ingress {
	o := &networkingv1.Ingress{ObjectMeta: m}
	o.Annotations, o.Spec.IngressClassName = map[string]string{}, pick(g, new("one"), new("one"), new("two"), nil)
	for range g.IntN(4) {
		a := pick(g, randomAnnotations...)
		o.Annotations["nginx.ingress.kubernetes.io/"+a[0]] = a[1]
	}
	backend := func() networkingv1.IngressBackend {
		port := pick(g, networkingv1.ServiceBackendPort{Number: 80}, networkingv1.ServiceBackendPort{Name: "web"})
		return networkingv1.IngressBackend{Service: &networkingv1.IngressServiceBackend{Name: pick(g, "one", "two"), Port: port}}
	}
	for range g.IntN(3) {
		rule := networkingv1.IngressRule{Host: pick(g, "x.example.com", "x.example.com", "y.example.com", "*.example.com", "")}
		rule.HTTP = &networkingv1.HTTPIngressRuleValue{}
		for range 1 + g.IntN(2) {
			kind := pick(g, networkingv1.PathTypePrefix, networkingv1.PathTypeExact)
			rule.HTTP.Paths = append(rule.HTTP.Paths, networkingv1.HTTPIngressPath{Path: pick(g, "/", "/a", "/b/", "/a/(.*)"), PathType: &kind, Backend: backend()})
		}
		if o.Spec.Rules = append(o.Spec.Rules, rule); g.IntN(2) == 0 {
			o.Spec.TLS = append(o.Spec.TLS, networkingv1.IngressTLS{Hosts: []string{rule.Host}, SecretName: pick(g, "one", "two", "")})
		}
	}
	if len(o.Spec.Rules) == 0 || g.IntN(4) == 0 {
		o.Spec.DefaultBackend = new(backend())
	}
	return o
}

func classFor(m metav1.ObjectMeta, namespace, parameters string) *networkingv1.IngressClass {
	return &networkingv1.IngressClass{ObjectMeta: m, Spec: networkingv1.IngressClassSpec{
		Controller: configv1.IngressControllerName,
		Parameters: &networkingv1.IngressClassParametersReference{APIGroup: new(configv1.GroupName), Kind: configv1.KindIngressParameters, Namespace: &namespace, Name: parameters},
	}}
}

func (g *generator) ingressParameters(m metav1.ObjectMeta) *configv1.IngressParameters {
	return &configv1.IngressParameters{ObjectMeta: m, Spec: configv1.IngressParametersSpec{
		GatewayRef:        configv1.IngressGatewayReference{Name: pick[gatewayv1.ObjectName](g, "one", "one", "one", "two")},
		Dialect:           pick(g, configv1.IngressDialectNginx, configv1.IngressDialectNginx, configv1.IngressDialectStandard),
		AdditionalClasses: pick(g, nil, []string{"two"}), ServeWithoutClass: g.IntN(2) == 0, DefaultBackend: maybe(g, configv1.IngressDefaultBackend{Name: "one"}),
	}}
}

// The random objects of TestIncrementalResultEqualsFreshGraph rarely form a working class, so this test starts with one.
func TestIncrementalResultWithIngressesEqualsFreshGraph(t *testing.T) {
	for seed := range *seeds {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			g, config := &generator{Rand: rand.New(rand.NewPCG(seed, 3))}, testConfig()
			if seed%2 == 1 {
				config.SharedMemory = 600_000 // too small for some Ingresses
			}
			r, all := newReplicaOf(t, config), map[object.Key]object.Object{}
			apply := func(c object.Change) {
				if all[c.Key] = c.Object; c.Object == nil {
					delete(all, c.Key)
				}
				r.apply(c)
			}
			gw, secret := fixtureGateway(), fixtureSecret(0)
			gw.Namespace, gw.Name, secret.Namespace = "a", "one", "a"
			for _, c := range []object.Change{
				fixture(0)[0], change(gw, object.Gateway), change(secret, object.Secret), change(classFor(g.meta("", "one"), "a", "one"), object.IngressClass),
				change(g.ingressParameters(g.meta("a", "one")), object.IngressParameters),
			} {
				apply(c)
			}
			for step := range 60 {
				k := object.Key{Namespace: pick(g, "a", "b"), Name: pick(g, "one", "two")}
				k.Kind = pick(g, object.Ingress, object.Ingress, object.Ingress, object.Service, object.EndpointSlice, object.Secret, object.HTTPRoute, object.AuthPolicy, object.IngressParameters)
				c := object.Change{Key: k}
				if g.IntN(6) > 0 || k.Kind == object.IngressParameters {
					c.Object = g.object(k)
				}
				if s, is := c.Object.(*corev1.Secret); is {
					s.Data["auth"] = []byte("ann:{SHA}5en6G6MezRroT3XKqkdPOmY/BfQ=")
				}
				if apply(c); step%20 == 19 {
					requireFresh(t, g, newReplicaOf(t, config), r, all, nil, nil)
				}
			}
		})
	}
}
