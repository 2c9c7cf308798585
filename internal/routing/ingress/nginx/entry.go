package nginx

import (
	"errors"
	"slices"
	"strings"

	"aether.io/aether/internal/envoy/check"
	"aether.io/aether/internal/envoy/route"
)

// beforeQuery starts the regex of each condition on the query.
const beforeQuery = `[^?]*\?`

// TestsQuery reports whether a condition of a rule comes from $args, $is_args or $arg_NAME.
func TestsQuery(h route.HeaderMatch) bool {
	return h.Name == route.Target && strings.HasPrefix(h.Value, beforeQuery)
}

// entry locates the query, a query parameter or a cookie within a header.
type entry struct {
	embedding
	header string
	before string // a regex for all the text before the value
}

// entryOf returns the entry that a part reads. nginx takes the first one with the name, in any letter case.
func entryOf(p route.Part) entry {
	switch p.Kind {
	case route.Argument:
		others := otherName(p.Text, "&", "", `[^=&][^&]*`)
		return entry{embedding{end: "&"}, route.Target, beforeQuery + "(?i:(?:" + others + "&)*" + p.Text + ")="}
	case route.Cookie: // a comma also ends another cookie
		others := otherName(p.Text, ";,", " ", ` *(?:[^ =;,][^;,]*)?`)
		return entry{embedding{end: ";", skipped: " "}, "cookie", "(?i:(?:" + others + "[;,] *)*" + p.Text + ") *= *"}
	default:
		return entry{header: route.Target, before: beforeQuery}
	}
}

// otherName returns a regex for the items of a list that do not assign to a name. No item starts with a skipped
// character. after matches the rest of an item that starts with the whole name.
func otherName(name, separators, skipped, after string) string {
	if name == "" {
		return "(?:" + after + ")?"
	}
	differs := "[^" + name[:1] + separators + skipped + "][^" + separators + "]*"
	return "(?:" + differs + "|" + name[:1] + otherName(name[1:], separators, "", after) + ")?"
}

// conditions returns the conditions under which the entry exists and matches a pattern.
func (e entry) conditions(p pattern) (list []route.HeaderMatch, err error) {
	for i, regex := range []string{p.regex, p.except} {
		if regex == "" {
			continue
		}
		regex, err = e.regex(regex)
		if err != nil {
			return nil, err
		}
		if check.Regex(e.before+regex) != nil {
			return nil, errLongCondition
		}
		list = append(list, route.HeaderMatch{Name: e.header, Value: e.before + regex, Regex: true, Invert: i > 0})
	}
	return list, nil
}

// opposites holds the complements of the usual patterns that match a missing entry. They save a branch.
var opposites = map[pattern]pattern{{regex: "0?"}: {regex: "[^0].*|0.+"}, {regex: "(?:)"}: {regex: ".+"}}

// ifEntry branches on the query, a query parameter or a cookie. A missing one is empty.
func (x *run) ifEntry(s state, e entry, p pattern, yes, no func(state)) error {
	matched := func(s state) { yes(x.withUnknownGroups(s, p.regex)) }
	if opposite, known := opposites[p]; known {
		p, matched, no = opposite, no, yes
	}
	list, err := e.conditions(p)
	if err != nil {
		return err
	}
	otherwise := no
	if x.patterns.match(p, "") != nil {
		exists := route.HeaderMatch{Name: e.header, Value: e.before + ".*", Regex: true}
		otherwise = func(s state) { x.ifHeader(s, exists, no, matched) }
	}
	x.ifHeader(s, list[0], matched, otherwise, list[1:]...)
	return nil
}

var errChangedQuery = errors.New("the query cannot be read after a rewrite has changed it")

func (s state) changesQuery() bool { return s.dropsQuery || len(s.query) > 0 }

// has reports whether a value has a part of one of the kinds.
func (v value) has(kinds ...route.PartKind) bool {
	return slices.ContainsFunc(v, func(p part) bool { return slices.Contains(kinds, p.Kind) })
}

// ownQuery returns the request's query after a mark, or nothing if the query is empty.
func ownQuery(mark string) value {
	return value{{Part: route.Part{Kind: route.QueryMark, Text: mark}}, {Part: route.Part{Kind: route.QueryOnly}}}
}

// thenQuery appends the request's query to a URL.
func (v value) thenQuery() value {
	if _, _, hasQuery := v.cut("?"); hasQuery {
		return v.then(ownQuery("&"))
	}
	return v.then(ownQuery("?"))
}

// withComputedQuery replaces $is_args$args with parts that a header can have.
func (v value) withComputedQuery() (out value) {
	for _, p := range v {
		if p.withQuery && p.group == 0 {
			out = append(out, ownQuery("?")...)
		} else {
			out = append(out, p)
		}
	}
	return out
}
