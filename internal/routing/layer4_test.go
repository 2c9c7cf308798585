package routing

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/envoy"
	"aether.io/aether/internal/envoy/footprint"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/model/scope"
	"aether.io/aether/internal/routing/infra"
)

// layer4Objects parses YAML documents.
func layer4Objects(t *testing.T, documents ...string) []object.Change {
	t.Helper()
	path := filepath.Join(t.TempDir(), "objects.yaml")
	if err := os.WriteFile(path, []byte("---\n"+strings.Join(documents, "\n---\n")), 0o600); err != nil {
		t.Fatal(err)
	}
	return readManifests(t, path)
}

// Random objects rarely attach to layer 4 listeners, so this test adds and removes those of the scenarios.
func TestIncrementalResultEqualsFreshGraphWithLayer4Routes(t *testing.T) {
	for seed, name := range []string{"tls", "tls", "backends", "backends", "listeners"} {
		config, g := testConfig(), &generator{Rand: rand.New(rand.NewPCG(uint64(seed), 4))}
		if seed%2 == 1 {
			config.SharedMemory = 4 * footprint.Stream
		}
		objects, present := readManifests(t, "testdata/layer4-"+name+".in.yaml"), map[object.Key]object.Object{}
		r := newReplicaOf(t, config)
		for step := range 200 {
			c := pick(g, objects...)
			if present[c.Key] = c.Object; g.IntN(4) == 0 {
				c.Object = nil
				delete(present, c.Key)
			}
			if r.apply(c); step%10 == 9 {
				requireFresh(t, g, newReplicaOf(t, config), r, present, nil, nil)
			}
		}
	}
}

// Envoy ends connections and sessions when their listener changes, and UDP sessions when their cluster does.
func TestNewWeightsChangeNoListenerOrCluster(t *testing.T) {
	r := newReplica(t)
	r.apply(readManifests(t, "testdata/layer4-backends.in.yaml")...)
	for protocol, want := range map[string]string{"TCP": envoy.FilterType, "UDP": envoy.EndpointType} {
		d := r.apply(layer4Objects(t, fmt.Sprintf(`{kind: %sRoute, metadata: {namespace: shop, name: weights, creationTimestamp: "2026-01-01T00:00:00Z"},
  spec: {parentRefs: [{name: edge, sectionName: %s}], rules: [{backendRefs: [{name: dns, port: 53, weight: 7}, {name: empty, port: 53}]}]}}`,
			protocol, strings.ToLower(protocol)))...).Resources[scope.SharedPool()]
		if len(d.Changed) != 1 || d.Changed[0].TypeURL != want || len(d.Removed) > 0 {
			t.Errorf("%s: changed %v and removed %v, want one %s", protocol, resource.NamesOf(d.Changed...), d.Removed, want)
		}
	}
}

const tlsGateway = `{kind: Gateway, metadata: {namespace: shop, name: web}, spec: {gatewayClassName: coxswain,
  listeners: [{name: tls, port: 443, protocol: TLS, tls: {mode: Passthrough}, allowedRoutes: {namespaces: {from: All}}}]}}`

func tlsRoute(namespace, name string, day int, hosts string) string {
	return fmt.Sprintf(`{kind: TLSRoute, metadata: {namespace: %s, name: %s, creationTimestamp: "2026-01-0%dT00:00:00Z"},
  spec: {parentRefs: [{namespace: shop, name: web}], hostnames: [%s], rules: [{backendRefs: [{name: db, port: 5432}]}]}}`, namespace, name, day, hosts)
}

// forwardingRoutes returns the routes that have a TCP proxy on the shared proxies.
func forwardingRoutes(r *replica) (routes []string) {
	for n := range r.resources[scope.SharedPool()] {
		if _, route, _ := strings.Cut(n.Name, "|TLSRoute/"); n.TypeURL == envoy.FilterType {
			routes = append(routes, route)
		}
	}
	slices.Sort(routes)
	return routes
}

