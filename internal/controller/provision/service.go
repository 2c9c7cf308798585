package provision

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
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
	spec := serviceSpec(s.Spec).WithSelector(selector)
	out := coreac.Service(s.at.Name, s.at.Namespace).WithLabels(labels).WithAnnotations(annotations).WithSpec(spec)
	if s.dedicated {
		out.WithOwnerReferences(metaac.OwnerReference().WithAPIVersion(gatewayv1.GroupVersion.String()).WithKind("Gateway").
			WithName(s.Gateway.Name).WithUID(s.UID).WithController(true))
	}
	out.Annotations[infra.HashAnnotation] = hash(out)
	for i, p := range spec.Ports { // not hashed: the Service itself is the source of its internal ports
		spec.Ports[i].WithTargetPort(intstr.FromInt32(int32(mapped[uint32(*p.Port)])))
	}
	return out
}

// serviceSpec builds a spec with only the fields that the Service type allows.
func serviceSpec(s infra.Spec) *coreac.ServiceSpecApplyConfiguration {
	external := s.Type != corev1.ServiceTypeClusterIP
	spec := coreac.ServiceSpec().WithType(s.Type).WithIPFamilies(s.IPFamilies...)
	spec.IPFamilyPolicy = optional(s.IPFamilyPolicy)
	for _, p := range s.ServicePorts() {
		port := coreac.ServicePort().WithName(p.Name).WithProtocol(p.Protocol).WithPort(p.Port)
		if external {
			port.NodePort = optional(s.NodePorts[uint32(p.Port)])
		}
		spec.WithPorts(port)
	}
	if external {
		spec.ExternalTrafficPolicy = optional(s.ExternalTrafficPolicy)
	}
	if s.Type == corev1.ServiceTypeLoadBalancer {
		spec.WithAllocateLoadBalancerNodePorts(!s.SkipNodePorts).WithLoadBalancerSourceRanges(s.SourceRanges...)
		spec.LoadBalancerClass, spec.LoadBalancerIP = optional(s.LoadBalancerClass), optional(s.Address)
	}
	return spec
}

// optional returns nil for the zero value, which leaves a field to the API server and other writers.
func optional[T comparable](v T) *T {
	var zero T
	if v == zero {
		return nil
	}
	return &v
}

// hash identifies a desired Service.
func hash(s *coreac.ServiceApplyConfiguration) string {
	text, err := json.Marshal(s)
	if err != nil { // not expected: every field can be encoded
		return ""
	}
	sum := sha256.Sum256(text)
	return hex.EncodeToString(sum[:16])
}

// upToDate reports whether a Service has all desired values. It ignores fields set by other writers or
// by the API server. A removed setting shows as a different hash annotation.
func upToDate(now *corev1.Service, want *coreac.ServiceApplyConfiguration) bool {
	for _, ours := range []string{infra.SupersededAnnotation, infra.RetiredAnnotation} {
		if now.Annotations[ours] != want.Annotations[ours] {
			return false
		}
	}
	return includes(now.Labels, want.Labels) && includes(now.Annotations, want.Annotations) && owned(now, want) && hasSpec(&now.Spec, want.Spec)
}

func hasSpec(now *corev1.ServiceSpec, want *coreac.ServiceSpecApplyConfiguration) bool {
	samePort := func(is corev1.ServicePort, p coreac.ServicePortApplyConfiguration) bool {
		return is.Protocol == *p.Protocol && is.Name == *p.Name && is.Port == *p.Port && is.TargetPort == *p.TargetPort &&
			satisfies(&is.NodePort, p.NodePort) && !surplusNodePort(is, p, want)
	}
	return now.Type == *want.Type && maps.Equal(now.Selector, want.Selector) && slices.EqualFunc(now.Ports, want.Ports, samePort) &&
		satisfies(&now.ExternalTrafficPolicy, want.ExternalTrafficPolicy) &&
		satisfies(now.AllocateLoadBalancerNodePorts, want.AllocateLoadBalancerNodePorts) &&
		satisfies(now.LoadBalancerClass, want.LoadBalancerClass) &&
		satisfies(&now.LoadBalancerIP, want.LoadBalancerIP) &&
		satisfies(now.IPFamilyPolicy, want.IPFamilyPolicy) &&
		(len(want.LoadBalancerSourceRanges) == 0 || slices.Equal(now.LoadBalancerSourceRanges, want.LoadBalancerSourceRanges))
}

// satisfies reports whether a field has the desired value, if there is one.
func satisfies[T comparable](now, want *T) bool {
	return want == nil || now != nil && *now == *want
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
		if is, has := all[k]; !has || is != v {
			return false
		}
	}
	return true
}
