// Package infra describes the infrastructure of a Gateway: a Service that maps listener ports to
// internal ports, and optionally dedicated proxies. Package provision creates those objects.
//
// The Service also persists the Gateway's ports, addresses, last known good parameters and progress in
// a migration between shared and dedicated proxies. This package names and reads it.
package infra

import (
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/routing/key"
)

// The range of internal ports. It is unprivileged and below the kernel's ephemeral port range.
const (
	FirstPort = 10000
	LastPort  = 32767
)

// The internal ports for ports 80 and 443 of the Gateway that has the host ports of the shared proxies. The Helm chart
// repeats them. They are outside the range, so that no other Gateway ever gets the traffic of a host port.
const (
	HostHTTPPort  = 9080
	HostHTTPSPort = 9443
)

// HostPortTarget returns the internal port behind the host port for a Gateway port, or 0.
func HostPortTarget(port uint32) uint32 {
	switch port {
	case 80:
		return HostHTTPPort
	case 443:
		return HostHTTPSPort
	}
	return 0
}

const (
	// FieldManager is the controller's field manager for server-side apply.
	FieldManager = "aether-controller"
	// ManagedByLabel is set to FieldManager on every object that the controller creates.
	ManagedByLabel = "app.kubernetes.io/managed-by"
	// GatewayAnnotation names the owning Gateway as <namespace>/<name>, which may not fit in a label.
	GatewayAnnotation = "config.aether.io/gateway"
	// ParametersAnnotation stores the Gateway's last known good parameters.
	ParametersAnnotation = "config.aether.io/parameters"
	// HashAnnotation identifies the settings that were last applied to a Service in full.
	HashAnnotation = "config.aether.io/applied-hash"
	// SupersededAnnotation is the time (RFC 3339) at which the Gateway's other Service became active.
	// Both Services still carry traffic and appear in status.addresses.
	SupersededAnnotation = "config.aether.io/superseded-at"
	// RetiredAnnotation is the time (RFC 3339) at which a superseded Service was removed from
	// status.addresses. It still carries traffic for clients that cached its address.
	RetiredAnnotation = "config.aether.io/retired-at"
)

// SharedProxyAccount is the ServiceAccount of the shared proxies, in the release namespace.
const SharedProxyAccount = "coxswain-shared-proxy"

// Spec is the desired infrastructure of a Gateway. It never depends on the infrastructure that
// exists.
type Spec struct {
	Gateway key.Name
	Class   string
	UID     types.UID // the Gateway's UID
	// Keep means that the existing infrastructure must stay unchanged, because the Gateway is invalid
	// or quarantined.
	Keep      bool
	Dedicated bool
	// Ports and UDPPorts hold the TCP and the UDP ports of the accepted listeners, sorted. A number in both
	// lists has one internal port, because some load balancers require that.
	Ports, UDPPorts []uint32

	Type                  corev1.ServiceType
	ExternalTrafficPolicy corev1.ServiceExternalTrafficPolicy // empty for the Kubernetes default
	LoadBalancerClass     string                              // empty for the cluster's default
	SourceRanges          []string                            // CIDRs that the load balancer admits; empty admits all
	NodePorts             map[uint32]int32                    // fixed node port by listener port
	SkipNodePorts         bool                                // a LoadBalancer Service gets only the fixed node ports
	IPFamilyPolicy        corev1.IPFamilyPolicy               // empty for the Kubernetes default
	IPFamilies            []corev1.IPFamily                   // empty for the cluster's default
	Labels                map[string]string                   // from spec.infrastructure
	Annotations           map[string]string                   // from spec.infrastructure
	ServiceAnnotations    map[string]string                   // from GatewayParameters; Annotations take precedence
	Address               string                              // the requested IP, if any

	Parameters string  // value of ParametersAnnotation
	Proxies    Proxies // set only if Dedicated
}

// PortNumbers returns the distinct numbers of the TCP and UDP ports, sorted.
func (s Spec) PortNumbers() []uint32 {
	return slices.Compact(slices.Sorted(slices.Values(slices.Concat(s.Ports, s.UDPPorts))))
}

// ServicePorts returns the name, protocol and number of each port of the Gateway's Service, sorted by number.
func (s Spec) ServicePorts() []corev1.ServicePort {
	var list []corev1.ServicePort
	for _, n := range s.PortNumbers() {
		if slices.Contains(s.Ports, n) {
			list = append(list, corev1.ServicePort{Name: fmt.Sprintf("p%d", n), Protocol: corev1.ProtocolTCP, Port: int32(n)})
		}
		if slices.Contains(s.UDPPorts, n) {
			list = append(list, corev1.ServicePort{Name: fmt.Sprintf("p%d-udp", n), Protocol: corev1.ProtocolUDP, Port: int32(n)})
		}
	}
	return list
}

// Proxies holds the workload settings for dedicated proxies.
type Proxies struct {
	Replicas     *int32 // one of Replicas and Autoscaling is set
	Autoscaling  *configv1.Autoscaling
	Pod          configv1.PodTemplate // only the allowed settings
	DrainSeconds int32
	Dropped      []string // messages about the disallowed pod template settings
}
