package envoy

import (
	"fmt"
	"strings"

	routev3 "github.com/envoyproxy/go-control-plane/envoy/config/route/v3"
	"google.golang.org/protobuf/types/known/anypb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"aether.io/aether/internal/envoy/check"
	"aether.io/aether/internal/envoy/hcm"
	"aether.io/aether/internal/envoy/route"
	"aether.io/aether/internal/envoy/stage"
	"aether.io/aether/internal/envoy/wire"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/resource"
)

// Scope is an Envoy route scope that holds the routes for one host of a route table. If Host is "*",
// it holds all virtual hosts of the table that have no scope of their own.
type Scope struct {
	Table            string
	Host             string // exact host in lower case, or "*"
	PerHost          bool   // the table is in scope-per-host mode
	VirtualHosts     []VirtualHost
	MisdirectedHosts []string // hosts served by other tables on the same port, which get 421; requires Host "*"
	// Merged selects how hosts reach their fallback within the scope. By default, each host gets a copy
	// of its fallback's routes. If Merged is set, the host's routes move to the fallback's virtual host,
	// with a condition on the host. That needs no copies, but requests are compared with more routes.
	Merged bool
	// RetryBuffer is the size in bytes of the largest request body that Envoy keeps for a retry. Zero
	// selects the buffer limit of the client's connection or stream.
	RetryBuffer uint64
	Origin      []object.Key
}

// anyHost is the Host of the catch-all scope. That scope holds all hosts or, in per-host mode, the
// hosts without a scope of their own.
const anyHost = hcm.AnyHost

// name returns the scope's resource name. It is also the scope key, so unique names guarantee unique
// keys.
func (s Scope) name() string {
	if s.PerHost && s.Host == anyHost {
		return hcm.ScopeKey(s.Table, hcm.OtherHosts)
	}
	return hcm.ScopeKey(s.Table, s.Host)
}

// Validate returns an *InvalidError if Envoy would reject the scope. If a route is invalid, the error
// includes the route's name.
func (s Scope) Validate() error { return withOrigin(s.Origin, s.check()) }

func (s Scope) check() error {
	field := "scope " + s.name()
	if err := check.Table(s.Table); err != nil {
		return within(field+": table", err)
	}
	if s.Host != anyHost && (!s.PerHost || strings.HasPrefix(s.Host, "*")) {
		return invalid(field+": host", "must be * or, in scope-per-host mode, an exact host")
	}
	if s.Host != anyHost && (len(s.VirtualHosts) != 1 || s.VirtualHosts[0].Host != s.Host) {
		return invalid(field+": virtual hosts", "must contain exactly one virtual host, for the scope's host")
	}
	if s.Host != anyHost && s.Merged {
		return invalid(field+": merged", "allowed only in the scope for host *")
	}
	if s.Host != anyHost && len(s.MisdirectedHosts) > 0 {
		return invalid(field+": misdirected hosts", "allowed only in the scope for host *")
	}
	hosts := make([]string, 0, len(s.VirtualHosts)+len(s.MisdirectedHosts))
	for _, v := range s.VirtualHosts {
		hosts = append(hosts, v.Host)
		if err := v.check(); err != nil {
			return within(field, err)
		}
	}
	for _, host := range s.MisdirectedHosts {
		hosts = append(hosts, host)
		if err := check.Host(host); err != nil {
			return within(fmt.Sprintf("%s: misdirected host %q", field, host), err)
		}
	}
	if host, ok := check.Duplicate(hosts); ok {
		return invalid(field+": virtual hosts", "%s is listed more than once", host)
	}
	return within(field, s.checkFallbacks())
}

// Resource encodes the scope with its routes inline. The resource is named "<table>|<host>", or
// "<table>|*others" for the fallback scope in per-host mode.
func (s Scope) Resource() (*resource.Resource, error) {
	if err := s.Validate(); err != nil {
		return nil, err
	}
	filters, err := s.filterConfig()
	if err != nil {
		return nil, err
	}
	config := &routev3.RouteConfiguration{
		Name:                     s.name(),
		IgnorePortInHostMatching: true,
		RequestHeadersToRemove:   []string{hcm.ScopeHeader, hcm.PolicyHeader, hcm.ClientAddressHeader, hcm.ForceTraceHeader},
		ResponseHeadersToRemove:  []string{hcm.FailHealthHeader},
		// A cluster may arrive after its route or be omitted as invalid. That should cause 503s on the
		// one route, not a rejection of the whole scope.
		ValidateClusters:     wrapperspb.Bool(false),
		TypedPerFilterConfig: filters,
	}
	if config.VirtualHosts, err = s.virtualHosts(); err != nil {
		return nil, withOrigin(s.Origin, within("scope "+s.name(), err))
	}
	if len(s.MisdirectedHosts) > 0 {
		elsewhere, err := s.misdirected()
		if err != nil {
			return nil, withOrigin(s.Origin, within("scope "+s.name(), err))
		}
		config.VirtualHosts = append(config.VirtualHosts, elsewhere)
	}
	return encode(s.name(), &routev3.ScopedRouteConfiguration{
		Name:               s.name(),
		RouteConfiguration: config,
		Key: &routev3.ScopedRouteConfiguration_Key{Fragments: []*routev3.ScopedRouteConfiguration_Key_Fragment{{
			Type: &routev3.ScopedRouteConfiguration_Key_Fragment_StringKey{StringKey: s.name()},
		}}},
	}, s.Origin)
}

// filterConfig returns the per-filter configuration of the whole scope.
func (s Scope) filterConfig() (map[string]*anypb.Any, error) {
	chains := stage.Set{Table: s.Table}
	for _, v := range s.VirtualHosts {
		for i := range v.Routes {
			chains.Add(v.Routes[i].Chains, v.Host)
			for _, h := range v.Routes[i].Headers {
				chains.Rerouted = chains.Rerouted || hcm.ChangedBySampling(h.Name)
			}
		}
	}
	config, err := chains.Encode()
	if err != nil {
		return nil, err
	}
	// The fallback filter must run only for requests that matched no route.
	config[hcm.FallbackFilter], err = wire.Pack(&routev3.FilterConfig{Disabled: true})
	return config, err
}

// misdirectedHost is the host part in the name of the virtual host that returns 421. It cannot collide with
// a valid hostname.
const misdirectedHost = "*elsewhere"

// misdirected returns one virtual host that responds with 421 for all hosts of other tables. Using
// only one keeps the configuration small, because each of the n tables on a port lists the hosts of
// the other n-1.
func (s Scope) misdirected() (*routev3.VirtualHost, error) {
	m := &routev3.VirtualHost{Name: hcm.ScopeKey(s.Table, misdirectedHost)}
	for _, host := range s.MisdirectedHosts {
		m.Domains = append(m.Domains, domains(host)...)
	}
	m.Routes = []*routev3.Route{catchAllRoute(m.GetName(), 421)}
	var p wire.Packer
	hcm.Reconnect(&p, m.GetRoutes()[0])
	return m, p.Err()
}

// catchAllRoute returns a route that responds to every request with status.
func catchAllRoute(host string, status uint32) *routev3.Route {
	return &routev3.Route{
		Name:   fmt.Sprintf("%s|%d", host, status),
		Match:  &routev3.RouteMatch{PathSpecifier: &routev3.RouteMatch_Prefix{Prefix: ""}},
		Action: route.Respond(status),
	}
}
