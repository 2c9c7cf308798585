package istio

import (
	"reflect"
	"slices"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/model/slice"
)

// checks holds the settings of an AuthPolicy.
type checks struct {
	denied   bool
	clientIP configv1.ClientIPFilter
	token    tokenTest
	external *configv1.AccessExternalAuth
}

// decision is what the policies of a gateway require of some requests.
type decision struct {
	checks
	doubts []remainder // These clauses have no equivalent, and count against the client.
}

func (d decision) equal(o decision) bool { return reflect.DeepEqual(d.checks, o.checks) }

func (d decision) isOpen() bool { return d.equal(decision{}) }

func (d decision) report() {
	for _, r := range d.doubts {
		r.approximate(r.clause, "an AuthPolicy cannot express the conditions, or their combination with other rules")
	}
}

// remainder is a clause without the conditions that all requests of a region meet.
type remainder struct {
	*policy
	clause
}

func (s *splitter) remainders(r region, action policyAction) (list []remainder) {
	for _, p := range slice.Where(s.gateway.policies, func(p *policy) bool { return p.action == action }) {
		matches := s.matcherFor(p, r)
		for _, cl := range p.clauses {
			if s.opaque && cl.readsRequests() {
				if p.allows() || p.tokens != nil {
					continue
				}
				cl = cl.except(requestAttributes...)
			}
			if cl.holds(matches) != no {
				cl.conditions = slice.Where(cl.conditions, func(cond condition) bool { return cond.holds(matches) == maybe })
				list = append(list, remainder{p, cl})
			}
		}
	}
	return list
}

func (r remainder) isCertain() bool { return len(r.conditions) == 0 }

func (s *splitter) decide(r region) (d decision) {
	g, denials, grants := s.gateway, s.remainders(r, deny), s.remainders(r, allow)
	isolated := slices.ContainsFunc(g.policies, (*policy).allows)
	if slices.ContainsFunc(denials, remainder.isCertain) || isolated && len(grants) == 0 {
		return decision{checks: checks{denied: true}}
	}
	if isolated && !slices.ContainsFunc(grants, remainder.isCertain) {
		d = g.anyOf(grants)
	}
	for _, denial := range denials {
		next, converted := g.forbid(d.checks, denial.clause)
		d.checks = next
		if !converted {
			d.denied = true
			d.doubts = append(d.doubts, denial)
		}
	}
	for _, check := range s.remainders(r, custom) {
		conflict := d.external != nil && !reflect.DeepEqual(d.external, check.external)
		d.denied = d.denied || conflict
		d.external = check.external
		if conflict || !check.isCertain() {
			d.doubts = append(d.doubts, check)
		}
	}
	if d.denied {
		d.checks = checks{denied: true}
	}
	return d
}

// anyOf converts alternatives. Only those that differ in their allowed addresses fit into one AuthPolicy.
func (g *gateway) anyOf(grants []remainder) (d decision) {
	d.denied = true
	for _, grant := range grants {
		own, converted := g.require(checks{}, grant.clause)
		addresses := own.clientIP.Allow
		if !d.denied && addresses != nil && d.clientIP.Allow != nil {
			own.clientIP.Allow = d.clientIP.Allow
		}
		switch {
		case converted && own.denied:
		case converted && d.denied:
			d.checks = own
		case converted && reflect.DeepEqual(own, d.checks):
			d.clientIP.Allow = distinct(d.clientIP.Allow, addresses)
		default:
			d.doubts = append(d.doubts, grant)
		}
	}
	return d
}

// forbid adds the check that a clause does not hold, or returns false.
func (g *gateway) forbid(to checks, cl clause) (checks, bool) {
	if len(cl.conditions) != 1 {
		return to, false
	}
	opposite := cl.conditions[0]
	opposite.negated = !opposite.negated
	cl.conditions = []condition{opposite}
	return g.require(to, cl)
}

// require adds the checks that a clause holds, or returns false.
func (g *gateway) require(to checks, cl clause) (checks, bool) {
	clients := g.parameters.Spec.Clients
	behindProxy := clients.TrustedHops != nil || clients.ProxyProtocol != nil
	for _, cond := range cl.except(tokenAttributes...).conditions {
		switch {
		case !slices.Contains(addressAttributes, cond.attribute), cond.attribute == peerAttribute && behindProxy:
			return to, false
		case cond.negated:
			to.clientIP.Deny = distinct(to.clientIP.Deny, cidrsOf(cond.values))
		case to.clientIP.Allow != nil && !slices.Equal(to.clientIP.Allow, cidrsOf(cond.values)):
			return to, false
		default:
			to.clientIP.Allow = cidrsOf(cond.values)
		}
	}
	tests, converted := tokenTests(cl, verifiersOf(g.policies))
	switch {
	case !converted || len(tests) > 1:
		return to, false
	case len(tests) == 0:
		to.denied = true
	case tests[0].without != nil:
		return to, false
	case tests[0].with == nil:
	case to.token.with != nil && to.token.location != tests[0].location:
		return to, false
	default:
		to.token = tokenTest{verifier: tests[0].verifier, with: bothTokens(to.token.with, tests[0].with)}
		to.denied = to.denied || to.token.with == nil
	}
	return to, true
}
