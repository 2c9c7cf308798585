package translate

import (
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/backendtls"
	"aether.io/aether/internal/routing/incremental"
	"aether.io/aether/internal/routing/key"
	"aether.io/aether/internal/routing/policy"
	"aether.io/aether/internal/routing/report"
	"aether.io/aether/internal/routing/route"
	"aether.io/aether/internal/routing/store"
)

// indexUse indexes a use by its Service, once for all routes that share it.
func (tr *translator) indexUse(c *incremental.Node, k route.Use) none {
	tr.users.Put(c, k.Service.Service, k, none{})
	return none{}
}

// gatewaysUsing returns the Gateways that send requests to a Service, or to its named port.
func (tr *translator) gatewaysUsing(c *incremental.Node, t backendtls.Target) []key.Name {
	var out []key.Name
	for use := range tr.users.All(c, t.Service) {
		if t.Port == "" || tr.clusters.Port(c, use.Service).Name == t.Port {
			out = append(out, use.Gateway)
		}
	}
	return out
}

// reportPolicies publishes the status of every policy of a kind that has an ancestor.
func (tr *translator) reportPolicies(kind object.Kind, evaluate func(*incremental.Node, object.Object) policy.Result) {
	tr.entries.RootByKey(kind, incremental.NewCollection(&tr.graph, func(c *incremental.Node, k object.Key) none {
		o, entry, exists := store.Lookup[object.Object](tr.entries, c, k)
		if !exists {
			return none{}
		}
		result := evaluate(c, o)
		if len(result.Gateways)+len(result.Services)+len(result.Unattached) == 0 {
			return none{}
		}
		s := report.Status{Key: k, Generation: entry.Generation, UID: entry.UID, Value: tr.ancestors.Status(c, k, result)}
		for _, v := range result.Verdicts() {
			s.Causes = append(s.Causes, report.PolicyCauses(v.Rejected, v.Refs, v.Endpoints)...)
		}
		for _, gap := range result.Gaps {
			s.Causes = append(s.Causes, report.Cause{Path: gap.Field, Type: report.NoEffect, Problem: gap})
		}
		tr.putStatus(c, s)
		return none{}
	}))
}
