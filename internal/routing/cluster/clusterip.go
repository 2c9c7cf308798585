package cluster

import (
	"net/netip"
	"slices"

	corev1 "k8s.io/api/core/v1"

	"aether.io/aether/internal/envoy"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/backend"
	"aether.io/aether/internal/routing/incremental"
	"aether.io/aether/internal/routing/key"
	"aether.io/aether/internal/routing/store"
)

// clusterIP replaces the endpoints of a Service with its cluster IP, if it has both. The node then selects the
// endpoint, without mutual TLS and without the checks of its address. If either matters, the endpoints stay, and
// the second result has the reason.
func (t *Clusters) clusterIP(c *incremental.Node, k key.Service, endpoints []envoy.Address, missing backend.Missing) ([]envoy.Address, string) {
	s, exists := store.Get[*corev1.Service](t.entries, c, k.Service.Object(object.Service))
	if !exists {
		return endpoints, ""
	}
	enrolled := func(a envoy.Address) bool { return a.Identity != "" }
	switch ip, err := netip.ParseAddr(s.Spec.ClusterIP); {
	case t.mesh != nil && t.mesh.Managed(c, k.Service.Namespace), slices.ContainsFunc(endpoints, enrolled):
		return endpoints, "the mesh's mutual TLS needs the address of each pod"
	case err != nil || len(endpoints) == 0:
		return endpoints, ""
	case missing.Dropped != "" || t.guard.Check(ip) != nil:
		return endpoints, "it can lead to an address that proxies must not dial"
	default:
		return []envoy.Address{{IP: ip.String(), Port: k.Port}}, ""
	}
}
