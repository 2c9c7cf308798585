package route

import (
	"cmp"

	routev3 "github.com/envoyproxy/go-control-plane/envoy/config/route/v3"

	"aether.io/aether/internal/envoy/footprint"
	"aether.io/aether/internal/envoy/stage"
)

// Footprint estimates the bytes of Envoy memory that r uses in one virtual host, assuming the most
// expensive kind of host. r must be valid.
func (r Route) Footprint() int64 {
	// Most routes only forward, and encoding them here would be a tenth of their translation time.
	if r.OnlyForwards() && r.Backends[0].serves() {
		var m routev3.RouteMatch
		r.Path.encode(&m)
		if literal := cmp.Or(m.GetPrefix(), m.GetPathSeparatedPrefix(), m.GetPath()); literal != "" {
			return footprint.Forward(r.Name, literal, r.Backends[0].Cluster)
		}
	}
	return r.encodedFootprint()
}

func (r Route) encodedFootprint() int64 {
	r.Chains = stage.Charged(r.Chains)
	list, err := r.Encode(Host{Name: wildcard})
	if err != nil { // a route that cannot be encoded is never sent to Envoy
		return 0
	}
	var n int64
	if guard, needed := r.guard(); needed {
		n = guard.Footprint()
	}
	for _, m := range list {
		n += footprint.Route(m)
	}
	return n
}
