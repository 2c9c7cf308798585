package routepolicy

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"

	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/envoy"
	"aether.io/aether/internal/envoy/stage"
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

// Find returns a kind, which must be in the list.
func (ks Kinds) Find(name object.Kind) Kind {
	return ks[slices.IndexFunc(ks, func(k Kind) bool { return k.Kind == name })]
}

// Tuning returns the cluster settings of one or more policies of a kind. Each setting comes from the first
// policy that has it. get looks up a policy, which may be inline.
func (ks Kinds) Tuning(get func(object.Key) (object.Object, bool), policies []object.Key) envoy.Tuning {
	kind := ks.Find(policies[0].Kind)
	merged, exists := get(policies[0])
	if !exists {
		return envoy.Tuning{}
	}
	for _, k := range policies[1:] {
		if o, exists := get(k); exists {
			s := newSchema(kind)
			merged = s.with(merged, ^s.covered(s.read(merged).Fields), o)
		}
	}
	return kind.Tuning(merged)
}

// Config connects policies to collections that were added to the graph before [New].
type Config struct {
	Kinds    Kinds
	Entries  *store.Entries
	Clusters *cluster.Clusters
	// ProxyProtocol returns how a Gateway treats the PROXY headers of clients.
	ProxyProtocol func(*incremental.Node, key.Name) envoy.ProxyProtocol
	// Limits returns the settings of a Gateway that inspections depend on.
	Limits func(*incremental.Node, key.Name) GatewayLimits
	// HasLimitStore means that the installation has a store for shared rate limits.
	HasLimitStore bool
}

// Policies computes the policies of all kinds.
type Policies struct {
	config  Config
	schemas map[object.Kind]schema

	attachments incremental.Group[kindTarget, key.Name, attachment]
	attached    *incremental.Collection[kindTarget, []key.Name] // see [Policies.selectAttached]

	byNamespace incremental.Group[string, object.Key, none]
	byTarget    incremental.Group[object.Key, object.Key, none] // the policies that target an object or its sections
	// namespace and targetParent report whether a key of those groups has a policy, or is being deleted with its
	// namespace. Many routes read them, and are not recomputed for each further policy.
	namespace    *incremental.Collection[string, namespaceState]
	targetParent *incremental.Collection[object.Key, bool]
	compiled     *incremental.Collection[usage, compiled]
	partial      *incremental.Collection[part, compiled]

	// Services holds the policies that target each Service or its ports.
	Services incremental.Group[key.Name, object.Key, none]

	// Routes record these for the status of each policy.
	overrides incremental.Group[object.Key, override, none]
	unshared  incremental.Group[object.Key, object.Key, none]
	answering incremental.Group[object.Key, object.Key, none]
	overflows incremental.Group[usage, condition.Problem, none] // See [Policies.rejectRoute].
}

// kindTarget is a target of the policies of one kind.
type kindTarget struct {
	Kind   object.Kind
	Target policy.Target
}

type attachment struct {
	Created int64 // Unix seconds
	Binding bool
}

type none = struct{}

type namespaceState struct{ HasPolicies, Terminating bool }

// usage is a policy on one Gateway.
type usage struct {
	Policy  object.Key
	Gateway key.Name
}

// part is a usage without some of the policy's settings.
type part struct {
	usage
	Omitted fieldSet
}

type compiled struct {
	Effect
	declaration
	Retuned    bool          // omitted settings make the cluster settings differ from those of the whole policy
	Backends   []key.Service // the clusters that the filters call
	Referenced []key.Service // the Service ports that the policy may reference, even if it is unusable
}

// New adds the policy collections to a graph.
func New(s *incremental.Graph, c Config) *Policies {
	p := &Policies{config: c, schemas: map[object.Kind]schema{}}
	attached := incremental.NewCollection(s, p.attach)
	for _, k := range c.Kinds {
		c.Entries.RootByKey(k.Kind, attached)
		p.schemas[k.Kind] = newSchema(k)
	}
	p.attached = incremental.NewCollection(s, p.selectAttached)
	p.namespace = incremental.NewCollection(s, func(c *incremental.Node, name string) namespaceState {
		return namespaceState{HasPolicies: p.byNamespace.Len(c, name) > 0, Terminating: p.config.Entries.Terminating(c, name)}
	})
	p.targetParent = incremental.NewCollection(s, func(c *incremental.Node, k object.Key) bool {
		return p.byTarget.Len(c, k) > 0 || p.namespace.Get(c, k.Namespace).Terminating
	})
	p.compiled = incremental.NewCollection(s, p.compile)
	p.partial = incremental.NewCollection(s, p.compilePart)
	return p
}

