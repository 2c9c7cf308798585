package meshroute

import (
	"fmt"

	"k8s.io/apimachinery/pkg/api/resource"

	"aether.io/aether/internal/routing/incremental"
	"aether.io/aether/internal/routing/key"
)

// OverQuota returns why the mesh does not hold a Service, or "". The message omits the Service's size, which
// changes with its endpoints.
func (x *Services) OverQuota(c *incremental.Node, n key.Name) string {
	if !x.quota.Exceeded(c, n) {
		return ""
	}
	return fmt.Sprintf("Service %s is not in the mesh, because its ports and endpoints, with those of the older Services in its namespace, exceed the quota of %s of memory on each node; "+
		"calls to it are not encrypted and fail at strict pods; remove unused ports or Services, or raise the Helm value mesh.memoryPerNamespace", n, resource.NewQuantity(x.memory, resource.BinarySI))
}

// Used returns the bytes that a Service uses on each node even without routes.
func (x *Services) Used(c *incremental.Node, n key.Name) int64 {
	if !x.managed(c, n.Namespace) {
		return 0
	}
	return x.quota.Used(c, n)
}

// HasHTTPCluster reports whether [Services.Used] includes the cluster through which routes reach a port.
func (x *Services) HasHTTPCluster(c *incremental.Node, k key.Service) bool {
	s := x.service.Get(c, k.Service)
	p, _ := s.port(k.Port)
	return p.HTTP && len(s.ClusterIPs) > 0 && x.managed(c, k.Service.Namespace)
}
