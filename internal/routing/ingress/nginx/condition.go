package nginx

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"aether.io/aether/internal/envoy/hcm"
	"aether.io/aether/internal/envoy/route"
	"aether.io/aether/internal/routing/ingress/expansion"
	"aether.io/aether/internal/routing/report"
)

// branch follows both outcomes of a condition, unless the branch has already tested it. restrict adds the condition.
func (x *run) branch(s state, id string, restrict func(state) state, yes, no func(state)) {
	if met, known := s.decided[id]; known && met {
		yes(s)
		return
	} else if !known {
		x.budget -= len(s.decided) / stepsPerRule
		met := restrict(s)
		met.decided, s.decided = put(maps.Clone(s.decided), id, true), put(maps.Clone(s.decided), id, false)
		yes(met)
	}
	no(s)
}

// ifHeader branches on conditions that must all hold.
func (x *run) ifHeader(s state, h route.HeaderMatch, yes, no func(state), more ...route.HeaderMatch) {
	x.branch(s, fmt.Sprint(h, more), func(s state) state {
		s.headers = slices.Concat(s.headers, []route.HeaderMatch{h}, more)
		return s
	}, yes, no)
}

// test branches on the condition of an if.
func (x *run) test(s state, st *statement, yes, no func(state)) {
	subject, err := x.variable(s, st.name)
	p, negated, skip := st.pattern, st.negated, no
	switch {
	case err != nil:
	case st.op == "":
		p, negated = pattern{regex: "0?"}, true
	case st.op == "=":
		var operand value
		operand, err = x.resolve(s, st.text)
		text, isConstant := operand.constant()
		if p = (pattern{regex: "(?:" + regexp.QuoteMeta(text) + ")"}); err == nil && !isConstant {
			err = errors.New("the second operand must have a fixed value")
		}
	}
	if negated {
		yes, no = no, yes
	}
	if st.op != "~" { // only a regular expression replaces the groups
		matched := yes
		yes = func(next state) { next.groups = s.groups; matched(next) }
	}
	if err == nil {
		err = x.ifValue(s, st, subject, p, yes, no)
	}
	switch {
	case err == nil:
	case st.isOptional():
		x.note(finding(report.ReasonBehaviorDiffers, x.fieldOf(s, st.field), st.line, "if: %v, so its block is skipped", err))
		skip(s)
	default:
		x.fail(s, st, err)
	}
}

// isOptional reports whether skipping an if changes only the headers of responses.
func (s *statement) isOptional() bool { return !s.body.restricts() && len(s.body.statements) == 0 }

// ifValue branches on the value of a variable. After an error, it has followed neither outcome.
func (x *run) ifValue(s state, st *statement, subject value, p pattern, yes, no func(state)) error {
	is := func(kinds ...route.PartKind) bool { return len(subject) == 1 && subject.has(kinds...) }
	switch text, isConstant := subject.constant(); {
	case st.name == "uri" || st.name == "document_uri" || is(route.PathOnly) && !s.rewritten:
		x.ifPath(s, st, p, yes, no)
	case isConstant:
		x.ifConstant(s, p, text, yes, no)
	case is(route.RequestHeader):
		x.ifRequest(s, subject[0].Text, p, yes, no)
	case is(route.ClientAddress) && !x.env.MatchesClientAddress:
		return errors.New("a condition cannot test the address that clients.trustedProxies supplies; use allow and deny, or clients.trustedHops")
	case is(route.ClientAddress):
		x.ifRequest(s, hcm.ClientAddressHeader, p, yes, no)
	case is(route.QueryOnly, route.QueryMark, route.Argument) && s.changesQuery():
		return errChangedQuery
	case is(route.QueryMark):
		with := func(mark string) func(state) {
			return func(next state) {
				next.groups = s.groups
				x.ifConstant(next, p, mark, yes, no)
			}
		}
		return x.ifEntry(s, entryOf(subject[0].Part), pattern{regex: ".+"}, with("?"), with(""))
	case is(route.QueryOnly, route.Argument, route.Cookie):
		return x.ifEntry(s, entryOf(subject[0].Part), p, yes, no)
	default:
		return fmt.Errorf("a condition on $%s is not supported", st.name)
	}
	return nil
}

func (x *run) ifConstant(s state, p pattern, text string, yes, no func(state)) {
	found := x.patterns.match(p, text)
	if found == nil {
		no(s)
		return
	}
	var values []value
	for _, group := range found[1:] {
		values = append(values, constant(group))
	}
	yes(x.named(s, p.regex, groups{values: values}))
}

