package ingress

import (
	"reflect"
	"slices"

	trafficv1 "aether.io/aether/api/config/v1/traffic"
	"aether.io/aether/internal/migrate"
	"aether.io/aether/internal/model/abridge"
	"aether.io/aether/internal/model/slice"
)

// maxNamed limits the names in one note.
const maxNamed = 5

func hasLimits(spec *trafficv1.TrafficPolicySpec) bool {
	return spec != nil && (len(spec.RateLimits) > 0 || spec.MaxActiveRequestsPerClient != nil)
}

// splitLimits divides a policy into its limits and its other settings. An empty part is nil.
func splitLimits(spec *trafficv1.TrafficPolicySpec) (limits, others *trafficv1.TrafficPolicySpec) {
	if !hasLimits(spec) {
		return nil, spec
	}
	limits = &trafficv1.TrafficPolicySpec{Merge: true, RateLimits: spec.RateLimits, MaxActiveRequestsPerClient: spec.MaxActiveRequestsPerClient}
	rest := *spec
	rest.RateLimits = nil
	rest.MaxActiveRequestsPerClient = nil
	if reflect.DeepEqual(rest, trafficv1.TrafficPolicySpec{Merge: true}) {
		return limits, nil
	}
	return limits, &rest
}

// trafficUses returns the TrafficPolicies for the routes of an Ingress. The Ingress has one count for all its paths,
// so the limits get their own policy if the policies of the rules would multiply them.
func (in *source) trafficUses(routes []printedRoute) (uses []policyUse[trafficv1.TrafficPolicySpec]) {
	for _, r := range routes {
		uses = addTargets(uses, r.object.Name, r.rules, func(r printedRule) *trafficv1.TrafficPolicySpec { return r.traffic })
	}
	if !multipliesLimits(uses) {
		return uses
	}
	uses = nil
	for _, r := range routes {
		uses = in.addWithSharedLimits(uses, r)
	}
	if multipliesLimits(uses) {
		in.Note(migrate.Warning, annotations, "the limits are in several TrafficPolicies or rules, which count separately, so a client can send more requests; lower the limits")
	}
	return uses
}

// multipliesLimits reports whether several policies count active requests, or several rules of a route count a rate.
func multipliesLimits(uses []policyUse[trafficv1.TrafficPolicySpec]) bool {
	active := 0
	var rated []string
	for _, u := range uses {
		if u.spec.MaxActiveRequestsPerClient != nil {
			active++
		}
		for _, target := range u.targets {
			if len(u.spec.RateLimits) > 0 {
				rated = append(rated, string(target.Name))
			}
		}
	}
	slices.Sort(rated)
	return active > 1 || len(slices.Compact(rated)) < len(rated)
}

// addWithSharedLimits targets a route with its limits, if its limited rules agree. Only one policy applies to a target,
// so the other settings then target the rules.
func (in *source) addWithSharedLimits(uses []policyUse[trafficv1.TrafficPolicySpec], route printedRoute) []policyUse[trafficv1.TrafficPolicySpec] {
	var distinct []*trafficv1.TrafficPolicySpec
	var unlimited []string
	for _, r := range route.rules {
		limits, _ := splitLimits(r.traffic)
		if limits == nil {
			unlimited = append(unlimited, string(*r.Name))
			continue
		}
		distinct = slice.AppendNew(distinct, limits)
	}
	name := route.object.Name
	if len(distinct) != 1 {
		return addTargets(uses, name, route.rules, func(r printedRule) *trafficv1.TrafficPolicySpec { return r.traffic })
	}
	if len(unlimited) > 0 {
		in.Note(migrate.Warning, annotations, "the limits target all of HTTPRoute %s to keep one count, so they now also apply to these rules: %s", name, abridge.Names(unlimited, maxNamed))
	}
	uses = addTarget(uses, distinct[0], name, nil)
	for _, r := range route.rules {
		_, others := splitLimits(r.traffic)
		uses = addTarget(uses, others, name, r.Name)
	}
	return uses
}

// noteLimitPage reports an error page that a rejected request no longer gets.
func (r *rule) noteLimitPage(spec *trafficv1.TrafficPolicySpec) {
	hasPage := func(status int32) bool {
		return slices.ContainsFunc(spec.ErrorPages, func(p trafficv1.ErrorPage) bool { return slices.Contains(p.Codes, status) })
	}
	if status := int32(r.Options.LimitStatus); hasLimits(spec) && hasPage(status) && !hasPage(429) {
		r.site.ingress.Note(migrate.Warning, r.Fields["errorPages"], "a request above a limit gets 429, and so loses the error page for %d; add 429 to the codes of errorPages", status)
	}
}
