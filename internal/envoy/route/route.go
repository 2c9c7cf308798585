package route

import (
	"fmt"
	"slices"

	corev3 "github.com/envoyproxy/go-control-plane/envoy/config/core/v3"
	routev3 "github.com/envoyproxy/go-control-plane/envoy/config/route/v3"
	typev3 "github.com/envoyproxy/go-control-plane/envoy/type/v3"

	"aether.io/aether/internal/envoy/hcm"
	"aether.io/aether/internal/envoy/wire"
	"aether.io/aether/internal/model/routename"
)

// Encode returns the Envoy routes that implement r in a virtual host. Usually there is one. Extra
// routes handle captures, CORS preflights, disallowed origins, existing sessions, and backends that differ in more
// than their header changes.
func (r Route) Encode(vhost Host) ([]*routev3.Route, error) {
	list, err := r.encodeCaptures(vhost)
	if err != nil {
		return nil, err
	}
	shares := r.appendShares(make([]share, 0, 1))
	if r.Session != nil {
		shares = r.sessionShares(vhost)
	}
	for _, s := range shares {
		list = append(list, s.preflights()...)
		routes, err := s.requestRoutes(vhost)
		if err == nil {
			err = s.applyPolicies(routes, vhost)
		}
		if err != nil {
			return nil, fmt.Errorf("route %s: %w", s.Name, err)
		}
		list = append(list, routes...)
	}
	return list, nil
}

// share is a route that handles a fraction of the matching requests: those whose random value falls in
// a range. Envoy uses the same per-request value to choose a weighted cluster and to sample mirrors.
type share struct {
	Route
	from, below uint32 // the range [from, below) out of a million; earlier shares take the lower values
	pin         string // if set, the share takes only the sessions with this [Backend.Pin]
}

// appendShares appends the route, or one share per backend if weighted clusters cannot express it. That is the
// case if a backend has its own redirect, rewrite, mirror or CORS filter. It is also the case if an
// invalid backend must return 500 while a missing cluster returns 503. The upper bounds are
// cumulative, because Envoy compares them all with the same random value. Weights are accurate to one
// millionth.
func (r Route) appendShares(list []share) []share {
	if !r.needsRoutePerBackend() {
		return append(list, share{Route: r, below: Million})
	}
	var total, sum uint64
	for _, b := range r.Backends {
		total += uint64(b.Weight)
	}
	for i, b := range r.Backends {
		if b.Weight > 0 {
			from := uint32(sum * Million / total)
			sum += uint64(b.Weight)
			list = append(list, share{Route: r.forBackend(i), from: from, below: uint32(sum * Million / total)})
		}
	}
	return list
}

// needsRoutePerBackend reports whether each backend needs its own route. If no backend is usable, a single route
// returns the error for all of them.
func (r Route) needsRoutePerBackend() bool {
	return slices.ContainsFunc(r.Backends, Backend.serves) &&
		slices.ContainsFunc(r.Backends, func(b Backend) bool { return b.Weight > 0 && (b.Cluster == "" || b.needsOwnRoute()) })
}

// needsOwnRoute reports whether f includes a filter that Envoy cannot apply to a weighted cluster.
func (f Filters) needsOwnRoute() bool {
	return f.Redirect != nil || f.Rewrite != (Rewrite{}) || len(f.Mirrors) > 0 || f.CORS != nil
}

// forBackend returns a route for backend i alone, combining the route's filters with the backend's.
func (r Route) forBackend(i int) Route {
	b := r.Backends[i]
	r.Name += routename.Backend(i)
	if b.Cluster == "" {
		r.Backends = nil
		return r
	}
	if b.Rewrite.Host != "" {
		r.Rewrite.Host = b.Rewrite.Host
	}
	if b.Rewrite.Path.Kind != KeepPath {
		r.Rewrite.Path = b.Rewrite.Path
	}
	r.Mirrors = slices.Concat(r.Mirrors, b.Mirrors)
	if b.CORS != nil {
		r.CORS = b.CORS
	}
	r.Redirect = b.Redirect
	r.Backends = []Backend{{Cluster: b.Cluster, Weight: b.Weight, Filters: Filters{Request: b.Request, Response: b.Response}}}
	if r.Redirect != nil {
		r.Response = r.Response.then(b.Response)
		r.Backends = nil
	}
	return r
}

// match returns the share's match conditions plus the given header matchers. It omits the method,
// which callers pass as a header matcher.
func (s share) match(extra ...*routev3.HeaderMatcher) *routev3.RouteMatch {
	m := &routev3.RouteMatch{Headers: slices.Clone(extra)}
	s.Path.encode(m)
	for _, h := range s.Headers {
		m.Headers = append(m.Headers, h.encode())
	}
	for _, q := range s.Query {
		m.QueryParameters = append(m.QueryParameters, &routev3.QueryParameterMatcher{
			Name: q.Name,
			QueryParameterMatchSpecifier: &routev3.QueryParameterMatcher_StringMatch{
				StringMatch: wire.String(q.Value, q.Regex),
			},
		})
	}
	if s.pin != "" {
		s.Session.matchPin(m, s.pin)
	}
	if s.below < Million {
		m.RuntimeFraction = &corev3.RuntimeFractionalPercent{DefaultValue: perMillion(s.below)}
	}
	return m
}

func perMillion(n uint32) *typev3.FractionalPercent {
	return &typev3.FractionalPercent{Numerator: n, Denominator: typev3.FractionalPercent_MILLION}
}

// requestRoutes returns the routes for all requests other than CORS preflights.
func (s share) requestRoutes(vhost Host) ([]*routev3.Route, error) {
	var method []*routev3.HeaderMatcher
	if s.Method != "" {
		method = append(method, matchHeader(":method", wire.String(s.Method, false)))
	}
	if action := s.forward(); action != nil {
		m := &routev3.Route{Name: s.Name, Match: s.match(method...), Action: &routev3.Route_Route{Route: action}}
		if !s.hasBackendHeaderChanges() {
			s.applyHeaderChanges(m)
		}
		var packer wire.Packer
		s.Retry.apply(&packer, m, s.GRPC)
		packer.Check(s.applyCORS(m))
		s.applySession(&packer, m, vhost)
		if s.Rewrite != (Rewrite{}) {
			hcm.SaveTarget(&packer, m)
		}
		return []*routev3.Route{m}, packer.Err()
	}
	var list []*routev3.Route
	local := []*routev3.Route{{Name: s.Name, Match: s.match(method...), Action: Respond(s.noBackendStatus())}}
	if s.Redirect != nil {
		local = s.redirects(vhost, method)
	} else if s.Direct != nil {
		err := s.Direct.encode(local[0])
		if err != nil {
			return nil, err
		}
		s.Response = s.Direct.headers().then(s.Response)
	}
	for _, m := range local {
		s.applyHeaderChanges(m)
		list = append(list, s.applyLocalCORS(m)...)
	}
	return list, nil
}

// Respond returns a direct response with the given status and no body.
func Respond(status uint32) *routev3.Route_DirectResponse {
	return &routev3.Route_DirectResponse{DirectResponse: &routev3.DirectResponseAction{Status: status}}
}

// noBackendStatus returns the HTTP status for requests that have no valid backend.
func (r Route) noBackendStatus() uint32 {
	switch {
	case r.NotFound:
		return 404
	case r.GRPC, r.Unavailable:
		return 503
	}
	return 500
}
