package envoygateway

import (
	"slices"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/migrate"
	"aether.io/aether/internal/model/object"
)

type extensionSpec struct {
	attachment `json:",inline"`

	ExtProc       []extProc       `json:"extProc"`
	Wasm          []wasmModule    `json:"wasm"`
	DynamicModule []dynamicModule `json:"dynamicModule"`
	Lua           raw             `json:"lua" unsupported:"Aether runs no Lua scripts"`
}

// placeExtension converts an EnvoyExtensionPolicy for one site. An extension that it cannot convert makes the site deny
// all requests, because its code may be an access check.
func (c *converter) placeExtension(e effective, at site) {
	if !e.valid {
		e.Unsupported("spec", "an extension may check access, so its targets deny all requests; if it checks none, remove it from the input")
		deny(e, at)
		return
	}
	e.Fallback(migrate.DenyRequests(at.Namespace, at.ref()))
	in := specOf[extensionSpec](e)
	b := &authBuilder{effective: e, c: c, at: at, kind: object.InspectionPolicy}
	out := configv1.InspectionPolicySpec{TargetRefs: []targetRef{at.ref()}}
	out.Processor = b.convertProcessors(in.ExtProc)
	out.Firewall = b.convertCoraza(in.Wasm, in.DynamicModule)
	if e.merges && at.section != "" {
		b.fail("spec.mergeType", "a rule would inherit from its route instead of its Gateway; list its extensions without mergeType")
	}
	if !e.merges && at.Kind != object.Gateway && c.hasExtension(func(other effective) bool { return !other.valid }) {
		e.Differs("spec", "cannot exempt its targets from the denial that replaces a less specific policy")
	}
	if !b.failed && (out.Processor != nil || out.Firewall != nil) {
		e.Add(object.InspectionPolicy, e.nameAt(at), &configv1.InspectionPolicy{Spec: out})
	}
}

// hasExtension reports whether an attached EnvoyExtensionPolicy meets a condition.
func (c *converter) hasExtension(matches func(effective) bool) bool {
	return slices.ContainsFunc(c.extensions.targets, func(t target) bool { return matches(effective{source: c.extensions.byTarget[t]}) })
}
