package translate

import (
	"cmp"
	"fmt"
	"math"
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
)

// class is a resolved GatewayClass. The zero value belongs to another controller.
type class struct {
	Managed    bool
	Absent     bool   // the GatewayClass does not exist
	Invalid    string // why its parameters cannot be used
	Parameters gateway.Parameters
}

func (tr *translator) computeClass(c *incremental.Node, n key.Name) class {
	o, exists := store.Get[*gatewayv1.GatewayClass](tr.entries, c, n.Object(object.GatewayClass))
	if !exists || string(o.Spec.ControllerName) != tr.config.ControllerName {
		return class{Absent: !exists}
	}
	out := class{Managed: true}
	if ref := o.Spec.ParametersRef; ref != nil {
		out.Parameters, out.Invalid = tr.parameters(c, ref.Group, ref.Kind, key.Resolve("", ref.Namespace, ref.Name))
	}
	return out
}

// features returns the conformance features of a class.
func (tr *translator) features(c *incremental.Node, of class) []gatewayv1.SupportedFeature {
	dedicated := of.Parameters.Dedicated() && tr.config.GatewayServices && !tr.config.Exposure.SharedOnly
	return tr.installed(c).Available(tr.config.Features, dedicated)
}

// parameters resolves a parametersRef. It returns an error message if the reference is invalid.
func (tr *translator) parameters(c *incremental.Node, group gatewayv1.Group, kind gatewayv1.Kind, n key.Name) (gateway.Parameters, string) {
	switch {
	case group != configv1.GroupName || kind != configv1.KindGatewayParameters:
		return gateway.Parameters{}, fmt.Sprintf("parametersRef: %s of group %q is not supported; use %s of group %s", kind, group, configv1.KindGatewayParameters, configv1.GroupName)
	case n.Namespace == "":
		return gateway.Parameters{}, fmt.Sprintf("parametersRef: %s %s: namespace is required", kind, n.Name)
	}
	o, exists := store.Get[*configv1.GatewayParameters](tr.entries, c, n.Object(object.GatewayParameters))
	if !exists {
		return gateway.Parameters{}, fmt.Sprintf("parametersRef: %s %s does not exist", kind, n)
	}
	return gateway.ReadParameters(o), ""
}

// resolvedGateway is a Gateway before conflicts with other Gateways are resolved.
type resolvedGateway struct {
	gateway.Gateway
	Quarantined bool
	AllowsSets  bool
	// HasSharedService means that the Service for the shared proxies exists and belongs to this Gateway.
	HasSharedService bool
}

func (g resolvedGateway) servable() bool {
	good := (g.Rejected.IsZero() || g.UsesLastGood) && (g.Unusable.IsZero() || g.DesiredScope.IsZero() && len(g.Placements) > 0)
	return g.Managed && !g.Quarantined && good
}

// keepsInfrastructure reports whether the Gateway's infrastructure must stay unchanged, because the Gateway is
// invalid or quarantined.
func (g resolvedGateway) keepsInfrastructure() bool {
	return g.Quarantined || !g.Rejected.IsZero() || g.DesiredScope.IsZero()
}

// scopes returns the Gateway's desired and current scopes, without duplicates.
func (g resolvedGateway) scopes() []scope.Scope {
	var out []scope.Scope
	if !g.DesiredScope.IsZero() {
		out = append(out, g.DesiredScope)
	}
	for _, at := range g.Placements {
		if at.Scope != g.DesiredScope {
			out = append(out, at.Scope)
		}
	}
	return out
}

