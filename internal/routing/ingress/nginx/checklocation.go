package nginx

import (
	"cmp"
	"net/url"
	"slices"
	"strings"

	"k8s.io/utils/ptr"

	"aether.io/aether/internal/envoy/route"
	"aether.io/aether/internal/routing/condition"
	"aether.io/aether/internal/routing/ingress/expansion"
	"aether.io/aether/internal/routing/report"
)

// checkLocation returns the location that serves the external check of an Ingress on this Gateway, if the check can go
// directly to its Service. The location must forward the check unchanged. It may have only those restrictions that
// also apply to the client's request for the given host.
func (e *expander) checkLocation(in *Ingress, host string, u *url.URL) *location {
	origin := strings.ToLower(u.Hostname())
	sameHost := origin == host
	if sameHost {
		origin = cmp.Or(e.origins[host], host)
	}
	server := e.servers.Server(origin)
	if server == nil || u.Port() != "" || server.clients != nil || server.deniesAll() || server.passthrough {
		return nil
	}
	list := e.servers.Locations(origin)
	i := slices.IndexFunc(list, func(l *location) bool { return e.patterns.match(l.pattern(), cmp.Or(u.Path, "/")) != nil })
	outer := ptr.Deref(server.snippet, block{})
	if i < 0 || !list[i].onlyForwards() || outer.changesRequests() {
		return nil
	}
	l := list[i]
	var inherited []accessRule
	if sameHost {
		inherited = outer.access
	}
	if rules := l.ingress.accessRules(outer.access); !allowsAll(rules) && (in.auth.satisfy != "" || !slices.Equal(rules, in.accessRules(inherited))) {
		return nil
	}
	p := e.probe(in, &run{origin: origin, server: server, first: l}, u)
	ofClass := l.ingress.class.Name == in.class.Name && l.ingress.object.Annotations[in.prefix()+"configuration-snippet"] == ""
	if !p.forwarded || p.changed || p.serverAnswers && !sameHost || p.locationAnswers && !ofClass {
		return nil
	}
	if (p.serverAnswers || p.locationAnswers) && in.name() == e.ingress.name() {
		e.note(finding(report.ReasonBehaviorDiffers, in.field("auth-url"), 0, "the conditions in snippets apply to the client's request, but not again to its check"))
	}
	return l
}

// onlyForwards reports whether a location passes requests on unchanged over HTTP, apart from its statements and
// address lists.
func (l *location) onlyForwards() bool {
	in, own := l.ingress, ptr.Deref(l.directives(), block{})
	switch {
	case l.kind != forwards, l.broken, in.denied, l.authenticates() && in.auth.checks() > 0:
		return false
	case in.rewrite != nil, in.upstream.tls, in.upstream.http2, in.upstream.host != "":
		return false
	}
	return !own.changesRequests() && !own.internal && own.except == nil && len(own.proxied)+len(own.locations) == 0
}

// changesRequests reports whether a block or one of its conditions may change the headers of an incoming request.
func (b *block) changesRequests() bool {
	return b != nil && (b.unsupported || len(b.input) > 0 || slices.ContainsFunc(b.statements, func(s statement) bool { return s.body.changesRequests() }))
}

// accessRules returns the address lists of the Ingress's paths, given those of their server.
func (in *Ingress) accessRules(inherited []accessRule) []accessRule {
	if rules := slices.Concat(in.access, ptr.Deref(in.snippet, block{}).access); len(rules) > 0 {
		return rules
	}
	return inherited
}

// checkOutcomes holds the possible results of the statements that a check passes. The client's headers select one.
type checkOutcomes struct {
	forwarded, changed             bool
	serverAnswers, locationAnswers bool
}

// probe follows the check of an Ingress through the statements of a run's server and first location. It completes the
// run with a copy of the expander, because the findings belong to another Ingress.
func (e *expander) probe(in *Ingress, x *run, u *url.URL) (out checkOutcomes) {
	x.expander, x.first = new(*e), new(*x.first)
	x.findings, x.reported = nil, map[condition.Problem]bool{}
	x.site = expansion.Site{Host: strings.ToLower(u.Hostname()), Secure: u.Scheme == "https"}
	x.first.match, x.first.except = literal(route.PathExact, cmp.Or(u.Path, "/")), ""
	start := state{at: x.first, variables: map[string]value{
		"request_uri": constant(u.RequestURI()), "request_method": constant(in.auth.external.Method), "http_host": constant(u.Host),
	}}
	var entering []state
	x.execute(start, ptr.Deref(x.server.snippet, block{}).statements, func(s state) { entering = append(entering, s) })
	answers := len(x.rules)
	for _, s := range entering {
		out.changed = out.changed || s.rewritten
		x.execute(s, ptr.Deref(x.first.directives(), block{}).statements, func(s state) {
			out.forwarded = true
			out.changed = out.changed || s.rewritten
		})
	}
	out.serverAnswers, out.locationAnswers = answers > 0, len(x.rules) > answers
	e.budget = x.budget
	return out
}
