package route

import (
	"fmt"
	"slices"

	envoyroute "aether.io/aether/internal/envoy/route"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/condition"
	"aether.io/aether/internal/routing/hostname"
	"aether.io/aether/internal/routing/httprule"
	"aether.io/aether/internal/routing/incremental"
	"aether.io/aether/internal/routing/key"
	"aether.io/aether/internal/routing/policy"
)

// ReasonPoliciesDiffer marks the warning about a route that lacks an access check of a route of the other kind on
// its hostname. It selects the code of a finding, and appears in no condition.
const ReasonPoliciesDiffer = "PoliciesDiffer"

// sharedHosts compares the access checks of the HTTPRoutes and GRPCRoutes on a hostname. It affects only status.
type sharedHosts struct {
	*Routes
	byHost    incremental.Group[kindHost, object.Key, []accessCheck]
	byGateway incremental.Counter[kindGateway]
	// hasChecks spares a route the lookups of its hosts while no route of the other kind restricts access.
	hasChecks *incremental.Collection[kindGateway, bool]
	// checks holds the distinct checks of a host. It shields status from further routes with the same policies.
	checks *incremental.Collection[kindHost, []accessCheck]
}

type kindHost struct {
	kind object.Kind
	host key.Host
}

type kindGateway struct {
	kind    object.Kind
	gateway key.Name
}

// accessCheck is a policy that restricts access to a rule of a route.
type accessCheck struct {
	route, policy object.Key
	omitted       []string // the settings that do not apply
	// isDefault means that the route lists no hostname. It then makes no claim to names below that of its listener.
	isDefault bool
}

// addTo appends the check, unless the list has it for any route.
func (a accessCheck) addTo(list []accessCheck) []accessCheck {
	same := func(o accessCheck) bool {
		return o.policy == a.policy && o.isDefault == a.isDefault && slices.Equal(o.omitted, a.omitted)
	}
	if slices.ContainsFunc(list, same) {
		return list
	}
	return append(list, a)
}

// otherKind returns the kind whose checks a route is compared with, or "".
func otherKind(kind object.Kind) object.Kind {
	switch kind {
	case object.HTTPRoute:
		return object.GRPCRoute
	case object.GRPCRoute:
		return object.HTTPRoute
	default:
		return ""
	}
}

// newSharedHosts must follow the collection that calls [sharedHosts.register].
func newSharedHosts(s *incremental.Graph, r *Routes) *sharedHosts {
	x := &sharedHosts{Routes: r}
	x.hasChecks = incremental.NewCollection(s, func(c *incremental.Node, k kindGateway) bool { return x.byGateway.Len(c, k) > 0 })
	x.checks = incremental.NewCollection(s, x.distinctChecks)
	return x
}

// register records the checks of an admitted binding.
func (x *sharedHosts) register(c *incremental.Node, k object.Key, b *binding) {
	if b.WithPolicies == nil || otherKind(k.Kind) == "" {
		return
	}
	for served := range b.byListener() {
		checks := checksOf(k, served.Packed)
		if len(checks) == 0 {
			continue
		}
		x.byGateway.Add(c, kindGateway{k.Kind, b.Gateway})
		for _, h := range served.Hosts {
			x.byHost.Put(c, kindHost{k.Kind, h}, k, checks)
		}
	}
}

func checksOf(k object.Key, matches []httprule.PackedMatch) (list []accessCheck) {
	for i := range matches {
		for _, p := range matches[i].Route().Policies {
			if p.Restricts {
				list = accessCheck{route: k, policy: p.Policy, omitted: p.Omitted, isDefault: len(matches[i].Hostnames) == 0}.addTo(list)
			}
		}
	}
	return list
}

func (x *sharedHosts) distinctChecks(c *incremental.Node, at kindHost) (list []accessCheck) {
	routes := x.byHost.All(c, at)
	for _, k := range key.Sorted(routes, object.Key.Compare) {
		for _, check := range routes[k] {
			list = check.addTo(list)
		}
	}
	return list
}

// warning describes the first check of the other kind that a binding lacks on one of its hosts, if there is one.
func (x *sharedHosts) warning(c *incremental.Node, k object.Key, b *binding) condition.Problem {
	other := otherKind(k.Kind)
	accepted := b.Rejected.IsZero() && len(b.Hosts) > 0
	if other == "" || !accepted || !x.hasChecks.Get(c, kindGateway{other, b.Gateway}) {
		return condition.Problem{}
	}
	for served := range b.byListener() {
		for _, h := range served.Hosts {
			for _, check := range x.covering(c, other, h) {
				i := slices.IndexFunc(served.Packed, func(m httprule.PackedMatch) bool { return x.bypasses(c, m.Route(), check) })
				if i >= 0 {
					return check.missingIn(k, served.Packed[i].Unpack().Rule, h.Host)
				}
			}
		}
	}
	return condition.Problem{}
}

// covering returns the checks of the routes of a kind that have a host, or a wildcard for it on the same listener.
func (x *sharedHosts) covering(c *incremental.Node, kind object.Kind, h key.Host) (list []accessCheck) {
	listener := func(host string) string { return x.config.Listener(c, h.Table.Port, host) }
	for _, pattern := range hostname.Patterns(h.Host) {
		for _, check := range x.checks.Get(c, kindHost{kind, key.Host{Table: h.Table, Host: pattern}}) {
			claimsHost := pattern == h.Host || !check.isDefault
			if claimsHost && listener(pattern) == listener(h.Host) {
				list = append(list, check)
			}
		}
	}
	return list
}

// bypasses reports whether a match forwards requests without a check.
func (x *sharedHosts) bypasses(c *incremental.Node, m envoyroute.Route, check accessCheck) bool {
	required := func(setting string) bool { return !slices.Contains(check.omitted, setting) }
	covers := func(own envoyroute.AppliedPolicy) bool {
		return !slices.ContainsFunc(own.Omitted, required) && x.config.Policies.Equivalent(c, own.Policy, check.policy)
	}
	return len(m.Backends) > 0 && !slices.ContainsFunc(m.Policies, covers)
}

// missingIn returns the warning for a rule. It names no route or policy of another tenant.
func (a accessCheck) missingIn(k object.Key, rule int, host string) condition.Problem {
	other, check := fmt.Sprintf("another namespace's %s", a.route.Kind), string(a.policy.Kind)
	if a.route.Namespace == k.Namespace {
		other, check = policy.Target{Object: a.route}.String(), policy.Target{Object: a.policy}.String()
	}
	return condition.Problemf(ReasonPoliciesDiffer,
		"rule %d shares the hostname %s with %s, and serves requests without the checks of that route's %s; apply the policy to both routes, or use separate hostnames",
		rule, host, other, check).At("spec.rules[%d]", rule)
}