// ifRequest branches on a header of the request.
func (x *run) ifRequest(s state, name string, p pattern, yes, no func(state)) {
	condition := func(regex string, invert bool) route.HeaderMatch {
		if name == route.Authority { // no spelling of the host may avoid the condition
			regex = foldCase + strings.TrimSuffix(regex, "$.*") + `\.?(?::\d*)?`
		}
		return route.HeaderMatch{Name: name, Value: regex, Regex: true, Invert: invert, OrEmpty: x.patterns.get(regex).MatchString("") || invert}
	}
	var more []route.HeaderMatch
	if p.except != "" {
		more = append(more, condition(p.except, true))
	}
	x.ifHeader(s, condition(p.regex, false), func(s state) {
		if s = x.withGroups(s, p.regex, name == route.Target); name != route.Target {
			s = x.withUnknownGroups(s, p.regex)
		}
		yes(s)
	}, no, more...)
}

// withGroups sets the groups to those of a pattern on the request's own path, or on its path and query.
func (x *run) withGroups(s state, regex string, withQuery bool) state {
	re := x.patterns.get(regex)
	values := make([]value, re.NumSubexp())
	for i := range values {
		_, isRest := re.head(i + 1)
		values[i] = value{{group: i + 1, pattern: regex, withQuery: withQuery && isRest}}
	}
	return x.named(s, regex, groups{values: values})
}

// withUnknownGroups records that a pattern has matched a text from which no groups can be taken.
func (x *run) withUnknownGroups(s state, regex string) state {
	re := x.patterns.get(regex)
	s.groups = groups{values: make([]value, re.NumSubexp()), unknown: true}
	for _, name := range re.SubexpNames() {
		if name != "" {
			s.variables = maps.Clone(s.variables)
			delete(s.variables, strings.ToLower(name))
		}
	}
	return s
}

// named sets the groups, and a variable for each named one.
func (x *run) named(s state, regex string, g groups) state {
	s.groups = g
	for i, name := range x.patterns.get(regex).SubexpNames() {
		if name != "" {
			s.variables = put(maps.Clone(s.variables), strings.ToLower(name), g.values[i-1])
		}
	}
	return s
}

// ifPath branches on the current path, which earlier rewrites may have changed.
func (x *run) ifPath(s state, st *statement, p pattern, yes, no func(state)) {
	re := x.patterns.get(p.regex)
	prefix, isConstant := s.path.constant()
	switch {
	case s.located && x.isOutside(s.at.match, p):
		no(s)
	case !s.rewritten:
		x.ifOwnPath(s, p, yes, no)
	case isConstant:
		x.ifConstant(s, p, prefix, yes, no)
	case re.excludes(prefix, false):
		no(s)
	default:
		last := s.path[len(s.path)-1]
		if len(s.path) == 1+min(len(prefix), 1) && last.group > 0 && p.except == "" {
			if regex, composed := compose(x.patterns.get(last.pattern), last.group, prefix, re); composed {
				x.ifOwnPath(s, pattern{regex: regex}, yes, no)
				return
			}
		}
		if p.except == "" && re.includes(prefix) {
			yes(x.withUnknownGroups(s, p.regex))
		} else {
			x.fail(s, st, errors.New("the next step depends on the groups of a rewritten path; end the rewrite with break, or start its target with more fixed text"))
		}
	}
}

// isOutside reports whether a pattern matches no path of a location. It can miss such cases.
func (x *run) isOutside(m route.PathMatch, p pattern) bool {
	if m.Kind == route.PathRegex {
		return x.patterns.get(p.regex).excludes(x.patterns.get(m.Value).start())
	}
	if m.Kind == route.PathExact {
		return x.patterns.match(p, m.Value) == nil
	}
	short := strings.TrimRight(m.Value, "/")
	return x.patterns.match(p, short) == nil && x.patterns.get(p.regex).excludes(short+"/", false)
}

// ifOwnPath branches on the path that the client has sent.
func (x *run) ifOwnPath(s state, p pattern, yes, no func(state)) {
	re, own := x.patterns.get(p.regex), x.first.pattern()
	prefix, fold := x.patterns.get(own.regex).start()
	_, folds := re.start()
	matched := func(s state) { yes(x.withGroups(s, p.regex, false)) }
	switch {
	case x.isOutside(x.first.match, p):
		no(s)
	case p == own, x.first.match.Kind == route.PathExact, p.except == "" && (!fold || folds) && re.includes(cmp.Or(prefix, "/")):
		matched(s)
	default:
		x.branch(s, fmt.Sprint(p), func(s state) state {
			if s.patterns = append(slices.Clip(s.patterns), expansion.Pattern{Regex: p.regex}); p.except != "" {
				s.patterns = append(s.patterns, expansion.Pattern{Regex: p.except, Invert: true})
			}
			return s
		}, matched, no)
	}
}
