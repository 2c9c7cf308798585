package translate

import (
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/utils/ptr"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/scope"
	"aether.io/aether/internal/routing/condition"
	"aether.io/aether/internal/routing/gateway"
	"aether.io/aether/internal/routing/incremental"
	"aether.io/aether/internal/routing/infra"
	"aether.io/aether/internal/routing/key"
	"aether.io/aether/internal/routing/store"
	"aether.io/aether/internal/routing/table"
)

// class is a resolved GatewayClass. The zero value belongs to another controller.
type class struct {
	Ours       bool
	Absent     bool   // the GatewayClass does not exist
	Invalid    string // why its parameters cannot be used
	Parameters gateway.Parameters
}

func (u *Units) computeClass(c *incremental.Cell, n key.Name) class {
	o, there := store.Get[*gatewayv1.GatewayClass](u.entries, c, n.Object(object.GatewayClass))
	if !there || string(o.Spec.ControllerName) != u.config.ControllerName {
		return class{Absent: !there}
	}
	out := class{Ours: true}
	if ref := o.Spec.ParametersRef; ref != nil {
		out.Parameters, out.Invalid = u.parameters(c, ref.Group, ref.Kind, key.In("", ref.Namespace, ref.Name))
	}
	return out
}

// parameters resolves a parametersRef. It returns an error message if the reference is invalid.
func (u *Units) parameters(c *incremental.Cell, group gatewayv1.Group, kind gatewayv1.Kind, n key.Name) (gateway.Parameters, string) {
	switch {
	case group != configv1.GroupName || kind != configv1.KindGatewayParameters:
		return gateway.Parameters{}, fmt.Sprintf("parametersRef: %s of group %q is not supported; use %s of group %s", kind, group, configv1.KindGatewayParameters, configv1.GroupName)
	case n.Namespace == "":
		return gateway.Parameters{}, fmt.Sprintf("parametersRef: %s %s: namespace is required", kind, n.Name)
	}
	o, there := store.Get[*configv1.GatewayParameters](u.entries, c, n.Object(object.GatewayParameters))
	if !there {
		return gateway.Parameters{}, fmt.Sprintf("parametersRef: %s %s does not exist", kind, n)
	}
	return gateway.ReadParameters(o), ""
}

// ownGateway is a Gateway before conflicts with other Gateways are resolved.
type ownGateway struct {
	gateway.Gateway
	Held bool
}

func (g ownGateway) servable() bool {
	good := (g.Rejected.IsZero() || g.Stands) && (g.Unusable.IsZero() || g.Wants.IsZero() && len(g.Places) > 0)
	return g.Ours && !g.Held && good
}

// kept reports whether the Gateway's infrastructure must stay unchanged, because the Gateway is
// invalid or quarantined.
func (g ownGateway) kept() bool { return g.Held || !g.Rejected.IsZero() || g.Wants.IsZero() }

// scopes returns the Gateway's desired and current scopes, without duplicates.
func (g ownGateway) scopes() []scope.Scope {
	var out []scope.Scope
	if !g.Wants.IsZero() {
		out = append(out, g.Wants)
	}
	for _, at := range g.Places {
		if at.Scope != g.Wants {
			out = append(out, at.Scope)
		}
	}
	return out
}

