package envoy

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	routev3 "github.com/envoyproxy/go-control-plane/envoy/config/route/v3"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"aether.io/aether/internal/envoy/check"
	"aether.io/aether/internal/envoy/hcm"
	"aether.io/aether/internal/envoy/route"
)

// VirtualHost holds the routes of one host in match order.
type VirtualHost struct {
	Port   uint32 // Gateway listener port, used for redirects; 0 means the scheme's default
	Secure bool   // whether the listener uses HTTPS, used for redirects

	Host   string // exact, "*.x" or "*"; lower case
	Routes []Route
	// Fallback receives the requests that match no route. It is the closest wildcard in the scope that
	// covers Host. In the scope of an exact host it is "*", and stands for the table's scope "*". If it
	// is empty, the requests get 404.
	Fallback string
}

func (v VirtualHost) check() error {
	if err := check.Host(v.Host); err != nil {
		return within(fmt.Sprintf("host %q", v.Host), err)
	}
	names := make([]string, 0, len(v.Routes))
	for _, r := range v.Routes {
		names = append(names, r.Name)
		if err := r.Validate(); err != nil {
			return err
		}
	}
	if name, ok := check.Duplicate(names); ok {
		return invalid("host "+v.Host, "route %s is listed more than once", name)
	}
	return nil
}

// checkFallbacks verifies that each fallback exists and is broader than its host, so there are no cycles.
func (s Scope) checkFallbacks() error {
	known := map[string]bool{anyHost: s.Host != anyHost}
	for _, v := range s.VirtualHosts {
		known[v.Host] = true
	}
	for _, v := range s.VirtualHosts {
		suffix, wildcard := strings.CutPrefix(v.Fallback, "*")
		broader := wildcard && v.Fallback != v.Host && strings.HasSuffix(v.Host, suffix)
		if v.Fallback != "" && (!broader || !known[v.Fallback]) {
			return invalid("host "+v.Host, "fallback %q is not a broader wildcard in the scope", v.Fallback)
		}
	}
	return nil
}

// virtualHosts encodes the scope's hosts. Envoy tries only one virtual host for a request, so the
// routes of a host and of its fallbacks must end up in the same one (ADR 0037).
func (s Scope) virtualHosts() ([]*routev3.VirtualHost, error) {
	combine := s.copyFallbacks
	if s.Merged {
		combine = s.mergeIntoFallbacks
	}
	routes, err := combine()
	if err != nil {
		return nil, err
	}
	var list []*routev3.VirtualHost
	for _, v := range s.VirtualHosts {
		own, exists := routes[v.Host]
		if !exists {
			continue
		}
		name := hcm.ScopeKey(s.Table, v.Host)
		// Without a final route, the fallback filter looks the request up in the table's scope "*".
		if s.Host == anyHost || v.Fallback == "" && !endsWithCatchAll(own) {
			own = append(own, catchAllRoute(name, 404))
		}
		host := &routev3.VirtualHost{Name: name, Domains: domains(v.Host), Routes: own}
		if s.RetryBuffer > 0 {
			host.RequestBodyBufferLimit = wrapperspb.UInt64(s.RetryBuffer)
		}
		list = append(list, host)
	}
	return list, nil
}

// endsWithCatchAll reports whether the last route matches every request, so that a further one would only cost
// memory. Envoy itself answers 404 if a request's path does not start with a slash.
func endsWithCatchAll(routes []*routev3.Route) bool {
	everything := &routev3.RouteMatch{PathSpecifier: &routev3.RouteMatch_Prefix{Prefix: "/"}}
	return len(routes) > 0 && proto.Equal(routes[len(routes)-1].GetMatch(), everything)
}

// copyFallbacks returns the routes of each host, followed by those of its fallbacks.
func (s Scope) copyFallbacks() (map[string][]*routev3.Route, error) {
	routes := make(map[string][]*routev3.Route, len(s.VirtualHosts))
	for _, v := range slices.Backward(s.narrowestFirst()) {
		own, err := v.encodeRoutes()
		if err != nil {
			return nil, err
		}
		routes[v.Host] = append(own, routes[v.Fallback]...)
	}
	return routes, nil
}

// mergeIntoFallbacks returns the routes of each host without a fallback, preceded by the routes of the
// hosts that fall back to it.
func (s Scope) mergeIntoFallbacks() (map[string][]*routev3.Route, error) {
	routes := map[string][]*routev3.Route{}
	for _, v := range s.narrowestFirst() {
		var conditions []HeaderMatch
		if v.Fallback != "" {
			conditions = append(conditions, authorityMatch(v.Host))
		}
		own, err := v.encodeRoutes(conditions...)
		if err != nil {
			return nil, err
		}
		routes[v.Host] = append(routes[v.Host], own...)
		if v.Fallback != "" {
			routes[v.Fallback] = append(routes[v.Fallback], routes[v.Host]...)
			delete(routes, v.Host)
		}
	}
	return routes, nil
}

// narrowestFirst returns the virtual hosts in an order in which each precedes its fallback.
func (s Scope) narrowestFirst() []VirtualHost {
	literal := func(v VirtualHost) int { return len(strings.TrimPrefix(v.Host, "*")) }
	return slices.SortedStableFunc(slices.Values(s.VirtualHosts), func(a, b VirtualHost) int {
		return cmp.Compare(literal(b), literal(a))
	})
}

// encodeRoutes encodes the host's own routes, adding the conditions to each.
func (v VirtualHost) encodeRoutes(conditions ...HeaderMatch) ([]*routev3.Route, error) {
	routes := route.RequirePolicyFilter(v.Host, v.Routes, conditions)
	for _, r := range route.WithGuards(v.Host, v.Routes) {
		r.Headers = append(slices.Clip(r.Headers), conditions...)
		list, err := r.Encode(route.Host{Name: v.Host, Port: v.Port, Secure: v.Secure})
		if err != nil {
			return nil, err
		}
		routes = append(routes, list...)
	}
	return routes, nil
}

// domains returns the host with and without a trailing dot. The connection manager could strip the dot
// instead, but that would change the Host header that backends receive.
func domains(host string) []string {
	if host == anyHost {
		return []string{host}
	}
	return []string{host, host + "."}
}

// authorityMatch matches the same requests as a virtual host with the host's [domains].
func authorityMatch(host string) HeaderMatch {
	pattern := strings.Replace(regexp.QuoteMeta(host), `\*`, `.+`, 1)
	return HeaderMatch{Name: ":authority", Value: `(?i)` + pattern + `\.?(?::[^:\]]*)?`, Regex: true}
}
