package hcm

import (
	"slices"

	mutationv3 "github.com/envoyproxy/go-control-plane/envoy/config/common/mutation_rules/v3"
	corev3 "github.com/envoyproxy/go-control-plane/envoy/config/core/v3"
	listenerv3 "github.com/envoyproxy/go-control-plane/envoy/config/listener/v3"
	compositev3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/http/composite/v3"
	corsv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/http/cors/v3"
	headersv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/http/header_mutation/v3"
	rbacv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/http/rbac/v3"
	routerv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/http/router/v3"
	hcmv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/network/http_connection_manager/v3"
	earlyv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/http/early_header_mutation/header_mutation/v3"
	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"aether.io/aether/internal/envoy/wire"
	"aether.io/aether/internal/model/mesh"
)

const (
	// ApplicationCluster is the name of the cluster that delivers inbound mesh traffic to applications.
	ApplicationCluster = "aether-application"

	// MeshHeaders limits the headers of requests and responses in the mesh.
	MeshHeaders wire.HeaderLimit = 256
	// MeshHeaderCount limits their number.
	MeshHeaderCount = 1000

	// MeshRetryBuffer is the largest request body, in bytes, that the outbound side can send again. It
	// is the buffer limit of the client's connection or stream, so route scopes need no setting for it.
	MeshRetryBuffer = 1 << 20

	// LocalWindow is the flow control window of the other streams that stay on the node, in bytes.
	LocalWindow = 256 << 10

	meshStreams = 1 << 16 // per connection; the application's own limit applies first

	// unreachableHop is a position beyond the end of every X-Forwarded-For. Envoy then uses the connection's address,
	// and leaves that header unchanged. With 0, a client could claim an internal address there, and Envoy would obey
	// its control headers instead of removing them (ADR 0069).
	unreachableHop = 1 << 20

	forwardedProto = "x-forwarded-proto"
	// anyUpgrade stands in for the client's protocol while Envoy checks that the upgrade is allowed,
	// because the list of allowed protocols has no wildcard.
	anyUpgrade = "websocket"

	serviceScope = mesh.ScopePrefix + "%DOWNSTREAM_LOCAL_ADDRESS%"
)

// meshManager returns a connection manager without routes and filters. Unlike that of a gateway, it
// changes as little of a request as Envoy permits, and has no timeouts.
func meshManager(p *wire.Packer, statPrefix string) *hcmv3.HttpConnectionManager {
	never := durationpb.New(0)
	h1, h2 := MeshHTTP1(p), MeshHTTP2(LocalWindow)
	h1.AcceptHttp_10, h1.DefaultHostForHttp_10, h1.AllowCustomMethods = true, noHost, true
	h1.IgnoreHttp_11Upgrade = inAnyVersion(httpCarriers())
	h2.MaxConcurrentStreams = wrapperspb.UInt32(meshStreams)
	return &hcmv3.HttpConnectionManager{
		StatPrefix:                   statPrefix,
		InternalAddressConfig:        noInternalAddresses(),
		XffNumTrustedHops:            unreachableHop,
		GenerateRequestId:            wrapperspb.Bool(false),
		RequestIdExtension:           ignoreRequestID(p),
		PathWithEscapedSlashesAction: hcmv3.HttpConnectionManager_KEEP_UNCHANGED,
		ServerHeaderTransformation:   hcmv3.HttpConnectionManager_PASS_THROUGH,
		Proxy_100Continue:            true,
		UpgradeConfigs:               []*hcmv3.HttpConnectionManager_UpgradeConfig{{UpgradeType: anyUpgrade}, {UpgradeType: "CONNECT"}},
		LocalReplyConfig:             localReplies(),

		StreamIdleTimeout:         never,
		DelayedCloseTimeout:       afterFlush(),
		MaxRequestHeadersKb:       MeshHeaders.KiB(),
		CommonHttpProtocolOptions: &corev3.HttpProtocolOptions{IdleTimeout: never, MaxHeadersCount: wrapperspb.UInt32(MeshHeaderCount)},
		HttpProtocolOptions:       h1,
		Http2ProtocolOptions:      h2,
	}
}

