package nginx

import (
	"cmp"
	"errors"
	"maps"
	"slices"
	"strings"

	"k8s.io/utils/ptr"

	"aether.io/aether/internal/envoy/hcm"
	"aether.io/aether/internal/envoy/route"
	"aether.io/aether/internal/routing/hostname"
	"aether.io/aether/internal/routing/ingress/expansion"
	"aether.io/aether/internal/routing/report"
)

// run follows the requests of one site through the phases of nginx. At a condition that the configuration does not
// decide, it follows both outcomes. The rules for the requests that meet the condition come first, so the others
// need no negation.
type run struct {
	*expander
	site   expansion.Site
	origin string // the host of server, which differs from the site's for an alias
	server *Server

	first *location // the location that the request's own path selects
	rules []expansion.Rule
}

// state describes the requests on one branch. Its slices and maps are shared, and must be copied to change them.
type state struct {
	patterns []expansion.Pattern
	headers  []route.HeaderMatch
	decided  map[string]bool // the conditions that earlier branches have tested

	at        *location
	entered   bool     // at has been entered, after the server's statements
	blocks    []*block // the nested location and the last if of at, whose settings apply
	withCORS  bool
	variables map[string]value
	groups    groups

	rewritten   bool
	path, query value // the result of rewrites; the request's own query follows, unless dropsQuery is set
	dropsQuery  bool
	changed     bool // a rewrite asks for a new search of the location
	searches    int
	cause       *statement // the last rewrite
}

// expand returns the rules of a location.
func (x *run) expand(l *location) []expansion.Rule {
	x.first, x.rules = l, nil
	s := state{at: l, headers: expansion.OneLabel(x.site.Host)}
	if l.except != "" {
		s.patterns = []expansion.Pattern{{Regex: l.except, Invert: true}}
	}
	server := ptr.Deref(x.server.snippet, block{})
	if x.denied[x.origin] || server.unsupported || l.broken {
		x.emit(s, x.unavailable())
		return x.rules
	}
	x.budget += 4 * stepsPerRule // only snippets need a limit
	x.verifyClient(s, func(s state) {
		x.execute(s, slices.Concat(server.statements, x.server.appRoot), func(s state) {
			if s.rewritten {
				x.search(s)
			} else {
				x.enter(s, l)
			}
		})
	})
	if x.budget < 0 {
		x.note(finding(report.ReasonUnsupportedSetting, expansion.FieldOf(l.name), 0, "the snippets have too many conditions and rewrites for this many paths, so the path answers 503"))
		x.rules, x.budget = nil, stepsPerRule
		x.emit(s, x.unavailable())
		x.budget = 0
	}
	return x.rules
}

// emit completes a rule with the conditions of a branch.
func (x *run) emit(s state, r expansion.Rule) {
	if x.budget -= stepsPerRule; x.budget >= 0 {
		r.Name, r.Path, r.Rank, r.Patterns, r.Headers = x.first.name, x.first.match, x.first.rank, s.patterns, s.headers
		x.rules = append(x.rules, r)
	}
}

// fail makes a branch answer 503, because a statement cannot be followed.
func (x *run) fail(s state, st *statement, err error) {
	field, line := st.field, st.line
	if !x.owns(s) {
		field, line, err = expansion.FieldOf(x.first.name), 0, errors.New("a snippet of another Ingress is not supported on this path")
	}
	x.note(finding(report.ReasonUnsupportedSetting, field, line, "%v, so the requests that reach it get 503", err))
	x.emit(s, x.unavailable())
}

// owns reports whether the statements that a branch is at belong to the Ingress.
func (x *run) owns(s state) bool {
	if s.entered {
		return s.at.ingress.name() == x.ingress.name()
	}
	return x.server.snippet == nil || x.server.snippetOwner == x.ingress.name()
}

// verifyClient applies the host's client certificate settings.
func (x *run) verifyClient(s state, next func(state)) {
	c := x.server.clients
	respond := func(status int, text string) func(state) {
		return func(s state) { x.respond(s, &statement{status: status, text: text, field: "spec.rules"}) }
	}
	switch {
	case c == nil, !x.site.Secure && x.first.isChallenge():
		next(s)
		return
	case !x.site.Secure: // nginx would serve the request without a certificate
		x.redirectToHTTPS(s, true, respond(403, ""))
		return
	}
	refuse := respond(400, "")
	if c.errorPage != "" {
		refuse = respond(302, c.errorPage)
	}
	accept := next
	if c.subject != "" {
		accept = func(s state) {
			x.ifHeader(s, route.HeaderMatch{Name: subjectHeader, Value: c.subject, Regex: true}, next, respond(403, "client certificate unauthorized"))
		}
	}
	// A client can send requests for this host on a connection for another.
	x.ifHeader(s, route.HeaderMatch{Name: hcm.ClientsHeader, Value: c.Label}, func(s state) {
		results := map[string]string{"on": "SUCCESS", "optional": "SUCCESS|NONE"}[c.mode]
		if results == "" {
			accept(s)
		} else {
			x.ifHeader(s, route.HeaderMatch{Name: verifyHeader, Value: results, Regex: true}, accept, refuse)
		}
	}, respond(421, ""))
}

