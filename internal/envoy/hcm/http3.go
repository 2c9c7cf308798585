package hcm

import (
	"time"

	mutationv3 "github.com/envoyproxy/go-control-plane/envoy/config/common/mutation_rules/v3"
	corev3 "github.com/envoyproxy/go-control-plane/envoy/config/core/v3"
	headersv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/http/header_mutation/v3"
	metadatav3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/http/header_to_metadata/v3"
	hcmv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/network/http_connection_manager/v3"
	matcherv3 "github.com/envoyproxy/go-control-plane/envoy/type/matcher/v3"
	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"aether.io/aether/internal/envoy/wire"
)

const (
	// The largest flow control windows that Envoy's QUIC implementation supports, in bytes.
	maxQUICStreamWindow     = 16 << 20
	maxQUICConnectionWindow = 24 << 20

	// quicPingInterval is below the idle timeouts of browsers and of NAT mappings for UDP.
	quicPingInterval = 15 * time.Second

	// altSvcMetadata names the filter that records the client's port, and its dynamic metadata.
	altSvcMetadata = "aether.port"
)

// QUICOptions returns the transport settings that correspond to those of HTTP/2.
func (s Settings) QUICOptions() *corev3.QuicProtocolOptions {
	return &corev3.QuicProtocolOptions{
		MaxConcurrentStreams:        wrapperspb.UInt32(maxConcurrentStreams),
		InitialStreamWindowSize:     wire.NonZero(min(s.Windows.Stream, maxQUICStreamWindow)),
		InitialConnectionWindowSize: wire.NonZero(min(s.Windows.Connection, maxQUICConnectionWindow)),
		ConnectionKeepalive:         &corev3.QuicKeepAliveSettings{MaxInterval: durationpb.New(quicPingInterval)},
	}
}

// configureHTTP3 selects the codec for QUIC, and advertises HTTP/3.
func (c Config) configureHTTP3(m *hcmv3.HttpConnectionManager) error {
	if c.QUIC {
		m.CodecType, m.HttpProtocolOptions, m.Http2ProtocolOptions = hcmv3.HttpConnectionManager_HTTP3, nil, nil
		m.Http3ProtocolOptions = &corev3.Http3ProtocolOptions{QuicProtocolOptions: c.QUICOptions(), AllowExtendedConnect: true}
		// A client may drop its unread data when a QUIC connection closes, so it should close first (ADR 0100).
		m.DelayedCloseTimeout = durationpb.New(stalledClientTimeout)
	}
	if !c.AltSvc {
		return nil
	}
	var packer wire.Packer
	m.HttpFilters = append(altSvcFilters(&packer), m.GetHttpFilters()...)
	return packer.Err()
}

// altSvcFilters returns filters that advertise HTTP/3 on the port in the request's Host header. Only that
// header has the port that the client uses, whatever load balancers, node ports or offsets lie in between. It is
// recorded first, because a route may rewrite it. A backend or route that sets Alt-Svc takes precedence.
func altSvcFilters(p *wire.Packer) []*hcmv3.HttpFilter {
	record := func(value string, rewrite *matcherv3.RegexMatchAndSubstitute) *metadatav3.Config_Rule {
		return &metadatav3.Config_Rule{Header: ":authority", OnHeaderPresent: &metadatav3.Config_KeyValuePair{
			MetadataNamespace: altSvcMetadata, Key: "port", Value: value, RegexValueRewrite: rewrite,
		}}
	}
	// Without a valid port, the result is empty and Envoy keeps the previous value.
	explicit := &matcherv3.RegexMatchAndSubstitute{Pattern: wire.Regex(`^(?:.*:([0-9]{1,5})|.*)$`), Substitution: `\1`}
	advertise := set("alt-svc", `h3=":%DYNAMIC_METADATA(`+altSvcMetadata+`:port)%"; ma=86400`, ifAbsent)
	return []*hcmv3.HttpFilter{
		httpFilter(p, altSvcMetadata, &metadatav3.Config{RequestRules: []*metadatav3.Config_Rule{record("443", nil), record("", explicit)}}),
		httpFilter(p, "aether.alt-svc", &headersv3.HeaderMutation{Mutations: &headersv3.Mutations{ResponseMutations: []*mutationv3.HeaderMutation{advertise}}}),
	}
}
