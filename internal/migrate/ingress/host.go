package ingress

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/envoy/hcm"
	"aether.io/aether/internal/envoy/route"
	"aether.io/aether/internal/migrate"
	"aether.io/aether/internal/migrate/httpmatch"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/hostname"
	"aether.io/aether/internal/routing/httprule"
	"aether.io/aether/internal/routing/ingress/expansion"
	"aether.io/aether/internal/routing/key"
	"aether.io/aether/internal/routing/table"
)

// rule is a rule of a virtual host. The steps of [virtualHost.convert] replace its conditions with matches.
type rule struct {
	expansion.Rule
	site    *site      // nil for a rule of a route that stays
	origin  object.Key // the Ingress or route
	place   httprule.Match
	guarded bool // this rule, or another one for the same path of the Ingress, restricts access
	matches []httpmatch.Ranked
}

func (r *rule) stays() bool { return r.site == nil }

func (r *rule) forwards() bool { return len(r.Backends) > 0 }

func (r *rule) field() string { return expansion.FieldOf(r.Name) }

// hostname returns the hostname with which the rule's route takes precedence, or "".
func (r *rule) hostname(host string) string { return hostname.BestMatch(r.place.Hostnames, host) }

// conditions returns the expressions that the path must and must not match.
func (r *rule) conditions() (all, none []string) {
	all = []string{httpmatch.Expression(r.Path)}
	for _, p := range r.Patterns {
		if p.Invert {
			none = append(none, p.Regex)
		} else {
			all = append(all, p.Regex)
		}
	}
	return all, none
}

func (r *rule) clone() *rule {
	out := *r
	out.Patterns, out.Headers = slices.Clone(r.Patterns), slices.Clone(r.Headers)
	if r.Traffic != nil {
		out.Traffic = r.Traffic.DeepCopy()
	}
	return &out
}

// close makes the rule answer 503.
func (r *rule) close() {
	r.Filters, r.Backends, r.Policies, r.Direct = route.Filters{}, nil, expansion.Policies{}, &route.Direct{Status: 503}
}

// restricts reports whether a rule denies some of its requests.
func restricts(r *expansion.Rule) bool {
	if deref(r.Firewall).Mode == configv1.FirewallEnforce {
		return true
	}
	if r.Direct != nil && r.Direct.Status >= 400 && (r.Direct.Status != 404 || r.Name != expansion.DefaultRule) {
		return true
	}
	return r.Auth != nil && !r.Auth.Public || r.Direct == nil && r.Redirect == nil && len(r.Backends) == 0 && (r.Traffic == nil || len(r.Traffic.Redirects) == 0)
}

// virtualHost holds the rules of all routes and Ingresses for one host on one listener, in their order.
type virtualHost struct {
	*httpmatch.Languages
	name     string
	rules    []*rule
	hasClass bool // the input or the result has an IngressClass with the dialect IngressNginx
}

// virtualHost collects the rules of the sites, and those of the routes and Ingresses that stay.
func (m *migration) virtualHost(at key.Host, sites []*site) *virtualHost {
	v := &virtualHost{Languages: m.languages, name: at.Host}
	for _, s := range sites {
		for i := range s.Rules {
			r := (&rule{Rule: s.Rules[i], site: s, origin: s.ingress.key(), guarded: s.ingress.guarded[[2]string{s.Name, s.Rules[i].Name}]}).clone()
			r.place = httprule.Match{Rank: r.Rank, Created: s.ingress.object.CreationTimestamp.Unix(), From: s.ingress.name, Rule: i}
			if s.Name != hostname.Any {
				r.place.Hostnames = []string{s.Name}
			}
			r.Headers = slices.DeleteFunc(r.Headers, func(h route.HeaderMatch) bool { return isImplied(s.Name, h) })
			r.AnswersFirst = r.AnswersFirst && m.liftsOnlyExternalCheck(s)
			v.rules = append(v.rules, r)
		}
	}
	later := m.remaining[at]
	for _, e := range m.view.Lookup(at.Table, at.Host).Entries {
		if e.Host.Name == at.Host && e.Origin.Kind != "" && m.selected[e.Origin] == nil && e.Rank[0] != expansion.DefaultClass {
			v.rules = append(v.rules, staying(e, later))
		}
	}
	slices.SortStableFunc(v.rules, func(a, b *rule) int {
		return cmp.Or(hostname.ComparePrecedence(a.hostname(v.name), b.hostname(v.name)), a.place.Compare(b.place))
	})
	return v
}

// isImplied reports whether the Gateway API has no need for a condition. The general notes cover the difference.
func isImplied(host string, h route.HeaderMatch) bool {
	return h.Name == hcm.ClientsHeader || slices.Contains(expansion.OneLabel(host), h)
}

// staying returns the rule for a match of a route that stays. later holds the matches after the selected Ingresses are
// deleted, which can give it another rank.
func staying(e table.Entry, later []table.Entry) *rule {
	r := &rule{origin: e.Origin, place: e.Match}
	r.Path, r.guarded = e.Path, slices.ContainsFunc(e.Policies, func(p route.AppliedPolicy) bool { return p.Restricts || p.Hides })
	r.Headers = slices.DeleteFunc(slices.Clone(e.Headers), func(h route.HeaderMatch) bool { return isImplied(e.Host.Name, h) })
	if e.Method != "" {
		r.Headers = append(r.Headers, route.HeaderMatch{Name: route.Method, Value: e.Method})
	}
	for _, q := range e.Query { // no rule of an Ingress implies this condition
		r.Headers = append(r.Headers, route.HeaderMatch{Name: "?" + q.Name, Value: q.Value, Regex: q.Regex})
	}
	for _, o := range append([]table.Entry{e}, later...) {
		next := httpmatch.Ranked{Paths: httpmatch.Expression(o.Path), Method: e.Method, Headers: r.Headers, Fixed: &o.Rank}
		known := slices.ContainsFunc(r.matches, func(m httpmatch.Ranked) bool { return m.Paths == next.Paths && m.Rank() == next.Rank() })
		if !known && o.Origin == e.Origin && (len(r.matches) == 0 || sameIngressRule(&o, &e)) {
			r.matches = append(r.matches, next)
		}
	}
	return r
}

