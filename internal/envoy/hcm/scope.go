package hcm

import (
	valuev3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/common/set_filter_state/v3"
	hcmv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/network/http_connection_manager/v3"
	statev3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/network/set_filter_state/v3"

	"aether.io/aether/internal/envoy/wire"
)

const (
	// scopesName is the name of the scoped_routes configuration. It is identical on all listeners, so
	// Envoy subscribes to the scopes once and stores one copy.
	scopesName = "aether"

	// ScopeHeader carries the scope key from the early header mutation to route lookup. A value sent
	// by the client is overwritten, and the header is removed before forwarding.
	ScopeHeader = "x-aether-scope"

	// FallbackFilter is the name of the Lua filter that retries a failed scope lookup. Every scope
	// disables the filters with this name, so they run only for requests that matched no route.
	FallbackFilter = "aether.miss"

	// AnyHost is the host part of the scope key when one scope holds all hosts of a table.
	AnyHost = "*"

	// OtherHosts is the host part of the fallback scope's key in per-host mode. It is not a valid
	// hostname. It differs from AnyHost, so that a connection that still expects the other mode finds no scope.
	OtherHosts = "*others"

	// layoutKey is the filter state that [LayoutFilter] sets.
	layoutKey = "aether.layout"

	// authority is the Envoy format string for the request's host.
	authority = "%REQ(:AUTHORITY)%"
)

// ScopeKey returns the scope key for a table and host. The key is also the scope's resource name.
func ScopeKey(table, host string) string { return table + "|" + host }

// firstKey returns the format string of the scope key that a request tries first.
func (c Config) firstKey() string {
	switch {
	case c.FollowsLayout:
		return ScopeKey(c.Table, "%FILTER_STATE("+layoutKey+":PLAIN)%"+authority)
	case c.PerHost:
		return ScopeKey(c.Table, authority)
	}
	return ScopeKey(c.Table, AnyHost)
}

// LayoutFilter returns the network filter that tells a connection which scope to try first, for
// [Config.FollowsLayout]. The wrong mode only costs each request a second lookup.
func LayoutFilter(perHost bool) *statev3.Config {
	if perHost {
		return &statev3.Config{}
	}
	// keyEnd cuts off the host that follows.
	return &statev3.Config{OnNewConnection: []*valuev3.FilterStateValue{wire.FilterState(layoutKey, "envoy.string", AnyHost+keyEnd)}}
}

// scopedRoutes returns the scope lookup configuration, which is the same for all filter chains and
// both scope modes. The key is truncated at the first separator, if there is one. Gateways use keyEnd,
// which removes the port. An IPv6 literal is truncated too, and falls back to OtherHosts. Table names and
// hostnames never contain keyEnd.
func scopedRoutes(separator string) *hcmv3.ScopedRoutes {
	extractor := &hcmv3.ScopedRoutes_ScopeKeyBuilder_FragmentBuilder_HeaderValueExtractor{
		Name:             ScopeHeader,
		ElementSeparator: separator,
		ExtractType:      &hcmv3.ScopedRoutes_ScopeKeyBuilder_FragmentBuilder_HeaderValueExtractor_Index{Index: 0},
	}
	return &hcmv3.ScopedRoutes{
		Name: scopesName,
		ScopeKeyBuilder: &hcmv3.ScopedRoutes_ScopeKeyBuilder{
			Fragments: []*hcmv3.ScopedRoutes_ScopeKeyBuilder_FragmentBuilder{{
				Type: &hcmv3.ScopedRoutes_ScopeKeyBuilder_FragmentBuilder_HeaderValueExtractor_{HeaderValueExtractor: extractor},
			}},
		},
		RdsConfigSource: wire.ADS(0), // required but unused, because routes are inline
		ConfigSpecifier: &hcmv3.ScopedRoutes_ScopedRds{ScopedRds: &hcmv3.ScopedRds{ScopedRdsConfigSource: wire.ADS(0)}},
	}
}