// Filter returns the pod's connection manager as a network filter. Each pod has three, so they avoid regexes and CEL
// expressions, which take 4 to 9 KiB each in Envoy.
func (p Pod) Filter() (*listenerv3.Filter, error) {
	var pack wire.Packer
	var err error
	m, telemetry := meshManager(&pack, p.Direction()), p.telemetry(false)
	m.AccessLog, err = telemetry.accessLogs()
	pack.Check(err)
	m.Tracing, err = telemetry.tracing(routeSampler(&pack))
	pack.Check(err)
	m.HttpFilters = p.httpFilters(&pack)
	m.EarlyHeaderMutationExtensions = []*corev3.TypedExtensionConfig{
		pack.Extension("envoy.http.early_header_mutation.header_mutation", &earlyv3.HeaderMutation{Mutations: p.earlyMutations()}),
	}
	m.RouteSpecifier = &hcmv3.HttpConnectionManager_ScopedRoutes{ScopedRoutes: scopedRoutes("")}
	if p.Inbound {
		m.Http2ProtocolOptions.InitialStreamWindowSize = wrapperspb.UInt32(p.PeerWindow)
		m.AccessLogOptions = &hcmv3.HttpConnectionManager_HcmAccessLogOptions{AccessLogFlushInterval: durationpb.New(OpenCallInterval)}
		m.ForwardClientCertDetails = hcmv3.HttpConnectionManager_SANITIZE_SET
		m.SetCurrentClientCertDetails = &hcmv3.HttpConnectionManager_SetCurrentClientCertDetails{Uri: true}
		markRetriable(m.GetLocalReplyConfig())
		m.LocalReplyConfig.Mappers = append(m.LocalReplyConfig.Mappers, checkReplies()...)
		m.LocalReplyConfig.Mappers = append(m.LocalReplyConfig.Mappers, p.denialReply()) // a denial is not retriable
		p.reportFailures(m.GetLocalReplyConfig())
	} else {
		m.Http2ProtocolOptions.InitialStreamWindowSize = wrapperspb.UInt32(MeshRetryBuffer)
		p.limitClientAge(m)
	}
	if p.Inbound && !p.Relayed {
		m.DrainTimeout = durationpb.New(peerCloseTimeout)
	}
	return pack.Filter(managerFilter, m), pack.Err()
}

// MeshHTTP1 returns the HTTP/1 options of both ends of a hop. They preserve trailers, the case of header
// names and the reason phrase. Envoy removes the Content-Length of a chunked message.
func MeshHTTP1(p *wire.Packer) *corev3.Http1ProtocolOptions {
	return &corev3.Http1ProtocolOptions{EnableTrailers: true, AllowChunkedLength: true, HeaderKeyFormat: preserveCase(p)}
}

// MeshHTTP2 returns the HTTP/2 options of both ends of a hop. The connection window is the largest
// possible, so that stalled streams do not block the others.
func MeshHTTP2(streamWindow uint32) *corev3.Http2ProtocolOptions {
	m := wire.Windows{Stream: streamWindow, Connection: 1<<31 - 1}.Encode()
	m.AllowConnect = true // enables upgrades over HTTP/2
	m.MaxHeaderFieldSizeKb = MeshHeaders.FieldKiB()
	return m
}

// savedHeaders returns the request headers that are overwritten before the HTTP filters run. The early
// mutation saves the client's values, and a filter restores them.
func savedHeaders() []string { return []string{forwardedProto, "upgrade"} }

// ClientHeader returns the name under which AccessPolicies find a header of the client.
func ClientHeader(name string) string {
	switch {
	case name == mesh.HostHeader:
		return ":authority"
	case slices.Contains(savedHeaders(), name):
		return savedPrefix + name
	}
	return name
}