// sameIngressRule reports whether two entries of one object come from the same rule of an Ingress.
func sameIngressRule(a, b *table.Entry) bool {
	return a.Origin.Kind == object.Ingress && a.ParsedName().Rule == b.ParsedName().Rule
}

// convert gives each rule its matches, and adds it to its site.
func (v *virtualHost) convert() {
	v.each(v.readPseudoHeaders)
	v.each(v.readOriginalHeaders)
	v.each(v.prune)
	v.each(v.resolveExceptions)
	v.each(v.resolveMissingHeaders)
	v.each(v.prune)
	v.each(v.convertLocation)
	v.fold()
	v.each(v.buildMatches)
	v.each(v.prune)
	v.each(v.coverSpellings)
	v.order()
	for _, r := range v.rules {
		if !r.stays() {
			r.site.rules = append(r.site.rules, r)
		}
	}
}

// each runs a step for the rules of the selected Ingresses. The step may insert rules before its own, and remove
// its own or later ones.
func (v *virtualHost) each(step func(*rule)) {
	for _, r := range slices.Clone(v.rules) {
		if !r.stays() && slices.Contains(v.rules, r) {
			step(r)
		}
	}
}

func (v *virtualHost) remove(r *rule) {
	v.rules = slices.DeleteFunc(v.rules, func(o *rule) bool { return o == r })
}

func (v *virtualHost) before(r *rule) []*rule { return v.rules[:slices.Index(v.rules, r)] }

func (v *virtualHost) after(r *rule) []*rule { return v.rules[slices.Index(v.rules, r)+1:] }

// giveUp handles a rule after a condition that cannot be expressed has been removed from it. The rule then covers
// more requests, so it must not serve any. Omitting it is safe only if it kept no request from a backend.
func (v *virtualHost) giveUp(r *rule, format string, args ...any) {
	why := fmt.Sprintf(format, args...)
	if r.forwards() && !r.guarded {
		r.site.ingress.Note(migrate.Error, r.field(), "%s, so the rule for it is omitted, and its requests go to the next rule", why)
		v.remove(r)
		return
	}
	r.site.ingress.Note(migrate.Error, r.field(), "%s, so all requests that could meet the condition get 503", why)
	r.close()
}

// prune removes the conditions that decide nothing, and the rule if it receives no requests.
func (v *virtualHost) prune(r *rule) {
	own := httpmatch.Expression(r.Path)
	r.Patterns = slices.DeleteFunc(r.Patterns, func(p expansion.Pattern) bool {
		return p.Invert && !v.Overlap(own, p.Regex) || !p.Invert && v.Within(own, p.Regex)
	})
	all, none := r.conditions()
	var by []string
	for _, o := range v.before(r) {
		theirs, except := o.conditions()
		if len(theirs) == 1 && !v.Diverge(own, theirs[0]) && v.ImpliesAll(r.Headers, o.Headers) && !slices.ContainsFunc(except, func(e string) bool { return !slices.Contains(none, e) }) {
			if none = append(none, theirs[0]); o.origin != r.origin && v.Within(own, theirs[0]) {
				by = append(by, o.origin.String())
			}
		}
	}
	if v.Path(all, none).Exists && !v.Contradict(r.Headers, r.Headers) {
		return
	}
	if v.remove(r); len(by) > 0 && r.forwards() && r.Name != expansion.DefaultRule {
		r.site.ingress.Note(migrate.Info, r.field(), "the path is omitted on host %s, because %s takes all its requests", v.name, by[0])
	}
}

// fold moves the rewrites and redirects that depend on one further pattern into the TrafficPolicy of the next rule.
func (v *virtualHost) fold() {
	const maxCaptures = 16
	for i := len(v.rules) - 2; i >= 0; i-- {
		r, next := v.rules[i], v.rules[i+1]
		if r.stays() || r.site != next.site || r.Path != next.Path || !slices.Equal(r.Headers, next.Headers) ||
			len(r.Patterns) != len(next.Patterns)+1 || !slices.Equal(r.Patterns[:len(next.Patterns)], next.Patterns) {
			continue
		}
		merged, pattern := next.clone(), r.Patterns[len(next.Patterns)].Regex
		if (v.foldRedirect(r, merged, pattern) || v.foldRewrite(r, merged, pattern)) && max(len(merged.Traffic.Redirects), len(merged.Traffic.Rewrites)) <= maxCaptures {
			if r.AnswersFirst && !next.AnswersFirst {
				r.site.ingress.Note(migrate.Warning, r.field(), "the Gateway's external check precedes a redirect, because the redirect shares its rule with other requests")
			}
			v.rules = slices.Replace(v.rules, i, i+2, merged)
		}
	}
}

// sameExceptPath reports whether two rules forward alike, apart from their rewrites and redirects of the path.
func sameExceptPath(a, b *rule) bool {
	strip := func(r *rule) expansion.Rule {
		out := r.clone().Rule
		out.Patterns, out.Rewrite.Path, out.Fields = nil, route.PathChange{}, nil
		if out.Traffic != nil {
			out.Traffic.Rewrites, out.Traffic.Redirects = nil, nil
		}
		return out
	}
	return a.forwards() && reflect.DeepEqual(strip(a), strip(b))
}
