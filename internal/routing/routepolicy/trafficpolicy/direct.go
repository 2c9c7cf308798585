package trafficpolicy

import (
	"fmt"
	"slices"

	"k8s.io/utils/ptr"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	trafficv1 "aether.io/aether/api/config/v1/traffic"
	meshv1 "aether.io/aether/api/mesh/v1"
	"aether.io/aether/internal/envoy"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/condition"
	"aether.io/aether/internal/routing/httprule"
	"aether.io/aether/internal/routing/routepolicy"
)

// This file holds the settings for layer 4 routes and for Services and their routes in the mesh.

func directSettings() map[object.Kind][]string {
	layer4 := []string{"loadBalancer", "circuitBreaker", "proxyProtocol"}
	return map[object.Kind][]string{"TCPRoute": layer4, "TLSRoute": layer4, object.Service: {"loadBalancer", "circuitBreaker"}}
}

func serviceRouteAction(o object.Object) httprule.Action {
	return httprule.Action{RetryNonIdempotent: ptr.Deref(specOf(o).RetryNonIdempotent, false)}
}

func needsHTTP(o object.Object) (fields []string) {
	t, _ := tuning(specOf(o)) // Compile reports the problem.
	if t.Balancer.Hashes() && t.Balancer.Kind != envoy.HashClientAddress {
		fields = append(fields, "loadBalancer.hash.name")
	}
	if t.Breaker.PendingRequests > 0 {
		fields = append(fields, "circuitBreaker.maxPendingRequests")
	}
	if t.Breaker.Requests > 0 {
		fields = append(fields, "circuitBreaker.maxRequests")
	}
	return fields
}

// leastConnections reports whether LeastRequest replaces the default of a layer 4 route. For HTTP it is the default,
// and needs no separate cluster.
func leastConnections(spec *trafficv1.TrafficPolicySpec) bool {
	layer4 := func(t gatewayv1.LocalPolicyTargetReferenceWithSectionName) bool {
		return t.Kind == "TCPRoute" || t.Kind == "TLSRoute"
	}
	return spec.LoadBalancer != nil && spec.LoadBalancer.Type == trafficv1.LoadBalancerLeastRequest && slices.ContainsFunc(spec.TargetRefs, layer4)
}

// proxyVersion returns 0 if the version is unset or unknown.
func proxyVersion(in *trafficv1.ProxyProtocol) uint8 {
	if in == nil {
		return 0
	}
	return map[trafficv1.ProxyProtocolVersion]uint8{trafficv1.ProxyProtocolV1: 1, trafficv1.ProxyProtocolV2: 2}[in.Version]
}

func checkProxyProtocol(spec *trafficv1.TrafficPolicySpec, env routepolicy.Env) condition.Problem {
	var err error
	switch in := spec.ProxyProtocol; {
	case in == nil:
	case proxyVersion(in) == 0:
		err = fmt.Errorf("version %q is unknown", in.Version)
	case env.ReadsUntrustedHeaders():
		err = fmt.Errorf("backends would get the address in an untrusted peer's PROXY header; set clients.proxyProtocol.mode to Require or Off in the GatewayParameters of Gateway %s", env.Gateway())
	}
	return invalid("proxyProtocol", err)
}

func portPolicy(o object.Object) *meshv1.PortPolicy {
	t, _ := tuning(specOf(o)) // The policy is usable.
	out := &meshv1.PortPolicy{
		HashName: t.Balancer.Key, CookiePath: t.Balancer.CookiePath, CookieMaxAgeSeconds: uint32(t.Balancer.CookieMaxAge.Seconds()),
		MaxConnections: t.Breaker.Connections, MaxPendingRequests: t.Breaker.PendingRequests, MaxRequests: t.Breaker.Requests,
	}
	switch in := specOf(o).LoadBalancer; {
	case t.Balancer.Hashes():
		out.Balancer = string(in.Hash.Source)
	case in != nil:
		out.Balancer = string(in.Type)
	}
	return out
}
