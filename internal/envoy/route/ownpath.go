package route

import (
	"cmp"
	"slices"

	"aether.io/aether/internal/model/object"
)

// OwnPath matches requests that the filters of a policy answer themselves, such as the callback of a login. With a
// header or query condition it precedes all routes of a host, and otherwise it follows them.
type OwnPath struct {
	Name    string // unique within the policy
	Path    string // matched exactly
	Headers []HeaderMatch
	Query   []QueryMatch
}

func (p OwnPath) route(prefix string) Route {
	return Route{Name: prefix + p.Name, Path: PathMatch{Kind: PathExact, Value: p.Path}, Headers: p.Headers, Query: p.Query, NotFound: true}
}

// OwnPathFootprint estimates the bytes of Envoy memory that the paths use in one virtual host.
func OwnPathFootprint(paths []OwnPath) (size int64) {
	for _, p := range paths {
		size += p.route("").Footprint()
	}
	return size
}

// ownRoutes returns the routes that precede and follow those of a virtual host. They have no backend. For each
// policy, they run the filters of the route with the fewest other policies, which might deny the request first.
func ownRoutes(host string, routes []Route) (first, last []Route) {
	var sources []*Route
	for i := range routes {
		if r := &routes[i]; len(r.Chains) > 0 && slices.ContainsFunc(r.Policies, func(p AppliedPolicy) bool { return len(p.Paths) > 0 }) {
			sources = append(sources, r)
		}
	}
	slices.SortStableFunc(sources, func(a, b *Route) int { return cmp.Compare(len(a.Policies), len(b.Policies)) })
	done := map[object.Key]bool{}
	for _, source := range sources {
		for _, policy := range source.Policies {
			if done[policy.Policy] || len(policy.Paths) == 0 {
				continue
			}
			done[policy.Policy] = true
			for _, path := range policy.Paths {
				r := path.route(host + "|" + policy.Policy.Namespace + "|" + policy.Policy.Name + "|")
				r.Policies, r.Chains = []AppliedPolicy{policy}, source.Chains
				if len(path.Headers)+len(path.Query) > 0 {
					first = append(first, r)
				} else {
					last = append(last, r)
				}
			}
		}
	}
	return first, last
}
