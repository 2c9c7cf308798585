package cluster

import (
	"fmt"
	"net/netip"
	"strings"

	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/envoy"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/routing/condition"
	"aether.io/aether/internal/routing/incremental"
	"aether.io/aether/internal/routing/key"
)

// ExternalNames reports whether a Gateway allows backends that its proxies find through DNS.
func (t *Clusters) ExternalNames(c *incremental.Node, gw key.Name) bool {
	return t.settings.Get(c, gw).ExternalNames
}

// HostFix says how the author of an object replaces a host with a Service.
type HostFix string

// Values of HostFix.
const (
	SetBackendRef HostFix = "set backendRef to a Service"   // in a policy
	UseDNSName    HostFix = "use the DNS name of a Service" // in an annotation
)

// CheckHost returns a problem if a policy must not name a host without a Service. The rules are those for an
// ExternalName Service. Proxies check the addresses of a name when they connect.
func (t *Clusters) CheckHost(c *incremental.Node, gw key.Name, host string, fix HostFix) condition.Problem {
	switch ip, err := netip.ParseAddr(host); {
	case err == nil && envoy.IsGuarded(ip), strings.EqualFold(host, "localhost"):
		return condition.Problemf(gatewayv1.RouteReasonBackendNotFound, "%s is a local address; %s", host, fix)
	case !t.ExternalNames(c, gw):
		return condition.Problemf(gatewayv1.RouteReasonRefNotPermitted,
			"proxies may not connect to %s; %s, or set spec.backends.allowExternalNames to true in the GatewayParameters of Gateway %s", host, fix, gw).
			With(condition.ExternalNamesDenied)
	}
	return condition.Problem{}
}

// maxMirrored limits the copies in progress, so that a slow host loses copies instead of using the proxy's memory.
const maxMirrored = 1024

// MirrorHost returns the cluster for copies of requests to a host that has passed [Clusters.CheckHost]. The
// authority of each copy must be that host. With secure, the cluster uses TLS without verification.
func (t *Clusters) MirrorHost(host string, port uint32, secure bool) (*resource.Resource, error) {
	scheme := "http"
	if secure {
		scheme = "https"
	}
	return envoy.Cluster{
		Name: fmt.Sprintf("mirror/%s/%s:%d", scheme, host, port), Pool: t.defaults.HTTP1, Unverified: secure,
		External: envoy.External{Host: host, Port: port, OnDemand: true},
		Tuning:   envoy.Tuning{Breaker: envoy.CircuitBreaker{PendingRequests: maxMirrored, Requests: maxMirrored}},
	}.Resource()
}
