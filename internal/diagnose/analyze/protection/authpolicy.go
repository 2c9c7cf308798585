package protection

import (
	"cmp"
	"slices"
	"strings"

	"k8s.io/utils/ptr"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing"
	"aether.io/aether/internal/routing/foreign"
)

// indexPolicies returns the route policies of a kind by their targets, oldest first.
func (f *finder) indexPolicies(name object.Kind) map[target][]object.Key {
	kind := routing.RoutePolicyKinds().Find(name)
	index := map[target][]object.Key{}
	for k, o := range f.Objects {
		if k.Kind != name {
			continue
		}
		for _, t := range kind.ResolveTargets(o) {
			index[t] = append(index[t], k)
		}
	}
	for _, keys := range index {
		slices.SortFunc(keys, func(a, b object.Key) int {
			return cmp.Or(f.Objects[a].GetCreationTimestamp().Compare(f.Objects[b].GetCreationTimestamp().Time), a.Compare(b))
		})
	}
	return index
}

// enforced returns the usable AuthPolicies of a site, without the settings that more specific ones replace. It repeats
// the precedence of ADR 0060, because the routing graph has no rules for a Gateway that is missing or not yet valid.
func (f *finder) enforced(s site) (list []*configv1.AuthPolicy) {
	if !isHTTP(s.route.Kind) {
		return nil
	}
	var specific []*configv1.AuthPolicy
	merging := true
	for _, t := range s.targets(s.route, s.section) {
		var here []*configv1.AuthPolicy
		for _, k := range f.authPolicies[t] {
			p := f.Objects[k].(*configv1.AuthPolicy)
			conflicts := slices.ContainsFunc(here, func(older *configv1.AuthPolicy) bool { return !older.Spec.Binding })
			if !p.Spec.Binding && (conflicts || !merging) {
				continue
			}
			here = append(here, p)
			if !f.Unusable[k] {
				list = append(list, withoutReplaced(p, specific))
			}
		}
		if merging && len(here) > 0 {
			specific = append(specific, here...)
			merging = slices.ContainsFunc(here, func(p *configv1.AuthPolicy) bool { return p.Spec.Merge })
		}
	}
	return list
}

func withoutReplaced(p *configv1.AuthPolicy, specific []*configv1.AuthPolicy) *configv1.AuthPolicy {
	if p.Spec.Binding {
		return p
	}
	rest := *p
	for _, other := range specific {
		if other.Spec.ClientIP != nil {
			rest.Spec.ClientIP = nil
		}
		if other.Spec.External != nil {
			rest.Spec.External = nil
		}
		if authenticates(&other.Spec) {
			rest.Spec.Basic, rest.Spec.APIKey, rest.Spec.JWT, rest.Spec.OIDC = nil, nil, nil, nil
		}
	}
	return &rest
}

func authenticates(p *configv1.AuthPolicySpec) bool {
	return p.Basic != nil || p.APIKey != nil || p.JWT != nil || p.OIDC != nil
}

func restricts(p *configv1.AuthPolicy) bool {
	return authenticates(&p.Spec) || p.Spec.ClientIP != nil || p.Spec.External != nil
}

func isEverywhere(c configv1.CIDR) bool { return strings.HasSuffix(string(c), "/0") }

func deniesAllClients(p *configv1.AuthPolicy) bool {
	denied := ptr.Deref(p.Spec.ClientIP, configv1.ClientIPFilter{}).Deny
	return slices.Contains(denied, "0.0.0.0/0") && slices.Contains(denied, "::/0")
}

// needsSetting returns a check that an AuthPolicy must have a setting. With satisfy: Any, a client can avoid the
// setting, so such a policy counts only if it names the check's origin.
func (f *finder) needsSetting(c Check, setting string, has func(*configv1.AuthPolicy) bool) routeCheck {
	return routeCheck{c, func(s site) string {
		suffices := func(p *configv1.AuthPolicy) bool {
			return deniesAllClients(p) || has(p) && (p.Spec.Satisfy != configv1.AuthSatisfyAny || c.Origin.ReplacedBy(p))
		}
		switch {
		case !isHTTP(s.route.Kind):
			return "an AuthPolicy cannot protect a " + string(s.route.Kind)
		case slices.ContainsFunc(f.enforced(s), suffices):
			return ""
		}
		return "no valid AuthPolicy with " + setting + " covers all requests"
	}}
}

// needsReplacement returns a check that only the annotation of an AuthPolicy can identify.
func (f *finder) needsReplacement(c Check) routeCheck {
	return f.needsSetting(c, annotationFor(c), func(p *configv1.AuthPolicy) bool { return c.Origin.ReplacedBy(p) && restricts(p) })
}

// needsReview is like needsReplacement, but also accepts the annotation on the route or its Gateway.
func (f *finder) needsReview(c Check) routeCheck {
	return routeCheck{c, func(s site) string {
		if f.isReviewed(c, s) || f.needsReplacement(c).missing(s) == "" {
			return ""
		}
		return "no AuthPolicy, route or Gateway has " + annotationFor(c)
	}}
}

// isReviewed reports whether the route or its Gateway has the annotation for a check.
func (f *finder) isReviewed(c Check, s site) bool {
	return slices.ContainsFunc(s.targets(s.route, ""), func(t target) bool { return c.Origin.ReplacedBy(f.Objects[t.Object]) })
}

func annotationFor(c Check) string {
	return "the annotation " + foreign.OriginAnnotation + "=" + c.Origin.String()
}
