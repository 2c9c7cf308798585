package route

import (
	"fmt"
	"slices"
	"strings"

	"aether.io/aether/internal/envoy/check"
	"aether.io/aether/internal/model/routename"
)

// Many backends ignore letter case, repeated slashes and ";" parameters in a path, or decode %2F, although
// route matches do not. A request could then avoid the protected rule for /admin, and reach the same handler
// through a less protected rule. Guards respond to such requests with 404 (ADR 0061).
const (
	slash      = `/|%2f|%5c`
	separators = `(?:(?:;[^/]*)?(?:` + slash + `))+`
	anyRest    = `(?:(?:;|` + slash + `).*)?`
	emptyRest  = `(?:;[^/]*|` + slash + `)*`
	// dotSegment matches the dot segments that survive normalization, because an escaped slash delimits them
	// or they have both an escaped dot and a parameter.
	dotSegment = `(?i).*(?:` + slash + `)\.\.?` + anyRest
)

// WithGuards returns the ordered routes of a virtual host, with the guards that its protected routes need, and
// the routes for each [OwnPath] of their policies.
func WithGuards(host string, routes []Route) []Route {
	if !needsGuards(routes) {
		return routes
	}
	out, last := ownRoutes(host, routes)
	out = append(out, Route{Name: host + "|dot-segment", Path: PathMatch{Kind: PathRegex, Value: dotSegment}, NotFound: true})
	var pending []Route
	for i, r := range routes {
		out = append(out, r)
		if guard, needed := r.guard(); needed {
			pending = append(pending, guard)
		}
		// A route of the same rank may name one of the other spellings, and then keeps its requests.
		if i+1 == len(routes) || !r.Path.sameRank(routes[i+1].Path) {
			out, pending = append(out, pending...), nil
		}
	}
	return append(out, last...)
}

// needsGuards reports whether a host has a protected route, unless the same checks cover all its requests.
func needsGuards(routes []Route) bool {
	i := slices.IndexFunc(routes, Route.protected)
	if i < 0 {
		return false
	}
	differs := func(r Route) bool { return !r.hasChecksOf(routes[i]) || !routes[i].hasChecksOf(r) }
	return slices.ContainsFunc(routes, differs) || !slices.ContainsFunc(routes, Route.MatchesEverything)
}

// MatchesEverything reports whether the route has no conditions.
func (r Route) MatchesEverything() bool {
	return r.Path.Kind == PathPrefix && strings.TrimSuffix(r.Path.Value, "/") == "" &&
		r.Method == "" && len(r.Headers) == 0 && len(r.Query) == 0
}

// protected reports whether a policy restricts access to the route.
func (r Route) protected() bool {
	return slices.ContainsFunc(r.Policies, func(p AppliedPolicy) bool { return p.Restricts || p.Hides })
}

// hasChecksOf reports whether each policy that restricts access to o applies to r with the same settings.
func (r Route) hasChecksOf(o Route) bool {
	for _, p := range o.Policies {
		same := func(own AppliedPolicy) bool {
			return own.Policy == p.Policy && own.Variant == p.Variant && slices.Equal(own.Omitted, p.Omitted)
		}
		if (p.Restricts || p.Hides) && !slices.ContainsFunc(r.Policies, same) {
			return false
		}
	}
	return true
}

func (p PathMatch) sameRank(o PathMatch) bool {
	length := func(p PathMatch) int { return len(strings.TrimRight(p.Value, "/")) }
	return p.Kind == o.Kind && (p.Kind == PathExact || p.Kind == PathPrefix && length(p) == length(o))
}

// guard returns a route that matches all spellings of a protected route's path. A regular expression
// states its own spellings, and a path of many hundred characters exceeds the limit for expressions.
func (r Route) guard() (Route, bool) {
	if !r.protected() || r.Path.Kind == PathRegex {
		return Route{}, false
	}
	segments, rest := strings.FieldsFunc(r.Path.Value, func(c rune) bool { return c == '/' }), emptyRest
	if r.Path.Kind == PathPrefix {
		if rest = anyRest; len(segments) == 0 {
			return Route{}, false
		}
	}
	var pattern strings.Builder
	for _, segment := range segments {
		pattern.WriteString(separators + escapedOrNot(segment))
	}
	path := PathMatch{Kind: PathRegex, Value: "(?i)" + pattern.String() + rest}
	guard := Route{Name: r.Name + routename.Spelling, Path: path, Headers: r.Headers, Method: r.Method, Query: r.Query, NotFound: true}
	return guard, check.Regex(path.Value) == nil
}

// escapedOrNot returns a regex that matches a path segment with or without percent-escapes. Normalization
// has already decoded the unreserved characters.
func escapedOrNot(segment string) string {
	var b strings.Builder
	for i := 0; i < len(segment); i++ {
		c, escaped := escapeAt(segment[i:])
		if escaped {
			i += 2
		} else {
			c = segment[i]
		}
		switch {
		case c == '.':
			b.WriteString(`\.`)
		case unreserved(c):
			b.WriteByte(c)
		default:
			fmt.Fprintf(&b, `(?:\x%02x|%%%02x)`, c, c)
		}
	}
	return b.String()
}
