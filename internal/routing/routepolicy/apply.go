package routepolicy

import (
	"cmp"
	"slices"
	"time"

	"aether.io/aether/internal/envoy"
	"aether.io/aether/internal/envoy/footprint"
	"aether.io/aether/internal/envoy/route"
	"aether.io/aether/internal/envoy/stage"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/routing/cluster"
	"aether.io/aether/internal/routing/condition"
	"aether.io/aether/internal/routing/httprule"
	"aether.io/aether/internal/routing/incremental"
	"aether.io/aether/internal/routing/key"
	"aether.io/aether/internal/routing/policy"
)

// Site is a route on one listener.
type Site struct {
	Route     object.Key
	Listener  key.Section
	Gateway   key.Name
	Plaintext bool // the listener's protocol is HTTP
	// StreamIdleTimeout is the Gateway's setting.
	StreamIdleTimeout time.Duration

	// Inline returns the policies that the route itself has for a rule. It is nil for Gateway API routes.
	Inline func(rule string) []Inline
	// AnswersFirst reports whether the proxy's own response to a rule precedes [Kind.AfterAnswer]. It can be nil.
	AnswersFirst func(rule int) bool

	grpc bool // set by [Policies.Apply]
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

	// An inline policy has no status, so its route reports these.
	Unusable []Unusable // the policies that make requests fail
	Calls    []Call
	Warnings []condition.Problem // without a field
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

// plan holds the policies of a rule, and their filters.
type plan struct {
	policies []effective
	chains   []stage.Chain
	action   httprule.Action
}

// planKey holds the properties of a rule that select its plan.
type planKey struct {
	rule         string // its name, or ""
	toHTTPS      bool   // it only redirects from HTTP to HTTPS
	answersFirst bool   // see [Site.AnswersFirst]
	http2        bool   // It has a firewall, and a backend that speaks HTTP/2.
}

func (p *Policies) plan(c *incremental.Node, at Site, k planKey) plan {
	policies := p.effective(c, at, k)
	if k.answersFirst && slices.ContainsFunc(policies, effective.replacesAnswer) {
		k.answersFirst = false
		policies = p.effective(c, at, k)
	}
	chains, fit := at.chains(policies, p.inspections(c, at, k, policies))
	if !fit {
		last := lastCheck(policies)
		last.Denies = true
		p.rejectRoute(c, at, last.Policy, "has more authentication methods and external checks than a proxy can run, with those of binding policies", "remove one of them")
	}
	p.recordUnshared(c, at.Route, policies, chains)
	return plan{policies, chains, at.action(policies, k.toHTTPS)}
}

// redirectsToHTTPS reports whether a match only redirects from HTTP to HTTPS. A redirect to another path does
// not count, because that path may be confidential.
func (s Site) redirectsToHTTPS(m *httprule.Match) bool {
	return s.Plaintext && len(m.Captures) == 0 && m.Redirect != nil && m.Redirect.Scheme == "https" &&
		(m.Redirect.Path.Kind == route.KeepPath || m.Redirect.Path.Kind == route.TrimSlash)
}

// Apply applies the policies to the rules of a route. It does not modify set.
func (p *Policies) Apply(c *incremental.Node, at Site, set httprule.Set) Rules {
	at.grpc = set.Protocol == httprule.GRPC
	a := application{Rules: Rules{Set: set}, at: at, policies: p, plans: map[planKey]plan{}, clusters: map[string]key.Service{}, counted: map[instance]bool{}}
	a.node, a.graph = c, p.config.Clusters
	a.Matches, a.Backends = slices.Clone(set.Matches), nil
	for _, s := range set.Backends {
		a.clusters[s.Cluster()] = s
	}
	terminating := p.terminating(c, at)
	for i := range a.Matches {
		m := &a.Matches[i]
		if terminating {
			m.Filters, m.Backends, m.Direct = route.Filters{}, nil, nil
			continue
		}
		toHTTPS := at.redirectsToHTTPS(m)
		a.apply(m, a.planFor(m, toHTTPS))
		if toHTTPS && !at.redirectsToHTTPS(m) { // a policy changed the response, so all checks are needed
			*m = set.Matches[i]
			a.apply(m, a.planFor(m, false))
		}
		a.useClusters(m.Route)
	}
	set.SeparateSessions(a.Matches)
	return a.Rules
}

// application is the state of one call to [Policies.Apply].
type application struct {
	Rules
	at       Site
	policies *Policies
	plans    map[planKey]plan
	node     *incremental.Node
	graph    *cluster.Clusters
	clusters map[string]key.Service // by name
	counted  map[instance]bool      // the chains in Footprint
}

type instance struct {
	stage stage.Stage
	name  string
}

func (a *application) planFor(m *httprule.Match, toHTTPS bool) plan {
	k := planKey{rule: a.Section(m.Rule), toHTTPS: toHTTPS, answersFirst: a.at.answersFirst(m)}
	p := a.cachedPlan(k, m.Rule)
	if !slices.ContainsFunc(p.policies, effective.hasFirewall) {
		return p
	}
	k.http2 = slices.ContainsFunc(m.Backends, a.speaksHTTP2)
	return a.cachedPlan(k, m.Rule)
}

func (a *application) cachedPlan(k planKey, rule int) plan {
	p, known := a.plans[k]
	if known {
		return p
	}
	p = a.policies.plan(a.node, a.at, k)
	a.plans[k] = p
	for _, e := range p.policies {
		a.Referenced = append(a.Referenced, e.Referenced...)
		if e.Inline && !k.http2 { // The plan without http2 always comes first.
			a.recordInline(rule, e)
		}
	}
	return p
}

func (a *application) apply(m *httprule.Match, p plan) {
	if len(p.policies) == 0 {
		return
	}
	for _, e := range p.policies {
		m.Policies = append(m.Policies, e.AppliedPolicy)
	}
	if slices.ContainsFunc(p.policies, func(e effective) bool { return e.Denies }) {
		m.Filters, m.Backends, m.Direct = route.Filters{}, nil, nil
	} else {
		a.addChains(m, p.chains)
		for _, e := range p.policies { // each sets only what its own settings decide
			a.require(e.compiled)
			m.Default(e.Defaults, a.at.StreamIdleTimeout)
		}
		a.applyAction(m, p.action)
		a.recordAnswers(m, p)
		a.selectClusters(m, tuners(p.policies), p.action.UnverifiedTLS)
	}
	m.Footprint = m.Route.Footprint()
}

func (a *application) addChains(m *httprule.Match, chains []stage.Chain) {
	m.Chains = slices.Clip(chains)
	for _, chain := range chains {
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
		if !slices.ContainsFunc(a.Resources, func(o *resource.Resource) bool { return o.Name == r.Name }) {
			a.Resources = append(a.Resources, r)
		}
	}
}

// tuners returns the policies from which [Kinds.Tuning] computes the cluster settings of a rule.
func tuners(policies []effective) (keys []object.Key) {
	first := slices.IndexFunc(policies, func(e effective) bool { return e.Tuned })
	if first < 0 {
		return nil
	}
	// A policy without cluster settings matters if it resets a setting of another to the default.
	resets := slices.ContainsFunc(policies, func(e effective) bool { return e.Retuned })
	for _, e := range policies {
		if e.Tuned || resets && e.Policy.Kind == policies[first].Policy.Kind {
			keys = append(keys, e.Policy)
		}
	}
	return keys
}

// selectClusters replaces the clusters of a match's backends with the variants that its policies need. Mirrors
// keep theirs.
func (a *application) selectClusters(m *httprule.Match, tuners []object.Key, unverified bool) {
	m.Backends = slices.Clone(m.Backends)
	for i := range m.Backends {
		if s, valid := a.clusters[m.Backends[i].Cluster]; valid {
			if unverified {
				s = a.graph.Unverified(a.node, s)
			}
			if s.RouteRetry = m.Retry != nil && m.Retry.Backoff > 0; len(tuners) > 0 {
				s = s.WithPolicies(tuners)
			}
			s = a.graph.AllowPause(a.node, s, a.at.Gateway, cmp.Or(m.IdleTimeout, m.Timeout))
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
