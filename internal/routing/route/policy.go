package route

import (
	"iter"
	"slices"

	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/routing/httprule"
	"aether.io/aether/internal/routing/incremental"
	"aether.io/aether/internal/routing/key"
	"aether.io/aether/internal/routing/routepolicy"
	"aether.io/aether/internal/routing/store"
)

// listenerRules holds the rules that some of a binding's virtual hosts serve.
type listenerRules struct {
	Hosts  []key.Host
	Packed []httprule.PackedMatch
	// Final keeps unmatched requests from broader hosts. An invalid match sets it, because it could have selected any request.
	Final bool

	// See [routepolicy.Rules].
	Backends, Referenced []key.Service
	Resources            []*resource.Resource
	Footprint            int64
}

// retain returns the parts of finished rules that the graph still needs.
func (r *Routes) retain(hosts []key.Host, from routepolicy.Rules, final bool) listenerRules {
	return listenerRules{
		Hosts: hosts, Packed: r.packer.Pack(from.Matches), Final: final,
		Backends: from.Backends, Referenced: from.Referenced, Resources: from.Resources, Footprint: from.Footprint,
	}
}

// size estimates the bytes of Envoy memory that the rules use in one virtual host.
func (r listenerRules) size() int64 {
	size := r.Footprint
	for i := range r.Packed {
		size += r.Packed[i].Footprint
	}
	return size
}

// byListener returns the rules of the virtual hosts that serve the binding, with their policies applied.
func (b *binding) byListener() iter.Seq[listenerRules] {
	return func(yield func(listenerRules) bool) {
		switch {
		case len(b.Hosts) == 0:
		case b.WithPolicies == nil:
			own := b.rules()
			yield(listenerRules{Hosts: b.Hosts, Packed: b.Packed, Final: own.Incomplete(), Backends: own.Backends})
		default:
			slices.Values(b.WithPolicies)(yield)
		}
	}
}

// applyPolicies applies the policies of a route and its parents. Each virtual host belongs to one listener,
// even where listeners share a route table.
func (p *gatewayParents) applyPolicies(c *incremental.Node, from *source, b *binding, parent Parent) {
	k := from.key
	if len(b.Hosts) == 0 || !p.config.Policies.Reach(c, k, b.Parent, b.Gateway) {
		return
	}
	hosts := map[string][]key.Host{}
	for _, h := range b.Hosts {
		id := p.config.Listener(c, h.Table.Port, h.Host)
		hosts[id] = append(hosts[id], h)
	}
	var sites []routepolicy.Site
	for _, s := range parent.Sections {
		if list := hosts[s.ID()]; len(list) > 0 {
			at := routepolicy.Site{
				Route: k, Listener: key.Section{Parent: b.Parent, Section: s.Name}, Gateway: b.Gateway, StreamIdleTimeout: parent.HTTP.StreamIdleTimeout,
				Plaintext: s.Protocol == gatewayv1.HTTPProtocolType,
			}
			sites, b.WithPolicies = append(sites, at), append(b.WithPolicies, listenerRules{Hosts: list})
		}
	}
	// TLS from a policy makes a port valid whose appProtocol requires TLS, and affects the route's status.
	if b.Unverified = p.config.Policies.UnverifiedRules(c, sites, b.Compiled.Set); len(b.Unverified) > 0 {
		p.setRules(c, b, parent, from.compileFor(c, p, b))
	}
	for i, at := range sites {
		applied := p.config.Policies.Apply(c, at, b.Compiled.Set)
		b.WithPolicies[i] = p.retain(b.WithPolicies[i].Hosts, applied, applied.Incomplete())
	}
}

// PolicyTarget describes a route as the target of a policy.
type PolicyTarget struct {
	Gateways []key.Name // the managed Gateways that the route names as parents
	Services []key.Name // the same for Services, if the mesh is enabled
	Retrying []string   // the names of the rules that have a retry on a Service; "" stands for any rule
	Rules    []string   // the names of the rules
	MeshOnly bool       // every parent is a Service
}

// PolicyTarget describes a route for the status of its policies, or returns false if it does not exist.
func (r *Routes) PolicyTarget(c *incremental.Node, k object.Key) (PolicyTarget, bool) {
	o, _, exists := store.Lookup[object.Object](r.config.Entries, c, k)
	kind, known := r.config.Kinds.Find(k.Kind)
	if !exists || !known {
		return PolicyTarget{}, false
	}
	out := PolicyTarget{MeshOnly: onlyServices(k.Namespace, kind.Spec(o).Parents)}
	for _, b := range r.admitted.Get(c, k).Parents {
		onService := b.Parent.Kind == object.Service
		switch {
		case !onService && !slices.Contains(out.Gateways, b.Gateway):
			out.Gateways, out.Rules = append(out.Gateways, b.Gateway), b.rules().Sections
		case onService && !kind.Layer4() && !slices.Contains(out.Services, b.Parent.Name):
			out.Services = append(out.Services, b.Parent.Name)
			out.Rules, out.Retrying = b.rules().Sections, retryingRules(b.rules().Set)
		}
	}
	return out, true
}

// retryingRules returns the value of [PolicyTarget.Retrying].
func retryingRules(set httprule.Set) (names []string) {
	for i := range set.Matches {
		if m := &set.Matches[i]; m.Retry != nil {
			names = append(names, "", set.Section(m.Rule))
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// onlyServices reports whether a route has parents, and all of them are Services.
func onlyServices(namespace string, parents []gatewayv1.ParentReference) bool {
	for i := range parents {
		if to, _ := ParentOf(namespace, &parents[i]); to.Kind != object.Service {
			return false
		}
	}
	return len(parents) > 0
}
