//go:build component && linux

package mesh_test

import (
	"fmt"
	"math/rand/v2"
	"net/http"
	"net/url"
	gopath "path"
	"regexp"
	"slices"
	"strings"

	configv1 "aether.io/aether/api/config/v1"
)

// This file holds a reference evaluator for AccessPolicies, and generators for its inputs. It reads the API's
// fields, and shares no code with the product.

// reference holds the enforced policies of one pod.
type reference []configv1.AccessPolicySpec

// target is a request as an application understands it. A nil target stands for bytes that can hold any request.
type target struct {
	method   string
	segments []string
	headers  map[string]string // one value for each name in lower case
}

func (policies reference) allows(from *pod, port int32, q *target) bool {
	isolated, allowed := false, false
	for _, p := range policies {
		isolated = isolated || len(p.Rules) == 0
		for _, rule := range p.Rules {
			deny := rule.Action == configv1.AccessDeny
			isolated = isolated || !deny
			switch {
			case !ruleApplies(rule, from, port, q):
			case deny:
				return false
			default:
				allowed = true
			}
		}
	}
	return allowed || !isolated
}

func ruleApplies(rule configv1.AccessPolicyRule, from *pod, port int32, q *target) bool {
	isCaller := func(s configv1.AccessSource) bool {
		return s.Namespace == "*" || s.Namespace == from.namespace && (s.ServiceAccount == nil || *s.ServiceAccount == from.name)
	}
	deny := rule.Action == configv1.AccessDeny
	switch {
	case slices.ContainsFunc(rule.NotFrom, isCaller), rule.From != nil && !slices.ContainsFunc(rule.From, isCaller), rule.Ports != nil && !slices.Contains(rule.Ports, port):
		return false
	case rule.HTTP == nil && rule.GRPC == nil:
		return true
	case q == nil:
		return deny
	}
	return slices.ContainsFunc(rule.HTTP, func(h configv1.HTTPAccess) bool {
		isPath := func(p configv1.AccessPath) bool { return fits(split(string(p)), q.segments) }
		return !slices.Contains(h.NotMethods, q.method) && !slices.ContainsFunc(h.NotPaths, isPath) && q.hasHeaders(h.Headers) &&
			(h.Methods == nil || slices.Contains(h.Methods, q.method)) &&
			(h.Paths == nil || slices.ContainsFunc(h.Paths, isPath))
	}) || slices.ContainsFunc(rule.GRPC, func(g configv1.GRPCAccess) bool {
		if !q.hasHeaders(g.Headers) {
			return false
		}
		isMethod := len(q.segments) == 2 && (g.Methods == nil || slices.Contains(g.Methods, q.segments[1]))
		if deny {
			return len(q.segments) > 0 && q.segments[0] == g.Service && (isMethod || g.Methods == nil)
		}
		return q.method == "POST" && isMethod && q.segments[0] == g.Service
	})
}

func (q *target) hasHeaders(conditions []configv1.HeaderAccess) bool {
	for _, c := range conditions {
		value := q.headers[strings.ToLower(c.Name)]
		is := func(pattern configv1.AccessHeaderValue) bool {
			matched, _ := gopath.Match(string(pattern), value)
			return matched && value != ""
		}
		if c.Values != nil && !slices.ContainsFunc(c.Values, is) || slices.ContainsFunc(c.NotValues, is) {
			return false
		}
	}
	return true
}

// headerReadings returns the values that servers may take from a request: any element of a list, in either letter
// case, and the host without its port, with or without a final dot.
func headerReadings(h http.Header) (all []map[string]string) {
	host, _, _ := strings.Cut(strings.ToLower(h.Get("Host")), ":")
	for team := range strings.SplitSeq(strings.Join(h.Values("X-Team"), ","), ",") {
		team = strings.TrimSpace(team)
		all = append(all, map[string]string{"host": host, "x-team": team}, map[string]string{"host": strings.TrimSuffix(host, "."), "x-team": strings.ToLower(team)})
	}
	return all
}

func fits(pattern, segments []string) bool {
	switch {
	case len(pattern) > 0 && pattern[0] == "*":
		return true
	case len(pattern) == 0 || len(segments) == 0:
		return len(pattern) == len(segments)
	}
	literal, _ := url.PathUnescape(pattern[0])
	return (pattern[0] == "{id}" || literal == segments[0]) && fits(pattern[1:], segments[1:])
}

