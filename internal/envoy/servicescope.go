package envoy

import (
	"cmp"
	"net/netip"

	routev3 "github.com/envoyproxy/go-control-plane/envoy/config/route/v3"
	matcherv3 "github.com/envoyproxy/go-control-plane/envoy/type/matcher/v3"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"aether.io/aether/internal/envoy/check"
	"aether.io/aether/internal/envoy/hcm"
	"aether.io/aether/internal/envoy/wire"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/resource"
)

// ServiceScope is the Envoy route scope for the mesh's requests to one cluster IP and port. It has one
// virtual host, because the address selects the routes and the Host header does not.
type ServiceScope struct {
	Address netip.AddrPort
	Cluster string // the Service port's own cluster; also names the virtual host
	// Callers holds the routes by calling namespace, in match order. Callers that no element covers reach
	// Cluster.
	Callers []CallerRoutes
	Origin  []object.Key
}

// CallerRoutes holds the routes for some callers of a Service port. Their other requests get 404.
type CallerRoutes struct {
	Namespace string // the callers' namespace; empty covers all callers, and is allowed only in the last element
	Routes    []Route
}

// Resource encodes the scope. Its name and key are [mesh.ScopeName].
func (s ServiceScope) Resource() (*resource.Resource, error) {
	name := mesh.ScopeName(s.Address)
	routes, err := s.routes()
	if err != nil {
		return nil, withOrigin(s.Origin, within("scope "+name, err))
	}
	config := hcm.MeshRoutes(name, hcm.KeepFamily(s.Address.Addr(), routes...)...)
	config.RequestHeadersToRemove = append(config.RequestHeadersToRemove, hcm.ForceTraceHeader)
	config.VirtualHosts[0].Name = s.Cluster
	config.VirtualHosts[0].RequestBodyBufferLimit = wrapperspb.UInt64(hcm.MeshRetryBuffer)
	return encode(name, &routev3.ScopedRouteConfiguration{Name: name, Key: stringKey(name), RouteConfiguration: config}, s.Origin)
}

func (s ServiceScope) routes() ([]*routev3.Route, error) {
	if !s.Address.IsValid() {
		return nil, invalid("address", "is not set")
	}
	if err := check.Name(s.Cluster); err != nil {
		return nil, within("cluster", err)
	}
	var list []*routev3.Route
	for i, callers := range s.Callers {
		own, err := s.callerRoutes(callers)
		if err != nil {
			return nil, err
		}
		list = append(list, own...)
		if callers.Namespace != "" {
			continue
		}
		if i < len(s.Callers)-1 {
			return nil, invalid("callers", "the routes for all callers must come last")
		}
		return list, nil
	}
	return append(list, hcm.DefaultRoute(s.Cluster), hcm.TunnelRoute(s.Cluster)), nil
}

// callerRoutes encodes the routes of some callers, followed by their 404. The condition on the namespace is
// added after encoding, so that it also covers the extra routes of redirects and CORS.
func (s ServiceScope) callerRoutes(callers CallerRoutes) ([]*routev3.Route, error) {
	host := VirtualHost{Host: anyHost, Port: uint32(s.Address.Port()), Routes: callers.Routes}
	if err := host.check(); err != nil {
		return nil, err
	}
	var list []*routev3.Route
	for _, r := range callers.Routes {
		host.Routes = []Route{r}
		encoded, err := host.encodeRoutes()
		if err != nil {
			return nil, err
		}
		for _, m := range encoded {
			for _, mirror := range m.GetRoute().GetRequestMirrorPolicies() {
				hcm.RelayMirror(mirror, r.GRPC)
			}
			if r.Retry != nil && m.GetRoute() != nil {
				hcm.RetryAllMarked(m)
			}
		}
		list = append(list, encoded...)
	}
	list = append(list, catchAllRoute(s.Cluster+"|"+cmp.Or(callers.Namespace, anyHost), 404))
	if callers.Namespace == "" {
		return list, nil
	}
	from := []*matcherv3.FilterStateMatcher{{
		Key:     mesh.SourceNamespaceKey,
		Matcher: &matcherv3.FilterStateMatcher_StringMatch{StringMatch: wire.String(callers.Namespace, false)},
	}}
	for _, m := range list {
		m.Match.FilterState = from
	}
	return list, nil
}
