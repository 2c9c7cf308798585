package provision

import (
	"encoding/json"
	"fmt"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	coreac "k8s.io/client-go/applyconfigurations/core/v1"
	"k8s.io/utils/ptr"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/routing/condition"
	"aether.io/aether/internal/routing/infra"
)

// prepareUpdate modifies want to follow the API server's rules for updating a Service. live must have
// its managed fields. Changes to immutable fields are left out and returned as a problem, because
// recreating the Service would destroy its load balancer.
func prepareUpdate(want *coreac.ServiceApplyConfiguration, live *corev1.Service) condition.Problem {
	pairNodePorts(want.Spec, live)
	var refused []string
	for _, change := range []string{updateClass(want.Spec, live), updateFamilies(want.Spec, live)} {
		if change != "" {
			refused = append(refused, change)
		}
	}
	if len(refused) == 0 {
		return condition.Problem{}
	}
	delete(want.Annotations, infra.HashAnnotation) // the Service stays outdated, so the next leader reports it too
	return condition.Problemf(gatewayv1.GatewayReasonNoResources,
		"Service %s/%s cannot change %s; revert the GatewayParameters, or delete the Service to have it recreated, which interrupts traffic and can change its address",
		live.Namespace, live.Name, strings.Join(refused, " or "))
}

// updateClass keeps the class of a Service that remains a LoadBalancer. It describes the change that
// it left out, if any.
func updateClass(want *coreac.ServiceSpecApplyConfiguration, live *corev1.Service) string {
	if *want.Type != corev1.ServiceTypeLoadBalancer || live.Spec.Type != corev1.ServiceTypeLoadBalancer {
		return ""
	}
	from, to := ptr.Deref(live.Spec.LoadBalancerClass, ""), ptr.Deref(want.LoadBalancerClass, "")
	ours := ownsSpecField(live, "loadBalancerClass") // false for a default from an admission webhook
	want.LoadBalancerClass = nil
	if ours {
		want.LoadBalancerClass = live.Spec.LoadBalancerClass
	}
	if from == to || to == "" && !ours {
		return ""
	}
	return fmt.Sprintf("service.loadBalancerClass from %q to %q", from, to)
}

// updateFamilies keeps the primary IP family and lets the policy add or remove the other one. It
// describes the change that it left out, if any.
func updateFamilies(want *coreac.ServiceSpecApplyConfiguration, live *corev1.Service) string {
	if want.IPFamilyPolicy == nil && ownsSpecField(live, "ipFamilyPolicy") {
		want.WithIPFamilyPolicy(corev1.IPFamilyPolicySingleStack) // an omitted policy would keep its value
	}
	from, to := live.Spec.IPFamilies, want.IPFamilies
	want.IPFamilies = nil
	if len(from) == 0 || len(to) == 0 || from[0] == to[0] {
		return ""
	}
	if want.IPFamilyPolicy != nil && len(from) > 1 { // do not remove the family that was requested
		want.IPFamilyPolicy = live.Spec.IPFamilyPolicy
	}
	return fmt.Sprintf("the first entry of service.ipFamilies from %s to %s", from[0], to[0])
}

// ownsSpecField reports whether Aether's field manager owns a top-level field of an object's spec.
func ownsSpecField(o metav1.Object, name string) bool {
	for _, entry := range o.GetManagedFields() {
		if entry.Manager != infra.FieldManager || entry.FieldsV1 == nil {
			continue
		}
		var fields struct {
			Spec map[string]json.RawMessage `json:"f:spec"`
		}
		if json.Unmarshal([]byte(entry.FieldsV1.GetRawString()), &fields) == nil && fields.Spec["f:"+name] != nil {
			return true
		}
	}
	return false
}