func (p Pod) earlyMutations() []*mutationv3.HeaderMutation {
	var list []*mutationv3.HeaderMutation
	for _, name := range savedHeaders() {
		list = append(list, remove(savedPrefix+name), set(savedPrefix+name, "%REQ("+name+")%", add))
	}
	list = append(list, set("upgrade", anyUpgrade, corev3.HeaderValueOption_OVERWRITE_IF_EXISTS))
	if p.Collector {
		list = append(list, remove(spanNameHeader))
	}
	switch {
	case p.Inbound:
		list = append(list, removeClientCert()...)
		return append(list, set(ScopeHeader, p.Scope, overwrite))
	case p.Collector:
		return append(list, set(ScopeHeader, SamplingScope(p.Namespace), overwrite))
	}
	return append(list, set(ScopeHeader, serviceScope, overwrite))
}

func (p Pod) httpFilters(pack *wire.Packer) []*hcmv3.HttpFilter {
	var filters []*hcmv3.HttpFilter
	use := func(name string, m wire.Message) { filters = append(filters, httpFilter(pack, name, m)) }
	restore := &headersv3.Mutations{RequestMutations: []*mutationv3.HeaderMutation{
		remove(forwardedProto),
		set(forwardedProto, "%REQ("+savedPrefix+forwardedProto+")%", add),
		set("upgrade", "%REQ("+savedPrefix+"upgrade)%", corev3.HeaderValueOption_OVERWRITE_IF_EXISTS),
		remove(savedPrefix + forwardedProto), remove(savedPrefix + "upgrade"),
	}}
	if p.Relayed {
		restore.RequestMutations = append(restore.RequestMutations, p.setClientCert())
	}
	if p.Inbound {
		filters = append(filters, checkFilter(pack))
		use(accessFilter, &rbacv3.RBAC{})
		restore.RequestTrailersMutations = removeClientCert()
	} else {
		if p.Collector {
			use(sampleFilter, requestMutations(set(ScopeHeader, serviceScope, overwrite)))
			use(sampleFilter+".again", clearRouteCache("decided"))
		}
		// This filter also makes Envoy select the route, which fails once X-Forwarded-Proto is removed.
		use(CORSFilter, &corsv3.Cors{})
		// Without a collector, the route is known before the filters are created, and can enable this one.
		filters[len(filters)-1].Disabled = !p.Collector
		use(demandFilter, requestClusters(pack))
		filters[len(filters)-1].Disabled = !p.Collector
		filters = append(filters, saveTarget(pack))
		filters[len(filters)-1].Disabled = !p.Collector
	}
	if p.Egress {
		restore.ResponseMutations = append(restore.ResponseMutations, remove(mesh.RetriableHeader))
	}
	restore.ResponseMutations = append(restore.ResponseMutations, markEarly())
	use(rareFilter, &compositev3.Composite{Matcher: p.rareResponses(pack)})
	use("aether.restore", &headersv3.HeaderMutation{Mutations: restore})
	if !p.Inbound { // the inbound side leaves these retries to the caller, which has other endpoints
		retry, err := retryIdempotent()
		pack.Check(err)
		use(retryFilter, retry)
	}
	use("envoy.filters.http.router", &routerv3.Router{SuppressEnvoyHeaders: true})
	return filters
}

func httpFilter(p *wire.Packer, name string, m wire.Message) *hcmv3.HttpFilter {
	return &hcmv3.HttpFilter{Name: name, ConfigType: &hcmv3.HttpFilter_TypedConfig{TypedConfig: p.Pack(m)}}
}

func requestMutations(list ...*mutationv3.HeaderMutation) *headersv3.HeaderMutation {
	return &headersv3.HeaderMutation{Mutations: &headersv3.Mutations{RequestMutations: list}}
}
