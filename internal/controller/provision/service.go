package provision

import (
	"fmt"
	"maps"
	"slices"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/intstr"
	coreac "k8s.io/client-go/applyconfigurations/core/v1"
	metaac "k8s.io/client-go/applyconfigurations/meta/v1"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/controller/provision/workload"
	"aether.io/aether/internal/routing/infra"
)

// service builds the desired Service.
func service(s slot, shared map[string]string, mapped map[uint32]uint32, stamps map[string]string) *coreac.ServiceApplyConfiguration {
	labels := maps.Clone(s.Labels)
	if labels == nil {
		labels = map[string]string{}
	}
	labels[infra.ManagedByLabel] = infra.FieldManager
	labels[gatewayv1.GatewayNameLabelKey] = infra.Label(s.Gateway.Name)
	labels[gatewayv1.GatewayClassNameLabelKey] = infra.Label(s.Class)
	annotations := map[string]string{}
	for _, m := range []map[string]string{s.ServiceAnnotations, s.Annotations, stamps} {
		maps.Copy(annotations, m)
	}
	for _, ours := range []string{infra.SupersededAnnotation, infra.RetiredAnnotation} {
		if _, is := stamps[ours]; !is { // users may not set these
			delete(annotations, ours)
		}
	}
	annotations[infra.GatewayAnnotation] = s.Gateway.String()
	annotations[infra.ParametersAnnotation] = s.Parameters
	selector := shared
	if s.dedicated {
		selector = workload.Selector(s.Gateway, s.Class)
	}
	spec := coreac.ServiceSpec().WithType(s.Type).WithSelector(selector)
	for _, p := range slices.Sorted(maps.Keys(mapped)) {
		spec.WithPorts(coreac.ServicePort().WithName(fmt.Sprintf("p%d", p)).WithProtocol(corev1.ProtocolTCP).
			WithPort(int32(p)).WithTargetPort(intstr.FromInt32(int32(mapped[p]))))
	}
	if s.Type == corev1.ServiceTypeLoadBalancer {
		spec.WithAllocateLoadBalancerNodePorts(false)
		if s.LoadBalancerClass != "" {
			spec.WithLoadBalancerClass(s.LoadBalancerClass)
		}
		if s.ExternalTrafficPolicy != "" {
			spec.WithExternalTrafficPolicy(s.ExternalTrafficPolicy)
		}
		if s.Address != "" {
			spec.WithLoadBalancerIP(s.Address)
		}
	}
	out := coreac.Service(s.at.Name, s.at.Namespace).WithLabels(labels).WithAnnotations(annotations).WithSpec(spec)
	if s.dedicated {
		out.WithOwnerReferences(metaac.OwnerReference().WithAPIVersion(gatewayv1.GroupVersion.String()).WithKind("Gateway").
			WithName(s.Gateway.Name).WithUID(s.UID).WithController(true))
	}
	return out
}

// upToDate reports whether a Service has all desired values. It ignores fields set by other writers or
// by the API server.
func upToDate(now *corev1.Service, want *coreac.ServiceApplyConfiguration) bool {
	spec := want.Spec
	switch {
	case !includes(now.Labels, want.Labels), !includes(now.Annotations, want.Annotations), !maps.Equal(now.Spec.Selector, spec.Selector),
		now.Spec.Type != *spec.Type, len(now.Spec.Ports) != len(spec.Ports), !owned(now, want):
		return false
	case spec.LoadBalancerClass != nil && (now.Spec.LoadBalancerClass == nil || *now.Spec.LoadBalancerClass != *spec.LoadBalancerClass),
		spec.ExternalTrafficPolicy != nil && now.Spec.ExternalTrafficPolicy != *spec.ExternalTrafficPolicy,
		spec.LoadBalancerIP != nil && now.Spec.LoadBalancerIP != *spec.LoadBalancerIP:
		return false
	}
	for _, ours := range []string{infra.SupersededAnnotation, infra.RetiredAnnotation} {
		if now.Annotations[ours] != want.Annotations[ours] {
			return false
		}
	}
	for i := range spec.Ports {
		is, want := now.Spec.Ports[i], spec.Ports[i]
		if is.Protocol != *want.Protocol || is.Name != *want.Name || is.Port != *want.Port || is.TargetPort != *want.TargetPort {
			return false
		}
	}
	return true
}

// operation is a JSON Patch operation (RFC 6902).
type operation struct {
	Op    string `json:"op"`
	Path  string `json:"path"`
	Value any    `json:"value,omitempty"`
}

// foreignPortsPatch returns a patch that removes undesired ports, which would expose other ports of
// the proxies, or nil if there are none. The patch addresses ports by index, so it fails if the
// Service has changed since it was read.
func foreignPortsPatch(now *corev1.Service, want *coreac.ServiceApplyConfiguration) []operation {
	var off []operation
	for i, is := range slices.Backward(now.Spec.Ports) { // backward, so that earlier indexes stay valid
		wanted := slices.ContainsFunc(want.Spec.Ports, func(p coreac.ServicePortApplyConfiguration) bool {
			return *p.Port == is.Port && *p.Protocol == is.Protocol
		})
		if !wanted {
			off = append(off, operation{Op: "remove", Path: fmt.Sprintf("/spec/ports/%d", i)})
		}
	}
	if off == nil {
		return nil
	}
	return append([]operation{{Op: "test", Path: "/metadata/resourceVersion", Value: now.ResourceVersion}}, off...)
}

// owned reports whether a Service has the desired owner references.
func owned(now *corev1.Service, want *coreac.ServiceApplyConfiguration) bool {
	for _, w := range want.OwnerReferences {
		if !slices.ContainsFunc(now.OwnerReferences, func(o metav1.OwnerReference) bool { return o.UID == *w.UID }) {
			return false
		}
	}
	return true
}

func includes(all, some map[string]string) bool {
	for k, v := range some {
		if all[k] != v {
			return false
		}
	}
	return true
}
