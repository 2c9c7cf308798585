package meshcheck

import (
	"regexp"
	"slices"
	"strings"

	"aether.io/aether/internal/diagnose/analyze/code"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/podpolicy"
)

// lintShadowedRules reports the Allow rules of a policy whose calls all match one of its Deny rules.
func (x *checker) lintShadowedRules(k object.Key, p podpolicy.Policy) {
	for _, allow := range p.Allow {
		if i := slices.IndexFunc(p.Deny, func(deny mesh.Rule) bool { return deny.Check == nil && denyCovers(deny, allow) }); i >= 0 {
			x.report(k, code.AccessShadowed, RulePath(allow), "the rule allows nothing, because the Deny rule %s matches all its calls and takes precedence; narrow or remove that rule", RulePath(p.Deny[i]))
		}
	}
}

// denyCovers reports whether a Deny rule matches every call that an Allow rule matches.
func denyCovers(deny, allow mesh.Rule) bool {
	grants, connections := allow.Grants(), mesh.Rule{Principals: deny.Principals, Ports: deny.Ports}
	if slices.ContainsFunc(grants, func(g mesh.Grant) bool {
		return !connections.Matches(mesh.Call{Identity: g.Principal, Port: g.Port}, true) || excludesSome(deny, g.Principal)
	}) {
		return false
	}
	if len(deny.Requests) > 0 { // samples prove nothing about an entry with exclusions or headers
		deny.Requests = slices.DeleteFunc(slices.Clone(deny.Requests), func(m mesh.RequestMatch) bool { return len(m.NotMethods)+len(m.NotPaths)+len(m.Headers) > 0 })
		if len(deny.Requests) == 0 {
			return false
		}
	}
	for _, m := range orElse(allow.Requests, mesh.RequestMatch{}) {
		for _, method := range orElse(m.Methods, unlistedText) {
			for _, path := range samplePaths(orElse(m.Paths, "/*")) {
				if !deny.Matches(mesh.Call{Identity: grants[0].Principal, Port: grants[0].Port, Method: method, Path: path}, true) {
					return false
				}
			}
		}
	}
	return true
}

func orElse[T any](list []T, all T) []T {
	if len(list) == 0 {
		return []T{all}
	}
	return list
}

// unlistedText is a method and a path segment that no valid rule can list.
const unlistedText = "^"

var pathVariable = regexp.MustCompile(`\{[^}]*\}`)

// samplePaths returns paths that another pattern matches only if it is at least as general as the given ones.
func samplePaths(patterns []mesh.PathPattern) (paths []string) {
	const deeperThanAnyPattern = 128
	for _, p := range patterns {
		path, below := strings.CutSuffix(pathVariable.ReplaceAllString(string(p), unlistedText), "/*")
		if start, isPrefix := strings.CutSuffix(path, "*"); isPrefix {
			path, below = start+unlistedText, true
		}
		if !below {
			paths = append(paths, path)
			continue
		}
		paths = append(paths, path+"/", path+"/"+unlistedText, path+strings.Repeat("/"+unlistedText, deeperThanAnyPattern))
	}
	return paths
}

// lintRollback reports the Deny rules whose calls a policy in the short form would allow under version 0.2.0.
func (x *checker) lintRollback(k object.Key, p podpolicy.Policy) {
	for _, other := range x.Policies(k.Kind, k.Namespace) {
		if len(other.Allow) == 0 || RulePath(other.Allow[0]) != "spec.allow[0]" || !mayOverlap(p.Selector, other.Selector) {
			continue
		}
		for _, deny := range p.Deny {
			if slices.ContainsFunc(other.Allow, func(allow mesh.Rule) bool { return shareCalls(allow, deny) }) {
				x.report(k, code.AccessRollback, RulePath(deny), "AccessPolicy %s may select the same pods and uses the short form allow, so it would allow calls that this rule denies after a rollback to 0.2.0; rewrite it with rules", other.Name)
			}
		}
	}
}

// shareCalls reports whether two rules have a caller and a port in common.
func shareCalls(a, b mesh.Rule) bool {
	callers := slices.ContainsFunc(a.Principals, func(x string) bool {
		return slices.ContainsFunc(b.Principals, func(y string) bool {
			first, second := mesh.Grant{Principal: x}, mesh.Grant{Principal: y}
			return first.Covers(second) || second.Covers(first)
		})
	})
	return callers && (len(a.Ports) == 0 || len(b.Ports) == 0 || slices.ContainsFunc(a.Ports, func(port uint32) bool { return slices.Contains(b.Ports, port) }))
}
