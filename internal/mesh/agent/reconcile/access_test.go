package reconcile

import (
	"log/slog"
	"testing"
	"time"

	meshv1 "aether.io/aether/api/mesh/v1"
	"aether.io/aether/internal/model/mesh"
)

func TestOnlyAControllerThatKnowsRulesLiftsADefaultOfDeny(t *testing.T) {
	for name, c := range map[string]struct {
		next       *meshv1.Workload
		restricted bool
	}{
		"the label is removed":     {&meshv1.Workload{KnowsRules: true}, false},
		"the pod leaves the mesh":  {&meshv1.Workload{Exclusion: string(mesh.OptedOut)}, false},
		"a controller of 0.2.0":    {&meshv1.Workload{}, true},
		"the CRD is not available": {&meshv1.Workload{KnowsRules: true, PoliciesUnavailable: true}, true},
	} {
		r := &Reconciler{pods: map[string]*pod{}, c: Config{Log: slog.New(slog.DiscardHandler)}}
		p := r.pod("web", time.Now())
		r.setPolicies(p, &meshv1.Workload{KnowsRules: true, DefaultDeny: true}, mesh.Policies{Rules: &mesh.Rules{}})
		p.update(c.next)
		if r.setPolicies(p, c.next, mesh.Policies{}); p.Access.IsRestricted() != c.restricted || p.Strict != c.restricted {
			t.Errorf("%s: access %+v, strict %t", name, p.Access, p.Strict)
		}
	}
}

func TestAnAllowRuleThatAnOlderCRDHasPrunedAllowsNothing(t *testing.T) {
	r, p := &Reconciler{c: Config{Log: slog.New(slog.DiscardHandler)}}, &pod{}
	rule := mesh.Rule{Name: "p/rules[0]", Principals: []string{"spiffe://td/"}, NotPrincipals: []string{"spiffe://td/a"}}
	r.setPolicies(p, &meshv1.Workload{KnowsRules: true, KnowsExtensions: true}, mesh.Policies{Rules: &mesh.Rules{Allow: []mesh.Rule{rule}}})
	for _, current := range []bool{false, false, true} {
		r.setPolicies(p, &meshv1.Workload{KnowsRules: true, KnowsExtensions: current}, mesh.Policies{Rules: &mesh.Rules{Grants: rule.Grants()}})
		if allowed, _ := p.Access.Rules.Decide(mesh.Call{Identity: "spiffe://td/a", Port: 80}); allowed != current {
			t.Errorf("with a current controller: %t; the caller is allowed: %t", current, allowed)
		}
	}
}
