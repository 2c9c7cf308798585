package istio

import (
	"slices"
	"strings"

	"aether.io/aether/internal/diagnose/migrate"
	"aether.io/aether/internal/diagnose/slice"
)

// widens reports calls that Istio denies, and that the result cannot deny without denying ordinary calls too.
func widens(s *migrate.Subject, field, format string, args ...any) {
	s.Differs(field, "allows more than Istio: "+format, args...)
}

// favors reports whether a call benefits from having one of the values of a condition.
func (p *policy) favors(cond condition) bool { return p.allows() != cond.negated }

func isPrefixPattern(value string) bool { return strings.HasSuffix(value, "*") }

// noteClaims reports the conditions for which Aether reads a token differently.
func (p *policy) noteClaims(cl clause) {
	for _, cond := range slice.Where(cl.only(tokenAttributes...).conditions, p.favors) {
		if cond.attribute == subjectAttribute && slices.ContainsFunc(cond.values, isPrefixPattern) {
			widens(p.Subject, cl.field, "a valid token without the claim sub counts as a request principal")
		}
		if slices.Contains(cond.values, "true") || slices.Contains(cond.values, "false") {
			widens(p.Subject, cl.field, "the claim %s also matches as a boolean", cond.name)
		}
		switch cond.name {
		case splitByAether:
			widens(p.Subject, cl.field, "the claim %s also matches by one of its words", cond.name)
		case splitByIstio:
			p.Differs(cl.field, "the claim %s is not split into words", cond.name)
		}
	}
}

// notePodHeader reports how an AccessPolicy differs from Istio, which compares the joined values of a header.
func (p *policy) notePodHeader(cl clause, cond condition) {
	p.Differs(cl.field, "the elements of a header are compared one by one, a denied value matches in any letter case, and an empty header counts as absent")
	switch {
	case p.favors(cond) && len(slice.Where(cond.values, isPrefixPattern)) < len(cond.values):
		widens(p.Subject, cl.field, "a repeated header %s matches if each of its values does", cond.name)
	case !p.favors(cond) && slices.Contains(cond.values, "*"):
		widens(p.Subject, cl.field, "an empty header %s does not match *", cond.name)
	}
}

// noteGatewayHeaders reports the conditions that become header matches of routes.
func (p *policy) noteGatewayHeaders() {
	for _, cl := range p.clauses {
		for _, cond := range cl.only(headerAttribute).conditions {
			if p.tokens == nil && !slices.Contains(cond.values, "*") {
				widens(p.Subject, cl.field, "on a Gateway, one value of a repeated header %s can decide the request", cond.name)
			}
		}
	}
}

// noteTokenPlaces reports the tokens that Istio verifies, and that an AccessPolicy cannot find.
func (p *policy) noteTokenPlaces() {
	for i, r := range p.tokens {
		field := indexed("spec.jwtRules", i)
		if r.readsQuery() {
			widens(p.Subject, field, "pods ignore a token in the query parameter %s, so the application must not trust it", tokenParameter)
		}
		if len(r.FromCookies) > 0 {
			widens(p.Subject, field, "an invalid token after another cookie counts as no token, and reaches the pod if the request needs none")
		}
	}
}

// dependsOnOthers reports whether the result for a binding is correct only with certain other policies on its pods.
func (b *binding) dependsOnOthers() bool {
	return !b.atPod() || b.closesOtherPorts() || slices.ContainsFunc(b.clauses, func(cl clause) bool { return cl.has(tokenAttributes...) })
}

// noteLaterPods reports a result that relies on the input's pods to relate two selectors.
func (c *converter) noteLaterPods(subject *migrate.Subject, s scope) {
	var others []string
	for _, b := range slice.Where(c.bindings[s.namespace], func(b *binding) bool { return s.isRelatedByPods(b.scope) }) {
		others = append(others, b.Key.String())
	}
	for _, p := range slice.Where(c.peers, func(p *peerPolicy) bool { return p.namespace == s.namespace && s.isRelatedByPods(p.scope) }) {
		others = append(others, p.Key.String())
	}
	if len(others) > 0 {
		widens(subject, "spec", "a later pod can lose a check if it combines the selected labels with those of other policies, such as %s, in a new way; convert again before you add one", others[0])
	}
}
