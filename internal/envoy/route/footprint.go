package route

import "aether.io/aether/internal/envoy/footprint"

// Footprint estimates the bytes of Envoy memory that r uses in one virtual host, assuming the most
// expensive kind of host. r must be valid.
func (r Route) Footprint() int64 {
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
