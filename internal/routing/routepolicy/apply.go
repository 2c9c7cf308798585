package routepolicy

import (
	"slices"
	"time"

	"aether.io/aether/internal/envoy"
	"aether.io/aether/internal/envoy/footprint"
	"aether.io/aether/internal/envoy/route"
	"aether.io/aether/internal/envoy/stage"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/routing/httprule"
	"aether.io/aether/internal/routing/incremental"
	"aether.io/aether/internal/routing/key"
	"aether.io/aether/internal/routing/policy"
)

// Site is a route on one listener.
type Site struct {
	Route    object.Key
	Listener key.Section
	Gateway  key.Name
	// StreamIdleTimeout is the Gateway's setting.
	StreamIdleTimeout time.Duration
}

// Targets returns the targets whose policies can apply to a rule, most specific first. rule is the rule's
// name, or "".
func (s Site) Targets(rule string) []policy.Target {
	parent := s.Listener.Object(s.Listener.Kind)
	return slices.Compact([]policy.Target{
		{Object: s.Route, Section: rule},
		{Object: s.Route},
		{Object: parent, Section: s.Listener.Section},
		{Object: parent},
		{Object: s.Gateway.Object(object.Gateway)},
	})
}

// Rules holds the rules of a route with their policies applied.
type Rules struct {
	httprule.Set                      // its Backends include the clusters that the policies need
	Resources    []*resource.Resource // the other resources that the policies need
	Referenced   []key.Service        // the Service ports that the policies reference
	// Footprint estimates the bytes of Envoy memory that the policies' filters use for each virtual host.
	Footprint int64
}

// Reach reports whether a policy targets a route, its parent or that parent's Gateway, or one of their sections,
// or whether one of their namespaces is terminating. Otherwise [Policies.Apply] would change nothing.
func (p *Policies) Reach(c *incremental.Node, route object.Key, parent key.Parent, gateway key.Name) bool {
	return p.namespace.Get(c, route.Namespace).Terminating || p.targetRoute(c, route) ||
		p.targetParent.Get(c, parent.Object(parent.Kind)) || p.targetParent.Get(c, gateway.Object(object.Gateway))
}

// targetRoute reports whether a policy targets a route or one of its rules. It adds nothing to the graph for
// the routes of a namespace without policies.
func (p *Policies) targetRoute(c *incremental.Node, route object.Key) bool {
	return p.namespace.Get(c, route.Namespace).HasPolicies && p.byTarget.Len(c, route) > 0
}

// terminating reports whether a namespace that can hold the policies of a site is being deleted. Kubernetes
// may then delete an AuthPolicy before the route that it protects.
func (p *Policies) terminating(c *incremental.Node, at Site) bool {
	return slices.ContainsFunc(at.Targets(""), func(t policy.Target) bool { return p.namespace.Get(c, t.Object.Namespace).Terminating })
}

// effective is the policy of one kind that applies to a rule.
type effective struct {
	route.AppliedPolicy
	compiled
}

// effective returns the most specific policy of each kind. It passes over an unusable policy, unless
// its kind fails closed.
func (p *Policies) effective(c *incremental.Node, at Site, rule string) []effective {
	targets := at.Targets(rule)
	if !p.targetRoute(c, at.Route) { // each lookup of a target is a node in the graph
		targets = slices.DeleteFunc(targets, func(t policy.Target) bool { return t.Object == at.Route })
	}
	var list []effective
	for _, kind := range p.config.Kinds {
		for _, t := range targets {
			winner := p.indexes[kind.Kind].Winner(c, t)
			if winner == (key.Name{}) {
				continue
			}
			k := winner.Object(kind.Kind)
			if of := p.compiled.Get(c, usage{k, at.Gateway}); of.usable() || kind.FailClosed {
				applied := route.AppliedPolicy{Policy: k, Target: t.Object, Section: t.Section, Denies: !of.usable()}
				applied.Restricts = kind.restricts(of.Effect)
				list = append(list, effective{applied, of})
				break
			}
		}
	}
	return list
}