// attach indexes a policy by its targets, even if it is invalid or quarantined.
func (p *Policies) attach(c *incremental.Node, k object.Key) none {
	o, _, exists := store.Lookup[object.Object](p.config.Entries, c, k)
	if !exists {
		return none{}
	}
	p.byNamespace.Put(c, k.Namespace, k, none{})
	as := attachment{Created: o.GetCreationTimestamp().Unix(), Binding: p.schemas[k.Kind].read(o).Binding}
	for _, t := range p.config.Kinds.Find(k.Kind).ResolveTargets(o) {
		p.byTarget.Put(c, t.Object, k, none{})
		if t.Object.Kind == object.Service {
			p.Services.Put(c, key.NameOf(t.Object), k, none{})
		}
		p.attachments.Put(c, kindTarget{k.Kind, t}, key.NameOf(k), as)
	}
	return none{}
}

// selectAttached returns all binding policies of a target, oldest first, and then the oldest other policy.
func (p *Policies) selectAttached(c *incremental.Node, t kindTarget) []key.Name {
	all := p.attachments.All(c, t)
	var binding, other []key.Name
	for _, name := range key.Sorted(all, func(a, b key.Name) int { return cmp.Or(cmp.Compare(all[a].Created, all[b].Created), a.Compare(b)) }) {
		if all[name].Binding {
			binding = append(binding, name)
		} else if other == nil {
			other = []key.Name{name}
		}
	}
	return append(binding, other...)
}

func (p *Policies) compile(c *incremental.Node, at usage) (out compiled) {
	o, entry, exists := store.Lookup[object.Object](p.config.Entries, c, at.Policy)
	switch {
	case !exists:
		return compiled{}
	case entry.Quarantined:
		out.Invalid = condition.Problemf(gatewayv1.PolicyReasonInvalid, "Envoy rejected the configuration of the policy").At("spec")
	default:
		out = p.translate(c, at, o, nil)
	}
	out.declaration = p.schemas[at.Policy.Kind].read(o)
	return out
}

// compilePart compiles a policy without some settings. A chain that they do not affect keeps its name, so that
// all rules share its instance.
func (p *Policies) compilePart(c *incremental.Node, at part) compiled {
	whole := p.compiled.Get(c, at.usage)
	o, exists := store.Get[object.Object](p.config.Entries, c, at.Policy)
	if !exists || !whole.usable() {
		return whole
	}
	kind := p.config.Kinds.Find(at.Policy.Kind)
	rest := p.schemas[kind.Kind].with(o, at.Omitted, kind.New())
	out := p.translate(c, at.usage, rest, nil)
	out.declaration, out.Retuned = whole.declaration, out.Tuned && !reflect.DeepEqual(kind.Tuning(rest), kind.Tuning(o))
	for i, chain := range out.Chains {
		if !slices.ContainsFunc(whole.Chains, func(w stage.Chain) bool { return reflect.DeepEqual(w, chain) }) {
			out.Chains[i].Name += fmt.Sprintf("~%x", at.Omitted)
		}
	}
	return out
}

// translate calls [Kind.Compile], and names the chains.
func (p *Policies) translate(c *incremental.Node, at usage, o object.Object, inline *Inline) compiled {
	var out compiled
	kind := p.config.Kinds.Find(at.Policy.Kind)
	out.Effect = kind.Compile(o, Env{config: p.config, node: c, group: kind.Resource.Group, at: at, out: &out, inline: inline})
	if !out.usable() {
		return compiled{Effect: Effect{Invalid: out.Invalid, Refs: out.Refs}, Referenced: out.Referenced}
	}
	for i := range out.Chains {
		out.Chains[i].Name = at.Policy.Namespace + "/" + at.Policy.Name + out.Chains[i].Name
	}
	return out
}
