//go:build component && linux

package mesh_test

import (
	"net/http"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/yaml"

	"aether.io/aether/internal/mesh/plan"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/scope"
	"aether.io/aether/internal/routing"
	"aether.io/aether/test/framework/must"
)

// routeManifests attaches routes to a Service port that does not declare HTTP, and a consumer route to one
// that does.
const routeManifests = `{kind: Namespace, metadata: {name: shop, labels: {aether.io/managed: "true"}}}
---
{kind: Namespace, metadata: {name: web, labels: {aether.io/managed: "true"}}}
---
{kind: Service, metadata: {namespace: shop, name: cart}, spec: {clusterIP: $CART, ports: [{port: 80}]}}
---
{kind: Service, metadata: {namespace: shop, name: v1}, spec: {clusterIP: $V1, selector: {version: v1}, ports: [{name: http, port: 80}]}}
---
{kind: Service, metadata: {namespace: shop, name: v2}, spec: {ports: [{port: 80}]}}
---
kind: HTTPRoute
metadata: {namespace: shop, name: producer}
spec:
  parentRefs: [{group: "", kind: Service, name: cart, port: 80}]
  rules:
  - matches: [{path: {value: /new}}]
    backendRefs: [{name: v2, port: 80}]
  - matches: [{path: {value: /split}}]
    backendRefs: [{name: v1, port: 80}, {name: v2, port: 80}, {name: missing, port: 80, weight: 0}]
  - matches: [{path: {value: /again}}]
    retry: {codes: [503], attempts: 1}
    backendRefs: [{name: v2, port: 80}]
  - matches: [{path: {value: /shared}}]
    filters: [{type: CORS, cors: {allowOrigins: ["https://shop.example"]}}]
    backendRefs: [{name: v2, port: 80}]
  - matches: [{path: {value: /old}}]
    filters: [{type: RequestRedirect, requestRedirect: {statusCode: 301, port: 8083}}]
---
kind: HTTPRoute
metadata: {namespace: web, name: consumer}
spec:
  parentRefs: [{group: "", kind: Service, namespace: shop, name: v1}]
  rules:
  - matches: [{path: {value: /new}}]
    backendRefs: [{namespace: shop, name: v2, port: 80}]`

// translate passes the Mesh scope that the controller computes for manifests to the planner.
func (r *rig) translate(manifests string) {
	r.t.Helper()
	graph, err := routing.New(routing.Config{ControllerName: "example.org/test", ReleaseNamespace: "aether-system", Address: "127.0.0.1", Mesh: true, TrustDomain: "example.org"})
	must.NoError(r.t, err)
	var changes []object.Change
	for document := range strings.SplitSeq(manifests, "\n---\n") {
		var meta metav1.TypeMeta
		must.NoError(r.t, yaml.Unmarshal([]byte(document), &meta))
		kind, _ := routing.Describe(object.Kind(meta.Kind))
		o := kind.New()
		must.NoError(r.t, yaml.UnmarshalStrict([]byte(document), o))
		changes = append(changes, object.Change{Key: object.Key{Kind: kind.Kind, Namespace: o.GetNamespace(), Name: o.GetName()}, Object: o})
	}
	for _, changed := range graph.Apply(changes).Resources[scope.Mesh()].Changed {
		r.putResource(plan.Mesh, changed)
	}
}

func TestHTTPRoutesSteerTrafficBetweenPods(t *testing.T) {
	t.Parallel()
	r := newRig(t, plan.Config{})
	front, local, one, two := r.pod("web", "front"), r.pod("shop", "local"), r.pod("shop", "v1"), r.pod("shop", "v2")
	one.serve(t, echoPort)
	two.serve(t, echoPort)
	cart, v1 := r.service("cart", isTCP, one.endpoint(echoPort)), r.service("v1", isHTTP, one.endpoint(echoPort))
	r.service("v2", isTCP, two.endpoint(echoPort))
	r.translate(strings.NewReplacer("$CART", cart.GetClusterIps()[0], "$V1", v1.GetClusterIps()[0]).Replace(routeManifests))
	r.sync()

	for version, h2 := range versions {
		consumer, other := front.client(t, h2), local.client(t, h2)
		consumer.reaches(cart.address+"/new", "v2")
		other.reaches(cart.address+"/new", "v2")
		if got := consumer.get(cart.address + "/new"); got.Protocol != version || got.caller() != front.identity {
			t.Errorf("%s: the application received %s", version, got.body)
		}
		other.expect(http.StatusNotFound, http.MethodGet, cart.address+"/other", "")

		consumer.reaches(v1.address+"/new", "v2")
		consumer.expect(http.StatusNotFound, http.MethodGet, v1.address+"/other", "")
		other.reaches(v1.address+"/new", "v1")

		if counts := other.backends(cart.address+"/split", 64); counts["v1"] == 0 || counts["v2"] == 0 {
			t.Errorf("%s: requests by backend: %v, want both", version, counts)
		}
		other.expect(http.StatusOK, http.MethodPost, cart.address+"/again", "x", "echo-id", version+" once", "echo-fail", "1")
		other.expect(http.StatusServiceUnavailable, http.MethodPost, cart.address+"/again", "x", "echo-id", version+" twice", "echo-fail", "2")
		// The application drops only the first copy of a request, so a retry would succeed.
		other.expect(http.StatusServiceUnavailable, http.MethodPost, cart.address+"/again", "x", "echo-id", version+" POST", "echo-drop", "1")
		other.expect(http.StatusOK, http.MethodPut, cart.address+"/again", "x", "echo-id", version+" PUT", "echo-drop", "1")
		want := "http://" + cart.GetClusterIps()[0] + ":8083/old"
		if got := other.expect(http.StatusMovedPermanently, http.MethodGet, cart.address+"/old", "").header.Get("location"); got != want {
			t.Errorf("%s: redirected to %s, want %s", version, got, want)
		}
	}
}

