package ingress

import (
	"cmp"
	"slices"

	"aether.io/aether/internal/envoy/route"
	"aether.io/aether/internal/migrate"
	"aether.io/aether/internal/migrate/httpmatch"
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
func precedes(r *rule, m httpmatch.Ranked, later *rule, o httpmatch.Ranked) bool {
	own, theirs := m.Rank(), o.Rank()
	order := slices.Compare(own[:], theirs[:])
	winsTie := r.stays() || r.site == later.site
	return order > 0 || order == 0 && winsTie
}

// keepAhead makes one match of a rule win over the matches of a later rule.
func (v *virtualHost) keepAhead(r *rule, index int, later *rule) {
	for _, o := range later.matches {
		m := r.matches[index]
		if m.GuardOnly || o.GuardOnly || precedes(r, m, later, o) {
			continue
		}
		shared := v.Shared(m, o)
		if !shared.Exists || !r.stays() && slices.ContainsFunc(r.matches, func(own httpmatch.Ranked) bool { return precedes(r, own, later, o) && v.TakesShared(own, m, o) }) {
			continue
		}
		if r.stays() || !v.raise(r, index, later, o) {
			v.reportOrder(r, later, shared.Text)
		}
	}
}

// raise adds a match for the requests that two matches share, or else turns the first into a longer expression.
func (v *virtualHost) raise(r *rule, index int, later *rule, o httpmatch.Ranked) bool {
	m := r.matches[index]
	if headers, exact := v.Distinct(slices.Concat(m.Headers, o.Headers)); exact && !later.stays() && len(r.matches) < maxMatches && v.Within(o.Paths, m.Paths) {
		both := httpmatch.Ranked{Path: o.Path, Paths: o.Paths, Method: cmp.Or(m.Method, o.Method), Headers: headers}
		if precedes(r, both, later, o) {
			r.matches = append(r.matches, both)
			return true
		}
	}
	const maxLength = 1024
	rank, length := o.Rank(), 0
	if rank[0] == expansion.RegexClass {
		length = rank[1] + 1
	}
	if length > maxLength {
		return false
	}
	if m = m.AsRegex(length); !precedes(r, m, later, o) || len(m.Path.Value) > maxLength || r.matches[index].Path.Kind == route.PathExact {
		return false
	}
	if literal := r.matches[index]; literal.Path.Kind != route.PathRegex && restricts(&r.Rule) && len(r.matches) < maxMatches {
		literal.GuardOnly = true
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
		severity := migrate.Warning
		if r.guarded {
			severity = migrate.Error
		}
		r.site.ingress.Note(severity, r.field(), "on host %s, %s takes requests from the rule, such as those for %s; move or change it at the same time", v.name, later.origin, path)
		return
	}
	if r.guarded && later.forwards() {
		later.close()
		later.site.ingress.Note(migrate.Error, later.field(), "on host %s, the rule would take restricted requests from %s, such as those for %s, so it answers 503; %s", v.name, r.origin, path, fix)
	} else if later.Direct == nil || later.Direct.Status != 503 {
		later.site.ingress.Note(migrate.Warning, later.field(), "on host %s, the rule takes requests from %s, such as those for %s; %s", v.name, r.origin, path, fix)
	}
}
