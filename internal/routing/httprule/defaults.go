package httprule

import (
	"cmp"
	"time"

	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/envoy"
	"aether.io/aether/internal/envoy/route"
	"aether.io/aether/internal/envoy/wire"
	"aether.io/aether/internal/routing/condition"
)

// Defaults holds the timeouts and retries that a policy supplies to rules without their own. The zero value
// supplies none.
type Defaults struct {
	timeouts *gatewayv1.HTTPRouteTimeouts
	retry    *route.Retry
}

// NewDefaults validates the fields as if they were those of a rule. Either may be nil.
func NewDefaults(timeouts *gatewayv1.HTTPRouteTimeouts, retry *gatewayv1.HTTPRouteRetry) (Defaults, condition.Problem) {
	compiled, invalid := compileRetry(retry, &references{})
	sample := envoy.Route{Name: "rule"}
	if compiled != nil {
		sample.Retry = new(*compiled)
	}
	if invalid = cmp.Or(invalid, setTimeouts(&sample, timeouts)); !invalid.IsZero() {
		return Defaults{}, invalid
	}
	if err := sample.ValidateFields(); err != nil {
		return Defaults{}, condition.Problemf(gatewayv1.RouteReasonUnsupportedValue, "%v", err).At("%s", invalidField(sample))
	}
	return Defaults{ifSet(timeouts), compiled}, condition.Problem{}
}

// WithCodesOnlyIfIdempotent limits the statuses of the default retry to idempotent methods.
func (d Defaults) WithCodesOnlyIfIdempotent() Defaults {
	if d.retry != nil {
		d.retry = new(*d.retry)
		d.retry.CodesOnlyIfIdempotent = true
	}
	return d
}

// ifSet returns nil if t has no timeout.
func ifSet(t *gatewayv1.HTTPRouteTimeouts) *gatewayv1.HTTPRouteTimeouts {
	if t == nil || t.Request == nil && t.BackendRequest == nil {
		return nil
	}
	return t
}

// Default applies defaults to a match on a Gateway with the given stream idle timeout. If that gives the match
// a retry backoff, the caller must select clusters without a retry policy. A further call keeps the defaults of
// earlier ones.
func (m *Match) Default(d Defaults, streamIdle time.Duration) {
	if d == (Defaults{}) || len(m.Backends) == 0 {
		return
	}
	if retry := cmp.Or(m.Retry, d.retry); retry != nil {
		m.Retry = new(*retry) // setTimeouts modifies it
	}
	m.Timeout, m.IdleTimeout, m.timeouts = 0, 0, cmp.Or(m.timeouts, d.timeouts)
	setTimeouts(&m.Route, m.timeouts) // both are valid
	if m.GRPC {
		m.IdleTimeout = wire.Never
	}
	if m.IdleTimeout <= streamIdle { // see [Set.OnGateway]
		m.IdleTimeout = 0
	}
}
