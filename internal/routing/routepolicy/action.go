package routepolicy

import (
	"slices"

	"aether.io/aether/internal/envoy/stage"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/httprule"
	"aether.io/aether/internal/routing/incremental"
	"aether.io/aether/internal/routing/key"
)

// action combines the actions of a rule's policies. A redirect to HTTPS is not replaced by an inherited response,
// which the client gets after following it.
func (s Site) action(policies []effective, toHTTPS bool) (out httprule.Action) {
	for i := range policies {
		if e := &policies[i]; !toHTTPS || e.Target == s.Route {
			out = out.Or(e.Action)
		}
	}
	return out
}

// applyAction applies all of an action but its TLS, which belongs to the choice of clusters.
func (a *application) applyAction(m *httprule.Match, action httprule.Action) {
	m.Apply(action)
	a.DefaultSession(m, action.Session, func(name string) (key.Service, bool) {
		s, valid := a.clusters[name]
		return s, valid && a.graph.HasEndpoints(a.node, s)
	})
}

// withOuterChains adds the filters that have no stage of their own to the ordered chains of a rule. checks holds
// the policy of each chain that restricts access, by its index.
func (s Site) withOuterChains(list []stage.Chain, checks map[int]*effective, policies []effective) []stage.Chain {
	if i := slices.IndexFunc(policies, func(e effective) bool { return e.Query != nil }); i >= 0 {
		end := len(list)
		for end > 0 && list[end-1].Stage > stage.Query {
			end--
		}
		list = slices.Insert(list, end, *policies[i].Query)
	}
	direct := s.action(policies, false).Direct
	for i := range policies {
		switch e := &policies[i]; {
		case s.grpc && e.GRPCWeb != nil:
			return slices.Insert(list, 0, *e.GRPCWeb)
		case !s.grpc && e.ErrorPages != nil && (direct == nil || direct.Body == ""):
			// Otherwise a tenant could serve its content, as an error page, to the clients that a binding policy denies.
			first := 0
			for at, check := range checks {
				if check.Binding && check.Policy.Namespace != e.Policy.Namespace && e.Target.Kind != object.Gateway {
					first = max(first, at+1)
				}
			}
			return slices.Insert(list, first, *e.ErrorPages)
		}
	}
	return list
}

// AllowsUnverifiedTLS reports whether the Gateway permits TLS to backends without verification.
func (e Env) AllowsUnverifiedTLS() bool {
	if e.inline != nil {
		return !e.config.Clusters.ForbidsUnverifiedTLS(e.node, e.at.Gateway)
	}
	return e.config.Clusters.AllowsUnverifiedTLS(e.node, e.at.Gateway)
}

// UnverifiedRules returns the indexes of the rules that use TLS without verification at all the sites, which
// belong to one Gateway.
func (p *Policies) UnverifiedRules(c *incremental.Node, sites []Site, set httprule.Set) (rules []int) {
	if len(sites) == 0 || !p.config.Clusters.AllowsUnverifiedTLS(c, sites[0].Gateway) {
		return nil
	}
	for i := range set.Matches {
		rules = append(rules, set.Matches[i].Rule)
	}
	return slices.DeleteFunc(slices.Compact(rules), func(rule int) bool {
		return slices.ContainsFunc(sites, func(at Site) bool {
			return !at.action(p.effective(c, at, planKey{rule: set.Section(rule)}), false).UnverifiedTLS
		})
	})
}
