package table

import (
	"slices"

	"aether.io/aether/internal/envoy/footprint"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/hostname"
	"aether.io/aether/internal/routing/incremental"
	"aether.io/aether/internal/routing/key"
)

// copyAllowance is the number of bytes by which the copies of fallback routes may exceed the rest of
// a route scope. It is enough for about 500 plain matches.
const copyAllowance = 1 << 20

// hostSet holds the virtual hosts that share a route scope, by name.
type hostSet map[string]host

func (t *Tables) hostSet(c *incremental.Node, k key.Table, names map[string]struct{}) hostSet {
	set := make(hostSet, len(names))
	for name := range names {
		set[name] = t.host.Get(c, key.Host{Table: k, Host: name})
	}
	return set
}

// fallback returns the host that receives a host's unmatched requests, or "" if they get 404.
func (s hostSet) fallback(name string) string {
	for _, pattern := range hostname.Patterns(name) {
		switch h := s[pattern]; {
		case h.ClassDefault && !s[name].receivesUnknownHosts():
			return ""
		case pattern != name && len(h.Routes) > 0:
			return pattern
		case h.Final:
			return ""
		}
	}
	return ""
}

// receivesUnknownHosts reports whether only Ingresses have a wildcard host. Their wildcard stands for one label, but
// the virtual host also gets the requests for longer names.
func (h host) receivesUnknownHosts() bool {
	return hostname.IsWildcard(h.Name) && !slices.ContainsFunc(h.Origin, func(k object.Key) bool { return k.Kind == object.HTTPRoute || k.Kind == object.GRPCRoute })
}

// covering returns the virtual hosts whose names cover a host.
func (t *Tables) covering(c *incremental.Node, k key.Table, name string) hostSet {
	set := hostSet{}
	for _, p := range hostname.Patterns(name) {
		set[p] = t.host.Get(c, key.Host{Table: k, Host: p})
	}
	return set
}

// fallsBack reports whether the scope of a host passes unmatched requests to the default scope. It does so even if no
// broader host exists, so that it does not depend on other hosts, unless they would reach a class's default backend.
func (t *Tables) fallsBack(c *incremental.Node, k key.Host) bool {
	return t.classDefaults.Len(c, k.Table) == 0 || t.covering(c, k.Table, k.Host).fallback(k.Host) != ""
}

// tooManyCopies reports whether giving each host a copy of its fallbacks' routes would make the scope
// too large. The copies grow with the product of hosts and routes, and no quota covers them.
func (s hostSet) tooManyCopies() bool {
	var own, copies int64
	for name, h := range s {
		own += footprint.Host + h.Footprint
		for next := s.fallback(name); next != ""; next = s.fallback(next) {
			copies += s[next].Footprint
		}
	}
	return copies > own+copyAllowance
}
