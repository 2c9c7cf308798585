package translate

import (
	"slices"

	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/model/scope"
	"aether.io/aether/internal/routing/gateway"
	"aether.io/aether/internal/routing/gatewayapi"
	"aether.io/aether/internal/routing/incremental"
	"aether.io/aether/internal/routing/key"
	"aether.io/aether/internal/routing/report"
	"aether.io/aether/internal/routing/store"
)

// installed returns the description of the cluster's CRDs, or nil without a cluster.
func (tr *translator) installed(c *incremental.Node) *gatewayapi.Installed {
	api, _ := store.Get[*gatewayapi.Installed](tr.entries, c, gatewayapi.Key())
	return api
}

func (tr *translator) reportClass(c *incremental.Node, n key.Name) none {
	o, e, exists := store.Lookup[*gatewayv1.GatewayClass](tr.entries, c, n.Object(object.GatewayClass))
	of := tr.class.Get(c, n)
	if exists && of.Managed {
		tr.putStatus(c, report.Status{
			Key: n.Object(object.GatewayClass), Generation: e.Generation, UID: e.UID,
			Value: report.GatewayClass(o.Generation, of.Invalid, tr.features(c, of), tr.installed(c)),
		})
	}
	return none{}
}

func (tr *translator) reportGateway(c *incremental.Node, n key.Name) none {
	_, e, exists := store.Lookup[*gatewayv1.Gateway](tr.entries, c, n.Object(object.Gateway))
	gw := tr.gateway.Get(c, n)
	if !exists || !gw.Managed {
		return none{}
	}
	parent := tr.parent.Get(c, n)
	state := report.Gateway{Gateway: gw.Gateway, Quarantined: gw.Quarantined}
	state.Unusable = parent.Unusable
	state.Client = tr.credentials.Identity(c, n).Problem
	s := report.Status{Key: n.Object(object.Gateway), Generation: e.Generation, UID: e.UID}
	state.Sets = tr.acceptedSets.Len(c, n)
	state.Unlisted = tr.ancestors.Unlisted(c, n)
	declared, _ := tr.declaration(c, n, key.Parent{Kind: object.Gateway, Name: n})
	for _, section := range declared.Sections {
		part, need := tr.reportSection(c, parent, section)
		state.Sections = append(state.Sections, part)
		if part.Served {
			s.Requirements = append(s.Requirements, need)
		}
	}
	if len(s.Requirements) == 0 {
		s.Requirements = tr.setRequirements(c, parent, gw.Sections)
	}
	state.Served = len(s.Requirements) > 0
	tr.reportHTTP3(c, &state, parent)
	value := state.Status()
	if !tr.installed(c).Has(object.Gateway, "status.attachedListenerSets") {
		value.AttachedListenerSets = nil // the API server would drop it, and the status would never match
	}
	s.Value, s.Causes = value, state.Causes()
	tr.putStatus(c, s)
	return none{}
}

// setRequirements returns the requirements of a Gateway that serves only listeners from ListenerSets.
func (tr *translator) setRequirements(c *incremental.Node, parent parent, sections []gateway.Section) []report.Requirement {
	var list []report.Requirement
	for _, section := range sections {
		if part, need := tr.reportSection(c, parent, section); part.Served {
			need.Section = section.ID()
			list = append(list, need)
		}
	}
	return list
}

// reportSet publishes the status of a ListenerSet that references a managed Gateway.
func (tr *translator) reportSet(c *incremental.Node, n key.Name) none {
	o, e, exists := store.Lookup[*gatewayv1.ListenerSet](tr.entries, c, n.Object(object.ListenerSet))
	if !exists {
		return none{}
	}
	to, named := gateway.GatewayOf(o)
	if !named {
		return none{}
	}
	gw := tr.settings.Get(c, to)
	if !gw.Managed {
		return none{}
	}
	parent := tr.parent.Get(c, to)
	declared, allowed := tr.declaration(c, to, key.Parent{Kind: object.ListenerSet, Name: n})
	state := report.ListenerSet{Generation: o.Generation, Quarantined: e.Quarantined || gw.Quarantined, Allowed: allowed || e.Quarantined, Parent: gw.Rejected, Unusable: parent.Unusable}
	s := report.Status{Key: n.Object(object.ListenerSet), Generation: e.Generation, UID: e.UID}
	for _, section := range declared.Sections {
		part, need := tr.reportSection(c, parent, section)
		state.Sections = append(state.Sections, part)
		if part.Served {
			s.Requirements = append(s.Requirements, need)
		}
	}
	if state.Accepted() {
		tr.acceptedSets.Put(c, to, n, none{})
	}
	s.Value, s.Causes = state.Status(), state.Causes()
	tr.putStatus(c, s)
	return none{}
}

