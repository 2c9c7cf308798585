package nginx

import (
	"errors"
	"maps"
	"slices"
	"strings"

	"k8s.io/utils/ptr"

	"aether.io/aether/internal/envoy/hcm"
	"aether.io/aether/internal/envoy/route"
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
	custom    []header // the custom-headers of at
	withCORS  bool
	located   bool // the current path is one of at
	excepted  bool // the method is not one that limit_except lists
	forwarded bool // the requests go to the backend, if they pass the checks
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
		x.denyFirst(s, func(s state) {
			x.execute(s, slices.Concat(server.statements, x.server.appRoot), func(s state) {
				if s.rewritten {
					x.search(s)
				} else {
					x.enter(s, l)
				}
			})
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
		r.Unlogged = s.entered && s.at.kind != fromSnippet && s.at.ingress.unlogged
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
	wrongSubject := respond(403, "client certificate unauthorized")
	switch {
	case x.server.deniesAll():
		wrongSubject(s)
		return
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
			x.ifHeader(s, route.HeaderMatch{Name: subjectHeader, Value: c.subject, Regex: true}, next, wrongSubject)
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
	s.rewritten, s.located, s.path, s.changed, s.cause = true, false, path, st.flag != "break", st
	if st.flag == "" {
		next(s)
	} else {
		done(s)
	}
}
