package linkerd

import (
	"regexp"
	"slices"
	"strings"

	"k8s.io/utils/ptr"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	configv1 "aether.io/aether/api/config/v1"
)

// match is one match of a route. If it is unsupported, its path and method cover at least its requests.
type match struct {
	path        string // A prefix has no final slash.
	exact       bool
	method      string
	headers     []configv1.HeaderAccess
	unranked    bool   // The length of its path does not decide its precedence.
	unsupported string // This names a feature that an AccessPolicy lacks.
}

// literalDirectory matches the leading segments of a regular expression that have no special character.
var literalDirectory = regexp.MustCompile(`^\^?((?:/[-\w]+)+)/[^|?*{][^|]*$`)

func newMatch(in gatewayv1.HTTPRouteMatch, hostnames []gatewayv1.Hostname) match {
	path := ptr.Deref(in.Path, gatewayv1.HTTPPathMatch{})
	m := match{path: ptr.Deref(path.Value, "/"), method: string(ptr.Deref(in.Method, ""))}
	switch kind := ptr.Deref(path.Type, gatewayv1.PathMatchPathPrefix); {
	case kind != gatewayv1.PathMatchExact && kind != gatewayv1.PathMatchPathPrefix || strings.ContainsAny(m.path, "*{"):
		directory := literalDirectory.FindStringSubmatch(m.path)
		m = match{method: m.method, unranked: true, unsupported: "regular expressions, and no paths with * or {"}
		if directory != nil {
			m.path = directory[1]
		}
	case kind == gatewayv1.PathMatchExact:
		m.exact = true
	default:
		m.path = strings.TrimRight(m.path, "/")
	}
	for _, h := range in.Headers {
		m.headers = append(m.headers, configv1.HeaderAccess{Name: string(h.Name), Values: []configv1.AccessHeaderValue{configv1.AccessHeaderValue(h.Value)}})
		if ptr.Deref(h.Type, gatewayv1.HeaderMatchExact) != gatewayv1.HeaderMatchExact || strings.ContainsAny(h.Value, "*,") {
			m.unsupported = "regular expressions, and no header values with * or a comma"
		}
	}
	if len(in.QueryParams) > 0 {
		m.unsupported = "conditions on the query"
	}
	if len(hostnames) > 0 {
		host := configv1.HeaderAccess{Name: "Host"}
		for _, name := range hostnames {
			host.Values = append(host.Values, configv1.AccessHeaderValue(name))
		}
		m.headers = append(m.headers, host)
		m.unranked = true
	}
	return m
}

func (m match) pattern() configv1.AccessPath {
	if m.exact {
		return configv1.AccessPath(m.path)
	}
	return configv1.AccessPath(m.path + "/*")
}

func (m match) coversPath(other match) bool {
	return m.pattern() == other.pattern() || !m.exact && strings.HasPrefix(other.path+"/", m.path+"/")
}

// isPlain reports whether the path and the method describe the match completely.
func (m match) isPlain() bool { return len(m.headers) == 0 && m.unsupported == "" }

// beats reports whether the match certainly takes precedence over another whose path covers its own.
func (m match) beats(other match) bool {
	switch {
	case other.unranked:
		return false
	case len(m.path) > len(other.path):
		return true
	}
	narrower := m.exact && !other.exact || m.method != other.method || len(m.headers) > 0
	return other.isPlain() && (other.method == "" || other.method == m.method) && narrower
}

// without returns the requests of a match for which no rival can take precedence. It also reports whether it left
// out no others.
func (m match) without(rivals []match) (list []configv1.HTTPAccess, exact bool) {
	rivals = slices.DeleteFunc(slices.Clone(rivals), func(r match) bool {
		disjoint := !r.coversPath(m) && !m.coversPath(r) || r.method != "" && m.method != "" && r.method != m.method
		return disjoint || r.coversPath(m) && m.beats(r)
	})
	var special []string
	for _, r := range rivals {
		if m.method == "" && r.method != "" && !slices.Contains(special, r.method) {
			special = append(special, r.method)
		}
	}
	for _, method := range slices.Concat([]string{m.method}, special) {
		e := configv1.HTTPAccess{Headers: m.headers, NotMethods: special}
		if method != "" {
			e = configv1.HTTPAccess{Headers: m.headers, Methods: []string{method}}
		}
		if m.pattern() != "/*" {
			e.Paths = []configv1.AccessPath{m.pattern()}
		}
		winners := slices.DeleteFunc(slices.Clone(rivals), func(r match) bool { return r.method != "" && r.method != method })
		for _, r := range winners {
			e.NotPaths = append(e.NotPaths, r.pattern())
		}
		slices.Sort(e.NotPaths)
		e.NotPaths = slices.Compact(e.NotPaths)
		if !slices.ContainsFunc(winners, func(r match) bool { return r.coversPath(m) }) {
			list = append(list, e)
		}
	}
	return list, !slices.ContainsFunc(rivals, func(r match) bool { return !r.isPlain() || !m.coversPath(r) || !r.beats(m) })
}
