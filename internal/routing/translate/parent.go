package translate

import (
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/gateway"
	"aether.io/aether/internal/routing/hostname"
	"aether.io/aether/internal/routing/incremental"
	"aether.io/aether/internal/routing/key"
	"aether.io/aether/internal/routing/route"
	"aether.io/aether/internal/routing/store"
)

// computeSet returns the Gateway that a ListenerSet references. Unless the ListenerSet is quarantined,
// it also indexes it under that Gateway.
func (u *Units) computeSet(c *incremental.Cell, n key.Name) key.Name {
	o, e, there := store.See[*gatewayv1.ListenerSet](u.entries, c, n.Object(object.ListenerSet))
	if !there {
		return key.Name{}
	}
	to, named := gateway.GatewayOf(o)
	if !named {
		return key.Name{}
	}
	if !e.Held {
		u.sets.Put(c, to, n, o)
	}
	return to
}

func (u *Units) computeOffer(c *incremental.Cell, k key.Parent) route.Parent {
	gw := k.Name
	if k.Kind == object.ListenerSet {
		if gw = u.set.Get(c, k.Name); gw == (key.Name{}) {
			return route.Parent{}
		}
	}
	as := u.parent.Get(c, gw)
	return route.Parent{Ours: as.Ours, Served: as.Served, Scopes: as.Scopes, Gateway: gw, Sections: as.Of[k]}
}

// pattern is the hostname of a listener on a port.
type pattern struct {
	Port key.Port
	Host string
}

// holder returns the ID of the most specific listener that matches host, or "".
func (u *Units) holder(c *incremental.Cell, port key.Port, host string) string {
	for _, p := range hostname.Patterns(host) {
		for id := range u.patterns.All(c, pattern{port, p}) { // at most one, because duplicate listeners are rejected
			return id
		}
	}
	return ""
}
