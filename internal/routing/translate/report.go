package translate

import (
	"slices"

	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/gateway"
	"aether.io/aether/internal/routing/incremental"
	"aether.io/aether/internal/routing/key"
	"aether.io/aether/internal/routing/report"
	"aether.io/aether/internal/routing/store"
)

func (u *Units) reportClass(c *incremental.Cell, n key.Name) none {
	o, e, there := store.See[*gatewayv1.GatewayClass](u.entries, c, n.Object(object.GatewayClass))
	of := u.class.Get(c, n)
	if there && of.Ours {
		u.say(c, report.Status{
			Key: n.Object(object.GatewayClass), Generation: e.Generation, UID: e.UID,
			Value: report.GatewayClass(o.Generation, of.Invalid, u.config.Features),
		})
	}
	return none{}
}

func (u *Units) reportGateway(c *incremental.Cell, n key.Name) none {
	_, e, there := store.See[*gatewayv1.Gateway](u.entries, c, n.Object(object.Gateway))
	gw := u.gateway.Get(c, n)
	if !there || !gw.Ours {
		return none{}
	}
	as := u.parent.Get(c, n)
	known := report.Gateway{Gateway: gw.Gateway, Held: gw.Held}
	known.Unusable = as.Unusable
	known.Client = u.credentials.Identity(c, n).Problem
	s := report.Status{Key: n.Object(object.Gateway), Generation: e.Generation, UID: e.UID}
	known.Sets = u.joined.Len(c, n)
	known.Unlisted = u.ancestors.Unlisted(c, n)
	for _, section := range as.Of[key.Parent{Kind: object.Gateway, Name: n}] {
		part, need := u.reportSection(c, as, section)
		known.Sections = append(known.Sections, part)
		if part.Served {
			s.Live = append(s.Live, need)
		}
	}
	if len(s.Live) == 0 {
		s.Live = u.reportJoined(c, as)
	}
	known.Served = len(s.Live) > 0
	s.Value = known.Status()
	u.say(c, s)
	return none{}
}

// reportJoined returns the requirements of a Gateway that serves only listeners from ListenerSets.
func (u *Units) reportJoined(c *incremental.Cell, as parent) []report.Requirement {
	var list []report.Requirement
	for _, section := range as.Sections {
		if part, need := u.reportSection(c, as, section); part.Served {
			need.Section = section.ID()
			list = append(list, need)
		}
	}
	return list
}

// reportSet publishes the status of a ListenerSet that references a managed Gateway.
func (u *Units) reportSet(c *incremental.Cell, n key.Name) none {
	o, e, there := store.See[*gatewayv1.ListenerSet](u.entries, c, n.Object(object.ListenerSet))
	if !there {
		return none{}
	}
	to, named := gateway.GatewayOf(o)
	if !named {
		return none{}
	}
	gw := u.gateway.Get(c, to)
	if !gw.Ours {
		return none{}
	}
	as := u.parent.Get(c, to)
	known := report.Set{Generation: o.Generation, Held: e.Held || gw.Held, Allowed: gw.Sets[n] || e.Held, Parent: gw.Rejected, Unusable: as.Unusable}
	s := report.Status{Key: n.Object(object.ListenerSet), Generation: e.Generation, UID: e.UID}
	for _, section := range as.Of[key.Parent{Kind: object.ListenerSet, Name: n}] {
		part, need := u.reportSection(c, as, section)
		known.Sections = append(known.Sections, part)
		if part.Served {
			s.Live = append(s.Live, need)
		}
	}
	if known.Accepted() {
		u.joined.Put(c, to, n, none{})
	}
	s.Value = known.Status()
	u.say(c, s)
	return none{}
}

// reportSection returns the state of a listener and the resources that proxies need to serve it.
func (u *Units) reportSection(c *incremental.Cell, as parent, s gateway.Section) (report.Section, report.Requirement) {
	known := report.Section{
		Section: s, Rejected: s.Rejected, Refs: s.BadKinds,
		Attached: u.routes.Attached.Len(c, key.Section{Parent: s.Parent(), Section: s.Name}),
	}
	if !as.Served || !s.Accepted() {
		return known, report.Requirement{}
	}
	l := u.listener.Get(c, s.Table.Port)
	known.Rejected, known.Unmapped = l.Rejected[s.ID()], !l.bound() && l.Rejected[s.ID()].IsZero()
	known.Refs = l.Refs[s.ID()].And(s.BadKinds)
	need := report.Requirement{Section: s.Name}
	if l.bound() {
		need.Scope, need.Port = l.Places[0].Scope, l.Places[0].Port
	}
	bound, star := u.bound.Get(c, s.Table.Port), u.tables.Star(c, s.Table)
	for _, ch := range l.Chains {
		if ch.Table != s.Table {
			continue
		}
		known.Served = len(bound) > 0 && len(star) > 0
		for _, n := range ch.Secrets {
			need.Resources = append(need.Resources, names(u.credentials.Secret(c, n).Resource)...)
		}
	}
	need.Resources = sorted(slices.Concat(need.Resources, bound, star))
	return known, need
}

// reportMeshConfig publishes the status of a MeshConfig. It counts as applied once every affected
// scope has its runtime layer.
func (u *Units) reportMeshConfig(c *incremental.Cell, n key.Name) none {
	o, e, there := store.See[*configv1.MeshConfig](u.entries, c, n.Object(object.MeshConfig))
	refused := e.RefusedAt > 0
	if !there && !refused || n.Name != configv1.MeshConfigName {
		return none{}
	}
	s := report.Status{Key: n.Object(object.MeshConfig), Generation: e.Generation, UID: e.UID}
	if effective := u.layers.Effective(c, n.Namespace); refused {
		s.Value, s.Refused = report.Refused(o, e.Generation, effective, e.Refused)
	} else {
		s.Value = report.MeshConfig(o, o.Generation, effective)
	}
	for _, in := range u.layers.ScopesOf(c, n.Namespace) {
		if layer := u.layers.Get(c, in); len(layer) > 0 {
			s.Live = append(s.Live, report.Requirement{Scope: in, Resources: layer})
		}
	}
	u.say(c, s)
	return none{}
}

func (u *Units) reportRoute(c *incremental.Cell, k object.Key) none {
	if s, managed := u.routes.Status(c, k, u.tables); managed {
		u.say(c, s)
	}
	return none{}
}
