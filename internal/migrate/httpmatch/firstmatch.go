package httpmatch

import (
	"cmp"
	"slices"

	"aether.io/aether/internal/envoy/route"
	"aether.io/aether/internal/routing/ingress/expansion"
)

// Match is a match of an HTTPRoute that replaces an entry of a list in which the first match wins.
type Match struct {
	Path           route.PathMatch
	Method         string
	Headers, Query []route.HeaderMatch
}

// ranked treats each query parameter as a header, except in the rank.
func (m Match) ranked() Ranked {
	out := Ranked{Path: m.Path, Paths: Expression(m.Path), Method: m.Method, Headers: slices.Clone(m.Headers)}
	rank := out.Rank()
	rank[4] = len(m.Query)
	out.Fixed = &rank
	for _, q := range m.Query {
		q.Name = "?" + q.Name
		out.Headers = append(out.Headers, q)
	}
	return out
}

// Matcher compares and orders matches, and caches its searches.
type Matcher struct{ languages *Languages }

// NewMatcher returns a Matcher with an empty cache.
func NewMatcher() Matcher { return Matcher{NewLanguages()} }

// Overlap reports whether a request may satisfy both matches.
func (x Matcher) Overlap(a, b Match) bool { return x.languages.Shared(a.ranked(), b.ranked()).Exists }

// Covers reports whether outer certainly matches every request that inner does.
func (x Matcher) Covers(outer, inner Match) bool {
	return x.languages.TakesShared(outer.ranked(), inner.ranked(), inner.ranked())
}

// Intersect returns the match for the requests that two overlapping matches share, or false if it finds none.
func (x Matcher) Intersect(a, b Match) (Match, bool) {
	if !x.languages.Within(Expression(a.Path), Expression(b.Path)) {
		a, b = b, a
	}
	headers, sameHeaders := x.languages.Distinct(slices.Concat(a.Headers, b.Headers))
	query, sameQuery := x.languages.Distinct(slices.Concat(a.Query, b.Query))
	both := Match{a.Path, cmp.Or(a.Method, b.Method), headers, query}
	return both, sameHeaders && sameQuery && x.languages.Within(Expression(a.Path), Expression(b.Path))
}

// Order replaces paths with equivalent expressions until the first of any overlapping matches has precedence.
// sameRoute reports whether two indexes end up in one HTTPRoute, whose order breaks ties. The result is false if an
// expression is too long.
func (x Matcher) Order(list []*Match, sameRoute func(i, j int) bool) bool {
	const maxLength = 1024
	loses := func(i, j int) bool {
		own, theirs := list[i].ranked().Rank(), list[j].ranked().Rank()
		return cmp.Or(slices.Compare(own[:], theirs[:]), int(bit(sameRoute(i, j)))) <= 0 && x.Overlap(*list[i], *list[j])
	}
	// No expression outranks an exact path, so such a path must give way first.
	for j, m := range list {
		m.Path = NewRanked(m.Path, false).Path
		for i := range j {
			if m.Path.Kind == route.PathExact && loses(i, j) {
				m.Path = m.ranked().AsRegex(0).Path
			}
		}
	}
	for i, m := range slices.Backward(list) {
		for j := i + 1; j < len(list); j++ {
			if !loses(i, j) {
				continue
			}
			length := 0
			if rank := expansion.RankOf(list[j].Path); rank[0] == expansion.RegexClass {
				length = rank[1] + 1
			}
			m.Path = m.ranked().AsRegex(length).Path
		}
	}
	return !slices.ContainsFunc(list, func(m *Match) bool { return len(m.Path.Value) > maxLength })
}
