package istio

import (
	"regexp"
	"slices"
	"strings"

	"aether.io/aether/internal/routing/hostname"
)

// Istio compares a host together with its port, and Aether ignores the port. A host that a policy denies stays denied
// with any port. A host that it allows needs a further condition.

var finalDigit = regexp.MustCompile(`[0-9]$`)

// forbidsPort reports whether a value of a condition allows its host only without a port.
func (p *policy) forbidsPort(cond condition, value string) bool {
	withAnyPort := func(other string) bool { return isPrefixPattern(other) && matchesPattern(other, value+":") }
	return p.favors(cond) && !isPrefixPattern(value) && !hasPort(value) && !slices.ContainsFunc(cond.values, withAnyPort)
}

func hasPort(host string) bool { return strings.Contains(host, ":") && !strings.HasSuffix(host, "]") }

// separateHostPorts returns clauses for an AccessPolicy, which can recognize a port only by its final digit.
func (p *policy) separateHostPorts(cl clause) []clause {
	i := slices.IndexFunc(cl.conditions, func(cond condition) bool { return cond.attribute == hostAttribute && p.favors(cond) })
	if i < 0 {
		return []clause{cl}
	}
	cond := cl.conditions[i]
	var bare, others []string
	for _, value := range cond.values {
		switch {
		case !p.forbidsPort(cond, value):
			others = append(others, value)
		case finalDigit.MatchString(value):
			others = append(others, value)
			widens(p.Subject, cl.field, "the host %s also matches with a port", value)
		default:
			bare = append(bare, value)
		}
	}
	if len(bare) == 0 {
		return []clause{cl}
	}
	p.Info(cl.field, "the values *0 to *9 stand for a Host with a port, which Istio does not match")
	anyPort := strings.Fields("*0 *1 *2 *3 *4 *5 *6 *7 *8 *9")
	rest := cl
	rest.conditions = slices.Delete(slices.Clone(cl.conditions), i, i+1)
	if cond.negated {
		return []clause{cl, rest.with(hostAttribute, cond.name, anyPort, others)}
	}
	list := []clause{rest.with(hostAttribute, cond.name, bare, anyPort)}
	if len(others) > 0 {
		list = append(list, rest.with(hostAttribute, cond.name, others, nil))
	}
	return list
}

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
