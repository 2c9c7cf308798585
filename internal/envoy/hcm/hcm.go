// Package hcm builds HTTP connection managers with their scope lookup, access logs and tracing: [Config]
// for a route table of a Gateway, and [Pod] for a pod in the mesh. Routes are delivered separately, in
// Envoy route scopes (SRDS) whose keys this package defines.
package hcm

import (
	"cmp"
	"fmt"

	corev3 "github.com/envoyproxy/go-control-plane/envoy/config/core/v3"
	listenerv3 "github.com/envoyproxy/go-control-plane/envoy/config/listener/v3"
	compositev3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/http/composite/v3"
	corsv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/http/cors/v3"
	chainv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/http/filter_chain/v3"
	routerv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/http/router/v3"
	sessionv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/http/stateful_session/v3"
	hcmv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/network/http_connection_manager/v3"
	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"aether.io/aether/internal/envoy/stage"
	"aether.io/aether/internal/envoy/wire"
)

const (
	// ClientAddressHeader is a header that Envoy adds alongside X-Forwarded-For. Every scope removes
	// it before forwarding.
	ClientAddressHeader = "x-envoy-external-address"

	// PolicyHeader holds the [stage.Revision] of a request's connection manager. Those of version 0.1.0 have no
	// stages, and do not set it. A client cannot forge the header there, because they remove all headers
	// with its prefix. Every scope removes it before forwarding.
	PolicyHeader = envoyHeaders + "aether-policy"

	// CORSFilter is the name of the filter that adds CORS response headers. Routes configure it
	// individually.
	CORSFilter = "envoy.filters.http.cors"

	// SessionFilter is the name of the filter for session persistence. Routes configure it individually.
	SessionFilter = "aether.session"

	managerFilter = "envoy.filters.network.http_connection_manager"
)

// Config describes the connection manager of one route table.
type Config struct {
	Table       string // required; letters, digits and "-._/"
	PerHost     bool   // try the scope of the request's host first, instead of <table>|*
	AccessLog   string // path of the JSON Lines access log; empty disables the file logger
	Collector   bool   // export access logs and traces to wire.CollectorCluster
	TrustedHops uint32 // number of proxies in front whose X-Forwarded-* headers are trusted
	Port        uint32 // port that clients connect to; 0 if unknown
	Direct      bool   // use the peer's address as the client address, ignoring any PROXY header
	Untrusted   bool   // the peer is not one of Settings.Proxies
	QUIC        bool   // serve HTTP/3 instead of HTTP/1 and HTTP/2
	AltSvc      bool   // advertise HTTP/3

	FollowsLayout bool // a preceding [LayoutFilter] decides instead of PerHost

	Certificates Certificates
	Settings
}

// Filter returns the connection manager as a network filter.
func (c Config) Filter() (*listenerv3.Filter, error) {
	manager, err := c.connectionManager()
	if err == nil {
		err = cmp.Or(c.configureClientAddress(manager), c.configureHTTP3(manager))
	}
	if err != nil {
		return nil, fmt.Errorf("connection manager of %s: %w", c.Table, err)
	}
	config, err := wire.Pack(manager)
	if err != nil {
		return nil, err
	}
	return &listenerv3.Filter{
		Name:       managerFilter,
		ConfigType: &listenerv3.Filter_TypedConfig{TypedConfig: config},
	}, nil
}