// computeGateway resolves a Gateway and claims its ports, Service names and ServiceAccount name.
func (u *Units) computeGateway(c *incremental.Cell, n key.Name) ownGateway {
	o, e, there := store.See[*gatewayv1.Gateway](u.entries, c, n.Object(object.Gateway))
	if !there {
		return ownGateway{}
	}
	of := u.class.Get(c, key.Name{Name: string(o.Spec.GatewayClassName)})
	site := u.site(c, n, string(o.Spec.GatewayClassName))
	parameters, invalid := of.Parameters, of.Invalid
	switch {
	case of.Absent && site.Known():
		// Keep serving a Gateway that this controller managed: its class may have been deleted by
		// mistake.
		invalid = fmt.Sprintf("GatewayClass %s does not exist", o.Spec.GatewayClassName)
	case !of.Ours:
		return ownGateway{}
	case invalid != "":
		invalid = fmt.Sprintf("GatewayClass %s: %s", o.Spec.GatewayClassName, invalid)
	}
	if ptr.Deref(o.Spec.Infrastructure, gatewayv1.GatewayInfrastructure{}).ParametersRef != nil {
		ref := o.Spec.Infrastructure.ParametersRef
		own, why := u.parameters(c, ref.Group, ref.Kind, key.Name{Namespace: n.Namespace, Name: ref.Name})
		parameters = own.Or(parameters)
		if why != "" && !of.Absent {
			invalid = why
		}
	}
	var sets []*gatewayv1.ListenerSet
	if gateway.AllowsAnySet(o) {
		sets = gateway.Attached(o, u.sets.All(c, n), func(namespace string) labels.Set { return u.entries.NamespaceLabels(c, namespace) })
	}
	out := ownGateway{Gateway: gateway.Read(o, sets, parameters, invalid, site), Held: e.Held}
	if !out.servable() {
		return out
	}
	if out.Account != (key.Name{}) {
		u.claims.Put(c, claim{account: out.Account}, n, out.Created)
	}
	for _, at := range out.Places {
		if at.Scope.IsSharedPool() {
			for port, age := range out.Ports(at) {
				u.claims.Put(c, claim{port: port}, n, age)
			}
		}
	}
	if u.config.Fronts {
		for _, s := range out.scopes() {
			u.claims.Put(c, claim{service: u.service(n, string(o.Spec.GatewayClassName), s)}, n, out.Created)
		}
	}
	return out
}

// service returns the name of a Gateway's Service for a scope. The name for a dedicated Gateway in the
// release namespace can collide with the name for a shared Gateway.
func (u *Units) service(n key.Name, class string, s scope.Scope) key.Name {
	if s.IsSharedPool() {
		return key.Name{Namespace: u.config.ReleaseNamespace, Name: infra.SharedName(n, class)}
	}
	return key.Name{Namespace: n.Namespace, Name: infra.OwnName(n, class)}
}

// site returns a Gateway's port mapping, addresses and last known good parameters. They come from its
// Services, or from the installation if it has no Services.
func (u *Units) site(c *incremental.Cell, n key.Name, class string) gateway.Site {
	switch {
	case u.config.Pooled:
		kept, _ := store.Get[*configv1.GatewayParameters](u.entries, c, n.Object(infra.Kept))
		out := u.config.Site
		out.Pooled, out.Shared.Parameters = true, infra.ReadKept(kept, class)
		return out
	case !u.config.Fronts:
		return u.config.Site
	}
	read := func(namespace, name string) infra.State {
		s, _ := store.Get[*corev1.Service](u.entries, c, object.Key{Kind: object.Service, Namespace: namespace, Name: name})
		return infra.Read(s, n)
	}
	return gateway.Site{
		RouteKinds: u.config.Site.RouteKinds,
		Mapped:     true,
		Shared:     read(u.config.ReleaseNamespace, infra.SharedName(n, class)),
		Own:        read(n.Namespace, infra.OwnName(n, class)),
	}
}

// askFront publishes a Gateway's desired infrastructure. The result must not depend on the
// infrastructure that exists, or provisioning would form a feedback loop.
func (u *Units) askFront(c *incremental.Cell, n key.Name) none {
	gw := u.gateway.Get(c, n)
	if !(u.config.Fronts || u.config.Pooled) || !gw.Ours {
		return none{}
	}
	f := gw.Front
	if gw.kept() || !u.lost(c, n, gw).IsZero() {
		f = infra.Front{Gateway: f.Gateway, Class: f.Class, UID: f.UID, Keep: true}
	}
	u.fronts.Put(c, n, f)
	return none{}
}

// claim is a resource that only one Gateway can own: a port on the shared proxies, a ServiceAccount
// name or a Service name.
type claim struct {
	port    uint32
	account key.Name
	service key.Name
}