// Apply applies the policies to the rules of a route. It does not modify set.
func (p *Policies) Apply(c *incremental.Node, at Site, set httprule.Set) Rules {
	a := application{Rules: Rules{Set: set}, at: at, clusters: map[string]key.Service{}, counted: map[instance]bool{}}
	a.Matches, a.Backends = slices.Clone(set.Matches), nil
	for _, s := range set.Backends {
		a.clusters[s.Cluster()] = s
	}
	byRule, terminating := map[string][]effective{}, p.terminating(c, at)
	for i := range a.Matches {
		m := &a.Matches[i]
		if terminating {
			m.Filters, m.Backends = route.Filters{}, nil
			continue
		}
		rule := set.Section(m.Rule)
		if _, known := byRule[rule]; !known {
			byRule[rule] = p.effective(c, at, rule)
			for _, e := range byRule[rule] {
				a.Referenced = append(a.Referenced, e.Referenced...)
			}
		}
		a.apply(m, byRule[rule])
		a.useClusters(m.Route)
	}
	return a.Rules
}

// application is the state of one call to [Policies.Apply].
type application struct {
	Rules
	at       Site
	clusters map[string]key.Service // by name
	counted  map[instance]bool      // the chains in Footprint
}

type instance struct {
	stage stage.Stage
	name  string
}

func (a *application) apply(m *httprule.Match, policies []effective) {
	if len(policies) == 0 {
		return
	}
	for _, e := range policies {
		m.Policies = append(m.Policies, e.AppliedPolicy)
	}
	if slices.ContainsFunc(policies, func(e effective) bool { return e.Denies }) {
		m.Filters, m.Backends = route.Filters{}, nil
	} else {
		for _, e := range policies {
			a.addChains(m, e)
			a.require(e.compiled)
			m.Default(e.Defaults, a.at.StreamIdleTimeout)
			a.selectClusters(m, e)
		}
	}
	m.Footprint = m.Route.Footprint()
}

func (a *application) addChains(m *httprule.Match, e effective) {
	for _, chain := range e.Chains {
		chain.Name = e.Policy.Namespace + "/" + e.Policy.Name
		if chain.Stateful {
			chain.Name += "|" + a.at.Route.String()
			if e.Target == a.at.Route && e.Section != "" {
				chain.Name += "/" + e.Section
			}
		}
		m.Chains = append(m.Chains, chain)
		if at := (instance{chain.Stage, chain.Name}); !a.counted[at] {
			a.counted[at] = true
			a.Footprint += chain.Footprint
		}
	}
}

// require adds the clusters and secrets that the filters of a policy use.
func (a *application) require(of compiled) {
	for _, s := range of.Backends {
		a.use(s)
	}
	for _, r := range of.Resources {
		if !slices.Contains(a.Resources, r) {
			a.Resources = append(a.Resources, r)
		}
	}
}

// selectClusters replaces the clusters of a match's backends with the variants that a policy needs. Mirrors
// keep theirs.
func (a *application) selectClusters(m *httprule.Match, e effective) {
	m.Backends = slices.Clone(m.Backends)
	for i := range m.Backends {
		if s, valid := a.clusters[m.Backends[i].Cluster]; valid {
			if s.RouteRetry = m.Retry != nil && m.Retry.Backoff > 0; e.Tuned {
				s.Policy = e.Policy
			}
			m.Backends[i].Cluster, a.clusters[s.Cluster()] = s.Cluster(), s
		}
	}
}

// useClusters adds the clusters that a match sends requests to.
func (a *application) useClusters(r route.Route) {
	for _, name := range r.Clusters() {
		if s, valid := a.clusters[name]; valid {
			a.use(s)
		}
	}
}

func (a *application) use(s key.Service) {
	if !slices.Contains(a.Backends, s) {
		a.Backends = append(a.Backends, s)
	}
}

// ResourceFootprint estimates the bytes of Envoy memory that one of [Rules.Resources] uses.
func ResourceFootprint(r *resource.Resource) int64 {
	if r.TypeURL == envoy.ClusterType {
		return footprint.Cluster + footprint.TLS + footprint.CABundle(footprint.SystemCABundleSize)
	}
	return footprint.Chain(len(r.Payload))
}
