package route

import (
	"net/netip"
	"slices"

	networkingv1 "k8s.io/api/networking/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/routing/condition"
	"aether.io/aether/internal/routing/incremental"
	"aether.io/aether/internal/routing/key"
	"aether.io/aether/internal/routing/report"
	"aether.io/aether/internal/routing/store"
)

// IngressState holds the parts of an Ingress's status that listeners and Gateways decide.
type IngressState struct {
	// TLS returns the problems of an Ingress's request for a host, and the resources that serve it.
	TLS func(c *incremental.Node, h key.Host, k object.Key) ([]report.Cause, []resource.Name)
	// Addresses returns the addresses of a Gateway.
	Addresses func(*incremental.Node, key.Name) []string
}

// IngressStatus returns the status of an Ingress, or false if it belongs to another controller.
func (r *Routes) IngressStatus(c *incremental.Node, k object.Key, state IngressState) (report.Status, bool) {
	_, entry, exists := store.Lookup[object.Object](r.config.Entries, c, k)
	admitted := r.admitted.Get(c, k)
	if !exists || len(admitted.Parents) == 0 {
		return report.Status{}, false
	}
	b, value := &admitted.Parents[0], &report.IngressStatus{}
	s := report.Status{Key: k, Generation: entry.Generation, UID: entry.UID, Value: value, Causes: slices.Clip(b.Ingress.Causes)}
	if !b.Rejected.IsZero() {
		s.Causes = append(s.Causes, report.Cause{Path: "spec", Type: string(gatewayv1.RouteConditionAccepted), Problem: b.Rejected.At("spec")})
	}
	if b.served() {
		required := r.ingresses.requiredResources(c, b)
		for _, h := range b.Ingress.TLS {
			causes, names := state.TLS(c, h.Host, k)
			required = append(required, names...)
			s.Causes = append(s.Causes, slices.DeleteFunc(slices.Clone(causes), func(cause report.Cause) bool { return slices.Contains(s.Causes, cause) })...)
		}
		for i, service := range b.Compiled.Weighted {
			s.Causes = append(s.Causes, r.clusterIPCauses(c, service, b.Ingress.Fields[i])...)
			if p := r.noEndpoints(c, b, service); !p.IsZero() {
				s.Causes = append(s.Causes, report.Cause{Path: b.Ingress.Fields[i], Type: condition.Endpoints, Problem: p.At("%s", b.Ingress.Fields[i])})
			}
		}
		for _, service := range b.Ingress.Called {
			p := r.config.Policies.Unreachable(c, service).At("metadata.annotations")
			if !p.IsZero() {
				s.Causes = append(s.Causes, report.Cause{Path: p.Field, Type: condition.Endpoints, Problem: p})
			}
		}
		if len(required) > 0 {
			required = slices.Clone(resource.SortNames(required)) // frees the space of duplicates
			s.Requirements = []report.Requirement{{Scope: b.Scopes[0], Resources: required}}
		}
	}
	value.Parents = []gatewayv1.RouteParentStatus{{
		ParentRef: *b.Ref, ControllerName: gatewayv1.GatewayController(r.config.ControllerName),
		Conditions: condition.WithGeneration(admitted.Generation, ingressConditions(b.Rejected, s.Causes)...),
	}}
	if b.Ingress.Publishes && b.Rejected.IsZero() {
		addresses := b.Ingress.Addresses
		if len(addresses) == 0 {
			addresses = state.Addresses(c, b.Gateway)
		}
		value.LoadBalancer = loadBalancer(addresses)
	}
	return s, true
}

func ingressConditions(rejected condition.Problem, causes []report.Cause) []metav1.Condition {
	of := func(conditionType gatewayv1.RouteConditionType) condition.Problem {
		var list, warnings []condition.Problem // the first problem decides the reason
		for _, cause := range causes {
			switch p := condition.Problemf(cause.Reason, "%s: %s", cause.Path, cause.Message); {
			case cause.Type != string(conditionType):
			case cause.Reason == report.ReasonSettingIgnored || cause.Reason == report.ReasonBehaviorDiffers:
				warnings = append(warnings, p)
			default:
				list = append(list, p)
			}
		}
		return condition.Combine(append(list, warnings...))
	}
	list := []metav1.Condition{
		condition.TrueUnless(rejected, gatewayv1.RouteConditionAccepted, gatewayv1.RouteReasonAccepted, "the Ingress is attached"),
		condition.TrueUnless(of(gatewayv1.RouteConditionResolvedRefs), gatewayv1.RouteConditionResolvedRefs, gatewayv1.RouteReasonResolvedRefs, "every reference is resolved"),
	}
	if p := of(gatewayv1.RouteConditionPartiallyInvalid); !p.IsZero() {
		list = append(list, condition.True(gatewayv1.RouteConditionPartiallyInvalid, p.Reason, p.Message))
	}
	for _, conditionType := range []gatewayv1.RouteConditionType{condition.Endpoints, condition.Effective} {
		if p := of(conditionType); !p.IsZero() {
			list = append(list, condition.False(conditionType, p.Reason, p.Message))
		}
	}
	return list
}

func loadBalancer(addresses []string) (out networkingv1.IngressLoadBalancerStatus) {
	for _, address := range addresses {
		entry := networkingv1.IngressLoadBalancerIngress{Hostname: address}
		if ip, err := netip.ParseAddr(address); err == nil {
			entry = networkingv1.IngressLoadBalancerIngress{IP: ip.String()}
		}
		out.Ingress = append(out.Ingress, entry)
	}
	return out
}