func TestRetryNonIdempotentRepeatsADroppedRequest(t *testing.T) {
	t.Parallel()
	const policy = `
---
kind: TrafficPolicy
metadata: {namespace: shop, name: repeat}
spec:
  targetRefs: [{group: gateway.networking.k8s.io, kind: HTTPRoute, name: producer}]
  retryNonIdempotent: true`
	r := newRig(t, plan.Config{})
	from := r.pod("web", "front")
	cart, v1, v2 := r.service("cart", isTCP), r.service("v1", isHTTP), r.service("v2", isTCP)
	// Without codes, only the lost connection can cause a retry.
	replacer := strings.NewReplacer("$CART", cart.GetClusterIps()[0], "$V1", v1.GetClusterIps()[0], "codes: [503], ", "")
	r.translate(replacer.Replace(routeManifests) + policy)

	for _, to := range []*pod{r.pod("shop", "meshed"), r.plainPod("shop", "plain")} {
		server := to.serve(t, echoPort)
		r.setEndpoints(v2, to.endpoint(echoPort))
		r.sync()
		for name, c := range map[string]struct {
			h2                       bool
			path, contentType, drops string
			status, copies           int
		}{
			"HTTP/1.1":           {false, "/again", "text/plain", "1", http.StatusOK, 2},
			"HTTP/2":             {true, "/again", "text/plain", "1", http.StatusOK, 2},
			"gRPC":               {true, "/again", "application/grpc", "1", http.StatusOK, 2},
			"no attempt left":    {false, "/again", "text/plain", "2", http.StatusServiceUnavailable, 2},
			"rule without retry": {false, "/new", "text/plain", "1", http.StatusServiceUnavailable, 1},
		} {
			caller := from.client(t, c.h2)
			caller.reaches(cart.address+"/new", to.name)
			caller.expect(c.status, http.MethodPost, cart.address+c.path, "x", "content-type", c.contentType, "echo-id", name, "echo-drop", c.drops)
			if got := len(server.Requests(name)); got != c.copies {
				t.Errorf("%s: pod %s received %d copies, want %d", name, to.name, got, c.copies)
			}
		}
	}
}

func TestOnlyRoutesWithACORSFilterAddItsHeaders(t *testing.T) {
	t.Parallel()
	bothModes(t, func(t *testing.T, r *rig) {
		from, to := r.pod("web", "front"), r.pod("shop", "v2")
		to.serve(t, echoPort)
		cart, v1 := r.service("cart", isTCP), r.service("v1", isHTTP)
		r.service("v2", isTCP, to.endpoint(echoPort))
		r.translate(strings.NewReplacer("$CART", cart.GetClusterIps()[0], "$V1", v1.GetClusterIps()[0]).Replace(routeManifests))
		r.sync()
		from.client(t, false).reaches(cart.address+"/shared", "v2")

		const origin = "https://shop.example"
		for path, want := range map[string]string{"/shared": origin, "/new": ""} {
			for _, upgrade := range []string{"", "Connection: Upgrade\r\nUpgrade: unknown\r\n"} {
				c := from.dial(t, cart.address)
				c.send("GET " + path + " HTTP/1.1\r\nHost: cart\r\nOrigin: " + origin + "\r\n" + upgrade + "\r\n")
				if got := c.response(); got.Backend != "v2" || got.header.Get("access-control-allow-origin") != want {
					t.Errorf("%s with %q: status %d, headers %v; want the allowed origin %q", path, upgrade, got.status, got.header, want)
				}
			}
		}
	})
}
