// Package httpmatch compares and ranks the matches of HTTPRoutes. Converters use it to keep the order of rules of which
// the first match wins.
package httpmatch

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"aether.io/aether/internal/envoy/route"
	"aether.io/aether/internal/routing/httprule"
	"aether.io/aether/internal/routing/ingress/expansion"
)

// Ranked is a match of an HTTPRoute, or of a route that stays as it is.
type Ranked struct {
	Path    route.PathMatch // as printed; Decoded means that AnySpelling can still be applied
	Paths   string          // an expression for its paths, in their plain spelling
	Method  string
	Headers []route.HeaderMatch
	Fixed   *httprule.Rank // set for a route that stays
	// GuardOnly means that another match takes its requests. It stays, because only a literal path gets a guard.
	GuardOnly bool
}

// Rank returns the rank that package httproute gives the match.
func (m Ranked) Rank() httprule.Rank {
	if m.Fixed != nil {
		return *m.Fixed
	}
	rank := expansion.RankOf(m.Path)
	rank[2], rank[3] = min(len(m.Method), 1), len(m.Headers)
	return rank
}

// Expression returns a regular expression for the paths of a match.
func Expression(p route.PathMatch) string {
	switch prefix := strings.TrimRight(p.Value, "/"); {
	case p.Kind == route.PathRegex:
		return p.Value
	case p.Kind == route.PathExact:
		return regexp.QuoteMeta(p.Value)
	case prefix == "":
		return AnyPath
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

// NewRanked returns the match for a path. With anySpelling, a regular expression covers all spellings.
func NewRanked(p route.PathMatch, anySpelling bool) Ranked {
	m := Ranked{Path: p, Paths: Expression(p)}
	switch {
	case p.Kind == route.PathRegex && (anySpelling || unspelled.MatchString(p.Value)):
		return m.AsRegex(0)
	case p.Kind == route.PathRegex:
	case m.Paths == AnyPath:
		m.Path.Value = "/"
	case !plainPath.MatchString(p.Value) || oddPath.MatchString(p.Value):
		return m.AsRegex(0)
	}
	return m
}

// padding lengthens a regular expression without changing its meaning.
const padding = "(?:)"

// AsRegex returns the match as a regular expression for all spellings, of at least the given length.
func (m Ranked) AsRegex(length int) Ranked {
	text := Expression(m.Path)
	if m.Path.Decoded {
		if spelled, err := route.AnySpelling(text); err == nil { // otherwise validation reports the expression
			text = spelled
		}
	}
	text += strings.Repeat(padding, max(length-len(text)+len(padding)-1, 0)/len(padding))
	m.Path = route.PathMatch{Kind: route.PathRegex, Value: text}
	return m
}

// Values returns a regular expression for the values that satisfy a condition.
func Values(h route.HeaderMatch) string {
	if h.Regex {
		return h.Value
	}
	return regexp.QuoteMeta(h.Value)
}

// excludes reports whether no value satisfies both conditions.
func (l *Languages) excludes(a, b route.HeaderMatch) bool {
	return a.Name == b.Name && !a.Invert && !b.Invert && !l.Text([]string{Values(a), Values(b)}, nil).Exists
}

// implies reports whether every request that satisfies a also satisfies b.
func (l *Languages) implies(a, b route.HeaderMatch) bool {
	return a == b || a.Name == b.Name && !a.Invert && !b.Invert && (!a.OrEmpty || b.OrEmpty) && !l.Text([]string{Values(a)}, []string{Values(b)}).Exists
}

// ImpliesAll reports whether a request that satisfies the first conditions also satisfies the others.
func (l *Languages) ImpliesAll(have, want []route.HeaderMatch) bool {
	return !slices.ContainsFunc(want, func(b route.HeaderMatch) bool {
		return !slices.ContainsFunc(have, func(a route.HeaderMatch) bool { return l.implies(a, b) })
	})
}

// Contradict reports whether no request satisfies both lists, unless it repeats a header.
func (l *Languages) Contradict(x, y []route.HeaderMatch) bool {
	return slices.ContainsFunc(x, func(a route.HeaderMatch) bool {
		return slices.ContainsFunc(y, func(b route.HeaderMatch) bool { return l.excludes(a, b) })
	})
}

// Distinct returns equivalent conditions with one for each header, or false if it finds none.
func (l *Languages) Distinct(list []route.HeaderMatch) (out []route.HeaderMatch, ok bool) {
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

// Shared returns a path of the requests that satisfy both matches.
func (l *Languages) Shared(a, b Ranked) Example {
	if a.Method != "" && b.Method != "" && a.Method != b.Method || l.Contradict(a.Headers, b.Headers) {
		return Example{}
	}
	return l.Path([]string{a.Paths, b.Paths}, nil)
}

// TakesShared reports whether m takes all the requests that satisfy both a and b.
func (l *Languages) TakesShared(m, a, b Ranked) bool {
	return (m.Method == "" || m.Method == cmp.Or(a.Method, b.Method)) && l.ImpliesAll(slices.Concat(a.Headers, b.Headers), m.Headers) &&
		!l.Path([]string{a.Paths, b.Paths}, []string{m.Paths}).Exists
}