// connectionManager builds the connection manager. Its settings follow Envoy's edge proxy guide,
// except where a comment explains otherwise.
func (c Config) connectionManager() (*hcmv3.HttpConnectionManager, error) {
	mutation, err := c.earlyMutation()
	if err != nil {
		return nil, err
	}
	filters, err := c.httpFilters()
	if err != nil {
		return nil, err
	}
	telemetry := c.telemetry()
	logs, err := telemetry.accessLogs()
	if err != nil {
		return nil, err
	}
	tracing, err := telemetry.tracing(nil)
	if err != nil {
		return nil, err
	}
	var p wire.Packer
	http1 := c.http1Options(&p)
	replies := gatewayReplies()
	replies.Mappers = append(replies.Mappers, c.nginxReplies(&p)...)
	return &hcmv3.HttpConnectionManager{
		CodecType:                     hcmv3.HttpConnectionManager_AUTO,
		StatPrefix:                    statPrefix(c.Table),
		RouteSpecifier:                &hcmv3.HttpConnectionManager_ScopedRoutes{ScopedRoutes: scopedRoutes(keyEnd)},
		EarlyHeaderMutationExtensions: []*corev3.TypedExtensionConfig{mutation},
		HttpFilters:                   filters,
		AccessLog:                     logs,
		Tracing:                       tracing,

		UseRemoteAddress:             wrapperspb.Bool(true),
		SkipXffAppend:                true, // earlyMutation already appended the peer
		InternalAddressConfig:        noInternalAddresses(),
		ForwardProtoConfig:           c.forwardProto(),
		NormalizePath:                wrapperspb.Bool(true),
		MergeSlashes:                 c.MergeSlashes,
		PathWithEscapedSlashesAction: hcmv3.HttpConnectionManager_KEEP_UNCHANGED,
		ServerHeaderTransformation:   hcmv3.HttpConnectionManager_PASS_THROUGH,

		StreamIdleTimeout:         wire.Timeout(c.StreamIdleTimeout),
		StreamFlushTimeout:        durationpb.New(streamFlushTimeout),
		DelayedCloseTimeout:       afterFlush(),
		RequestHeadersTimeout:     durationpb.New(requestHeadersTimeout),
		MaxRequestHeadersKb:       c.MaxHeaders.KiB(),
		CommonHttpProtocolOptions: c.commonOptions(),
		HttpProtocolOptions:       http1,
		Http2ProtocolOptions:      c.http2Options(),
		UpgradeConfigs:            c.upgradeConfigs(),
		LocalReplyConfig:          replies,
	}, p.Err()
}

// noInternalAddresses makes Envoy treat all clients as external, so that it never marks a request as
// internal to backends. A private address does not make a client trustworthy. An empty list would mean
// all private ranges, so the list holds one address that no connection can come from.
func noInternalAddresses() *hcmv3.HttpConnectionManager_InternalAddressConfig {
	return &hcmv3.HttpConnectionManager_InternalAddressConfig{CidrRanges: []*corev3.CidrRange{
		{AddressPrefix: "255.255.255.255", PrefixLen: wrapperspb.UInt32(32)},
	}}
}

// httpFilters returns the HTTP filter chain. A request without a route must pass every filter,
// so each must be harmless for routes that do not configure it. A filter that only routes enable could be
// bypassed, because the fallback script selects the route after Envoy has built the request's filter chain.
func (c Config) httpFilters() ([]*hcmv3.HttpFilter, error) {
	var p wire.Packer
	var filters []*hcmv3.HttpFilter
	use := func(name string, m wire.Message) { filters = append(filters, httpFilter(&p, name, m)) }
	use(rareFilter, &compositev3.Composite{Matcher: c.rareResponses(&p)})
	use(guardFilter, guard(&p))
	if hosts := c.Certificates.hostGuard(&p); hosts != nil {
		use(hostFilter, hosts)
	}
	if c.AnyUpgrade {
		use(FallbackFilter, c.restoreUpgrade(&p))
	}
	filters = append(filters, fallbackFilters(&p)...)
	use(trailerFilter, c.trailers())
	if c.Collector {
		sample, err := c.sample()
		p.Check(err)
		use(sampleFilter, sample)
	}
	filters = append(filters, optional(&p, httpFilter(&p, CORSFilter, &corsv3.Cors{}), saveTarget(&p))...)
	policies, err := stage.Filter()
	p.Check(err)
	use(stage.FilterName, policies)
	lone := httpFilter(&p, stage.LoneFilterName, stage.LoneFilter())
	last := []*hcmv3.HttpFilter{lone, httpFilter(&p, SessionFilter, &sessionv3.StatefulSession{})}
	if !c.Certificates.Plain {
		last = append(last, reconnect(&p))
	}
	filters = append(filters, optional(&p, last...)...)
	retry, err := retryIdempotent()
	p.Check(err)
	use(retryFilter, retry)
	use("envoy.filters.http.router", &routerv3.Router{SuppressEnvoyHeaders: true})
	return filters, p.Err()
}

// optional returns filters that Envoy creates only for the routes that configure them. Copies
// serve the requests that matched no route. Their wrapper is named FallbackFilter, so that scopes need no
// further entry to disable it.
func optional(p *wire.Packer, filters ...*hcmv3.HttpFilter) []*hcmv3.HttpFilter {
	copies := &chainv3.FilterChain{}
	for _, f := range filters {
		f.Disabled = true
		copies.Filters = append(copies.Filters, &corev3.TypedExtensionConfig{Name: f.GetName(), TypedConfig: f.GetTypedConfig()})
	}
	return append(filters, httpFilter(p, FallbackFilter, &chainv3.FilterChainConfig{DefaultFilterChain: copies}))
}
