package httprule

import (
	"cmp"
	"time"

	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/envoy"
	"aether.io/aether/internal/envoy/wire"
	"aether.io/aether/internal/routing/condition"
)

// idleMargin makes a rule's timeout expire before its idle timeout, so that logs name the right one.
const idleMargin = time.Second

// setTimeouts sets the timeouts of r, whose Retry must already be set. Without it, an attempt that times out
// is never retried, so the shorter of the two timeouts is the only limit. With it, backendRequest limits each
// attempt until its response starts, and the sum of the attempts limits the response.
//
// The idle timeout is the shortest one that does not cut the limit short. It stays finite along with the
// limit, which starts only at the end of the request and so cannot end a stalled upload.
func setTimeouts(r *envoy.Route, t *gatewayv1.HTTPRouteTimeouts) condition.Problem {
	if t == nil || t.Request == nil && t.BackendRequest == nil {
		return condition.Problem{}
	}
	request, badRequest := parseDuration(t.Request, "timeout")
	attempts, badAttempt := parseDuration(t.BackendRequest, "timeout")
	if invalid := cmp.Or(badRequest, badAttempt); !invalid.IsZero() {
		return invalid.At("timeouts")
	}
	if r.Retry != nil {
		r.Retry.PerTry = attempts
		attempts = r.Retry.Total()
	}
	r.IdleTimeout = wire.Never
	for _, d := range []time.Duration{request, attempts} {
		if d != 0 && (r.Timeout == 0 || d < r.Timeout) {
			r.Timeout, r.IdleTimeout = d, d+idleMargin
		}
	}
	return condition.Problem{}
}

// allowedPause returns the time for which a rule's timeouts let a backend stop reading, or 0 if it has none.
func allowedPause(t *gatewayv1.HTTPRouteTimeouts) time.Duration {
	var sample envoy.Route
	setTimeouts(&sample, t) // compileTarget reports the problem
	return cmp.Or(sample.Timeout, sample.IdleTimeout)
}

// parseDuration returns 0 if s is nil. If s is invalid, the problem refers to it by the name in what.
func parseDuration(s *gatewayv1.Duration, what string) (time.Duration, condition.Problem) {
	if s == nil {
		return 0, condition.Problem{}
	}
	d, err := time.ParseDuration(string(*s))
	if err != nil {
		return 0, condition.Problemf(gatewayv1.RouteReasonUnsupportedValue, "%s %q is not a valid duration", what, *s)
	}
	return d, condition.Problem{}
}
