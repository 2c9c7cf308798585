package httprule

import (
	"slices"

	"k8s.io/utils/ptr"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/envoy/route"
	"aether.io/aether/internal/routing/condition"
)

// defaultRetries applies if retry.attempts is unset.
const defaultRetries = 2

// compileRetry returns nil if the rule has no retry. The number of attempts is a maximum, so a higher one than
// Aether allows is lowered instead of invalidating the rule.
func compileRetry(in *gatewayv1.HTTPRouteRetry, refs *references) (*route.Retry, condition.Problem) {
	if in == nil {
		return nil, condition.Problem{}
	}
	backoff, invalid := parseDuration(in.Backoff, "backoff")
	if !invalid.IsZero() {
		return nil, invalid.At("retry.backoff")
	}
	attempts := max(ptr.Deref(in.Attempts, defaultRetries), 0) // older CRDs have no minimum
	if attempts > route.MaxRetries {
		refs.warn("retry.attempts", condition.Problemf(ReasonFieldIgnored, "a request is retried at most %d times, not %d; lower the value", route.MaxRetries, attempts))
	}
	out := &route.Retry{Attempts: uint32(min(attempts, route.MaxRetries)), Backoff: backoff}
	for _, code := range in.Codes {
		out.Codes = append(out.Codes, uint32(code))
	}
	slices.Sort(out.Codes)
	out.Codes = slices.Compact(out.Codes)
	return out, condition.Problem{}
}

// hasBackoff reports whether a rule needs clusters without a retry policy. See [route.Retry].
func hasBackoff(in *gatewayv1.HTTPRouteRetry) bool {
	if in == nil {
		return false
	}
	backoff, _ := parseDuration(in.Backoff, "backoff") // compileRetry reports the problem
	return backoff > 0
}
