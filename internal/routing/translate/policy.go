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
func (u *Units) indexUse(c *incremental.Cell, k route.Use) none {
	u.users.Put(c, k.Service.Service, k, none{})
	return none{}
}

// gatewaysUsing returns the Gateways that send requests to a Service, or to its named port.
func (u *Units) gatewaysUsing(c *incremental.Cell, t backendtls.Target) []key.Name {
	var out []key.Name
	for use := range u.users.All(c, t.Service) {
		if t.Port == "" || u.clusters.Port(c, use.Service).Name == t.Port {
			out = append(out, use.Gateway)
		}
	}
	return out
}

// reportPolicies publishes the status of every policy of a kind that affects a managed Gateway.
func (u *Units) reportPolicies(kind object.Kind, evaluate func(*incremental.Cell, object.Object) policy.Result) {
	u.entries.RootByKey(kind, incremental.NewFormula(&u.sheet, func(c *incremental.Cell, k object.Key) none {
		o, entry, exists := store.See[object.Object](u.entries, c, k)
		if !exists {
			return none{}
		}
		if result := evaluate(c, o); len(result.Gateways) > 0 {
			u.say(c, report.Status{Key: k, Generation: entry.Generation, UID: entry.UID, Value: u.ancestors.Status(c, k, result)})
		}
		return none{}
	}))
}