// computeCandidate resolves a Gateway as if there were no quota, and requests quota for its listeners.
func (tr *translator) computeCandidate(c *incremental.Node, n key.Name) resolvedGateway {
	o, e, exists := store.Lookup[*gatewayv1.Gateway](tr.entries, c, n.Object(object.Gateway))
	if !exists {
		return resolvedGateway{}
	}
	of := tr.class.Get(c, key.Name{Name: string(o.Spec.GatewayClassName)})
	site := tr.exposure(c, n, string(o.Spec.GatewayClassName))
	parameters, invalid := of.Parameters, of.Invalid
	switch {
	case of.Absent && site.HasLastGood():
		// Keep serving a Gateway that this controller managed: its class may have been deleted by
		// mistake.
		invalid = fmt.Sprintf("GatewayClass %s does not exist", o.Spec.GatewayClassName)
	case !of.Managed:
		return resolvedGateway{}
	case invalid != "":
		invalid = fmt.Sprintf("GatewayClass %s: %s", o.Spec.GatewayClassName, invalid)
	}
	var own gateway.Parameters
	ownParameters := false
	if ptr.Deref(o.Spec.Infrastructure, gatewayv1.GatewayInfrastructure{}).ParametersRef != nil {
		ref := o.Spec.Infrastructure.ParametersRef
		var why string
		own, why = tr.parameters(c, ref.Group, ref.Kind, key.Name{Namespace: n.Namespace, Name: ref.Name})
		parameters = own.Or(parameters)
		if why != "" && !of.Absent {
			invalid = why
		}
		ownParameters = invalid == why // unless only the class is at fault
	}
	var sets []*gatewayv1.ListenerSet
	if gateway.AllowsAnySet(o) {
		sets = gateway.Attached(o, tr.sets.All(c, n), func(namespace string) labels.Set { return tr.entries.NamespaceLabels(c, namespace) })
	}
	out := resolvedGateway{Gateway: gateway.Read(o, sets, parameters, invalid, site), Quarantined: e.Quarantined, AllowsSets: gateway.AllowsAnySet(o)}
	out.OwnParameters, out.HasSharedService = ownParameters, site.Shared.Exists
	if out.servable() && !site.Standalone { // a class's entries are not checked: they may be meant for other Gateways
		out.Ineffective = own.UnusedNodePort(out.Sections)
	}
	if out.servable() {
		out.Ineffective = cmp.Or(own.UnverifiedHost(out.Sections), out.Ineffective)
	}
	tr.requestQuota(c, out)
	return out
}

// computeGateway applies the quota to a Gateway, and claims its ports, Service names and ServiceAccount name.
func (tr *translator) computeGateway(c *incremental.Node, n key.Name) resolvedGateway {
	out := tr.applyQuota(c, tr.candidate.Get(c, n))
	if out.HasSharedService {
		// Gateways of two namespaces can have one Service name. The Service's owner keeps it, even while invalid.
		tr.claims.Put(c, claim{service: tr.service(n, out.Infrastructure.Class, scope.SharedPool())}, n, math.MinInt64+max(out.Created, 0))
	}
	if !out.servable() {
		return out
	}
	if out.ServiceAccount != (key.Name{}) {
		tr.claims.Put(c, claim{account: out.ServiceAccount}, n, out.Created)
	}
	for _, at := range out.Placements {
		if at.Scope.IsSharedPool() {
			for port, age := range out.Ports(at) {
				tr.claims.Put(c, claim{port: port}, n, age)
			}
		}
	}
	if tr.config.GatewayServices {
		for _, s := range out.scopes() {
			if !s.IsSharedPool() || !out.HasSharedService {
				tr.claims.Put(c, claim{service: tr.service(n, out.Infrastructure.Class, s)}, n, out.Created)
			}
		}
	}
	return out
}

// computeSettings returns a Gateway without its listeners and ListenerSets, so methods that read those do not apply.
// A collection with a node for each listener, route or cluster reads this value, which a new ListenerSet leaves unchanged.
func (tr *translator) computeSettings(c *incremental.Node, n key.Name) resolvedGateway {
	gw := tr.gateway.Get(c, n)
	gw.Sections, gw.Sets, gw.Certificates = nil, nil, nil
	return gw
}

// service returns the name of a Gateway's Service for a scope. The name for a dedicated Gateway in the
// release namespace can collide with the name for a shared Gateway.
func (tr *translator) service(n key.Name, class string, s scope.Scope) key.Name {
	if s.IsSharedPool() {
		return key.Name{Namespace: tr.config.ReleaseNamespace, Name: infra.SharedName(n, class)}
	}
	return key.Name{Namespace: n.Namespace, Name: infra.DedicatedName(n, class)}
}

// exposure returns a Gateway's port mapping, addresses and last known good parameters. They come from its
// Services, or from the installation if it has no Services.
func (tr *translator) exposure(c *incremental.Node, n key.Name, class string) gateway.Exposure {
	switch {
	case tr.config.Standalone:
		kept, _ := store.Get[*configv1.GatewayParameters](tr.entries, c, n.Object(infra.LastGoodKind))
		out := tr.config.Exposure
		out.Standalone, out.Shared.Parameters = true, infra.ReadLastGood(kept, class)
		return out
	case !tr.config.GatewayServices:
		return tr.config.Exposure
	}
	read := func(namespace, name string) infra.State {
		s, _ := store.Get[*corev1.Service](tr.entries, c, object.Key{Kind: object.Service, Namespace: namespace, Name: name})
		return infra.Read(s, n)
	}
	return gateway.Exposure{
		RouteKinds: tr.config.Exposure.RouteKinds,
		Mapped:     true,
		SharedOnly: tr.config.Exposure.SharedOnly,
		Shared:     read(tr.config.ReleaseNamespace, infra.SharedName(n, class)),
		Dedicated:  read(n.Namespace, infra.DedicatedName(n, class)),
	}
}

