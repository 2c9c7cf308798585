package table

import (
	"slices"

	"aether.io/aether/internal/envoy"
	"aether.io/aether/internal/envoy/route"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/hostname"
	"aether.io/aether/internal/routing/httprule"
	"aether.io/aether/internal/routing/incremental"
	"aether.io/aether/internal/routing/key"
)

// Lookup holds the matches that Envoy tries for a host.
type Lookup struct {
	Entries     []Entry // in the order in which Envoy tries them
	Misdirected bool    // the host belongs to another table on the port, so requests get 421
}

// Entry is a match in a virtual host. For a guard (see [route.WithGuards]), only Route and Host are set.
type Entry struct {
	httprule.Match
	Origin object.Key
	Host   route.Host
}

// Lookup returns the matches of the virtual host that receives an exact host, followed by those of its
// fallbacks. The result is the same for every layout of the route scopes.
func (t *Tables) Lookup(c *incremental.Node, k key.Table, name string) Lookup {
	patterns, set := hostname.Patterns(name), t.covering(c, k, name)
	misdirected := t.MisdirectedHosts.All(c, k)[struct{}{}]
	for _, p := range patterns {
		if set[p].Name != "" {
			var out Lookup
			for ; p != ""; p = set.fallback(p) {
				out.Entries = append(out.Entries, t.entries(c, k, set[p].model(k))...)
			}
			return out
		}
		if slices.Contains(misdirected, p) {
			return Lookup{Misdirected: true}
		}
	}
	return Lookup{}
}

// entries pairs each route of a virtual host with the match that it comes from.
func (t *Tables) entries(c *incremental.Node, k key.Table, v envoy.VirtualHost) []Entry {
	byName := map[string]Entry{}
	for _, from := range t.Routes.All(c, key.Host{Table: k, Host: v.Host}) {
		for i := range from.Matches {
			m := from.Matches[i].Unpack()
			byName[m.Name] = Entry{Match: m, Origin: from.Origin}
		}
	}
	routes := route.WithGuards(v.Host, v.Routes)
	list := make([]Entry, len(routes))
	for i, r := range routes {
		list[i] = byName[r.Name]
		list[i].Route, list[i].Host = r, route.Host{Name: v.Host, Port: v.Port, Secure: v.Secure}
	}
	return list
}
