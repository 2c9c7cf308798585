package routing

import (
	"bytes"
	"fmt"
	"strings"
	"testing"

	apimeta "k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"
	"sigs.k8s.io/yaml"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/scope"
	"aether.io/aether/internal/routing/condition"
	"aether.io/aether/test/framework/must"
)

// objectsOf decodes one object from each document. Its namespace defaults to shop.
func objectsOf(t *testing.T, documents ...string) (changes []object.Change) {
	t.Helper()
	for _, document := range documents {
		var meta metav1.TypeMeta
		must.NoError(t, yaml.Unmarshal([]byte(document), &meta))
		kind, known := Describe(object.Kind(meta.Kind))
		if !known {
			kind = PodKind()
		}
		o := kind.New()
		must.NoError(t, yaml.UnmarshalStrict([]byte(document), o))
		if o.GetNamespace() == "" && kind.Kind != object.Namespace {
			o.SetNamespace("shop")
		}
		changes = append(changes, change(o, kind.Kind))
	}
	return changes
}

// sharedProxiesHave reports whether a resource of the shared proxies contains the text.
func (r *replica) sharedProxiesHave(text string) bool {
	for _, res := range r.resources[scope.SharedPool()] {
		if bytes.Contains(res.Payload, []byte(text)) {
			return true
		}
	}
	return false
}

// failedConditions returns the reasons and messages of the False conditions of an HTTPRoute in namespace shop.
func (r *replica) failedConditions(route string) (text string) {
	for _, p := range r.statuses[object.Key{Kind: object.HTTPRoute, Namespace: "shop", Name: route}].Value.(*gatewayv1.RouteStatus).Parents {
		for _, c := range p.Conditions {
			if c.Status == metav1.ConditionFalse {
				text += c.Reason + ": " + c.Message
			}
		}
	}
	return text
}

// newOnKubernetes returns a replica with the mesh, in which the Service shop/shop is the backend of the route
// "route" on a shared Gateway, and of the route "mesh" on itself.
func newOnKubernetes(t *testing.T) *replica {
	t.Helper()
	config := serviceParentConfig()
	config.GatewayServices = true
	r := newReplicaOf(t, config)
	r.apply(classOf("coxswain"), gatewayOf(web, "coxswain", "", 1), serviceOf(web, "coxswain", false, 10007, "192.0.2.2"), routeTo(web))
	r.apply(objectsOf(t,
		`{kind: Service, metadata: {name: shop}, spec: {clusterIP: 10.96.0.1, ports: [{port: 80, appProtocol: http}]}}`,
		`{kind: HTTPRoute, metadata: {name: mesh}, spec: {parentRefs: [{group: "", kind: Service, name: shop}], rules: [{backendRefs: [{name: shop, port: 80}]}]}}`,
	)...)
	return r
}

func sliceWith(name, addressType, address string) string {
	return fmt.Sprintf(`{kind: EndpointSlice, metadata: {name: %s, labels: {kubernetes.io/service-name: shop}}, addressType: %s,
  ports: [{port: 8083}], endpoints: [{addresses: [%q]}]}`, name, addressType, address)
}

