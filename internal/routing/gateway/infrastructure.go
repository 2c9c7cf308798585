package gateway

import (
	"maps"
	"net/netip"
	"slices"

	corev1 "k8s.io/api/core/v1"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/routing/condition"
	"aether.io/aether/internal/routing/infra"
	"aether.io/aether/internal/routing/key"
)

// infrastructure returns the desired infrastructure of a Gateway.
func (p Parameters) infrastructure(gw *gatewayv1.Gateway, g Gateway) infra.Spec {
	e := configv1.EffectiveGatewayParameters(nil, &p.spec)
	out := infra.Spec{
		Gateway: key.Name{Namespace: gw.Namespace, Name: gw.Name}, Class: string(gw.Spec.GatewayClassName), UID: gw.UID,
		Dedicated: *e.Mode == configv1.GatewayModeDedicated, Parameters: p.encode(),
		Labels: map[string]string{}, Annotations: map[string]string{},
	}
	setService(&out, e.Service)
	if in := gw.Spec.Infrastructure; in != nil {
		for k, v := range in.Labels {
			out.Labels[string(k)] = string(v)
		}
		for k, v := range in.Annotations {
			out.Annotations[string(k)] = string(v)
		}
	}
	for _, a := range gw.Spec.Addresses {
		if a.Value != "" && out.Address == "" {
			out.Address = canonicalIP(a.Value)
		}
	}
	out.Ports, out.UDPPorts = g.exposed()
	if out.Dedicated {
		out.Proxies = proxies(e)
	}
	return out
}

// exposed returns the distinct ports of the accepted listeners, including those for HTTP/3, sorted.
func (g Gateway) exposed() (tcp, udp []uint32) {
	for _, s := range g.Sections {
		switch {
		case !s.Accepted():
		case s.Table.UDP:
			udp = append(udp, s.Table.Port.Port)
		default:
			tcp = append(tcp, s.Table.Port.Port)
		}
	}
	for k, port := range g.HTTP3Ports() {
		if port.Blocked == "" {
			udp = append(udp, k.Port)
		}
	}
	slices.Sort(tcp)
	slices.Sort(udp)
	return slices.Compact(tcp), slices.Compact(udp)
}

// setService copies the effective Service parameters to out.
func setService(out *infra.Spec, s *configv1.GatewayService) {
	out.Type = corev1.ServiceType(*s.Type)
	out.ServiceAnnotations = maps.Clone(s.Annotations)
	out.ExternalTrafficPolicy = corev1.ServiceExternalTrafficPolicy(*s.ExternalTrafficPolicy)
	out.LoadBalancerClass = *s.LoadBalancerClass
	for _, cidr := range s.LoadBalancerSourceRanges {
		out.SourceRanges = append(out.SourceRanges, string(cidr))
	}
	out.SkipNodePorts = !*s.AllocateLoadBalancerNodePorts
	if len(s.NodePorts) > 0 {
		out.NodePorts = map[uint32]int32{}
	}
	for _, p := range s.NodePorts {
		out.NodePorts[uint32(p.Port)] = p.NodePort
	}
	out.IPFamilies = s.IPFamilies
	switch {
	case s.IPFamilyPolicy != nil:
		out.IPFamilyPolicy = *s.IPFamilyPolicy
	case len(s.IPFamilies) > 1: // Kubernetes rejects two families without a policy
		out.IPFamilyPolicy = corev1.IPFamilyPolicyRequireDualStack
	}
}

// UnusedNodePort reports the first fixed node port that belongs to none of the listeners.
func (p Parameters) UnusedNodePort(listeners []Section) condition.Problem {
	if p.spec.Service == nil {
		return condition.Problem{}
	}
	for _, fixed := range p.spec.Service.NodePorts {
		if !slices.ContainsFunc(listeners, func(s Section) bool { return s.Table.Port.Port == uint32(fixed.Port) }) {
			return condition.Problemf("UnusedNodePort", "GatewayParameters service.nodePorts: node port %d has no effect, because no listener has port %d", fixed.NodePort, fixed.Port)
		}
	}
	return condition.Problem{}
}

// containsIP reports whether list has the address, which may be another spelling of an IPv6 address.
func containsIP(list []string, address string) bool {
	return slices.ContainsFunc(list, func(a string) bool { return canonicalIP(a) == canonicalIP(address) })
}

// canonicalIP returns an IP address in the form of RFC 5952, and any other text unchanged.
func canonicalIP(address string) string {
	if ip, err := netip.ParseAddr(address); err == nil {
		return ip.String()
	}
	return address
}

// proxies returns the workload settings for dedicated proxies.
func proxies(e *configv1.GatewayParametersSpec) infra.Proxies {
	pod, dropped := infra.FilterPodTemplate(*e.Dedicated.PodTemplate)
	return infra.Proxies{
		Replicas: e.Dedicated.Replicas, Autoscaling: e.Dedicated.Autoscaling, Pod: pod,
		DrainSeconds: max(*e.DrainSeconds, 0), Dropped: dropped,
	}
}
