package routing

import (
	"aether.io/aether/internal/envoy"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/model/scope"
	"aether.io/aether/internal/routing/translate"
)

// Try returns a route scope as it would be with exactly the given objects quarantined, or nil if it
// would not exist. The result is a probe that receives no requests (see [envoy.ProbeCopy]). The call does
// not affect later deltas.
func (g *Graph) Try(s scope.Scope, of resource.Name, quarantined map[object.Key]object.Object) *resource.Resource {
	before := g.quarantined
	g.quarantine(quarantined)
	// A policy that fails closed would remove the backends and filters of its routes, and hide their faults.
	var omitted []object.Key
	for k, older := range g.quarantined {
		if kind, _ := Describe(k.Kind); kind.FailClosed || older == nil && len(kind.Essential) > 0 {
			omitted = append(omitted, k)
			g.translator.Delete(k)
		}
	}
	g.translator.Recompute()
	r := g.translator.Resource(translate.Resource{Scope: s, Of: of})
	g.quarantine(before)
	for _, k := range omitted {
		g.updateEntry(k)
	}
	g.translator.Recompute()
	if r == nil {
		return nil
	}
	probe, err := envoy.ProbeCopy(r)
	if err != nil { // not a route scope; no other resource combines several routes
		return nil
	}
	return probe
}
