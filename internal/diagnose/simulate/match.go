package simulate

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	routev3 "github.com/envoyproxy/go-control-plane/envoy/config/route/v3"
	matcherv3 "github.com/envoyproxy/go-control-plane/envoy/type/matcher/v3"
)

// Part is a part of a request that a route can have conditions on.
type Part uint8

// The parts of a request, in the order in which they are checked.
const (
	PartPath Part = iota + 1
	PartMethod
	PartHeader
	PartQuery
)

// Mismatch is the first condition of a route that a request fails. The zero value means that it matches.
type Mismatch struct {
	Part Part
	Name string // the name of the header or query parameter
}

// mismatch checks every condition but the runtime fraction.
func (r Request) mismatch(m *routev3.RouteMatch) (Mismatch, error) {
	if ok, err := r.matchesPath(m); !ok {
		return Mismatch{Part: PartPath}, err
	}
	for _, h := range m.GetHeaders() {
		switch ok, err := r.matchesHeader(h); {
		case ok:
		case h.GetName() == ":method":
			return Mismatch{Part: PartMethod}, err
		default:
			return Mismatch{PartHeader, h.GetName()}, err
		}
	}
	for _, q := range m.GetQueryParameters() {
		matches, err := compile(q.GetStringMatch())
		if value, present := r.Parameter(q.GetName()); err != nil || !present || !matches(value) {
			return Mismatch{PartQuery, q.GetName()}, err
		}
	}
	for _, c := range m.GetCookies() {
		matches, err := compile(c.GetStringMatch())
		if value, present := r.cookie(c.GetName()); err != nil || !present || !matches(value) {
			return Mismatch{PartHeader, "cookie"}, err
		}
	}
	return Mismatch{}, nil
}

// cookie returns the first value of a cookie, without quotes.
func (r Request) cookie(name string) (value string, present bool) {
	for pair := range strings.SplitSeq(strings.Join(r.Values("cookie"), ";"), ";") {
		if value, present = strings.CutPrefix(strings.TrimLeft(pair, " "), name+"="); present {
			return strings.Trim(value, `"`), true
		}
	}
	return "", false
}

func (r Request) matchesPath(m *routev3.RouteMatch) (bool, error) {
	switch p := m.GetPathSpecifier().(type) {
	case *routev3.RouteMatch_Prefix:
		return strings.HasPrefix(r.Path, p.Prefix), nil
	case *routev3.RouteMatch_Path:
		return r.Path == p.Path, nil
	case *routev3.RouteMatch_PathSeparatedPrefix:
		return strings.HasPrefix(r.Path+"/", p.PathSeparatedPrefix+"/"), nil
	case *routev3.RouteMatch_SafeRegex:
		matches, err := compileRegex(p.SafeRegex)
		return err == nil && matches(r.Path), err
	default:
		return false, fmt.Errorf("path matcher %T is not supported", p)
	}
}

// matchesHeader compares each value of a repeated header separately.
func (r Request) matchesHeader(h *routev3.HeaderMatcher) (bool, error) {
	values := r.Values(h.GetName())
	if present, is := h.GetHeaderMatchSpecifier().(*routev3.HeaderMatcher_PresentMatch); is {
		found := len(values) > 0
		return (found == present.PresentMatch) != h.GetInvertMatch(), nil
	}
	if len(values) == 0 && h.GetTreatMissingHeaderAsEmpty() {
		values = []string{""}
	}
	matches, err := compile(h.GetStringMatch())
	if err != nil || len(values) == 0 {
		return false, err
	}
	return slices.ContainsFunc(values, matches) != h.GetInvertMatch(), nil
}

func compile(m *matcherv3.StringMatcher) (func(string) bool, error) {
	switch p := m.GetMatchPattern().(type) {
	case *matcherv3.StringMatcher_Exact:
		return func(s string) bool { return s == p.Exact || m.GetIgnoreCase() && strings.EqualFold(s, p.Exact) }, nil
	case *matcherv3.StringMatcher_Prefix:
		return func(s string) bool {
			start := s[:min(len(s), len(p.Prefix))]
			return start == p.Prefix || m.GetIgnoreCase() && strings.EqualFold(start, p.Prefix)
		}, nil
	case *matcherv3.StringMatcher_SafeRegex:
		return compileRegex(p.SafeRegex)
	default:
		return nil, fmt.Errorf("string matcher %T is not supported", p)
	}
}

// compileRegex returns a function that reports whether the expression matches a whole string.
func compileRegex(m *matcherv3.RegexMatcher) (func(string) bool, error) {
	re, err := regexp.Compile(m.GetRegex())
	if err != nil {
		return nil, err
	}
	re.Longest() // anchors cannot be appended, because the pattern may end inside \Q
	return func(s string) bool { return slices.Equal(re.FindStringIndex(s), []int{0, len(s)}) }, nil
}
