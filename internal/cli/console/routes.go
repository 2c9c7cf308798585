package console

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"
	"sync"

	"aether.io/aether/internal/cli/top"
	"aether.io/aether/internal/model/object"
)

// route is a route or an Ingress.
type route struct {
	object.Key
	State               badge
	Hostnames, Backends []string
	Problems            []Problem

	text string // the words that a search finds, in lower case
}

// routeList merges the controller's statuses with the objects, once for each change of either.
type routeList struct {
	mu        sync.Mutex // guards the fields below
	documents *documentIndex
	objects   *objectIndex
	routes    []*route // the worst state first, then by namespace and name
}

// get returns the routes. Either argument may be nil.
func (l *routeList) get(s *statusIndex, o *objectIndex) []*route {
	var documents *documentIndex
	if s != nil {
		documents = s.documentIndex
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if documents != l.documents || o != l.objects {
		l.documents, l.objects, l.routes = documents, o, listRoutes(s, o)
	}
	return l.routes
}

func listRoutes(s *statusIndex, o *objectIndex) []*route {
	byKey := map[object.Key]*route{}
	at := func(k object.Key) *route {
		if byKey[k] == nil {
			byKey[k] = &route{Key: k, State: badge{neutral, "Unknown"}}
			if s != nil {
				byKey[k].State.Text = "Not served"
			}
		}
		return byKey[k]
	}
	if s != nil {
		for k := range s.parts {
			if isRoute(k.Kind) {
				at(k).State = badge{good, "Serving"}
			}
		}
	}
	if o != nil {
		for _, spec := range o.routes {
			r := at(spec.Key)
			r.Hostnames = spec.Hostnames
			for _, b := range spec.Backends {
				r.Backends = append(r.Backends, strings.TrimPrefix(b.String(), r.Namespace+"/"))
			}
		}
	}
	for k, problems := range problemsByRoute(s, o) {
		r := at(k)
		r.Problems, r.State = problems, group(problems, 0)[0].Badge()
	}
	for _, r := range byKey {
		words := slices.Concat([]string{r.Key.String()}, r.Hostnames, r.Backends)
		for _, p := range r.Problems {
			words = append(words, string(p.Code))
		}
		r.text = strings.ToLower(strings.Join(words, " "))
	}
	return slices.SortedFunc(maps.Values(byKey), func(a, b *route) int {
		return cmp.Or(min(len(b.Problems), 1)*b.State.Tone.rank()-min(len(a.Problems), 1)*a.State.Tone.rank(),
			cmp.Compare(a.Namespace, b.Namespace), cmp.Compare(a.Name, b.Name), cmp.Compare(a.Kind, b.Kind))
	})
}

// problemsByRoute returns the problems of each route, and the errors of the policies that block it.
func problemsByRoute(s *statusIndex, o *objectIndex) map[object.Key][]Problem {
	routes, others := map[object.Key][]Problem{}, map[object.Key][]Problem{}
	for _, p := range objectProblems(s, o) {
		if k, _ := object.ParseKey(p.Object); isRoute(k.Kind) {
			routes[k] = append(routes[k], p)
		} else if !p.Warning {
			others[k] = append(others[k], p)
		}
	}
	if o != nil {
		for k, policies := range o.blocked {
			for _, policy := range policies {
				if isRoute(k.Kind) && len(others[policy]) > 0 {
					routes[k] = append(routes[k], others[policy]...)
				}
			}
		}
	}
	return routes
}

type routesPage struct {
	Search, Show string
	Rows         []routeRow
	Pager        pager
	Total        int // without the search
}

type routeRow struct {
	*route
	Traffic []top.RequestRow // one for each Gateway, and one for the mesh; the busiest first
}

// Rate returns the requests per second at all parents.
func (r routeRow) Rate() (sum float64) {
	for _, row := range r.Traffic {
		sum += row.RequestsPerSecond
	}
	return sum
}

// Total sums up the traffic, or returns nil if there is none. Percentiles cannot be summed, so it has those of the
// busiest parent.
func (r routeRow) Total() *top.RequestRow {
	if len(r.Traffic) == 0 {
		return nil
	}
	total := top.RequestRow{RequestsPerSecond: r.Rate(), P50: r.Traffic[0].P50, P99: r.Traffic[0].P99}
	for _, row := range r.Traffic {
		total.Requests, total.Failures = total.Requests+row.Requests, total.Failures+row.Failures
	}
	total.SuccessRate = 1 - float64(total.Failures)/float64(total.Requests)
	return &total
}

// byRoute returns the traffic of each route.
func (h *trafficHistory) byRoute() map[object.Key][]top.RequestRow {
	rows := map[object.Key][]top.RequestRow{}
	for _, row := range h.Routes {
		if k, err := object.ParseKey(row.RouteKind + "/" + row.Route); err == nil {
			rows[k] = append(rows[k], row)
		}
	}
	return rows
}

// readRoutes returns the routes and their sources, which may be nil.
func (c *Console) readRoutes(ctx context.Context, p *page, details string) ([]*route, *statusIndex, *objectIndex) {
	c.traffic.want()
	c.objects.want()
	s := read(ctx, p, c.status, "the status of routes")
	o := c.readObjects(ctx, p, details)
	return c.routes.get(s, o), s, o
}

func (c *Console) routesView(ctx context.Context, p *page) routesPage {
	p.Title = "Routes"
	all, _, _ := c.readRoutes(ctx, p, "hostnames and backends")
	v := routesPage{Search: p.query.Get("q"), Show: p.query.Get("show"), Total: len(all)}
	traffic, words := c.readTraffic(ctx, p).byRoute(), searchWords(v.Search)
	var rows []routeRow
	for _, r := range all {
		row := routeRow{r, traffic[r.Key]}
		if matches(r.text, words) && (v.Show != "problems" || len(r.Problems) > 0) && (v.Show != "busiest" || len(row.Traffic) > 0) {
			rows = append(rows, row)
		}
	}
	if v.Show == "busiest" {
		slices.SortStableFunc(rows, func(a, b routeRow) int { return cmp.Compare(b.Rate(), a.Rate()) })
	}
	v.Rows, v.Pager = paginate(p, "routes", rows)
	return v
}