func TestQuotaCountsEachHostOfATLSRoute(t *testing.T) {
	c := testConfig()
	c.SharedMemory = 3 * footprint.Stream
	r := newReplicaOf(t, c)
	r.apply(classOf("coxswain"))
	r.apply(layer4Objects(t, tlsGateway, tlsRoute("red", "old", 1, "a.test, b.test"), tlsRoute("red", "new", 2, "c.test, d.test"),
		tlsRoute("blue", "own", 3, "e.test"), tlsRoute("blue", "rival", 3, "c.test"))...)
	requireOverQuota(t, r, "red/new")
	if got, want := forwardingRoutes(r), []string{"blue/own", "red/old"}; !slices.Equal(got, want) {
		t.Errorf("served %v, want %v: the host of a route over quota must not pass to another namespace", got, want)
	}
}

func TestQuarantinedTLSRouteLeavesOthersServed(t *testing.T) {
	r := newReplica(t)
	r.apply(classOf("coxswain"))
	r.apply(layer4Objects(t, tlsGateway, tlsRoute("shop", "a", 1, "a.test"), tlsRoute("shop", "b", 1, "b.test"))...)
	r.take(r.graph.Quarantine(map[object.Key]object.Object{{Kind: "TLSRoute", Namespace: "shop", Name: "a"}: nil}))
	if got := forwardingRoutes(r); !slices.Equal(got, []string{"shop/b"}) {
		t.Errorf("served %v, want shop/b", got)
	}
}

func TestLayer4RouteOnAServiceIsRejected(t *testing.T) {
	r := newReplicaOf(t, serviceParentConfig())
	route := layer4Objects(t, `{kind: TCPRoute, metadata: {namespace: shop, name: db}, spec: {parentRefs: [{group: "", kind: Service, name: db}]}}`)
	r.apply(route...)
	got := r.statuses[route[0].Key].Value.(*gatewayv1.RouteStatus).Parents[0].Conditions[0]
	if got.Reason != string(gatewayv1.RouteReasonNoMatchingParent) || !strings.Contains(got.Message, "does not support TCPRoutes") {
		t.Errorf("got %+v", got)
	}
}

// An AccessPolicy admits a TCP stream only if the caller announces the identity in its certificate.
func TestStreamsToEnrolledPodsAnnounceTheProxysIdentity(t *testing.T) {
	config := serviceParentConfig()
	config.GatewayServices = true
	r := newReplicaOf(t, config)
	pod := scheduledPod("shop", "db")
	pod.Status.PodIPs, pod.Status.Conditions = []corev1.PodIP{{IP: "10.0.0.1"}}, []corev1.PodCondition{{Type: mesh.Condition, Status: corev1.ConditionTrue}}
	r.apply(classOf("coxswain"), labelNamespace("shop", "true", "strict"), change(pod, PodKind().Kind),
		parametersOf("shop", "own", configv1.GatewayParametersSpec{Mode: new(configv1.GatewayModeDedicated)}))
	r.apply(layer4Objects(t, tlsRoute("shop", "db", 1, "db.test"), `{kind: Service, metadata: {namespace: shop, name: db}, spec: {ports: [{port: 5432}]}}`,
		`{kind: EndpointSlice, metadata: {namespace: shop, name: db, labels: {kubernetes.io/service-name: db}}, ports: [{port: 5432}],
  endpoints: [{addresses: [10.0.0.1], targetRef: {kind: Pod, name: db, uid: shop-db}}]}`)...)
	announces := func(in scope.Scope, namespace, account string) {
		t.Helper()
		cluster := r.resources[in][resource.Name{TypeURL: envoy.ClusterType, Name: "shop/db/5432/tcp"}]
		if cluster == nil || !strings.Contains(string(cluster.Payload), mesh.Hint(mesh.AccountIdentity(config.TrustDomain, namespace, account))) {
			t.Errorf("the cluster in %s does not announce %s/%s: %v", in, namespace, account, cluster)
		}
	}
	r.apply(layer4Objects(t, tlsGateway)...)
	announces(scope.SharedPool(), "aether-system", infra.SharedProxyAccount)
	r.apply(layer4Objects(t, strings.Replace(tlsGateway, "listeners:", "infrastructure: {parametersRef: {group: config.aether.io, kind: GatewayParameters, name: own}}, listeners:", 1))...)
	announces(ownScope(t, web), "shop", infra.ServiceAccountName(web, "coxswain"))
}
