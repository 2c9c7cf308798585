package envoygateway

import (
	"cmp"
	"errors"
	"slices"

	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/migrate"
	"aether.io/aether/internal/model/object"
)

// methods returns the only methods that the rules allow, or nil if they have no such condition. An AuthPolicy has no
// conditions on methods, so it returns an error unless the route's matches can take their place.
func (a *authorization) methods() ([]gatewayv1.HTTPMethod, error) {
	if !a.restricts() {
		return nil, nil
	}
	rules := a.decisive()
	if !slices.ContainsFunc(rules, func(r authorizationRule) bool { return len(r.Operation.Methods) > 0 }) {
		return nil, nil
	}
	methods := rules[0].Operation.Methods
	if slices.ContainsFunc(rules, func(r authorizationRule) bool { return !r.allows() || !slices.Equal(r.Operation.Methods, methods) }) {
		return nil, errors.New("the rules do not all allow the same methods; match each method in a named rule of the route, and target that rule")
	}
	return methods, nil
}

func (b *authBuilder) checkMethods(in *authorization) {
	switch methods, err := in.methods(); {
	case err != nil:
		b.fail(rulesField, "%v", err)
	case methods != nil && (b.at.Kind != object.HTTPRoute || len(b.at.gateways) == 0):
		b.fail(rulesField, "methods become matches of a route, so the target must be an HTTPRoute of a converted Gateway")
	}
}

// restrictMethods narrows a route's matches to the methods that its SecurityPolicies allow. It appends a rule without
// backends for the other methods, so that they reach no other route, and reports whether it did.
func (c *converter) restrictMethods(v *variant, r *gatewayv1.HTTPRoute) bool {
	var others gatewayv1.HTTPRouteRule
	for i, rule := range r.Spec.Rules {
		l := v.listeners[0]
		e := cmp.Or(c.security.ofRoute(target{v.Key, v.old.rules[i].section()}, l), c.security.ofRoute(target{Key: v.Key}, l))
		methods, _ := specOf[securitySpec](e).Authorization.methods() // checkMethods reports the error.
		if methods == nil {
			continue
		}
		var narrowed []gatewayv1.HTTPRouteMatch
		if len(rule.Matches) == 0 {
			e.Close(rulesField, "give spec.rules[%d] of %s a match", i, v.Key)
		}
		for _, match := range rule.Matches {
			switch {
			case match.Method != nil && slices.Contains(methods, *match.Method):
				narrowed = append(narrowed, match)
			case match.Method != nil || c.countMatches(v.old, match.Path) > 1:
				e.Close(rulesField, "other methods in spec.rules[%d] of %s could change the precedence of matches; set the allowed ones there", i, v.Key)
				narrowed = append(narrowed, match)
			default:
				others.Matches = append(others.Matches, match)
				for _, method := range methods {
					match.Method = &method
					narrowed = append(narrowed, match)
				}
			}
		}
		e.Differs(rulesField, "the route's matches enforce the methods, so a rule that you add later allows all methods")
		e.Differs(rulesField, "other methods get their denial from a separate rule, which has the policies of the route and no filters")
		r.Spec.Rules[i].Matches = narrowed
	}
	if others.Matches != nil {
		r.Spec.Rules = append(r.Spec.Rules, others)
	}
	return others.Matches != nil
}

// countMatches returns the number of matches on a route's hosts whose paths can tie with the given one.
func (c *converter) countMatches(r *route, path *gatewayv1.HTTPPathMatch) (n int) {
	for _, o := range migrate.All[*gatewayv1.HTTPRoute](c.Conversion) {
		other := asRoute(o)
		for _, match := range other.matches() {
			if r.sharesHost(other) && pathRank(match.Path) == pathRank(path) {
				n++
			}
		}
	}
	return n
}
