// Package hostname matches and orders hostnames and wildcards as the Gateway API defines them. All
// names must be in lower case.
package hostname

import (
	"cmp"
	"strings"

	"aether.io/aether/internal/envoy"
)

// Any matches every host. It represents a listener without a hostname.
const Any = "*"

// IsWildcard reports whether host is "*" or "*.x".
func IsWildcard(host string) bool { return strings.HasPrefix(host, "*") }

// Covers reports whether pattern matches every name that host matches. A wildcard matches one or more
// labels.
func Covers(pattern, host string) bool {
	switch {
	case pattern == Any || pattern == host:
		return true
	case !IsWildcard(pattern) || host == Any:
		return false
	}
	return strings.HasSuffix(host, pattern[1:])
}

// Patterns returns the patterns that cover host, most specific first: host itself, each enclosing
// wildcard, then Any.
func Patterns(host string) []string {
	list := []string{host}
	_, rest, _ := strings.Cut(strings.TrimPrefix(host, "*."), ".")
	for ; rest != ""; _, rest, _ = strings.Cut(rest, ".") {
		list = append(list, "*."+rest)
	}
	if host != Any {
		list = append(list, Any)
	}
	return list
}

// Intersect returns the more specific of two hostnames, or false if they do not overlap.
func Intersect(a, b string) (string, bool) {
	switch {
	case Covers(a, b):
		return b, true
	case Covers(b, a):
		return a, true
	}
	return "", false
}

// CompareSpecificity orders listener hostnames: exact names, wildcards from most to fewest labels,
// then Any.
func CompareSpecificity(a, b string) int {
	rank := func(h string) int {
		switch {
		case h == Any:
			return 0
		case IsWildcard(h):
			return strings.Count(h, ".")
		}
		return 1 << 16
	}
	return cmp.Compare(rank(b), rank(a))
}

// ComparePrecedence orders route hostnames as HTTPRouteSpec.hostnames requires: by the most characters
// in a non-wildcard hostname, then by the most characters. The empty name is last.
func ComparePrecedence(a, b string) int {
	return cmp.Or(cmp.Compare(exact(b), exact(a)), cmp.Compare(len(b), len(a)))
}

func exact(host string) int {
	if IsWildcard(host) {
		return 0
	}
	return len(host)
}

// BestMatch returns the name with the highest precedence that covers host, or "" if none does.
func BestMatch(names []string, host string) string {
	best := ""
	for _, n := range names {
		if Covers(n, host) && (best == "" || ComparePrecedence(n, best) < 0) {
			best = n
		}
	}
	return best
}

// Valid reports whether Envoy accepts host as a virtual host domain.
func Valid(host string) bool {
	probe := envoy.Scope{Table: "table", Host: Any, VirtualHosts: []envoy.VirtualHost{{Host: host}}}
	return probe.Validate() == nil
}
