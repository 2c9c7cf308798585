package migrate

import (
	"cmp"
	"slices"

	"aether.io/aether/internal/envoy/route"
	"aether.io/aether/internal/routing/ingress/expansion"
)

// maxMatches is the number of matches that a rule of an HTTPRoute can have.
const maxMatches = 64

// order changes matches until their ranks keep the order of the rules, wherever the rules overlap. Raising a rank
// can affect only earlier rules, so the last rule comes first.
func (v *virtualHost) order() {
	for i, r := range slices.Backward(v.rules) {
		for j := 0; j < len(r.matches); j++ { //nolint:intrange // it also visits the matches that it adds
			for _, later := range v.rules[i+1:] {
				if (!r.stays() || !later.stays()) && r.hostname(v.name) == later.hostname(v.name) {
					v.keepAhead(r, j, later)
				}
			}
		}
	}
}

// precedes reports whether a match of a rule wins over a match of a later rule. Among equal ranks, a route that stays
// is the older one, and the order of two new routes is unknown.
func precedes(r *rule, m match, later *rule, o match) bool {
	own, theirs := m.rank(), o.rank()
	return cmp.Or(slices.Compare(own[:], theirs[:]), int(bit(r.stays() || r.site == later.site))) > 0
}

// keepAhead makes one match of a rule win over the matches of a later rule.
func (v *virtualHost) keepAhead(r *rule, index int, later *rule) {
	for _, o := range later.matches {
		m := r.matches[index]
		if m.guardOnly || o.guardOnly || precedes(r, m, later, o) {
			continue
		}
		shared := v.shared(m, o)
		if !shared.exists || !r.stays() && slices.ContainsFunc(r.matches, func(own match) bool { return precedes(r, own, later, o) && v.takesShared(own, m, o) }) {
			continue
		}
		if r.stays() || !v.raise(r, index, later, o) {
			v.reportOrder(r, later, shared.text)
		}
	}
}

// raise adds a match for the requests that two matches share, or else turns the first into a longer expression.
func (v *virtualHost) raise(r *rule, index int, later *rule, o match) bool {
	m := r.matches[index]
	if headers, exact := v.distinct(slices.Concat(m.headers, o.headers)); exact && !later.stays() && len(r.matches) < maxMatches && v.within(o.paths, m.paths) {
		both := match{path: o.path, paths: o.paths, method: cmp.Or(m.method, o.method), headers: headers}
		if precedes(r, both, later, o) {
			r.matches = append(r.matches, both)
			return true
		}
	}
	const maxLength = 1024
	rank, length := o.rank(), 0
	if rank[0] == expansion.RegexClass {
		length = rank[1] + 1
	}
	if length > maxLength {
		return false
	}
	if m = m.asRegex(length); !precedes(r, m, later, o) || len(m.path.Value) > maxLength || r.matches[index].path.Kind == route.PathExact {
		return false
	}
	if literal := r.matches[index]; literal.path.Kind != route.PathRegex && restricts(&r.Rule) && len(r.matches) < maxMatches {
		literal.guardOnly = true
		r.matches = append(r.matches, literal)
	}
	r.matches[index] = m
	return true
}

// reportOrder reports that a later rule takes some requests of r. It closes the later rule if that would widen access.
func (v *virtualHost) reportOrder(r, later *rule, path string) {
	path = cmp.Or(path, "some paths")
	fix := "an HTTPRoute cannot express their order"
	switch own, theirs := later.Redirect, r.place.Redirect; {
	case own != nil && theirs != nil && own.Scheme == "https" && theirs.Scheme == "https" && own.Host == theirs.Host && own.Path.Value == theirs.Path.Value:
		return // both redirect to HTTPS
	case r.stays():
		fix = "move or change " + r.origin.String() + " at the same time"
	case later.stays():
		severity := Warning
		if r.guarded {
			severity = Error
		}
		r.site.ingress.note(severity, r.field(), "on host %s, %s takes requests from the rule, such as those for %s; move or change it at the same time", v.name, later.origin, path)
		return
	}
	if r.guarded && later.forwards() {
		later.close()
		later.site.ingress.note(Error, later.field(), "on host %s, the rule would take restricted requests from %s, such as those for %s, so it answers 503; %s", v.name, r.origin, path, fix)
	} else if later.Direct == nil || later.Direct.Status != 503 {
		later.site.ingress.note(Warning, later.field(), "on host %s, the rule takes requests from %s, such as those for %s; %s", v.name, r.origin, path, fix)
	}
}
