package nginx

import (
	"cmp"
	"slices"
	"strings"

	"k8s.io/utils/ptr"

	"aether.io/aether/internal/envoy/route"
	"aether.io/aether/internal/routing/hostname"
	"aether.io/aether/internal/routing/ingress/expansion"
	"aether.io/aether/internal/routing/report"
)

// maxSearches limits the rewrites that select another location for one request. nginx allows 10, but each can
// multiply the rules.
const maxSearches = 3

// search finds the location of a rewritten path.
func (x *run) search(s state) {
	if s.searches++; s.searches > maxSearches {
		x.emit(s, expansion.Rule{Direct: &route.Direct{Status: 500}})
		return
	}
	var try func(state, Locations)
	try = func(s state, list Locations) {
		switch x.budget--; {
		case x.budget < 0:
		case len(list) == 0:
			x.emit(s, expansion.Rule{Direct: &route.Direct{Status: 404}})
		case list[0].isChallenge(): // it comes and goes, and must not make the search fail
			try(s, list[1:])
		case list[0].match == literal(route.PathPrefix, "/"):
			x.enter(s, list[0])
		default:
			l := list[0]
			x.ifPath(s, s.cause, l.pattern(), func(found state) {
				if l.match.Kind != route.PathRegex {
					found.groups = s.groups
				}
				x.enter(found, l)
			}, func(s state) { try(s, list[1:]) })
		}
	}
	try(s, x.servers.Locations(x.origin))
}

// enter follows a request through a location.
func (x *run) enter(s state, l *location) {
	s.at, s.entered, s.changed, s.withCORS, s.excepted = l, true, false, false, false
	s.located = true
	own := ptr.Deref(l.directives(), block{})
	s.blocks = []*block{&own}
	var err error
	s.custom, err = x.customHeaders(s)
	switch {
	case l.kind != fromSnippet && l.ingress.denied, l.broken, own.unsupported:
		x.emit(s, x.unavailable())
		return
	case err != nil:
		x.fail(s, &statement{field: l.ingress.field(customHeaders)}, err)
		return
	case x.hidesOnAlias(l):
		x.note(finding(report.ReasonUnsupportedSetting, expansion.FieldOf(x.first.name), 0,
			"a rewrite leads to an Ingress in another namespace that lacks the alias %s, so those requests get 503", x.site.Host))
		x.emit(s, x.unavailable())
		return
	case l.kind == addsSlash:
		x.addSlash(s)
		return
	case own.internal && !s.rewritten:
		x.respond(s, &statement{status: 404})
		return
	case l.match.Kind == route.PathRegex && !s.rewritten:
		s = x.withGroups(s, l.match.Value, false)
	}
	x.nested(s, own.locations, func(s state) {
		usual := func(s state) { x.applyCORS(s, func(s state) { x.runLocation(s, own.statements) }) }
		if own.except == nil {
			usual(s)
			return
		}
		x.ifHeader(s, methodIs(strings.Join(own.except.methods, "|")), usual, func(s state) {
			s.excepted = true // nginx skips the location's statements for the other methods
			x.applyCORS(s, func(s state) { x.runLocation(s, nil) })
		})
	})
}

// nested tries the locations within a configuration-snippet, in nginx's order. They have no backend.
func (x *run) nested(s state, list []snippetLocation, next func(state)) {
	order := func(l snippetLocation) int {
		if l.pattern.regex != "" {
			return -maxSnippet
		}
		return map[string]int{"=": -4 * maxSnippet, "^~": -2 * maxSnippet}[l.modifier] - len(l.text)
	}
	if len(list) == 0 {
		next(s)
		return
	}
	list = slices.SortedStableFunc(slices.Values(list), func(a, b snippetLocation) int { return cmp.Compare(order(a), order(b)) })
	inner := &location{claim: claim{text: list[0].text}, ingress: s.at.ingress, kind: fromSnippet, block: list[0].block}
	inner.match, inner.except = list[0].match()
	x.ifPath(s, &statement{field: s.at.ingress.field("configuration-snippet")}, inner.pattern(), func(found state) {
		inner.block = inner.block.within(s.at.ingress, s.blocks[0])
		x.enter(found, inner)
	}, func(s state) { x.nested(s, list[1:], next) })
}