func TestGuardedAddressesAreDroppedOnKubernetes(t *testing.T) {
	for name, tt := range map[string]struct{ addressType, address, why string }{
		"loopback as a name":   {"FQDN", "127.0.0.9", "addressType FQDN"},
		"any IP as a name":     {"FQDN", "198.51.100.9", "addressType FQDN"},
		"loopback":             {"IPv4", "127.0.0.9", "are not allowed"},
		"this network":         {"IPv4", "0.1.2.3", "are not allowed"},
		"link-local":           {"IPv4", "169.254.0.9", "are not allowed"},
		"IPv6 link-local":      {"IPv6", "fe80::9", "are not allowed"},
		"metadata of a cloud":  {"IPv6", "fd00:ec2::9", "are not allowed"},
		"IPv4-mapped loopback": {"IPv6", "::ffff:127.0.0.9", "are not allowed"},
	} {
		t.Run(name, func(t *testing.T) {
			r := newOnKubernetes(t)
			expect := func(reason string) {
				t.Helper()
				if r.sharedProxiesHave(strings.TrimPrefix(tt.address, "::ffff:")) {
					t.Errorf("the shared proxies got %s", tt.address)
				}
				for _, route := range []string{"route", "mesh"} {
					got := r.failedConditions(route)
					if !strings.HasPrefix(got, reason) || !strings.Contains(got, tt.address+" in EndpointSlice bad") || !strings.Contains(got, tt.why) {
						t.Errorf("%s reports %q, want %s with the address and %q", route, got, reason, tt.why)
					}
				}
			}
			r.apply(objectsOf(t, sliceWith("bad", tt.addressType, tt.address))...)
			expect("NoEndpoints")
			r.apply(objectsOf(t, sliceWith("outside", "IPv4", "203.0.113.1"))...)
			expect("EndpointsDropped")
			if !r.sharedProxiesHave("203.0.113.1") {
				t.Error("the shared proxies lack the outside address")
			}
		})
	}
}

func TestMirrorReportsItsDroppedAddresses(t *testing.T) {
	r := newOnKubernetes(t)
	r.apply(objectsOf(t, sliceWith("bad", "FQDN", "127.0.0.9"), `{kind: HTTPRoute, metadata: {name: route}, spec: {parentRefs: [{name: web}],
  rules: [{backendRefs: [{name: main, port: 80}], filters: [{type: RequestMirror, requestMirror: {backendRef: {name: shop, port: 80}}}]}]}}`,
		`{kind: Service, metadata: {name: main}, spec: {ports: [{port: 80}]}}`)...)
	if got := r.failedConditions("route"); r.sharedProxiesHave("127.0.0.9") || !strings.Contains(got, "127.0.0.9 in EndpointSlice bad") {
		t.Errorf("the address is in use, or the route does not report it: %q", got)
	}
}

func TestGuardedExternalNameIsInvalidOnKubernetes(t *testing.T) {
	r := newOnKubernetes(t)
	r.apply(objectsOf(t, `{kind: GatewayParameters, metadata: {name: p}, spec: {backends: {allowExternalNames: true}}}`,
		`{kind: Service, metadata: {name: shop}, spec: {type: ExternalName, externalName: 127.0.0.9}}`)...)
	r.apply(gatewayOf(web, "coxswain", "p", 1))
	if got := r.failedConditions("route"); r.sharedProxiesHave("127.0.0.9") || !strings.Contains(got, "spec.externalName 127.0.0.9") {
		t.Errorf("the address is in use, or the route does not report it: %q", got)
	}
}

func TestStandaloneDialsLoopback(t *testing.T) {
	r := newStandalone(t)
	r.apply(classOf("coxswain"), gatewayOf(web, "coxswain", "", 1), routeTo(web))
	r.apply(objectsOf(t, `{kind: Service, metadata: {name: shop}, spec: {ports: [{port: 80}]}}`, sliceWith("local", "IPv4", "127.0.0.9"))...)
	if got := r.failedConditions("route"); !r.sharedProxiesHave("127.0.0.9") || got != "" {
		t.Errorf("the address is not in use, or the route reports %q", got)
	}
}

