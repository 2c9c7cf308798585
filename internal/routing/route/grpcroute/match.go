package grpcroute

import (
	"fmt"
	"regexp"
	"regexp/syntax"
	"slices"
	"strings"

	"k8s.io/utils/ptr"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/envoy"
	"aether.io/aether/internal/routing/httprule"
)

// anyName is the pattern for an omitted service or method.
const anyName = "[^/]+"

// matchers converts the matches of a rule. A rule without matches selects every call.
func matchers(matches []gatewayv1.GRPCRouteMatch) []httprule.Matcher {
	if len(matches) == 0 {
		matches = []gatewayv1.GRPCRouteMatch{{}}
	}
	out := make([]httprule.Matcher, len(matches))
	for i, in := range matches {
		out[i] = matcher(in)
	}
	return out
}

func matcher(in gatewayv1.GRPCRouteMatch) httprule.Matcher {
	call := ptr.Deref(in.Method, gatewayv1.GRPCMethodMatch{})
	service, method := ptr.Deref(call.Service, ""), ptr.Deref(call.Method, "")
	matchType := ptr.Deref(call.Type, gatewayv1.GRPCMethodMatchExact)
	var m httprule.Matcher
	switch matchType {
	case gatewayv1.GRPCMethodMatchExact:
		service = strings.TrimPrefix(service, ".") // the CRD allows a leading dot, but no path has one
		m.Path = exactPath(service, method)
	case gatewayv1.GRPCMethodMatchRegularExpression:
		m.Path, m.Err = regexPath(service, method)
	default:
		m.Err = fmt.Errorf("method.type: unknown value %q", matchType)
	}
	for _, h := range in.Headers {
		m.AddHeader((*gatewayv1.HeaderMatchType)(h.Type), string(h.Name), h.Value)
	}
	// GRPCRouteRule.matches ranks by the longest service, the longest method and the most headers.
	// The length of a pattern does not measure its specificity, so an exact name ranks above it.
	exact := func(name string) int {
		if name != "" && matchType == gatewayv1.GRPCMethodMatchExact {
			return 1
		}
		return 0
	}
	m.Rank = httprule.Rank{exact(service), len(service), exact(method), len(method), len(m.Headers)}
	return m
}

func rankNames() httprule.RankNames {
	return httprule.RankNames{"an exact service", "a longer service", "an exact method", "a longer method", "more header matches"}
}

func exactPath(service, method string) envoy.PathMatch {
	switch {
	case method == "":
		return envoy.PathMatch{Kind: envoy.PathPrefix, Value: "/" + service}
	case service == "":
		return envoy.PathMatch{Kind: envoy.PathRegex, Value: "/" + anyName + "/" + regexp.QuoteMeta(method)}
	}
	return envoy.PathMatch{Kind: envoy.PathExact, Value: "/" + service + "/" + method}
}

func regexPath(service, method string) (envoy.PathMatch, error) {
	service, err := segment(service)
	if err != nil {
		return envoy.PathMatch{}, fmt.Errorf("method.service: %w", err)
	}
	if method, err = segment(method); err != nil {
		return envoy.PathMatch{}, fmt.Errorf("method.method: %w", err)
	}
	return envoy.PathMatch{Kind: envoy.PathRegex, Value: "/" + service + "/" + method}, nil
}

// segment turns a pattern for a whole name into a pattern for one path segment. It validates the
// pattern in isolation, so that unbalanced parentheses cannot affect the other segment.
func segment(pattern string) (string, error) {
	if pattern == "" {
		return anyName, nil
	}
	parsed, err := syntax.Parse(pattern, syntax.Perl)
	if err != nil {
		return "", err
	}
	if removeAnchors(parsed) {
		pattern = parsed.String()
	}
	return "(?:" + pattern + ")", nil
}

// removeAnchors removes ^ and $, which cannot match in the middle of a path, and reports whether
// it found any.
func removeAnchors(re *syntax.Regexp) bool {
	found := slices.Contains([]syntax.Op{syntax.OpBeginText, syntax.OpEndText, syntax.OpBeginLine, syntax.OpEndLine}, re.Op)
	if found {
		re.Op = syntax.OpEmptyMatch
	}
	for _, sub := range re.Sub {
		found = removeAnchors(sub) || found
	}
	return found
}
