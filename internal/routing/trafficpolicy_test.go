package routing

import (
	"slices"
	"testing"

	clusterv3 "github.com/envoyproxy/go-control-plane/envoy/config/cluster/v3"
	"google.golang.org/protobuf/proto"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	configv1 "aether.io/aether/api/config/v1"
	trafficv1 "aether.io/aether/api/config/v1/traffic"
	"aether.io/aether/internal/envoy"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/model/scope"
)

// policyTargets returns random targets for a route policy.
func (g *generator) policyTargets() []gatewayv1.LocalPolicyTargetReferenceWithSectionName {
	var list []gatewayv1.LocalPolicyTargetReferenceWithSectionName
	for range 1 + g.IntN(4) {
		t := gatewayv1.LocalPolicyTargetReferenceWithSectionName{LocalPolicyTargetReference: gatewayv1.LocalPolicyTargetReference{
			Group: gatewayv1.GroupName, Kind: pick[gatewayv1.Kind](g, "Gateway", "Gateway", "ListenerSet", "HTTPRoute", "HTTPRoute", "GRPCRoute"),
			Name: pick[gatewayv1.ObjectName](g, "one", "two", "three"),
		}}
		if g.IntN(3) == 0 {
			t.SectionName = new(pick[gatewayv1.SectionName](g, "web", "first", "1"))
		}
		list = append(list, t)
	}
	return list
}

func (g *generator) trafficPolicy(m metav1.ObjectMeta) *trafficv1.TrafficPolicy {
	o := &trafficv1.TrafficPolicy{ObjectMeta: m, Spec: trafficv1.TrafficPolicySpec{
		TargetRefs:   g.policyTargets(),
		Compression:  maybe(g, trafficv1.Compression{Algorithms: []trafficv1.CompressionAlgorithm{pick(g, trafficv1.CompressionGzip, trafficv1.CompressionZstd, "Unknown")}}),
		Timeouts:     maybe(g, trafficv1.Timeouts{Request: maybe(g, pick[gatewayv1.Duration](g, "1s", "1h"))}),
		Retry:        maybe(g, trafficv1.Retry{Attempts: maybe(g, int32(g.IntN(3)))}),
		LoadBalancer: maybe(g, trafficv1.LoadBalancer{Type: pick(g, trafficv1.LoadBalancerRandom, trafficv1.LoadBalancerRoundRobin)}),
	}}
	if g.IntN(4) == 0 {
		for i := range o.Spec.TargetRefs {
			o.Spec.TargetRefs[i].Kind = pick[gatewayv1.Kind](g, "Service", "TCPRoute", "TLSRoute")
		}
		o.Spec = trafficv1.TrafficPolicySpec{
			TargetRefs: o.Spec.TargetRefs, LoadBalancer: o.Spec.LoadBalancer, ProxyProtocol: maybe(g, trafficv1.ProxyProtocol{Version: trafficv1.ProxyProtocolV2}),
		}
		return o
	}
	o.Spec.Binding, o.Spec.Merge = g.IntN(3) == 0, g.IntN(2) == 0
	o.Spec.RetryNonIdempotent = maybe(g, true)
	g.addAction(&o.Spec)
	for range g.IntN(3) {
		o.Spec.RateLimits = append(o.Spec.RateLimits, trafficv1.RateLimit{Requests: 1, Unit: trafficv1.RateLimitHour, Per: maybe(g, trafficv1.RateLimitPerClientAddress)})
	}
	return o
}

// A listener update would drain the connections of every route.
func TestTrafficPoliciesNeverChangeAListener(t *testing.T) {
	isPolicy := func(c object.Change) bool { return c.Key.Kind == configv1.KindTrafficPolicy }
	all := readManifests(t, "testdata/traffic-policy.in.yaml")
	r := newReplica(t)
	r.apply(slices.DeleteFunc(slices.Clone(all), isPolicy)...)
	before := r.state()
	policies := slices.DeleteFunc(all, func(c object.Change) bool { return !isPolicy(c) })
	changed := r.apply(policies...).Resources[scope.SharedPool()].Changed
	if len(changed) == 0 {
		t.Fatal("the policies changed no resource")
	}
	for _, c := range changed {
		if c.TypeURL == envoy.ListenerType {
			t.Errorf("the policies changed %s", c.Name)
		}
	}
	for _, c := range policies {
		r.apply(object.Change{Key: c.Key})
	}
	requireEqual(t, before, r.state())
}

