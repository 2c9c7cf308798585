package migrate

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"aether.io/aether/internal/envoy/route"
	"aether.io/aether/internal/routing/httprule"
	"aether.io/aether/internal/routing/ingress/expansion"
)

// match is a match of an HTTPRoute, or of a route that stays as it is.
type match struct {
	path    route.PathMatch // as printed; Decoded means that AnySpelling can still be applied
	paths   string          // an expression for its paths, in their plain spelling
	method  string
	headers []route.HeaderMatch
	fixed   *httprule.Rank // set for a route that stays
	// guardOnly means that another match takes its requests. It stays, because only a literal path gets a guard.
	guardOnly bool
}

// rank returns the rank that package httproute gives the match.
func (m match) rank() httprule.Rank {
	if m.fixed != nil {
		return *m.fixed
	}
	rank := expansion.RankOf(m.path)
	rank[2], rank[3] = min(len(m.method), 1), len(m.headers)
	return rank
}

// expression returns a regular expression for the paths of a match.
func expression(p route.PathMatch) string {
	switch prefix := strings.TrimRight(p.Value, "/"); {
	case p.Kind == route.PathRegex:
		return p.Value
	case p.Kind == route.PathExact:
		return regexp.QuoteMeta(p.Value)
	case prefix == "":
		return anyPath
	default:
		return regexp.QuoteMeta(prefix) + "(?:/.*)?"
	}
}

var (
	// plainPath and oddPath describe the paths that an HTTPRoute can have in an Exact or PathPrefix match.
	plainPath = regexp.MustCompile(`^/[-A-Za-z0-9/._~!$&'()*+,;=:@]*$`)
	oddPath   = regexp.MustCompile(`//|/\.\.?(?:/|$)`)
	// unspelled matches the expressions that have a character which requests must escape.
	unspelled = regexp.MustCompile(`[^[:graph:]]|%|\\\?`)
)

// newMatch returns the match for a path. With anySpelling, a regular expression covers all spellings.
func newMatch(p route.PathMatch, anySpelling bool) match {
	m := match{path: p, paths: expression(p)}
	switch {
	case p.Kind == route.PathRegex && (anySpelling || unspelled.MatchString(p.Value)):
		return m.asRegex(0)
	case p.Kind == route.PathRegex:
	case m.paths == anyPath:
		m.path.Value = "/"
	case !plainPath.MatchString(p.Value) || oddPath.MatchString(p.Value):
		return m.asRegex(0)
	}
	return m
}

// padding lengthens a regular expression without changing its meaning.
const padding = "(?:)"

// asRegex returns the match as a regular expression for all spellings, of at least the given length.
func (m match) asRegex(length int) match {
	text := expression(m.path)
	if m.path.Decoded {
		if spelled, err := route.AnySpelling(text); err == nil { // otherwise validation reports the expression
			text = spelled
		}
	}
	text += strings.Repeat(padding, max(length-len(text)+len(padding)-1, 0)/len(padding))
	m.path = route.PathMatch{Kind: route.PathRegex, Value: text}
	return m
}

// values returns a regular expression for the values that satisfy a condition.
func values(h route.HeaderMatch) string {
	if h.Regex {
		return h.Value
	}
	return regexp.QuoteMeta(h.Value)
}

// excludes reports whether no value satisfies both conditions.
func (l *languages) excludes(a, b route.HeaderMatch) bool {
	return a.Name == b.Name && !a.Invert && !b.Invert && !l.text([]string{values(a), values(b)}, nil).exists
}

// implies reports whether every request that satisfies a also satisfies b.
func (l *languages) implies(a, b route.HeaderMatch) bool {
	return a == b || a.Name == b.Name && !a.Invert && !b.Invert && (!a.OrEmpty || b.OrEmpty) && !l.text([]string{values(a)}, []string{values(b)}).exists
}

// impliesAll reports whether a request that satisfies the first conditions also satisfies the others.
func (l *languages) impliesAll(have, want []route.HeaderMatch) bool {
	return !slices.ContainsFunc(want, func(b route.HeaderMatch) bool {
		return !slices.ContainsFunc(have, func(a route.HeaderMatch) bool { return l.implies(a, b) })
	})
}

// contradict reports whether no request satisfies both lists, unless it repeats a header.
func (l *languages) contradict(x, y []route.HeaderMatch) bool {
	return slices.ContainsFunc(x, func(a route.HeaderMatch) bool {
		return slices.ContainsFunc(y, func(b route.HeaderMatch) bool { return l.excludes(a, b) })
	})
}

// distinct returns equivalent conditions with one for each header, or false if it finds none.
func (l *languages) distinct(list []route.HeaderMatch) (out []route.HeaderMatch, ok bool) {
	for _, h := range list {
		switch i := slices.IndexFunc(out, func(o route.HeaderMatch) bool { return o.Name == h.Name }); {
		case i < 0:
			out = append(out, h)
		case l.implies(h, out[i]):
			out[i] = h
		case !l.implies(out[i], h):
			return nil, false
		}
	}
	return out, true
}

// shared returns a path of the requests that satisfy both matches.
func (l *languages) shared(a, b match) example {
	if a.method != "" && b.method != "" && a.method != b.method || l.contradict(a.headers, b.headers) {
		return example{}
	}
	return l.path([]string{a.paths, b.paths}, nil)
}

// takesShared reports whether m takes all the requests that satisfy both a and b.
func (l *languages) takesShared(m, a, b match) bool {
	return (m.method == "" || m.method == cmp.Or(a.method, b.method)) && l.impliesAll(slices.Concat(a.headers, b.headers), m.headers) &&
		!l.path([]string{a.paths, b.paths}, []string{m.paths}).exists
}
