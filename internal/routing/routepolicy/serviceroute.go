package routepolicy

import (
	"cmp"
	"slices"

	"aether.io/aether/internal/envoy/route"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/condition"
	"aether.io/aether/internal/routing/httprule"
	"aether.io/aether/internal/routing/incremental"
	"aether.io/aether/internal/routing/key"
	"aether.io/aether/internal/routing/policy"
	"aether.io/aether/internal/routing/store"
)

// ReasonNeedsRetry marks the warning about retryNonIdempotent on a route in the mesh that has no retry.
const ReasonNeedsRetry = "NeedsRetry"

// ServiceRoute describes a target that is a route, or a rule of one, with Services as parents.
type ServiceRoute struct {
	Parents []key.Name // empty if the mesh is disabled
	// MeshOnly is set if the route has no other parents. It is the problem of a policy that needs a Gateway.
	MeshOnly condition.Problem
	Missing  condition.Problem // the targeted rule does not exist
	Retries  bool              // a targeted rule has a retry
}

// appliesOnService reports whether a policy counts for a route on a Service. Its other settings need a Gateway,
// and make it invalid for a route that has none.
func (s schema) appliesOnService(d declaration, meshOnly bool) bool {
	return s.onService != 0 && (!meshOnly || d.Fields == s.onService)
}

// ApplyOnService applies [Kind.ServiceRouteSetting] to the rules of a route on a Service. meshOnly means that all
// the route's parents are Services. It does not modify set.
func (p *Policies) ApplyOnService(c *incremental.Node, k object.Key, meshOnly bool, set httprule.Set) httprule.Set {
	if !p.targetRoute(c, k) {
		return set
	}
	set.Matches = slices.Clone(set.Matches)
	for _, kind := range p.config.Kinds {
		if kind.ServiceRouteSetting == "" {
			continue
		}
		r := resolver{Policies: p, node: c, at: Site{Route: k}, kind: kind, schema: p.schemas[kind.Kind]}
		for i := range set.Matches {
			m := &set.Matches[i]
			r.applyOnService(m, r.serviceCandidates(set.Section(m.Rule), meshOnly))
		}
	}
	return set
}

// applyOnService applies the first candidate to a match, and records that it overrides the others.
func (r resolver) applyOnService(m *httprule.Match, candidates []effective) {
	if len(candidates) == 0 {
		return
	}
	winner, how := candidates[0], replacedSetting
	if winner.Binding {
		how = boundSetting
	}
	for _, loser := range candidates[1:] {
		if loser.Policy != winner.Policy {
			r.record(how, winner, loser, r.schema.onService)
		}
	}
	m.Apply(winner.Action)
	m.Policies = append(slices.Clip(m.Policies), winner.AppliedPolicy)
	m.Footprint = m.Route.Footprint()
}

// serviceCandidates returns the policies of a rule that have the setting, in the order of [Policies.effective].
func (r resolver) serviceCandidates(rule string, meshOnly bool) []effective {
	var binding, others []effective
	merging := true
	for _, t := range slices.Compact([]policy.Target{{Object: r.at.Route, Section: rule}, {Object: r.at.Route}}) {
		here := r.attachedOnService(t, meshOnly)
		var bound []effective
		for _, e := range here {
			switch {
			case e.Fields&r.schema.onService == 0:
			case e.Binding:
				bound = append(bound, e)
			case merging:
				others = append(others, e)
			}
		}
		binding = slices.Concat(bound, binding)
		merging = len(here) == 0 || slices.ContainsFunc(here, func(e effective) bool { return e.Merge })
	}
	return slices.Concat(binding, others)
}

// attachedOnService returns the policies of a target, without the settings that need a Gateway.
func (r resolver) attachedOnService(t policy.Target, meshOnly bool) (list []effective) {
	for _, name := range r.attached.Get(r.node, kindTarget{r.kind.Kind, t}) {
		k := name.Object(r.kind.Kind)
		o, _, _ := store.Lookup[object.Object](r.config.Entries, r.node, k)
		d := r.schema.read(o)
		if !r.schema.appliesOnService(d, meshOnly) {
			continue
		}
		list = append(list, effective{
			AppliedPolicy: route.AppliedPolicy{Policy: k, Target: t.Object, Section: t.Section, Omitted: r.schema.names(d.Fields &^ r.schema.onService)},
			compiled:      compiled{declaration: d, Effect: Effect{Action: r.kind.ServiceRouteAction(o)}},
		})
	}
	return list
}

// evaluateOnServices adds the verdicts of the Services that the route at an index of spec.targetRefs has as parents.
func (p *Policies) evaluateOnServices(c *incremental.Node, out *policy.Result, k object.Key, index int, found ServiceRoute) {
	o, _, _ := store.Lookup[object.Object](p.config.Entries, c, k)
	kind, s := p.config.Kinds.Find(k.Kind), p.schemas[k.Kind]
	t, d, path := kind.ResolveTargets(o)[index], s.read(o), targetPath(index)
	meshOnly := !found.MeshOnly.IsZero()
	requested := d.Fields&s.onService != 0 && len(found.Parents) > 0
	if !requested || !s.appliesOnService(d, meshOnly) {
		problem := found.MeshOnly.At("%s", path)
		if requested {
			problem.Message += "; to apply in the mesh, it must have no setting but " + kind.ServiceRouteSetting
		}
		if meshOnly {
			out.Unattached = append(out.Unattached, policy.Unattached{Target: t, Problem: problem})
		}
		return
	}
	problem := cmp.Or(found.Missing, p.conflict(c, k, t)).At("%s", path)
	for _, parent := range found.Parents {
		service := policy.Target{Object: parent.Object(object.Service)}
		out.AddService(policy.ServiceVerdict{Target: service, Rejected: problem, RouteSetting: kind.ServiceRouteSetting})
	}
	unused := meshOnly && !found.Retries && kind.ServiceRouteAction(o).RetryNonIdempotent
	if unused && problem.IsZero() {
		gap := condition.Problemf(ReasonNeedsRetry, "retryNonIdempotent has no effect on %s, which has no retry; in the mesh, set retry in the rule of an HTTPRoute", t)
		out.Gaps = append(out.Gaps, gap.At("%s", path))
	}
}
