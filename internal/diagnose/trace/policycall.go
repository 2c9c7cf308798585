package trace

import (
	"fmt"
	"slices"

	"k8s.io/utils/ptr"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/envoy/auth"
	"aether.io/aether/internal/envoy/route"
	"aether.io/aether/internal/routing/key"
)

// explainCall is [attempt.explainBackend] for a Service that a policy calls.
func (a *attempt) explainCall(p route.AppliedPolicy, ref gatewayv1.BackendObjectReference) (empty string) {
	service := key.Service{Service: key.Resolve(p.Policy.Namespace, ref.Namespace, ref.Name), Port: uint32(ptr.Deref(ref.Port, 0))}
	return a.explainBackend(service, a.view.Cluster(service).EmptyReason)
}

// callCheck records the effect of an external check whose Service has no endpoints.
func (a *attempt) callCheck(p route.AppliedPolicy, rule selectedRule) {
	source := a.sourceOf(p, rule)
	policy, is := source.Policy.(*configv1.AuthPolicy)
	if !is || policy.Spec.External == nil || slices.Contains(p.Omitted, "external") {
		return
	}
	check := policy.Spec.External
	if check.BackendRef.Name == "" || check.AllowPreflights && a.asksForCORS() {
		return
	}
	empty := a.explainCall(p, check.BackendRef)
	message := fmt.Sprintf("the external check of %s fails: %s", policyName(p), empty)
	switch {
	case empty == "":
	case policy.Spec.Satisfy == configv1.AuthSatisfyAny:
		a.note("the request must pass another check, because %s", message)
	case source.Options.StatusOnly:
		a.failedCall = Outcome{Status: 500, Message: message}
	default:
		a.failedCall = Outcome{Status: 503, Message: message}
	}
}

// asksForCORS reports whether allowPreflights exempts the request from a check.
func (a *attempt) asksForCORS() bool {
	r := a.request.http
	return auth.IsPreflight(r.Method, func(name string) string {
		values := r.Values(name)
		if len(values) == 0 {
			return ""
		}
		return values[0]
	})
}

// callProcessor records the effect of a processor, as far as the endpoints of its Service decide it.
func (a *attempt) callProcessor(p route.AppliedPolicy, spec *configv1.Processor) {
	empty := a.explainCall(p, spec.BackendRef)
	switch {
	case empty == "":
		a.note("the processor %s may change or reject the request or its response; its decision is unknown", spec.BackendRef.Name)
	case spec.FailOpen:
		a.note("requests pass without the processor, because its %s", empty)
	case a.failedCall.Status == 0: // Checks precede the processor.
		a.failedCall = Outcome{Status: 500, Message: fmt.Sprintf("the processor of %s fails: %s", policyName(p), empty)}
	}
}
