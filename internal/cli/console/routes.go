package console

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"

	"aether.io/aether/internal/cli/top"
	"aether.io/aether/internal/diagnose/trace"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/slice"
	"aether.io/aether/internal/routing/hostname"
)

// route is the configuration of a route or an Ingress.
type route struct {
	object.Key
	Hostnames, Backends []string

	state    badge     // applies if the route has no problem
	problems []Problem // includes the errors of the policies and certificates that break the route
	text     string    // the words that a search finds, in lower case
}

func (in inventory) listRoutes() []*route {
	byKey := map[object.Key]*route{}
	add := func(k object.Key) {
		if byKey[k] == nil && isRoute(k.Kind) {
			byKey[k] = &route{Key: k, state: in.stateOf(k, badge{good, "Serving"}), problems: slices.Clip(in.problems[k])}
		}
	}
	for k := range in.statuses() {
		add(k)
	}
	for k := range in.problems {
		add(k)
	}
	if o := in.objects; o != nil {
		for _, spec := range o.routes {
			add(spec.Key)
			r := byKey[spec.Key]
			r.Hostnames = slices.Clip(spec.Hostnames)
			for _, b := range spec.Backends {
				r.Backends = append(r.Backends, strings.TrimPrefix(b.String(), r.Namespace+"/"))
			}
			broken := slices.Concat(o.blocked[r.Key], o.expired[r.Key])
			slices.SortFunc(broken, object.Key.Compare)
			for _, k := range slices.Compact(broken) {
				r.problems = append(r.problems, slice.Filter(in.problems[k], isError)...)
			}
		}
		o.inheritHostnames(byKey)
		in.addListenerProblems(byKey)
	}
	for _, r := range byKey {
		words := slices.Concat([]string{r.Key.String()}, r.Hostnames, r.Backends)
		for _, p := range r.problems {
			words = append(words, string(p.Code))
		}
		r.text = strings.ToLower(strings.Join(words, " "))
	}
	return slices.SortedFunc(maps.Values(byKey), func(a, b *route) int { return compareNames(a.Key, b.Key) })
}

// inheritHostnames adds the hostnames that routes get from their listeners.
func (o *objectIndex) inheritHostnames(routes map[object.Key]*route) {
	inherits := func(r trace.RouteSpec) bool {
		return len(r.Hostnames) == 0 || slices.ContainsFunc(r.Hostnames, hostname.IsWildcard)
	}
	if !slices.ContainsFunc(o.routes, inherits) {
		return
	}
	for _, l := range o.listeners() {
		for _, h := range l.Hosts {
			if r := routes[h.Route]; h.Host != hostname.Any && !slices.Contains(r.Hostnames, h.Host) {
				r.Hostnames = append(r.Hostnames, h.Host)
			}
		}
	}
}

// hasWildcardFor reports whether a wildcard hostname of the route covers a host.
func (r *route) hasWildcardFor(host string) bool {
	return slices.ContainsFunc(r.Hostnames, func(name string) bool { return strings.HasPrefix(name, "*.") && hostname.Covers(name, host) })
}

// routeRow is a route with its traffic.
type routeRow struct {
	*route
	State    badge
	Problems []Problem
	Traffic  []top.RequestRow // one for each Gateway, and one for the mesh; the busiest first
}

func (r *route) with(traffic *trafficHistory) routeRow {
	row := routeRow{route: r, State: r.state, Problems: r.problems, Traffic: traffic.byRoute[r.Key]}
	if failing := traffic.problems[r.Key]; len(failing) > 0 {
		row.Problems = withTraffic(r.problems, failing)
	}
	switch {
	case r.state.Tone != good:
	case hasRequests(r.Kind):
		row.State = traffic.stateOf(row.Traffic)
	default: // Proxies do not count the connections of a route.
		row.State = accepted()
	}
	row.State = worst(row.Problems, row.State)
	return row
}

// Rate returns the requests per second at all parents.
func (r routeRow) Rate() (sum float64) {
	for _, row := range r.Traffic {
		sum += row.RequestsPerSecond
	}
	return sum
}

// Total returns the traffic at all parents, or nil if there is none.
func (r routeRow) Total() *top.RequestRow { return sum(r.Traffic) }

// routeRows returns some routes. Those with a problem come first.
func (in inventory) routeRows(traffic *trafficHistory, keep func(routeRow) bool) []routeRow {
	var errors, warnings, others []routeRow
	for _, r := range in.routes {
		switch row := r.with(traffic); {
		case !keep(row):
		case row.State.Tone == bad:
			errors = append(errors, row)
		case row.State.Tone == warning:
			warnings = append(warnings, row)
		default:
			others = append(others, row)
		}
	}
	return slices.Concat(errors, warnings, others)
}

type routesPage struct {
	listing
	Rows []routeRow
}

func (c *Console) routesView(ctx context.Context, p *page) routesPage {
	p.Title = "Routes"
	c.traffic.want()
	in := c.readInventory(ctx, p, "routes", "hostnames and backends")
	v := routesPage{listing: newListing(p, len(in.routes))}
	rows := in.routeRows(c.readTraffic(ctx, p), func(r routeRow) bool {
		text := r.text
		if i := slices.IndexFunc(v.words, r.hasWildcardFor); i >= 0 {
			text += " " + v.words[i]
		}
		return v.selects(text, r.Problems) && (v.Show != "busiest" || len(r.Traffic) > 0)
	})
	if v.Show == "busiest" {
		slices.SortStableFunc(rows, func(a, b routeRow) int { return cmp.Compare(b.Rate(), a.Rate()) })
	}
	v.Rows, v.Pager = paginate(p, "routes", rows)
	return v
}
