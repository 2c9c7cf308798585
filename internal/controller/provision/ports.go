package provision

import (
	"fmt"
	"maps"
	"slices"

	corev1 "k8s.io/api/core/v1"
	coreac "k8s.io/client-go/applyconfigurations/core/v1"
	"k8s.io/utils/ptr"
)

// splitNodePorts divides fixed node ports between the two Services of a migration. Only one Service
// can have a node port, so the old one keeps its ports until it is deleted.
func splitNodePorts(fixed map[uint32]int32, old *corev1.Service) (free, held map[uint32]int32) {
	free, held = maps.Clone(fixed), map[uint32]int32{}
	for port, nodePort := range fixed {
		if slices.ContainsFunc(old.Spec.Ports, func(p corev1.ServicePort) bool { return p.NodePort == nodePort }) {
			held[port] = nodePort
			delete(free, port)
		}
	}
	return free, held
}

// pairNodePorts gives a new UDP port the node port of the TCP port with the same number, because HTTP/3 clients
// expect that. Kubernetes pairs the two only when it creates a Service. It then requests both node ports in
// every update, because Kubernetes would reallocate one that is omitted.
func pairNodePorts(want *coreac.ServiceSpecApplyConfiguration, live *corev1.Service) {
	if *want.Type == corev1.ServiceTypeClusterIP || !ptr.Deref(want.AllocateLoadBalancerNodePorts, true) {
		return
	}
	allocated := func(p *coreac.ServicePortApplyConfiguration) int32 {
		for _, is := range live.Spec.Ports {
			if is.Port == *p.Port && is.Protocol == *p.Protocol {
				return is.NodePort
			}
		}
		return 0
	}
	for i := 1; i < len(want.Ports); i++ { // ports are sorted by number, with TCP first
		tcp, udp := &want.Ports[i-1], &want.Ports[i]
		if *tcp.Port != *udp.Port || tcp.NodePort != nil {
			continue
		}
		if nodePort := allocated(tcp); nodePort != 0 && (allocated(udp) == 0 || allocated(udp) == nodePort) {
			tcp.WithNodePort(nodePort)
			udp.WithNodePort(nodePort)
		}
	}
}

// surplusNodePort reports whether a port still has an allocated node port although allocation is off.
// Kubernetes does not release it.
func surplusNodePort(is corev1.ServicePort, want coreac.ServicePortApplyConfiguration, spec *coreac.ServiceSpecApplyConfiguration) bool {
	return is.NodePort != 0 && want.NodePort == nil && !ptr.Deref(spec.AllocateLoadBalancerNodePorts, true)
}

// operation is a JSON Patch operation (RFC 6902).
type operation struct {
	Op    string `json:"op"`
	Path  string `json:"path"`
	Value any    `json:"value,omitempty"`
}

// surplusPortsPatch returns a patch that removes surplus node ports and undesired ports, which would
// expose other ports of the proxies. It returns nil if there are none. The patch addresses ports by
// index, so it fails if the Service has changed since it was read.
func surplusPortsPatch(now *corev1.Service, want *coreac.ServiceApplyConfiguration) []operation {
	var off []operation
	for i, is := range slices.Backward(now.Spec.Ports) { // backward, so that earlier indexes stay valid
		wanted := slices.IndexFunc(want.Spec.Ports, func(p coreac.ServicePortApplyConfiguration) bool {
			return *p.Port == is.Port && *p.Protocol == is.Protocol
		})
		switch {
		case wanted < 0:
			off = append(off, operation{Op: "remove", Path: fmt.Sprintf("/spec/ports/%d", i)})
		case surplusNodePort(is, want.Spec.Ports[wanted], want.Spec):
			off = append(off, operation{Op: "remove", Path: fmt.Sprintf("/spec/ports/%d/nodePort", i)})
		}
	}
	if off == nil {
		return nil
	}
	return append([]operation{{Op: "test", Path: "/metadata/resourceVersion", Value: now.ResourceVersion}}, off...)
}
