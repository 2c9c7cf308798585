package envoy

import (
	"cmp"
	"time"

	corev3 "github.com/envoyproxy/go-control-plane/envoy/config/core/v3"
	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"aether.io/aether/internal/envoy/check"
	"aether.io/aether/internal/envoy/wire"
)

// Pool configures the connections of a cluster.
type Pool struct {
	ConnectTimeout  time.Duration // per attempt; 0 selects Envoy's default
	IdleTimeout     time.Duration // for connections without requests; 0 disables it
	Keepalive       wire.Keepalive
	ReceiveBuffer   wire.ReceiveBuffer
	Windows         wire.Windows // used only with HTTP/2
	ResponseHeaders wire.HeaderLimit
	NoEjection      bool // disables outlier detection
	// LongPauses omits TCP_USER_TIMEOUT. A longer value would also delay the result of keepalive probes.
	LongPauses bool
	// QuickProbes replaces the probes of Keepalive with [wire.QuickKeepalive]. The user timeout stays.
	QuickProbes bool
}

const (
	defaultConnectTimeout = 5 * time.Second

	// handshakeAllowance extends the connect timeout of TLS clusters. The backend's kernel accepts a
	// TCP connection, but Envoy's timeout also covers the handshake, which waits for the application.
	handshakeAllowance = time.Second

	maxStreamsPerConnection = 1024 // Envoy's default
)

func (p Pool) check() error {
	return cmp.Or(within("connect timeout", check.Duration(p.ConnectTimeout)), within("idle timeout", check.Duration(p.IdleTimeout)))
}

func (p Pool) connectTimeout(secure bool) *durationpb.Duration {
	timeout := cmp.Or(p.ConnectTimeout, defaultConnectTimeout)
	if secure {
		timeout += handshakeAllowance
	}
	return durationpb.New(timeout)
}

func (p Pool) probes() *corev3.TcpKeepalive {
	if p.QuickProbes {
		return wire.QuickKeepalive().Encode()
	}
	return p.Keepalive.Encode()
}

// socketOptions omits the user timeout for opaque streams, because a busy database may stop reading for a long time.
func (p Pool) socketOptions(protocol Protocol) *corev3.BindConfig {
	options := wire.BufferLimits(p.ReceiveBuffer)
	if protocol != TCP && !p.LongPauses && p.Keepalive.IdleSeconds != 0 {
		options = append(options, p.Keepalive.UserTimeout())
	}
	return &corev3.BindConfig{SocketOptions: options}
}

func (p Pool) httpOptions() *corev3.HttpProtocolOptions {
	return &corev3.HttpProtocolOptions{
		IdleTimeout:          durationpb.New(p.IdleTimeout),
		MaxResponseHeadersKb: p.ResponseHeaders.KiB(),
		MaxHeadersCount:      p.ResponseHeaders.Count(),
	}
}

// http2Options limits the streams of a connection so that slow clients cannot block other responses.
// Each stalled stream holds its window's worth of the connection window, which Envoy replenishes only
// after half of it was consumed. Further streams use another connection.
func (p Pool) http2Options() *corev3.Http2ProtocolOptions {
	options := p.Windows.Encode()
	options.MaxHeaderFieldSizeKb = p.ResponseHeaders.FieldKiB()
	if w := p.Windows; w.Stream != 0 && w.Connection != 0 {
		options.MaxConcurrentStreams = wrapperspb.UInt32(min(max(w.Connection/2/w.Stream, 1), maxStreamsPerConnection))
	}
	return options
}