func TestTrafficPolicyCountsTowardQuota(t *testing.T) {
	config := testConfig()
	config.SharedMemory = 100_000 // enough for the route and one cluster
	r := newReplicaOf(t, config)
	reason := func() string {
		return r.statuses[object.Key{Kind: object.HTTPRoute, Namespace: "shop", Name: "cart"}].Value.(*gatewayv1.RouteStatus).Parents[0].Conditions[0].Reason
	}
	all := readManifests(t, "testdata/traffic-policy.in.yaml")
	r.apply(slices.DeleteFunc(slices.Clone(all), func(c object.Change) bool { return c.Key.Kind == configv1.KindTrafficPolicy })...)
	without := reason()
	r.apply(all...)
	if with := reason(); without != "Accepted" || with != "TooMuchForSharedProxies" {
		t.Errorf("the route has the reason %s without policies and %s with them", without, with)
	}
}

func TestExternalNamesGetNoHealthChecks(t *testing.T) {
	r := newReplica(t)
	checks := func() int {
		var m clusterv3.Cluster
		tuned := r.resources[scope.SharedPool()][resource.Name{TypeURL: envoy.ClusterType, Name: "shop/cart/80~shop/gateway"}]
		if tuned == nil || proto.Unmarshal(tuned.Payload, &m) != nil {
			t.Fatalf("the policy has no cluster: %s", r.describe())
		}
		return len(m.GetHealthChecks())
	}
	all := readManifests(t, "testdata/traffic-policy.in.yaml")
	r.apply(all...)
	internal := checks()
	for i, c := range all {
		all[i].Object = copyOf(c.Object)
		switch o := all[i].Object.(type) {
		case *corev1.Service:
			o.Spec.Type, o.Spec.ExternalName = corev1.ServiceTypeExternalName, "cart.example.com"
		case *gatewayv1.Gateway:
			o.Spec.Infrastructure = &gatewayv1.GatewayInfrastructure{ParametersRef: &gatewayv1.LocalParametersReference{
				Group: configv1.GroupName, Kind: configv1.KindGatewayParameters, Name: "open",
			}}
		}
	}
	r.apply(append(all, change(&configv1.GatewayParameters{
		ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: "open"},
		Spec:       configv1.GatewayParametersSpec{Backends: &configv1.BackendPolicy{AllowExternalNames: new(true)}},
	}, object.GatewayParameters))...)
	if external := checks(); internal != 1 || external != 0 {
		t.Errorf("a Service has %d health checks and an external name has %d, want 1 and 0", internal, external)
	}
}

// Every node costs memory, so a route must not gain any from the policy of another route.
func TestPolicyAddsNoNodesToOtherRoutes(t *testing.T) {
	const routes = 300
	p := &trafficv1.TrafficPolicy{ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: "limit"}, Spec: trafficv1.TrafficPolicySpec{
		TargetRefs: []gatewayv1.LocalPolicyTargetReferenceWithSectionName{{LocalPolicyTargetReference: gatewayv1.LocalPolicyTargetReference{
			Group: gatewayv1.GroupName, Kind: "HTTPRoute", Name: "r7",
		}}},
		RateLimits: []trafficv1.RateLimit{{Requests: 1, Unit: trafficv1.RateLimitHour}},
	}}
	without, with := newReplica(t), newReplica(t)
	without.apply(fixture(routes)...)
	with.apply(append(fixture(routes), change(p, configv1.KindTrafficPolicy))...)
	if added := with.graph.translator.Runs() - without.graph.translator.Runs(); added <= 0 || added >= routes {
		t.Errorf("a policy for one of %d routes added %d nodes", routes, added)
	}
}
