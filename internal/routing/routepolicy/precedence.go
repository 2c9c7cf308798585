package routepolicy

import (
	"fmt"
	"slices"

	"aether.io/aether/internal/envoy/route"
	"aether.io/aether/internal/routing/incremental"
	"aether.io/aether/internal/routing/policy"
)

// effective is a policy, without the settings that do not apply to a rule.
type effective struct {
	route.AppliedPolicy
	compiled
	omitted fieldSet
	// layer orders the policies of a cumulative kind. All checks of a layer run before those of the next.
	layer  int
	inline *Inline // nil for a policy that is an object
}

// applied returns the settings that apply.
func (e effective) applied() fieldSet { return e.Fields &^ e.omitted }

// resolver finds the policies of one kind for one rule (ADR 0060).
type resolver struct {
	*Policies
	node   *incremental.Node
	at     Site
	kind   Kind
	schema schema
	own    []effective // the route's inline policy of the kind, if any
}

// effective returns the policies of a rule. For each kind, the binding policies come first, from the least
// specific, and then the others, from the most specific.
func (p *Policies) effective(c *incremental.Node, at Site, k planKey) []effective {
	targets := at.Targets(k.rule)
	var inline []Inline
	switch {
	case at.Inline != nil:
		inline, targets = at.Inline(k.rule), at.Targets("")
	case !p.targetRoute(c, at.Route): // each lookup of a target is a node in the graph
		targets = slices.DeleteFunc(targets, func(t policy.Target) bool { return t.Object == at.Route })
	}
	var list []effective
	for _, kind := range p.config.Kinds {
		r := resolver{Policies: p, node: c, at: at, kind: kind, schema: p.schemas[kind.Kind]}
		r.own = r.compileInline(inline)
		for _, e := range r.bind(r.inherit(targets)) {
			if k.answersFirst {
				e.omitted |= r.afterAnswer(e)
			}
			if e = r.narrow(e, k.toHTTPS); e.usable() || e.FailClosed {
				list = append(list, e)
			}
		}
	}
	return list
}

// candidates returns the policies of a target. It passes over an unusable policy, unless it fails closed.
func (r resolver) candidates(t policy.Target) (list []effective) {
	if r.at.Inline != nil && t.Object == r.at.Route {
		return r.own
	}
	if r.at.Inline != nil && !r.targetParent.Get(r.node, t.Object) { // one dependency serves all kinds and sections
		return nil
	}
	for _, name := range r.attached.Get(r.node, kindTarget{r.kind.Kind, t}) {
		k := name.Object(r.kind.Kind)
		if of := r.compiled.Get(r.node, usage{Policy: k, Gateway: r.at.Gateway}); of.usable() || of.FailClosed {
			list = append(list, effective{AppliedPolicy: route.AppliedPolicy{Policy: k, Target: t.Object, Section: t.Section}, compiled: of})
		}
	}
	return list
}

// inherit returns the binding policies of the targets, and the other policies that are not replaced entirely.
func (r resolver) inherit(targets []policy.Target) (binding, others []effective) {
	var specific []effective // the policies of more specific targets, up to the first target that does not merge
	merging, replaced := true, false
	for _, t := range targets {
		here, bound := r.candidates(t), 0
		for _, e := range here {
			same := func(o effective) bool { return o.Policy == e.Policy }
			switch {
			case e.Binding:
				binding = slices.Insert(slices.DeleteFunc(binding, same), bound, e)
				bound++
			case slices.ContainsFunc(others, same):
			case !merging:
				rest := e.Fields &^ r.override(e, specific, replacedSetting)
				r.record(droppedSetting, specific[len(specific)-1], e, rest)
				replaced = true
			default:
				// The settings of an invalid policy are unknown, so nothing can be said to replace them.
				if e.omitted = r.override(e, specific, replacedSetting); e.omitted == 0 || e.applied() != 0 || !e.usable() {
					others = append(others, e)
				}
			}
		}
		if merging && len(here) > 0 {
			specific = append(specific, here...)
			merging = slices.ContainsFunc(here, func(e effective) bool { return e.Merge })
		}
	}
	if len(others) == 1 && others[0].Fields == 0 && !others[0].Merge && !replaced {
		for _, b := range binding {
			r.record(vainExemption, b, others[0], b.Fields)
		}
	}
	return binding, others
}

// bind puts the binding policies in force. Checks add up, and any other setting has only one value.
func (r resolver) bind(binding, others []effective) (list []effective) {
	for i, e := range slices.Concat(binding, others) {
		stronger := binding[:min(i, len(binding))]
		if r.kind.Cumulative {
			e.layer = len(stronger)
		} else {
			e = r.yield(e, stronger)
		}
		list = append(list, e)
	}
	return list
}

// yield omits the settings of a policy that binding policies have. It makes the policy unusable if one is required.
func (r resolver) yield(e effective, binding []effective) effective {
	lost := r.override(e, binding, boundSetting)
	e.omitted |= lost
	for _, name := range e.Required {
		if slices.Contains(r.schema.names(lost), name) {
			why := fmt.Sprintf("can have only one %s, and a binding policy sets it", name)
			e.Effect = Effect{Invalid: r.rejectRoute(r.node, r.at, e.Policy, why, "remove spec."+name)}
		}
	}
	return e
}

// override returns and records the remaining settings of a policy that one of the winners also has.
func (r resolver) override(e effective, winners []effective, how outcome) (lost fieldSet) {
	for _, w := range winners {
		both := e.applied() & r.schema.covered(w.Fields) &^ lost
		r.record(how, w, e, both)
		lost |= both
	}
	return lost
}

// narrow compiles a policy without its omitted settings, and completes its description.
func (r resolver) narrow(e effective, toHTTPS bool) effective {
	if toHTTPS && r.kind.FailClosed && e.Target != r.at.Route && e.usable() {
		e.RedirectsFirst = e.applied()&^r.schema.beforeRedirect != 0
		e.omitted |= e.Fields &^ r.schema.beforeRedirect
		if e.Alternatives && e.RedirectsFirst { // any client may have credentials after the redirect
			e.omitted = e.Fields
		}
	}
	switch {
	case e.omitted == 0 || !e.usable():
	case e.applied() == 0:
		e.compiled = compiled{declaration: e.declaration}
	case e.inline != nil:
		e.compiled = r.translateInline(*e.inline, e.omitted)
	default:
		e.compiled = r.partial.Get(r.node, part{usage{Policy: e.Policy, Gateway: r.at.Gateway}, e.omitted})
	}
	e.Omitted, e.Denies, e.Restricts = r.schema.names(e.omitted), !e.usable(), r.kind.restricts(e.Effect)
	e.Paths = e.Endpoints
	e.Hides = e.Denies || e.Action.Direct != nil && e.Action.Direct.Status >= 400
	return e
}
