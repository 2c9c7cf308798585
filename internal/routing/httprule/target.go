package httprule

import (
	"cmp"
	"fmt"
	"slices"

	"k8s.io/utils/ptr"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/envoy"
	"aether.io/aether/internal/envoy/route"
	"aether.io/aether/internal/routing/backend"
	"aether.io/aether/internal/routing/condition"
	"aether.io/aether/internal/routing/key"
)

// references collects the valid and invalid references of a rule, and its warnings.
type references struct {
	rule     int // index in spec.rules
	resolve  Resolver
	protocol Protocol
	good     []key.Service
	weighted []key.Service // the valid backends with a weight above zero
	pinned   []key.Service // the valid backends to which sessions return
	bad      []condition.Problem
	warnings []condition.Problem
}

// warnIgnored records that the filter at path does not change the named headers.
func (r *references) warnIgnored(path string, headers []string) {
	for _, name := range headers {
		r.warn(path, condition.Problemf(ReasonHeaderChangeIgnored, "the change to header %q is ignored, because the proxy manages that header; remove it from the filter", name))
	}
}

// warn records a warning for a field of the rule.
func (r *references) warn(path string, p condition.Problem) {
	r.warnings = append(r.warnings, p.At("spec.rules[%d].%s", r.rule, path))
}

func (r *references) addProblem(why condition.Problem) { r.bad = append(r.bad, why) }

// cluster resolves a backendRef, and reports whether it is valid.
func (r *references) cluster(ref *gatewayv1.BackendRef, use backend.Use) (key.Service, bool) {
	k, why := r.resolve(ref, use)
	if !why.IsZero() {
		r.addProblem(why)
		return key.Service{}, false
	}
	r.good = append(r.good, k)
	if ptr.Deref(ref.Weight, 1) > 0 {
		r.weighted = append(r.weighted, k)
	}
	return k, true
}

// compileTarget compiles the action of the named rule: its filters, backends, timeouts, retries and sessions.
func compileTarget(r *Rule, name string, refs *references) (t envoy.Route, invalid condition.Problem) {
	own, badFilter := compileFilters(r.Filters, "filters", refs)
	backends, badBackend := compileBackends(r, own, refs)
	retry, badRetry := compileRetry(r.Retry, refs)
	session, badSession := compileSession(r, name, refs)
	t = envoy.Route{Filters: own.Filters, Backends: backends, Retry: retry, Session: session}
	invalid = cmp.Or(badFilter, badBackend, badRetry, badSession, setTimeouts(&t, r.Timeouts))
	if own.unresolved {
		return envoy.Route{}, invalid
	}
	if t.Redirect != nil {
		t.Rewrite = route.Rewrite{} // a redirect is not forwarded, so drop any Host rewrite
	}
	return t, invalid
}

// compileBackends resolves a rule's backendRefs. A backend that is invalid or has an unknown filter
// keeps its share of requests, which fail. A backend with weight 0 is retained, so that raising its
// weight needs no new cluster.
func compileBackends(r *Rule, own filters, refs *references) (list []envoy.WeightedBackend, invalid condition.Problem) {
	for i := range r.BackendRefs {
		ref := &r.BackendRefs[i]
		b := envoy.WeightedBackend{Weight: 1}
		if k, valid := refs.cluster(&ref.BackendRef, refs.protocol.backendUse(r, refs.rule)); valid {
			if b.Cluster = k.Cluster(); r.Session != nil {
				b.Pin = refs.pin(k)
			}
		}
		if ref.Weight != nil {
			b.Weight = uint32(max(*ref.Weight, 0))
		}
		path := fmt.Sprintf("backendRefs[%d].filters", i)
		of, why := compileFilters(ref.Filters, path, refs)
		if why.IsZero() {
			why = of.mergedWith(own).incompatible().At("%s", path)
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
		invalid = condition.Problemf(gatewayv1.RouteReasonIncompatibleFilters, "RequestRedirect and backendRefs cannot be combined").At("backendRefs")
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