// reportSection returns the state of a listener and the resources that proxies need to serve it.
func (tr *translator) reportSection(c *incremental.Node, parent parent, s gateway.Section) (report.Section, report.Requirement) {
	state := report.Section{
		Section: s, Rejected: s.Rejected, Refs: s.BadKinds,
		Attached: tr.routes.Attached.Len(c, key.Section{Parent: s.Parent(), Section: s.Name}),
	}
	if !parent.Served || !s.Accepted() {
		return state, report.Requirement{}
	}
	l := tr.listenerPart.Get(c, partKey{s.Table.Port, s.Parent()})
	state.Rejected, state.Unmapped = l.Rejected[s.ID()], !l.bound() && l.Rejected[s.ID()].IsZero()
	state.Refs = l.Refs[s.ID()].And(s.BadKinds)
	need := report.Requirement{Section: s.Name}
	if l.bound() {
		need.Scope, need.Port = l.Sockets[0].Scope, l.Sockets[0].Port
	}
	if s.Table.UDP { // proxies report only TCP ports, and Envoy rejects a UDP listener that it cannot bind
		need.Port = 0
	}
	var defaultScope []resource.Name
	if !s.Layer4() {
		defaultScope = tr.tables.DefaultScope(c, s.Table)
	}
	bound := tr.envoyListener.Get(c, s.Table.Port)
	if ch, exists := l.chainOf(s.Table); exists {
		state.Served = len(bound) > 0 && (s.Layer4() || len(defaultScope) > 0)
		for _, n := range ch.Secrets {
			need.Resources = append(need.Resources, resource.NamesOf(tr.credentials.Secret(c, n).Resource)...)
		}
	}
	need.Resources = resource.SortNames(slices.Concat(need.Resources, bound, defaultScope))
	return state, need
}

// reportMeshConfig publishes the status of a MeshConfig. It counts as applied once every affected
// scope has its runtime layer, and the agents have the Mesh scope.
func (tr *translator) reportMeshConfig(c *incremental.Node, n key.Name) none {
	o, e, exists := store.Lookup[*configv1.MeshConfig](tr.entries, c, n.Object(object.MeshConfig))
	refused := e.RejectedGeneration > 0
	if !exists && !refused || n.Name != configv1.MeshConfigName {
		return none{}
	}
	s := report.Status{Key: n.Object(object.MeshConfig), Generation: e.Generation, UID: e.UID}
	if effective := tr.layers.Effective(c, n.Namespace); refused {
		s.Value, s.Rejection = report.RejectedMeshConfig(o, e.Generation, effective, e.Rejection)
	} else {
		s.Value = report.MeshConfig(o, o.Generation, effective)
	}
	for _, in := range tr.layers.ScopesOf(c, n.Namespace) {
		if layer := tr.layers.Get(c, in); len(layer) > 0 {
			s.Requirements = append(s.Requirements, report.Requirement{Scope: in, Resources: layer})
		}
	}
	if settings := tr.workloads.AffectedBy(c, n.Namespace); len(settings) > 0 {
		s.Requirements = append(s.Requirements, report.Requirement{Scope: scope.Mesh(), Resources: settings})
	}
	tr.putStatus(c, s)
	return none{}
}

func (tr *translator) reportPodPolicy(c *incremental.Node, k object.Key) none {
	if s, exists := tr.workloads.PolicyStatus(c, k); exists {
		tr.putStatus(c, s)
	}
	return none{}
}

func (tr *translator) reportRoute(c *incremental.Node, k object.Key) none {
	if s, managed := tr.routes.Status(c, k); managed {
		tr.putStatus(c, s)
	}
	return none{}
}