// within returns a nested location's block with the settings that it inherits.
func (b *block) within(in *Ingress, outer *block) *block {
	out := *b
	if len(out.access) == 0 {
		out.access = slices.Concat(in.access, outer.access)
	}
	if len(out.added) == 0 {
		out.added = outer.added
	}
	out.response = slices.Concat(outer.response, out.response)
	return &out
}

// applyCORS answers the preflight requests of allowed origins, and marks their other requests.
func (x *run) applyCORS(s state, next func(state)) {
	c := s.at.ingress.cors
	if c == nil || s.at.kind == fromSnippet || len(c.Origins) == 0 {
		next(s)
		return
	}
	allowed := func(s state) {
		s.withCORS = true
		x.ifHeader(s, methodIs("OPTIONS"), func(s state) { x.respond(s, &statement{status: 204}) }, next)
	}
	switch origins := c.allowed(); {
	case origins == nil:
		allowed(s)
	case x.site.Portable:
		s.withCORS = true
		next(s)
	default:
		x.ifHeader(s, origins[0], allowed, next)
	}
}

func methodIs(regex string) route.HeaderMatch {
	return route.HeaderMatch{Name: route.Method, Value: regex, Regex: true}
}

// runLocation follows the statements of a location, and then its rewrite-target.
func (x *run) runLocation(s state, list []statement) {
	l, in := s.at, s.at.ingress
	if l.kind != fromSnippet && !s.excepted && in.rewrites(cmp.Or(l.text, "/")) && (l.kind == forwards || x.origin != hostname.Any) {
		st := *in.rewrite
		if st.pattern = l.pattern(); l.match.Kind != route.PathRegex {
			st.pattern = pattern{regex: "/.*"}
		}
		list = append(slices.Clip(list), st)
	}
	x.execute(s, list, func(s state) {
		switch {
		case s.changed:
			x.search(s)
		case in.toHTTPS.applies(x.server) && l.kind != fromSnippet && !l.skipsHTTPSRedirect():
			x.redirectToHTTPS(s, in.toHTTPS.keepSlash, x.admit)
		default:
			x.admit(s)
		}
	})
}

// redirectToHTTPS redirects the requests that a client has sent without TLS.
func (x *run) redirectToHTTPS(s state, keepSlash bool, next func(state)) {
	redirect := func(path route.ChangeKind) func(state) {
		return func(s state) {
			r := expansion.Rule{Filters: route.Filters{Redirect: &route.Redirect{Scheme: "https", Status: 308, Path: route.PathChange{Kind: path}}}}
			r.Response = x.httpsRedirectHeaders(s)
			x.emit(s, r)
		}
	}
	plain := redirect(route.KeepPath)
	if m := x.first.match; !keepSlash && !x.site.Portable && (m.Kind != route.PathExact || strings.HasSuffix(m.Value, "/")) {
		plain = func(s state) {
			x.ifHeader(s, endsWithSlash(), redirect(route.TrimSlash), redirect(route.KeepPath))
		}
	}
	switch {
	case x.site.Secure || x.site.Offloaded:
		next(s)
	case x.site.Forwarded:
		x.ifHeader(s, route.HeaderMatch{Name: forwardedProto, Value: "http"}, plain, next)
	default:
		plain(s)
	}
}

func endsWithSlash() route.HeaderMatch {
	return route.HeaderMatch{Name: route.Target, Value: `[^?]+/`, Regex: true}
}

// addSlash redirects to the same path with a trailing slash.
func (x *run) addSlash(s state) {
	x.checkRelative(s, route.Redirect{})
	path := escapeURL(strings.NewReplacer("%", "%25", "?", "%3F", "#", "%23").Replace(s.at.text))
	x.emit(s, expansion.Rule{Policies: expansion.Policies{AnswersFirst: true}, Filters: route.Filters{
		Redirect: &route.Redirect{Status: 301, Path: route.PathChange{Kind: route.ReplacePath, Value: path}}, Response: x.responseHeaders(s, 301),
	}})
}

// admit applies the access rules of a location.
func (x *run) admit(s state) {
	own := s.blocks[0]
	rules := own.access
	if s.at.kind != fromSnippet {
		rules = slices.Concat(s.at.ingress.access, rules)
	}
	if len(rules) == 0 && x.server.snippet != nil {
		rules = x.server.snippet.access
	}
	if s.excepted && len(own.except.access) > 0 {
		rules = own.except.access
	}
	x.serve(s, rules)
}
