// Package meshroute implements Services as the parents and backends of routes (GEP-1294). [Services]
// decides which ports a parentRef selects. [Tables] merges the accepted routes of each port into Envoy route
// scopes and a RoutedPort record for the agents, which build the clusters themselves.
//
// A producer route is in its parent's namespace and applies to every caller. A consumer route is in another
// namespace, and replaces the producer routes for the callers in that namespace only (ADR 0049).
package meshroute

import (
	"net/netip"
	"slices"

	corev1 "k8s.io/api/core/v1"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/backend"
	"aether.io/aether/internal/routing/cluster"
	"aether.io/aether/internal/routing/condition"
	"aether.io/aether/internal/routing/incremental"
	"aether.io/aether/internal/routing/key"
	"aether.io/aether/internal/routing/meshquota"
	"aether.io/aether/internal/routing/store"
)

// Services reads Services as the mesh uses them.
type Services struct {
	entries  *store.Entries
	clusters *cluster.Clusters
	managed  func(c *incremental.Node, namespace string) bool
	quota    *meshquota.Quota
	memory   int64

	service *incremental.Collection[key.Name, service]
	missing *incremental.Collection[key.Service, backend.Missing]
}

// service holds all that routes read from a Service, so that its other changes stop here.
type service struct {
	Exists       bool
	ExternalName bool
	Selector     bool
	ClusterIPs   []netip.Addr
	Ports        []port // the TCP ports, in the order of the spec
}

type port struct {
	Number uint32
	Name   string
	HTTP   bool // the port declares HTTP
}

// NewServices adds the Service collections to a graph. managed reports whether the pods of a namespace
// belong in the mesh. memory is the limit of [meshquota.New].
func NewServices(s *incremental.Graph, entries *store.Entries, clusters *cluster.Clusters, managed func(c *incremental.Node, namespace string) bool, memory int64) *Services {
	x := &Services{entries: entries, clusters: clusters, managed: managed, quota: meshquota.New(s, entries, memory), memory: memory}
	x.service = incremental.NewCollection(s, x.computeService)
	x.missing = incremental.NewCollection(s, x.computeMissing)
	return x
}

func (x *Services) computeService(c *incremental.Node, n key.Name) service {
	o, exists := store.Get[*corev1.Service](x.entries, c, n.Object(object.Service))
	if !exists {
		return service{}
	}
	out := service{Exists: true, ExternalName: o.Spec.Type == corev1.ServiceTypeExternalName, Selector: len(o.Spec.Selector) > 0}
	for _, text := range append([]string{o.Spec.ClusterIP}, o.Spec.ClusterIPs...) {
		if ip, err := netip.ParseAddr(text); err == nil && !slices.Contains(out.ClusterIPs, ip) {
			out.ClusterIPs = append(out.ClusterIPs, ip)
		}
	}
	for i := range o.Spec.Ports {
		if p := &o.Spec.Ports[i]; mesh.IsTCP(p) {
			out.Ports = append(out.Ports, port{Number: uint32(p.Port), Name: p.Name, HTTP: mesh.DeclaresHTTP(p)})
		}
	}
	return out
}

func (s service) port(number uint32) (port, bool) {
	i := slices.IndexFunc(s.Ports, func(p port) bool { return p.Number == number })
	if i < 0 {
		return port{}, false
	}
	return s.Ports[i], true
}

// CheckBackend returns why a Service port cannot be a backend. It ignores appProtocol and BackendTLSPolicy,
// because the mesh preserves the client's HTTP version and supplies its own TLS.
func (x *Services) CheckBackend(c *incremental.Node, k key.Service) condition.Problem {
	s := x.service.Get(c, k.Service)
	switch _, found := s.port(k.Port); {
	case !s.Exists:
		return backend.NoService(k.Service)
	case s.ExternalName:
		return condition.Problemf(gatewayv1.RouteReasonInvalidKind, "Service %s is of type ExternalName, which the mesh does not support", k.Service)
	case !found:
		return backend.NoPort(k, corev1.ProtocolTCP)
	case x.quota.Exceeded(c, k.Service):
		return condition.Problemf(gatewayv1.RouteReasonBackendNotFound, "%s", x.OverQuota(c, k.Service))
	}
	return condition.Problem{}
}

// Missing explains the endpoints that a valid backend lacks.
func (x *Services) Missing(c *incremental.Node, k key.Service) backend.Missing {
	return x.missing.Get(c, k)
}

func (x *Services) computeMissing(c *incremental.Node, k key.Service) backend.Missing {
	s := x.service.Get(c, k.Service)
	p, _ := s.port(k.Port)
	return x.clusters.MissingInMesh(c, k.Service, backend.Port{Name: p.Name, Selector: s.Selector})
}