// publishInfrastructure publishes a Gateway's desired infrastructure. Apart from the owner of a contested
// name, the result must not depend on the infrastructure that exists, or provisioning would form a feedback loop.
func (tr *translator) publishInfrastructure(c *incremental.Node, n key.Name) none {
	gw := tr.gateway.Get(c, n)
	if !(tr.config.GatewayServices || tr.config.Standalone) || !gw.Managed {
		return none{}
	}
	f := gw.Infrastructure
	if gw.keepsInfrastructure() || tr.config.GatewayServices && !gw.servable() || !tr.nameConflict(c, n, gw).IsZero() {
		f = infra.Spec{Gateway: f.Gateway, Class: f.Class, UID: f.UID, Keep: true}
	}
	tr.infrastructure.Put(c, n, f)
	return none{}
}

// claim is a resource that only one Gateway can own: a port on the shared proxies, a ServiceAccount
// name or a Service name.
type claim struct {
	port    gateway.BoundPort
	account key.Name
	service key.Name
}

// nameConflict returns a problem if another Gateway owns this Gateway's ServiceAccount or Service name.
func (tr *translator) nameConflict(c *incremental.Node, n key.Name, gw resolvedGateway) condition.Problem {
	if !gw.DesiredScope.IsSharedPool() && gw.ServiceAccount != (key.Name{}) {
		if owner := tr.owner.Get(c, claim{account: gw.ServiceAccount}); owner != n {
			return condition.Problemf(gatewayv1.GatewayReasonInvalid, "the proxy ServiceAccount name %s is already used by the older Gateway %s; rename this Gateway", gw.ServiceAccount.Name, owner).At("metadata.name")
		}
	}
	if tr.config.GatewayServices && !gw.DesiredScope.IsZero() {
		at := tr.service(n, gw.Infrastructure.Class, gw.DesiredScope)
		if owner := tr.owner.Get(c, claim{service: at}); owner != n {
			return condition.Problemf(gatewayv1.GatewayReasonInvalid, "the Service name %s is already used by Gateway %s; rename this Gateway", at, owner).At("metadata.name")
		}
	}
	return condition.Problem{}
}

// computeOwner awards a claim to the oldest Gateway, breaking ties by namespace and name.
func (tr *translator) computeOwner(c *incremental.Node, k claim) key.Name {
	return key.Oldest(tr.claims.All(c, k))
}

// parent describes where a Gateway is served, after conflicts with other Gateways.
type parent struct {
	Managed     bool
	Served      bool
	Unusable    condition.Problem // includes conflicts with other Gateways
	Scopes      []scope.Scope     // the active scope is first
	RouteScopes configv1.RouteScopes
}

// computeParent resolves name conflicts and registers the Gateway's listeners and ports.
func (tr *translator) computeParent(c *incremental.Node, n key.Name) parent {
	gw := tr.gateway.Get(c, n)
	out := parent{Managed: gw.Managed, Served: gw.servable(), Unusable: gw.Unusable, RouteScopes: gw.RouteScopes}
	for _, at := range gw.Placements {
		out.Scopes = append(out.Scopes, at.Scope)
	}
	if gw.Managed {
		tr.declare(c, n, gw)
	}
	if why := tr.nameConflict(c, n, gw); out.Served && !why.IsZero() { // the previous scope may still serve it
		out.Unusable = why
		out.Scopes = slices.DeleteFunc(out.Scopes, func(s scope.Scope) bool { return s == gw.DesiredScope })
		out.Served = len(out.Scopes) > 0
	}
	if !out.Served {
		return out
	}
	tr.layers.Scopes.Put(c, n.Namespace, n, out.Scopes)
	tr.layers.Scopes.Put(c, "", n, out.Scopes)
	for _, s := range out.Scopes {
		tr.layers.Gateways.Put(c, s, n, none{})
	}
	tr.registerPorts(c, gw.Sections)
	return out
}

// registerPorts registers the objects that use each port, and the hostnames that each route table answers with 421.
func (tr *translator) registerPorts(c *incremental.Node, sections []gateway.Section) {
	users := map[key.Port][]key.Parent{}
	for _, s := range sections {
		if s.Accepted() {
			users[s.Table.Port] = append(users[s.Table.Port], s.Parent())
		}
	}
	for port, list := range users {
		tr.ports.Put(c, port, none{}, slices.Compact(list))
	}
	for i, hosts := range gateway.MisdirectedHosts(sections) {
		if len(hosts) > 0 {
			tr.tables.MisdirectedHosts.Put(c, sections[i].Table, none{}, hosts)
		}
	}
}