// lost returns a problem if an older Gateway owns this Gateway's ServiceAccount or Service name.
func (u *Units) lost(c *incremental.Cell, n key.Name, gw ownGateway) condition.Problem {
	if !gw.Wants.IsSharedPool() && gw.Account != (key.Name{}) {
		if owner := u.owner.Get(c, claim{account: gw.Account}); owner != n {
			return condition.Problemf(gatewayv1.GatewayReasonInvalid, "the proxy ServiceAccount name %s is already used by the older Gateway %s; rename this Gateway", gw.Account.Name, owner)
		}
	}
	if u.config.Fronts && !gw.Wants.IsZero() {
		at := u.service(n, gw.Front.Class, gw.Wants)
		if owner := u.owner.Get(c, claim{service: at}); owner != n {
			return condition.Problemf(gatewayv1.GatewayReasonInvalid, "the Service name %s is already used by the older Gateway %s; rename this Gateway", at, owner)
		}
	}
	return condition.Problem{}
}

// computeOwner awards a claim to the oldest Gateway, breaking ties by namespace and name.
func (u *Units) computeOwner(c *incremental.Cell, k claim) key.Name {
	return key.Oldest(u.claims.All(c, k))
}

// parent holds the parts of a Gateway that routes depend on. It omits certificates and the generation,
// so that changing those does not recompute routes.
type parent struct {
	Ours        bool
	Served      bool
	Unusable    condition.Problem // includes conflicts with other Gateways
	Scopes      []scope.Scope     // the active scope is first
	RouteScopes configv1.RouteScopes
	Sections    []gateway.Section
	Of          map[key.Parent][]gateway.Section // the listeners of the Gateway and of each ListenerSet
}

// computeParent resolves name conflicts and registers the Gateway's ports and route tables.
func (u *Units) computeParent(c *incremental.Cell, n key.Name) parent {
	gw := u.gateway.Get(c, n)
	out := parent{Ours: gw.Ours, Served: gw.servable(), Unusable: gw.Unusable, RouteScopes: gw.RouteScopes, Sections: gw.Sections}
	for _, at := range gw.Places {
		out.Scopes = append(out.Scopes, at.Scope)
	}
	if gw.Ours {
		out.Of = map[key.Parent][]gateway.Section{}
	}
	for _, s := range out.Sections {
		out.Of[s.Parent()] = append(out.Of[s.Parent()], s)
	}
	if why := u.lost(c, n, gw); out.Served && !why.IsZero() { // the previous scope may still serve it
		out.Unusable = why
		out.Scopes = slices.DeleteFunc(out.Scopes, func(s scope.Scope) bool { return s == gw.Wants })
		out.Served = len(out.Scopes) > 0
	}
	if !out.Served {
		return out
	}
	u.layers.Scopes.Put(c, n.Namespace, n, out.Scopes)
	u.layers.Scopes.Put(c, "", n, out.Scopes)
	for _, s := range out.Scopes {
		u.layers.Gateways.Put(c, s, n, none{})
	}
	for _, s := range out.Sections {
		if !s.Accepted() {
			continue
		}
		u.ports.Put(c, s.Table.Port, s.ID(), none{})
		u.patterns.Put(c, pattern{s.Table.Port, s.Host}, s.ID(), none{})
		u.tables.Sections.Put(c, s.Table, s.ID(), none{})
		if hosts := gateway.Elsewhere(out.Sections, s); len(hosts) > 0 {
			u.tables.Elsewhere.Put(c, s.Table, none{}, hosts)
		}
		// Give the listener's hostname a virtual host even without routes, so that unmatched requests
		// never fall through to a less specific listener.
		u.tables.Routes.Put(c, key.Host{Table: s.Table, Host: s.Host}, object.Key{Name: s.ID()}, table.Contribution{Origin: s.Parent().Object(s.Parent().Kind)})
	}
	return out
}
