package hcm

import (
	"cmp"
	"slices"
	"time"

	corev3 "github.com/envoyproxy/go-control-plane/envoy/config/core/v3"
	casev3 "github.com/envoyproxy/go-control-plane/envoy/extensions/http/header_formatters/preserve_case/v3"
	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"aether.io/aether/internal/envoy/wire"
)

// Settings holds a Gateway's HTTP protocol settings. A zero limit selects Envoy's default.
type Settings struct {
	Underscores       Underscores
	MaxHeaders        wire.HeaderLimit // larger requests get 431
	Upgrades          []string         // protocols besides WebSocket, in any case
	AnyUpgrade        bool             // also allow the unlisted protocols that bypass no routes
	IdleTimeout       time.Duration    // for connections without streams; may be wire.Never
	StreamIdleTimeout time.Duration    // for streams without activity, including tunnels; may be wire.Never
	Windows           wire.Windows
	MergeSlashes      bool
	JoinedHeaders     []string // in lower case
	ResetInvalid      bool     // a malformed HTTP/2 request ends only its own stream

	Proxies            TrustedProxies
	DestinationPort    bool // a PROXY header supplies the port and the scheme
	CertificateHeaders []CertificateHeader
	Logged             LoggedHeaders
	// IngressNginx prepares the listener for Ingresses of that dialect. It saves the client's forwarding headers
	// as X-Original-*, keeps the case of request header names, and adds nginxReplies and nginxLogFilter.
	IngressNginx bool
}

// Validate returns an error if the settings are unsafe, or if Envoy would reject them.
func (s Settings) Validate() error {
	for _, h := range s.CertificateHeaders {
		if err := h.check(); err != nil {
			return err
		}
	}
	return cmp.Or(s.checkUpgrades(), s.Proxies.check(), checkHeaderNames("clients.joinHeaders", s.JoinedHeaders...),
		checkHeaderNames("accessLogs", slices.Concat(s.Logged.Request, s.Logged.Response)...))
}

// Underscores selects what happens to request headers with an underscore in the name. Many backends
// treat x_a as x-a, which would bypass the proxy's header rules.
type Underscores uint8

// Values of Underscores.
const (
	DropUnderscores Underscores = iota
	AllowUnderscores
	RejectUnderscores
)

const (
	// noHost is the Host of an HTTP/1.0 request that has none. It is a valid authority, so backends
	// accept it, but it names no server and matches no hostname or wildcard.
	noHost = "[::]"

	requestHeadersTimeout = 10 * time.Second // from a request's first byte to the end of its headers

	// stalledClientTimeout limits how long an HTTP/2 client may ignore a PING. It frees streams whose idle timeout is disabled.
	stalledClientTimeout = 5 * time.Minute

	// streamFlushTimeout limits how long an HTTP/2 or HTTP/3 client may take for the buffered end of a response. Progress
	// does not restart it. It is finite only so that an overload can shorten it.
	streamFlushTimeout = 24 * time.Hour

	maxConcurrentStreams = 100
)

func (s Settings) commonOptions() *corev3.HttpProtocolOptions {
	m := &corev3.HttpProtocolOptions{IdleTimeout: wire.Timeout(s.IdleTimeout), MaxHeadersCount: s.MaxHeaders.Count()}
	switch s.Underscores {
	case AllowUnderscores:
		m.HeadersWithUnderscoresAction = corev3.HttpProtocolOptions_ALLOW
	case RejectUnderscores:
		m.HeadersWithUnderscoresAction = corev3.HttpProtocolOptions_REJECT_REQUEST
	default:
		m.HeadersWithUnderscoresAction = corev3.HttpProtocolOptions_DROP_HEADER
	}
	return m
}

func (s Settings) http1Options(p *wire.Packer) *corev3.Http1ProtocolOptions {
	m := &corev3.Http1ProtocolOptions{
		AcceptHttp_10: true, DefaultHostForHttp_10: noHost, EnableTrailers: true, IgnoreHttp_11Upgrade: s.ignoredUpgrades(),
		AllowCustomMethods: true, // guard rejects the ambiguous ones
	}
	if s.IngressNginx {
		m.HeaderKeyFormat = preserveCase(p)
	}
	return m
}

// preserveCase makes Envoy forward the header names and the reason phrase of the messages that a codec receives as
// they were spelled.
func preserveCase(p *wire.Packer) *corev3.Http1ProtocolOptions_HeaderKeyFormat {
	return &corev3.Http1ProtocolOptions_HeaderKeyFormat{HeaderFormat: &corev3.Http1ProtocolOptions_HeaderKeyFormat_StatefulFormatter{
		StatefulFormatter: p.Extension("preserve_case", &casev3.PreserveCaseFormatterConfig{ForwardReasonPhrase: true}),
	}}
}

func (s Settings) http2Options() *corev3.Http2ProtocolOptions {
	m := s.Windows.Encode()
	m.MaxConcurrentStreams = wrapperspb.UInt32(maxConcurrentStreams)
	m.AllowConnect = true // enables upgrades over HTTP/2; plain CONNECT matches no route
	m.ConnectionKeepalive = &corev3.KeepaliveSettings{
		Interval: durationpb.New(stalledClientTimeout), Timeout: durationpb.New(stalledClientTimeout),
	}
	m.MaxHeaderFieldSizeKb = s.MaxHeaders.FieldKiB()
	if s.ResetInvalid {
		m.OverrideStreamErrorOnInvalidHttpMessage = wrapperspb.Bool(true)
	}
	return m
}