func split(path string) []string {
	return strings.FieldsFunc(path, func(r rune) bool { return r == '/' })
}

var (
	escape     = regexp.MustCompile(`%[0-9a-fA-F]{2}`)
	parameters = regexp.MustCompile(`;[^/]*`)
	padding    = regexp.MustCompile(` +(/|$)`)
)

func decode(text string) string {
	return escape.ReplaceAllStringFunc(text, func(e string) string { s, _ := url.PathUnescape(e); return s })
}

// readings returns the segments that servers may find in a path. Each step is one that some server takes.
func readings(path string) (all [][]string) {
	steps := []func(string) string{
		func(s string) string { return parameters.ReplaceAllString(s, "") }, // servlet containers
		decode,
		func(s string) string { s, _, _ = strings.Cut(s, "?"); s, _, _ = strings.Cut(s, "#"); return s }, // a proxy in the pod
		decode,
		func(s string) string { s, _, _ = strings.Cut(s, "\x00"); return s },
		func(s string) string { return strings.ReplaceAll(s, `\`, "/") },
		func(s string) string { return parameters.ReplaceAllString(s, "") },
		func(s string) string { return padding.ReplaceAllString(s, "$1") },
		strings.ToLower,
		gopath.Clean,
	}
	texts := []string{path}
	for _, step := range steps {
		for _, text := range texts {
			if next := step(text); !slices.Contains(texts, next) {
				texts = append(texts, next)
			}
		}
	}
	for _, text := range texts {
		segments := split(text)
		for i := range segments { // routers compare decoded segments
			segments[i] = decode(segments[i])
		}
		all = append(all, segments)
	}
	return all
}

// generator draws from a small vocabulary, so that rules and requests often meet.
type generator struct{ *rand.Rand }

var (
	words       = []string{"api", "admin", "a-b", "caf%C3%A9", "shop.cart", "get"}
	httpMethods = []string{"GET", "POST", "DELETE"}
	rulePorts   = []int32{echoPort, echoPort + 1}
)

func pick[T any](g generator, list ...T) T { return list[g.IntN(len(list))] }

func some[T any](g generator, limit int, one func() T) (list []T) {
	for range g.IntN(limit + 1) {
		list = append(list, one())
	}
	return list
}

func (g generator) policy() (spec configv1.AccessPolicySpec) {
	for range 1 + g.IntN(3) {
		rule := configv1.AccessPolicyRule{Action: pick(g, configv1.AccessAllow, configv1.AccessAllow, configv1.AccessAllow, configv1.AccessDeny, configv1.AccessDeny)}
		rule.From = []configv1.AccessSource{pick(g,
			configv1.AccessSource{Namespace: "*"}, configv1.AccessSource{Namespace: "*"}, configv1.AccessSource{Namespace: "web"}, configv1.AccessSource{Namespace: "web", ServiceAccount: new("front")})}
		rule.Ports = pick(g, rulePorts, rulePorts, rulePorts[:1], rulePorts[1:])
		switch n := g.IntN(12); {
		case n == 0, n < 4 && rule.Action == configv1.AccessAllow:
			rule.Ports = pick(g, rule.Ports, nil)
		case n == 4:
			rule.GRPC = []configv1.GRPCAccess{{Service: "shop.cart", Methods: pick(g, nil, []string{"get"})}}
		default:
			paths := append(some(g, 2, g.pattern), g.pattern())
			methods := []string{pick(g, httpMethods...)}
			rule.HTTP = []configv1.HTTPAccess{pick(g, configv1.HTTPAccess{Paths: paths}, configv1.HTTPAccess{Paths: paths}, configv1.HTTPAccess{Methods: methods, Paths: paths}, configv1.HTTPAccess{Methods: methods})}
		}
		if g.IntN(2) == 0 {
			g.narrow(&rule)
		}
		spec.Rules = append(spec.Rules, rule)
	}
	return spec
}

// narrow adds exclusions and header conditions.
func (g generator) narrow(rule *configv1.AccessPolicyRule) {
	rule.NotFrom = some(g, 1, func() configv1.AccessSource {
		return configv1.AccessSource{Namespace: pick(g, "web", "shop"), ServiceAccount: pick(g, nil, new("front"))}
	})
	for i := range rule.GRPC {
		rule.GRPC[i].Headers = some(g, 1, g.headerCondition)
	}
	for i := range rule.HTTP {
		h := &rule.HTTP[i]
		h.Paths = pick(g, nil, nil, h.Paths)
		h.NotPaths = some(g, 2, g.pattern)
		h.NotMethods = some(g, 1, func() string { return pick(g, httpMethods...) })
		h.Headers = some(g, 2, g.headerCondition)
	}
}

func (g generator) headerCondition() configv1.HeaderAccess {
	name, patterns := "X-Team", []configv1.AccessHeaderValue{"red", "blue", "red*", "*-1", "*"}
	if g.IntN(3) == 0 {
		name, patterns = "Host", []configv1.AccessHeaderValue{"a", "b.example", "*.example", "b.*"}
	}
	two, one := []configv1.AccessHeaderValue{pick(g, patterns...), pick(g, patterns...)}, []configv1.AccessHeaderValue{pick(g, patterns...)}
	return pick(g, configv1.HeaderAccess{Name: name, Values: two}, configv1.HeaderAccess{Name: name, NotValues: one}, configv1.HeaderAccess{Name: name, Values: two, NotValues: one})
}

// plainHeaders returns headers that have one reading.
func (g generator) plainHeaders() http.Header {
	return http.Header{"Host": {pick(g, "a", "a:80", "b.example", "C.example:8080")}, "X-Team": pick(g, nil, []string{""}, []string{"red"}, []string{"red-1"}, []string{"blue"})}
}

func (g generator) unclearHeaders() http.Header {
	return http.Header{
		"Host":   {pick(g, "a", "A.", "b.example", "b.example.:80", "a:1.example")},
		"X-Team": some(g, 3, func() string { return pick(g, "", "red", "RED", "red-1", "blue", "green , red", "red\xff", "é-1") }),
	}
}

func (g generator) pattern() configv1.AccessPath {
	segments := append([]string{pick(g, words...)}, some(g, 1, func() string { return pick(g, pick(g, words...), "{id}") })...)
	return configv1.AccessPath("/" + strings.Join(segments, "/") + pick(g, "", "/*", "/*"))
}

// plainPath returns a path that has one reading. It is often near one of the patterns of the policies.
func (g generator) plainPath(policies reference) string {
	word := func() string { return pick(g, words...) }
	rule := pick(g, pick(g, policies...).Rules...)
	if len(rule.HTTP) == 0 || len(rule.HTTP[0].Paths)+len(rule.HTTP[0].NotPaths) == 0 || g.IntN(4) == 0 {
		return pick(g, "/shop.cart/get", "/"+strings.Join(some(g, 3, word), "/"))
	}
	return strings.NewReplacer("{id}", word(), "/*", pick(g, "", "/"+word())).Replace(string(pick(g, slices.Concat(rule.HTTP[0].Paths, rule.HTTP[0].NotPaths)...)))
}

// disguise returns a path that some servers read as path, and others as one below decoy.
func (g generator) disguise(path, decoy string) string {
	if g.IntN(3) == 0 {
		up := pick(g, "/..", "/%2e%2E", "/.%2e", "%2f..", `\..`, "%5C..", "/..;x", "/%252e%252e", "/..%20", "/%25%32%65.", "/..%3b")
		path = decoy + strings.Repeat(up, len(split(decoy))) + path
	}
	for range 1 + g.IntN(2) {
		i := g.IntN(len(path))
		before, c, after := path[:i], path[i:i+1], path[i+1:]
		if c == "/" && i > 0 {
			path = before + pick(g, "//", "/./", "%2F", "%252f", `\`, "%5c", ";a=b/", "%3Bx/", "/;x/", "%20/", "%3f/", "%23/", "%00/") + after
			continue
		}
		encoded := "/"
		if i > 0 {
			encoded = fmt.Sprintf(pick(g, "%%%02x", "%%%02X", "%%25%02x"), c[0])
		}
		path = pick(g, before+encoded+after, before+strings.ToUpper(c)+after, "/"+path, strings.Replace(path, "%C3%A9", pick(g, "é", "%c3%a9"), 1),
			path+pick(g, "/", "/.", ";x", "%20", "%3F", "%23a", "%25", "%25-a", "%252fa", "%253f", "%00", "/\xff", "%", "/%c0%ae"))
	}
	return path
}
