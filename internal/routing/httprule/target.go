package httprule

import (
	"fmt"
	"slices"
	"time"

	"k8s.io/utils/ptr"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/envoy"
	"aether.io/aether/internal/envoy/route"
	"aether.io/aether/internal/routing/condition"
	"aether.io/aether/internal/routing/key"
)

// references collects the valid and invalid references of a rule.
type references struct {
	resolve  Resolver
	protocol envoy.Protocol
	good     []key.Service
	weighted []key.Service // the valid backends with a weight above zero
	bad      []condition.Problem
}

func (r *references) addProblem(why condition.Problem) { r.bad = append(r.bad, why) }

// cluster resolves a backendRef to a cluster name, or to "" if the reference is invalid.
func (r *references) cluster(ref *gatewayv1.BackendRef) string {
	k, why := r.resolve(ref, r.protocol)
	if !why.IsZero() {
		r.addProblem(why)
		return ""
	}
	r.good = append(r.good, k)
	if ptr.Deref(ref.Weight, 1) > 0 {
		r.weighted = append(r.weighted, k)
	}
	return k.Cluster()
}

// compileTarget compiles the action of a rule: its filters, backends and timeout.
func compileTarget(r *Rule, refs *references) (t envoy.Route, invalid condition.Problem) {
	if r.Unsupported != "" {
		invalid = condition.Problemf(gatewayv1.RouteReasonUnsupportedValue, "%s is not supported", r.Unsupported)
	}
	own, why := compileFilters(r.Filters, refs)
	if invalid.IsZero() {
		invalid = why
	}
	backends, why := compileBackends(r, own, refs)
	if invalid.IsZero() {
		invalid = why
	}
	timeout, why := compileTimeouts(r.Timeouts)
	if invalid.IsZero() {
		invalid = why
	}
	if own.unresolved {
		return envoy.Route{}, invalid
	}
	t = envoy.Route{Filters: own.Filters, Timeout: timeout, Backends: backends}
	if t.Redirect != nil {
		t.Rewrite = route.Rewrite{} // a redirect is not forwarded, so drop any Host rewrite
	}
	return t, invalid
}

// compileTimeouts returns the shorter of the two timeouts, or zero for none. One limit suffices,
// because a request that reached a backend is never retried. Failed connection attempts count toward
// it.
func compileTimeouts(t *gatewayv1.HTTPRouteTimeouts) (time.Duration, condition.Problem) {
	if t == nil {
		return 0, condition.Problem{}
	}
	var limit time.Duration
	for _, s := range []*gatewayv1.Duration{t.Request, t.BackendRequest} {
		if s == nil {
			continue
		}
		d, err := time.ParseDuration(string(*s))
		if err != nil {
			return 0, condition.Problemf(gatewayv1.RouteReasonUnsupportedValue, "timeout %q is not a valid duration", *s)
		}
		if d != 0 && (limit == 0 || d < limit) {
			limit = d
		}
	}
	return limit, condition.Problem{}
}

// compileBackends resolves a rule's backendRefs. A backend that is invalid or has an unknown filter
// keeps its share of requests, which fail. A backend with weight 0 is retained, so that raising its
// weight needs no new cluster.
func compileBackends(r *Rule, own filters, refs *references) (list []envoy.WeightedBackend, invalid condition.Problem) {
	for i := range r.BackendRefs {
		ref := &r.BackendRefs[i]
		b := envoy.WeightedBackend{Weight: 1, Cluster: refs.cluster(&ref.BackendRef)}
		if ref.Weight != nil {
			b.Weight = uint32(max(*ref.Weight, 0))
		}
		of, why := compileFilters(ref.Filters, refs)
		if why.IsZero() {
			why = of.mergedWith(own).incompatible()
		}
		if !why.IsZero() && invalid.IsZero() {
			why.Message = fmt.Sprintf("backendRef %d: %s", i, why.Message)
			invalid = why
		}
		switch {
		case of.unresolved:
			b.Cluster = ""
		case b.Cluster != "":
			b.Filters = of.Filters
			if b.Redirect != nil {
				b.Rewrite = route.Rewrite{}
			}
		}
		list = append(list, b)
	}
	if own.Redirect != nil && len(list) > 0 && invalid.IsZero() {
		invalid = condition.Problemf(gatewayv1.RouteReasonIncompatibleFilters, "RequestRedirect and backendRefs cannot be combined")
	}
	return list, invalid
}

// mergedWith merges the backend and rule filters that can be incompatible with each other.
func (o filters) mergedWith(rule filters) filters {
	both := filters{rewrites: o.rewrites || rule.rewrites}
	both.Redirect = o.Redirect
	both.Mirrors = slices.Concat(rule.Mirrors, o.Mirrors)
	return both
}
