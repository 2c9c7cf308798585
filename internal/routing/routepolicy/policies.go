package routepolicy

import (
	"slices"

	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/envoy"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/cluster"
	"aether.io/aether/internal/routing/condition"
	"aether.io/aether/internal/routing/incremental"
	"aether.io/aether/internal/routing/key"
	"aether.io/aether/internal/routing/policy"
	"aether.io/aether/internal/routing/store"
)

// Kinds is a list of policy kinds.
type Kinds []Kind

func (ks Kinds) find(name object.Kind) Kind {
	return ks[slices.IndexFunc(ks, func(k Kind) bool { return k.Kind == name })]
}

// Tuning returns the cluster settings of a policy, or the zero value if the policy does not exist.
func (ks Kinds) Tuning(entries *store.Entries, c *incremental.Node, k object.Key) envoy.Tuning {
	o, exists := store.Get[object.Object](entries, c, k)
	if !exists {
		return envoy.Tuning{}
	}
	return ks.find(k.Kind).Tuning(o)
}

// Config connects policies to collections that were added to the graph before [New].
type Config struct {
	Kinds    Kinds
	Entries  *store.Entries
	Clusters *cluster.Clusters
}

// Policies computes the policies of all kinds.
type Policies struct {
	config  Config
	indexes map[object.Kind]*policy.Index

	byNamespace incremental.Group[string, object.Key, none]
	byTarget    incremental.Group[object.Key, object.Key, none] // the policies that target an object or its sections
	// namespace and targetParent report whether a key of those groups has a policy, or is being deleted with its
	// namespace. Many routes read them, and are not recomputed for each further policy.
	namespace    *incremental.Collection[string, namespaceState]
	targetParent *incremental.Collection[object.Key, bool]
	compiled     *incremental.Collection[usage, compiled]
}

type none = struct{}

type namespaceState struct{ HasPolicies, Terminating bool }

// usage is a policy on one Gateway.
type usage struct {
	Policy  object.Key
	Gateway key.Name
}

type compiled struct {
	Effect
	Backends   []key.Service // the clusters that the filters call
	Referenced []key.Service // the Service ports that the policy may reference, even if it is unusable
}

// New adds the policy collections to a graph.
func New(s *incremental.Graph, c Config) *Policies {
	p := &Policies{config: c, indexes: map[object.Kind]*policy.Index{}}
	attached := incremental.NewCollection(s, p.attach)
	for _, k := range c.Kinds {
		c.Entries.RootByKey(k.Kind, attached)
		p.indexes[k.Kind] = policy.NewIndex(s)
	}
	p.namespace = incremental.NewCollection(s, func(c *incremental.Node, name string) namespaceState {
		return namespaceState{HasPolicies: p.byNamespace.Len(c, name) > 0, Terminating: p.config.Entries.Terminating(c, name)}
	})
	p.targetParent = incremental.NewCollection(s, func(c *incremental.Node, k object.Key) bool {
		return p.byTarget.Len(c, k) > 0 || p.namespace.Get(c, k.Namespace).Terminating
	})
	p.compiled = incremental.NewCollection(s, p.compile)
	return p
}

// attach indexes a policy by its targets, even if it is invalid or quarantined.
func (p *Policies) attach(c *incremental.Node, k object.Key) none {
	o, _, exists := store.Lookup[object.Object](p.config.Entries, c, k)
	if !exists {
		return none{}
	}
	p.byNamespace.Put(c, k.Namespace, k, none{})
	for _, t := range p.config.Kinds.find(k.Kind).ResolveTargets(o) {
		p.byTarget.Put(c, t.Object, k, none{})
		p.indexes[k.Kind].Attach(c, t, key.Name{Namespace: k.Namespace, Name: k.Name}, o.GetCreationTimestamp().Unix())
	}
	return none{}
}

func (p *Policies) compile(c *incremental.Node, at usage) compiled {
	o, entry, exists := store.Lookup[object.Object](p.config.Entries, c, at.Policy)
	switch {
	case !exists:
		return compiled{}
	case entry.Quarantined:
		return compiled{Effect: Effect{Invalid: condition.Problemf(gatewayv1.PolicyReasonInvalid, "Envoy rejected the configuration of the policy").At("spec")}}
	}
	var out compiled
	kind := p.config.Kinds.find(at.Policy.Kind)
	out.Effect = kind.Compile(o, Env{config: p.config, node: c, group: kind.Resource.Group, at: at, out: &out})
	if !out.usable() {
		return compiled{Effect: Effect{Invalid: out.Invalid, Refs: out.Refs}, Referenced: out.Referenced}
	}
	return out
}
