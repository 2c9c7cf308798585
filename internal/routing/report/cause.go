package report

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/routing/condition"
	"aether.io/aether/internal/routing/gateway"
)

// NoEffect is the Type of a [Cause] for a setting that is ignored without failing a condition.
const NoEffect = "NoEffect"

// Causes returns the fields behind the failed conditions of the Gateway and its listeners.
func (g Gateway) Causes() []Cause {
	rejected := g.Rejected
	if rejected.Reason == string(gatewayv1.GatewayReasonInvalidParameters) {
		rejected.Field = g.parametersPath()
	}
	unusable := cmp.Or(g.Unusable, g.Unreachable)
	if unusable.Reason == string(gateway.ReasonDedicatedDisabled) {
		unusable.Field = g.parametersPath()
	}
	return slices.Concat(
		cause(gatewayv1.GatewayConditionAccepted, rejected),
		cause(gatewayv1.GatewayConditionProgrammed, unusable),
		cause(gatewayv1.GatewayConditionResolvedRefs, g.Client.At("spec.tls.backend.clientCertificateRef")),
		g.notes(),
		listenerCauses(g.Sections, g.FrontendPath),
	)
}

// Causes returns the fields behind the failed conditions of the ListenerSet's listeners.
func (s ListenerSet) Causes() []Cause { return listenerCauses(s.Sections, nil) }

// PolicyCauses returns the fields behind a policy's conditions.
func PolicyCauses(rejected, refs, endpoints condition.Problem) []Cause {
	return slices.Concat(
		cause(gatewayv1.PolicyConditionAccepted, rejected), cause(gatewayv1.BackendTLSPolicyConditionResolvedRefs, refs), cause(condition.Endpoints, endpoints),
	)
}

func (g Gateway) parametersPath() string {
	if g.OwnParameters {
		return "spec.infrastructure.parametersRef"
	}
	return "spec.gatewayClassName"
}

// notes returns the remarks that the Accepted condition carries although it is True.
func (g Gateway) notes() []Cause {
	var out []Cause
	add := func(path, message string) {
		out = append(out, cause(NoEffect, condition.Problem{Message: message, Field: path})...)
	}
	for _, w := range g.Warnings {
		add(g.parametersPath(), w)
	}
	if g.BadSetSelector != "" {
		add("spec.allowedListeners.namespaces.selector", g.BadSetSelector)
	}
	if len(g.Unlisted) > 0 {
		add("spec", policies(g.Unlisted)+" apply to this Gateway, but cannot list it because their status.ancestors is full")
	}
	return out
}

// listenerCauses resolves the relative fields of listener problems. Client certificate validation
// is configured outside the listener, at frontendPath. That function is nil for a ListenerSet, whose
// listeners only select the Gateway's validation by their port.
func listenerCauses(sections []Section, frontendPath func(port uint32) string) []Cause {
	var out []Cause
	for i, s := range sections {
		for _, c := range slices.Concat(cause(gatewayv1.ListenerConditionAccepted, s.Rejected), cause(gatewayv1.ListenerConditionResolvedRefs, s.Refs)) {
			switch validation := strings.HasPrefix(c.Field, "validation."); {
			case validation && frontendPath != nil:
				c.Path = frontendPath(s.Table.Port.Port) + "." + c.Field
			case validation, c.Reason == string(gatewayv1.ListenerReasonPortUnavailable):
				c.Path = fmt.Sprintf("spec.listeners[%d].port", i)
			default:
				c.Path = c.At("spec.listeners[%d]", i).Field
			}
			c.Listener = s.Name
			out = append(out, c)
		}
	}
	return out
}

// cause returns the cause for a problem, or nothing if p is zero.
func cause[T ~string](conditionType T, p condition.Problem) []Cause {
	if p.IsZero() {
		return nil
	}
	return []Cause{{Path: p.Field, Type: string(conditionType), Problem: p}}
}
