package route

import (
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/gateway"
	"aether.io/aether/internal/routing/httprule"
	"aether.io/aether/internal/routing/incremental"
	"aether.io/aether/internal/routing/key"
)

// Binding is the result of a parentRef that names a Gateway or one of its ListenerSets.
type Binding struct {
	gateway.Attachment
	Parent   key.Parent
	Rules    httprule.Set  // without policies
	Backends []key.Service // the clusters in use, with policies applied
}

// Bindings returns the results of a route's parentRefs for one Gateway, after conflicts and quota.
func (r *Routes) Bindings(c *incremental.Node, k object.Key, gw key.Name) []Binding {
	var list []Binding
	for _, b := range r.admitted.Get(c, k).Parents {
		if b.Gateway != gw {
			continue
		}
		out := Binding{Attachment: b.Attachment, Parent: b.Parent, Rules: b.rules().Set}
		for i := range b.Packed {
			out.Rules.Matches = append(out.Rules.Matches, b.Packed[i].Unpack())
		}
		for served := range b.byListener() {
			out.Backends = append(out.Backends, served.Backends...)
		}
		list = append(list, out)
	}
	return list
}
