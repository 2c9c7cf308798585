package istio

import (
	"slices"
	"strings"

	"aether.io/aether/internal/routing/hostname"
)

// Istio compares a host together with its port, and Aether ignores the port. A host that a policy denies stays denied
// with any port. A route for a host that it allows needs a further condition.

// forbidsPort reports whether a value of a condition allows its host only without a port.
func (p *policy) forbidsPort(cond condition, value string) bool {
	withAnyPort := func(other string) bool { return isPrefixPattern(other) && matchesPattern(other, value+":") }
	return p.favors(cond) && !isPrefixPattern(value) && !hasPort(value) && !slices.ContainsFunc(cond.values, withAnyPort)
}

func hasPort(host string) bool { return strings.Contains(host, ":") && !strings.HasSuffix(host, "]") }

// hostPortExpression returns the expression that a route needs for the port in Host, or "" if any port matches.
func (p *policy) hostPortExpression(cond condition, value string) string {
	switch {
	case hasPort(value) && strings.HasPrefix(value, "*"): // A second asterisk is no wildcard.
		return "(?i)" + patternExpression(value)
	case hasPort(value):
		return ".*" + patternExpression(value[strings.LastIndex(value, ":"):])
	case p.forbidsPort(cond, value):
		return "[^:]*"
	}
	return ""
}

// matchesHost ignores the port. It relies on [gateway.policyHosts]: a wildcard has no requests for the hosts that
// policies name.
func matchesHost(value, host string) truth {
	pattern, _, _ := strings.Cut(strings.ToLower(value), ":")
	switch {
	case pattern == "*":
		return yes
	case host == "":
		return maybe
	case hostname.Valid(pattern):
		return truthOf(hostname.Covers(pattern, host))
	case hostname.IsWildcard(host):
		return maybe
	}
	return truthOf(matchesPattern(pattern, host))
}
