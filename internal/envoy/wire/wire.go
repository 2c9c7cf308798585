// Package wire provides the building blocks shared by all Envoy resource types: typed extensions,
// config sources, addresses and inline data. It does not depend on the routing model.
package wire

import (
	"fmt"
	"time"

	corev3 "github.com/envoyproxy/go-control-plane/envoy/config/core/v3"
	routev3 "github.com/envoyproxy/go-control-plane/envoy/config/route/v3"
	valuev3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/common/set_filter_state/v3"
	matcherv3 "github.com/envoyproxy/go-control-plane/envoy/type/matcher/v3"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/anypb"
	"google.golang.org/protobuf/types/known/durationpb"
)

const (
	// XDSCluster is the reserved name of the bootstrap cluster for the local delta ADS server.
	XDSCluster = "aether-xds"

	// CollectorCluster is the name of the OpenTelemetry Collector's cluster and of its CA secret. It
	// cannot collide with a name generated from a Kubernetes object.
	CollectorCluster = "aether-otel"

	// MetricsCluster is the name of a second cluster for the same collector. It is defined in the
	// bootstrap because Envoy's stats sink cannot use a dynamic cluster.
	MetricsCluster = "aether-otel-metrics"

	// RuntimeLayer is the name of the runtime layer that is delivered over ADS.
	RuntimeLayer = "aether"

	// HTTPProtocolOptions is the key of a cluster's HTTP options.
	HTTPProtocolOptions = "envoy.extensions.upstreams.http.v3.HttpProtocolOptions"
)

// Message is an Envoy protobuf message with generated validation rules.
type Message interface {
	proto.Message
	ValidateAll() error
}

// Pack validates an extension's configuration and encodes it deterministically as an Any.
func Pack(m Message) (*anypb.Any, error) {
	name := m.ProtoReflect().Descriptor().Name()
	if err := m.ValidateAll(); err != nil {
		return nil, fmt.Errorf("check %s: %w", name, err)
	}
	a := &anypb.Any{}
	if err := anypb.MarshalFrom(a, m, proto.MarshalOptions{Deterministic: true}); err != nil {
		return nil, fmt.Errorf("encode %s: %w", name, err)
	}
	return a, nil
}

// ConfigureFilter sets a route's configuration for one HTTP filter.
func ConfigureFilter(m *routev3.Route, filter string, config *anypb.Any) {
	if m.GetTypedPerFilterConfig() == nil {
		m.TypedPerFilterConfig = map[string]*anypb.Any{}
	}
	m.TypedPerFilterConfig[filter] = config
}

// ADS returns a config source for the aggregated xDS stream. wait is the initial fetch timeout, and 0
// waits forever. Use 0 for resources that Envoy cannot serve correctly without (listeners, clusters,
// routes). Use a timeout where one missing resource would block others (endpoints, secrets, runtime).
func ADS(wait time.Duration) *corev3.ConfigSource {
	return &corev3.ConfigSource{
		ResourceApiVersion:    corev3.ApiVersion_V3,
		ConfigSourceSpecifier: &corev3.ConfigSource_Ads{Ads: &corev3.AggregatedConfigSource{}},
		InitialFetchTimeout:   durationpb.New(wait),
	}
}

// SocketAddress returns a TCP address. The IP "::" accepts both IPv4 and IPv6.
func SocketAddress(ip string, port uint32) *corev3.Address {
	return &corev3.Address{Address: &corev3.Address_SocketAddress{SocketAddress: &corev3.SocketAddress{
		Address:       ip,
		PortSpecifier: &corev3.SocketAddress_PortValue{PortValue: port},
		Ipv4Compat:    ip == "::",
	}}}
}

// Pipe returns a Unix socket address. mode applies only if Envoy creates the socket.
func Pipe(path string, mode uint32) *corev3.Address {
	return &corev3.Address{Address: &corev3.Address_Pipe{Pipe: &corev3.Pipe{Path: path, Mode: mode}}}
}

// Bytes returns a data source with inline bytes.
func Bytes(b []byte) *corev3.DataSource {
	return &corev3.DataSource{Specifier: &corev3.DataSource_InlineBytes{InlineBytes: b}}
}

// Text returns a data source with an inline string.
func Text(s string) *corev3.DataSource {
	return &corev3.DataSource{Specifier: &corev3.DataSource_InlineString{InlineString: s}}
}

// MaxCallResponse limits each response of a server that a filter calls, in bytes: an authorization service, a key
// set or a token endpoint. Envoy holds such a response in memory, and a tenant of shared proxies chooses the server.
const MaxCallResponse = 256 << 10

// FilterState returns a filter state entry whose value is a format string. An empty factory selects the
// one that Envoy registers for the key.
func FilterState(key, factory, format string) *valuev3.FilterStateValue {
	return &valuev3.FilterStateValue{
		Key:        &valuev3.FilterStateValue_ObjectKey{ObjectKey: key},
		FactoryKey: factory,
		Value: &valuev3.FilterStateValue_FormatString{FormatString: &corev3.SubstitutionFormatString{
			Format: &corev3.SubstitutionFormatString_TextFormatSource{TextFormatSource: Text(format)},
		}},
	}
}

// Regex returns an RE2 matcher.
func Regex(pattern string) *matcherv3.RegexMatcher { return &matcherv3.RegexMatcher{Regex: pattern} }

// String returns an exact or regex matcher for a whole value.
func String(value string, isRegex bool) *matcherv3.StringMatcher {
	if isRegex {
		return &matcherv3.StringMatcher{MatchPattern: &matcherv3.StringMatcher_SafeRegex{SafeRegex: Regex(value)}}
	}
	return &matcherv3.StringMatcher{MatchPattern: &matcherv3.StringMatcher_Exact{Exact: value}}
}
