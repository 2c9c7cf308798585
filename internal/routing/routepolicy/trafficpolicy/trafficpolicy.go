// Package trafficpolicy implements the TrafficPolicy kind.
package trafficpolicy

import (
	"cmp"
	"slices"

	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	configv1 "aether.io/aether/api/config/v1"
	trafficv1 "aether.io/aether/api/config/v1/traffic"
	"aether.io/aether/internal/envoy"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/condition"
	"aether.io/aether/internal/routing/httprule"
	"aether.io/aether/internal/routing/routepolicy"
)

// Kind returns the TrafficPolicy implementation.
func Kind() routepolicy.Kind {
	return routepolicy.Kind{
		Descriptor: object.Descriptor{
			Kind:         configv1.KindTrafficPolicy,
			Resource:     configv1.GroupVersion().WithResource("trafficpolicies"),
			New:          func() object.Object { return &trafficv1.TrafficPolicy{} },
			PolicyStatus: func(o object.Object) *gatewayv1.PolicyStatus { return &o.(*trafficv1.TrafficPolicy).Status },
			Optional:     true, // the CRD chart may be older than the controller
			Essential:    []string{"backendTLS", "directResponse", "proxyProtocol", "redirects", "rewrites"},
		},
		Targets: func(o object.Object) []gatewayv1.LocalPolicyTargetReferenceWithSectionName {
			return specOf(o).TargetRefs
		},
		References: references,
		Compile:    func(o object.Object, env routepolicy.Env) routepolicy.Effect { return compile(specOf(o), env) },
		Tuning: func(o object.Object) envoy.Tuning {
			t, _ := tuning(specOf(o)) // no route uses the clusters of an invalid policy
			return t
		},
		DirectSettings: directSettings(),
		NeedsHTTP:      needsHTTP,
		PortPolicy:     portPolicy,

		ServiceRouteSetting: "retryNonIdempotent",
		ServiceRouteAction:  serviceRouteAction,
	}
}

func specOf(o object.Object) *trafficv1.TrafficPolicySpec { return &o.(*trafficv1.TrafficPolicy).Spec }

// compile repeats the checks of the CRD that Envoy depends on, because a newer CRD may allow other values.
func compile(spec *trafficv1.TrafficPolicySpec, env routepolicy.Env) routepolicy.Effect {
	limits, badLimit := rateLimits(spec.RateLimits, env)
	active, badActive := activeLimit(spec.MaxActiveRequestsPerClient, env)
	bodies, badBody := content(spec, env.Options())
	buffered, badBuffer := buffer(spec, env)
	defaults, badDefault := httprule.NewDefaults(timeouts(spec.Timeouts), retry(spec.Retry))
	tuned, badTuning := tuning(spec)
	changes, badAction := action(spec, env)
	if spec.Retry != nil && spec.Retry.CodesOnlyIfIdempotent {
		defaults = defaults.WithCodesOnlyIfIdempotent()
	}
	if !badDefault.IsZero() {
		badDefault.Reason = string(gatewayv1.PolicyReasonInvalid)
	}
	e := routepolicy.Effect{
		Invalid: cmp.Or(badLimit, badActive, badBody, badBuffer, badDefault, badTuning, badAction, checkProxyProtocol(spec, env)).At("spec"),
		Chains:  slices.Concat(limits, active, bodies, buffered), Defaults: defaults, Action: changes, Tuned: tuned != envoy.Tuning{},
	}
	addOuterChains(&e, spec, env)
	addLimitStore(&e, spec.RateLimits, env)
	return e
}

// invalid returns the problem of a field, or no problem if err is nil.
func invalid(field string, err error) condition.Problem {
	if err == nil {
		return condition.Problem{}
	}
	return condition.Problemf(gatewayv1.PolicyReasonInvalid, "%s: %v", field, err).At("%s", field)
}

func timeouts(t *trafficv1.Timeouts) *gatewayv1.HTTPRouteTimeouts {
	if t == nil {
		return nil
	}
	return &gatewayv1.HTTPRouteTimeouts{Request: t.Request, BackendRequest: t.BackendRequest}
}

func retry(r *trafficv1.Retry) *gatewayv1.HTTPRouteRetry {
	if r == nil {
		return nil
	}
	out := &gatewayv1.HTTPRouteRetry{Backoff: r.Backoff}
	if r.Attempts != nil {
		out.Attempts = new(int(*r.Attempts))
	}
	for _, code := range r.Codes {
		out.Codes = append(out.Codes, gatewayv1.HTTPRouteRetryStatusCode(code))
	}
	return out
}

// count converts an optional number. The CRD excludes negative values.
func count(n *int32, unset uint32) uint32 {
	if n == nil {
		return unset
	}
	return uint32(max(*n, 0))
}