// execute follows statements. It calls done on each branch that has not been answered.
func (x *run) execute(s state, list []statement, done func(state)) {
	for i := range list {
		if x.budget--; x.budget < 0 {
			return
		}
		st, rest := &list[i], list[i+1:]
		skip := func(s state) { x.execute(s, rest, done) }
		switch st.kind {
		case sets:
			v, err := x.resolve(s, st.text)
			if err != nil {
				x.fail(s, st, err)
				return
			}
			s.variables = put(maps.Clone(s.variables), st.name, v)
			continue
		case breaks:
			s.changed = false
			done(s)
		case returns:
			x.respond(s, st)
		case rewrites:
			x.ifPath(s, st, st.pattern, func(s state) { x.rewrite(s, st, skip, done) }, skip)
		case branches:
			x.test(s, st, func(s state) {
				if st.body.unsupported {
					x.emit(s, x.unavailable())
					return
				}
				if s.entered { // nginx takes the settings of only the last if that applies
					s.blocks = append(slices.Clip(s.blocks[:1]), st.body)
				}
				x.execute(s, slices.Concat(st.body.statements, rest), done)
			}, skip)
		}
		return
	}
	done(s)
}

// rewrite applies a rewrite whose pattern has matched.
func (x *run) rewrite(s state, st *statement, next, done func(state)) {
	text, dropsQuery := strings.CutSuffix(st.text, "?")
	target, err := x.resolve(s, text)
	switch {
	case err != nil:
		x.fail(s, st, err)
		return
	case st.flag == "permanent":
		x.redirect(s, st, 301, target, !dropsQuery && !s.dropsQuery)
		return
	case st.flag == "redirect" || isAbsolute(text):
		x.redirect(s, st, 302, target, !dropsQuery && !s.dropsQuery)
		return
	}
	path, query, hasQuery := target.cut("?")
	if last := len(query) - 1; last >= 0 && query[last].Kind == route.QueryOnly { // the request's query follows anyway
		query, dropsQuery = query[:last], false
		if last--; last >= 0 && query[last].isText() {
			query = query[:last].then(constant(strings.TrimSuffix(query[last].Text, "&")))
		}
	}
	switch {
	case dropsQuery:
		s.query, s.dropsQuery = query, true
	case hasQuery && len(query) > 0 && len(s.query) > 0:
		s.query = query.then(constant("&")).then(s.query)
	case len(query) > 0:
		s.query = query
	}
	s.rewritten, s.path, s.changed, s.cause = true, path, st.flag != "break", st
	if st.flag == "" {
		next(s)
	} else {
		done(s)
	}
}

// maxSearches is nginx's limit on the locations that one request can pass.
const maxSearches = 10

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
	s.at, s.entered, s.changed, s.withCORS = l, true, false, false
	own := ptr.Deref(l.directives(), block{})
	s.blocks = []*block{&own}
	switch {
	case l.kind != fromSnippet && l.ingress.denied, l.broken, own.unsupported:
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
		x.applyCORS(s, func(s state) { x.runLocation(s, own.statements) })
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
	if l.kind != fromSnippet && in.rewrites(cmp.Or(l.text, "/")) && (l.kind == forwards || x.origin != hostname.Any) {
		st := *in.rewrite
		if st.pattern = l.pattern(); l.match.Kind != route.PathRegex {
			st.pattern = pattern{regex: "/.*"}
		}
		list = append(slices.Clip(list), st)
	}
	x.execute(s, list, func(s state) {
		switch secures := in.toHTTPS.always || in.toHTTPS.withTLS && x.server.tls; {
		case s.changed:
			x.search(s)
		case secures && l.kind != fromSnippet && !l.isChallenge():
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
			r.Response = x.responseHeaders(s, 308)
			x.emit(s, r)
		}
	}
	plain := redirect(route.KeepPath)
	if m := x.first.match; !keepSlash && !x.site.Portable && (m.Kind != route.PathExact || strings.HasSuffix(m.Value, "/")) {
		plain = func(s state) {
			x.ifHeader(s, route.HeaderMatch{Name: route.Target, Value: `[^?]+/`, Regex: true}, redirect(route.TrimSlash), redirect(route.KeepPath))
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

// addSlash redirects to the same path with a trailing slash.
func (x *run) addSlash(s state) {
	path := escapeURL(strings.NewReplacer("%", "%25", "?", "%3F", "#", "%23").Replace(s.at.text))
	x.emit(s, expansion.Rule{Filters: route.Filters{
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
	if own.except == nil || len(own.except.access) == 0 {
		x.serve(s, rules)
		return
	}
	x.ifHeader(s, methodIs(strings.Join(own.except.methods, "|")), func(s state) { x.serve(s, rules) }, func(s state) { x.serve(s, own.except.access) })
}
