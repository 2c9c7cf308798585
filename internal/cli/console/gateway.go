package console

import (
	"cmp"
	"context"
	"slices"

	"aether.io/aether/internal/cli/top"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/slice"
	"aether.io/aether/internal/process/inspect"
	"aether.io/aether/internal/routing/key"
)

type gatewayPage struct {
	Name     string
	Gateway  *gateway // nil if it is not known
	Loading  bool
	Problems []*problemGroup

	PortOffset   uint32
	Listeners    excerpt[listener]
	Certificates excerpt[*certificate]
	Routes       []routeRow
	Pager        pager
	Policies     excerpt[policy]
	Conditions   []condition

	Measured  bool
	NoRoute   *top.RequestRow // nil if every request has matched a route
	Unmatched []unmatched
}

// unmatched is a host and path that no route matches.
type unmatched struct {
	top.UnmatchedRow
	Trace string
}

func (c *Console) gatewayView(ctx context.Context, p *page) gatewayPage {
	v := gatewayPage{Name: p.query.Get("name")}
	p.Title, p.Section = cmp.Or(v.Name, "Gateway"), "gateways"
	c.traffic.want()
	in := c.readInventory(ctx, p, "Gateways", "listeners, certificates and routes")
	v.Loading = p.Loading
	k, _ := object.ParseKey(v.Name) // no Gateway has the zero key
	if !in.gatewayKeys().Has(k) {
		p.notFound()
		return v
	}
	traffic, name := c.readTraffic(ctx, p), key.NameOf(k).String()
	g := in.gateway(k, traffic)
	v.Gateway = &g
	isOwn := func(p Problem) bool { return p.Traffic == "" || p.Object == v.Name } // The table of routes shows the others.
	v.Problems = group(slice.Filter(g.Problems, isOwn), shownProblems)
	v.Conditions = slice.Filter(conditionsOf(in.statuses()[k]), func(c condition) bool { return c.Parent == "" || c.Tone != good })
	v.Policies = excerptOf(slice.Filter(in.policies(), func(o policy) bool { return slices.Contains(o.Targets, k) }))
	if in.objects != nil {
		v.addListeners(in)
	}
	v.Routes, v.Pager = paginate(p, "gateway", in.routeRows(traffic, func(r routeRow) bool { return g.Routes.Has(r.Key) }))
	for i, r := range v.Routes {
		v.Routes[i].Traffic = slice.Filter(r.Traffic, func(row top.RequestRow) bool { return row.Gateway == name })
	}
	v.Measured = traffic.isMeasured()
	v.NoRoute = sum(slice.Filter(traffic.byGateway[name], func(row top.RequestRow) bool { return row.Route == "" }))
	for _, r := range traffic.Unmatched {
		if r.Gateway == name {
			request := inspect.Request{Flow: inspect.Flow{Gateway: name}, Authority: r.Authority, Path: r.Path}
			v.Unmatched = append(v.Unmatched, unmatched{r, in.objects.requestTraceLink(request)})
		}
	}
	slices.SortFunc(v.Unmatched, func(a, b unmatched) int { return cmp.Compare(a.Authority+a.Path, b.Authority+b.Path) }) // Rows must not move with each rate.
	return v
}

// addListeners adds the listeners and the certificates. Those with a problem come first.
func (v *gatewayPage) addListeners(in inventory) {
	v.PortOffset = in.objects.Translation.Config.PortOffset
	var listeners []listener
	for _, l := range v.Gateway.Listeners {
		listeners = append(listeners, in.listener(l))
	}
	slices.SortStableFunc(listeners, func(a, b listener) int { return problemsFirst(a.State, b.State) })
	v.Listeners = excerptOf(listeners)

	certificates := certificatesOf(v.Gateway.Listeners)
	slices.SortStableFunc(certificates, func(a, b *certificate) int {
		return problemsFirst(worst(in.problems[a.Secret], badge{}), worst(in.problems[b.Secret], badge{}))
	})
	v.Certificates = excerptOf(certificates)
	for _, c := range v.Certificates.Rows {
		c.read(in.objects, in.problems[c.Secret])
	}
}