func TestEnrolledPodOfAnotherNamespaceNeedsAGrant(t *testing.T) {
	pod := func(meshed string) []object.Change {
		return objectsOf(t, `{kind: Pod, metadata: {namespace: bank, name: vault},
  status: {podIPs: [{ip: 10.0.0.7}], conditions: [{type: aether.io/Meshed, status: "`+meshed+`"}]}}`)
	}
	grant := func(from, to string) []object.Change {
		return objectsOf(t, `{kind: ReferenceGrant, metadata: {namespace: bank, name: grant}, spec: {
  from: [{group: discovery.k8s.io, kind: EndpointSlice, namespace: `+from+`}], to: [{group: "", kind: Pod, name: `+to+`}]}}`)
	}
	r := newOnKubernetes(t)
	r.apply(objectsOf(t, sliceWith("foreign", "IPv4", "10.0.0.7"))...)
	for _, step := range []struct {
		name             string
		changes          []object.Change
		dialed, identity bool
	}{
		{"the pod is not enrolled", pod("False"), true, false},
		{"there is no grant", pod("True"), false, false},
		{"the grant is for another namespace", grant("blog", "vault"), false, false},
		{"the grant matches", grant("shop", "vault"), true, true},
		{"the grant is for another pod", grant("shop", "teller"), false, false},
	} {
		r.apply(step.changes...)
		if dialed, identity := r.sharedProxiesHave("10.0.0.7"), r.sharedProxiesHave("/ns/bank/"); dialed != step.dialed || identity != step.identity {
			t.Errorf("%s: dialed is %t and mutual TLS is %t, want %t and %t", step.name, dialed, identity, step.dialed, step.identity)
		}
		for _, route := range []string{"route", "mesh"} {
			if got := r.failedConditions(route); strings.Contains(got, "no ReferenceGrant") == step.dialed {
				t.Errorf("%s: %s reports %q", step.name, route, got)
			}
		}
	}
}

func TestClientCertificateForAPodOfAnotherNamespaceNeedsAGrant(t *testing.T) {
	r := newReplicaOf(t, serviceParentConfig())
	r.apply(readManifests(t, "testdata/client-certificate.in.yaml")...)
	r.apply(objectsOf(t, `{kind: Pod, metadata: {namespace: bank, name: vault}, status: {podIPs: [{ip: 10.0.0.7}]}}`,
		`{kind: EndpointSlice, metadata: {name: foreign, labels: {kubernetes.io/service-name: secure}}, addressType: IPv4,
  ports: [{name: https, port: 8443}], endpoints: [{addresses: [10.0.0.7], targetRef: {kind: Pod, name: disguise}}]}`)...)
	dialers := func() (clusters []string) {
		for _, res := range r.resources[scope.SharedPool()] {
			if bytes.Contains(res.Payload, []byte("10.0.0.7")) {
				clusters = append(clusters, res.Name.Name)
			}
		}
		return clusters
	}
	if got := dialers(); len(got) != 1 || strings.Contains(got[0], "client") {
		t.Errorf("without a grant, %q dial the pod; want only the cluster without a certificate", got)
	}
	r.apply(objectsOf(t, `{kind: ReferenceGrant, metadata: {namespace: bank, name: grant}, spec: {
  from: [{group: discovery.k8s.io, kind: EndpointSlice, namespace: shop}], to: [{group: "", kind: Pod}]}}`)...)
	if got := dialers(); len(got) != 3 {
		t.Errorf("with a grant, %q dial the pod; want also the clusters of both certificates", got)
	}
}

func TestAuthPolicyReportsItsDroppedAddresses(t *testing.T) {
	r := newOnKubernetes(t)
	r.apply(objectsOf(t, sliceWith("bad", "FQDN", "127.0.0.9"), `{kind: AuthPolicy, metadata: {name: check}, spec: {
  targetRefs: [{group: gateway.networking.k8s.io, kind: HTTPRoute, name: route}], external: {protocol: HTTP, backendRef: {name: shop, port: 80}}}}`)...)
	status := r.statuses[object.Key{Kind: object.AuthPolicy, Namespace: "shop", Name: "check"}].Value.(*gatewayv1.PolicyStatus)
	got := apimeta.FindStatusCondition(status.Ancestors[0].Conditions, condition.Endpoints)
	if r.sharedProxiesHave("127.0.0.9") || got == nil || !strings.Contains(got.Message, "127.0.0.9 in EndpointSlice bad") {
		t.Errorf("the address is in use, or the policy does not report it: %v", got)
	}
}
