package wire

import (
	"math"
	"time"

	corev3 "github.com/envoyproxy/go-control-plane/envoy/config/core/v3"
	"google.golang.org/protobuf/types/known/wrapperspb"
)

// Keepalive configures TCP keepalive. It is disabled if IdleSeconds is 0.
type Keepalive struct {
	IdleSeconds     uint32 // without traffic, before the first probe
	IntervalSeconds uint32 // between probes
	Probes          uint32 // unanswered probes that close the connection
}

// QuickKeepalive returns the settings that give up on a silent peer after 26 s (ADR 0103). Four probes keep an idle
// connection open through any outage of less than 12 s.
func QuickKeepalive() Keepalive { return Keepalive{IdleSeconds: 10, IntervalSeconds: 4, Probes: 4} }

// UserTimeout returns the socket option TCP_USER_TIMEOUT. Linux sends no keepalive probes while data is
// unacknowledged, so a request to a lost node would otherwise wait for about 15 minutes. The option
// overrides the probe count, so it must be at least the total keepalive time. It also closes a connection
// whose receiver stops reading for that long.
func (k Keepalive) UserTimeout() *corev3.SocketOption {
	return socketOption(ipprotoTCP, tcpUserTimeout, min(k.Total().Milliseconds(), math.MaxInt32))
}

// Total returns the time after which the probes give up on a silent peer.
func (k Keepalive) Total() time.Duration {
	return (time.Duration(k.IdleSeconds) + time.Duration(k.IntervalSeconds)*time.Duration(k.Probes)) * time.Second
}

// Encode returns nil if keepalive is disabled.
func (k Keepalive) Encode() *corev3.TcpKeepalive {
	if k.IdleSeconds == 0 {
		return nil
	}
	return &corev3.TcpKeepalive{
		KeepaliveTime:     wrapperspb.UInt32(k.IdleSeconds),
		KeepaliveInterval: wrapperspb.UInt32(k.IntervalSeconds),
		KeepaliveProbes:   wrapperspb.UInt32(k.Probes),
	}
}

// Windows holds the HTTP/2 flow control windows that Envoy advertises, in bytes. Envoy also uses
// Stream as the buffer limit of each stream. A zero field selects Envoy's default.
type Windows struct{ Stream, Connection uint32 }

// Encode returns HTTP/2 options in which only the windows are set.
func (w Windows) Encode() *corev3.Http2ProtocolOptions {
	return &corev3.Http2ProtocolOptions{
		InitialStreamWindowSize:     NonZero(w.Stream),
		InitialConnectionWindowSize: NonZero(w.Connection),
	}
}

// HeaderLimit is the maximum total size of a message's headers, in KiB. Zero selects Envoy's default
// of 60 KiB.
type HeaderLimit uint32

// KiB returns the size limit.
func (l HeaderLimit) KiB() *wrapperspb.UInt32Value { return NonZero(uint32(l)) }

// FieldKiB returns the limit for the compressed size of one HTTP/2 header, or nil if Envoy's default
// is large enough.
func (l HeaderLimit) FieldKiB() *wrapperspb.UInt32Value {
	const envoyDefault, envoyMax = 64, 256
	if l <= envoyDefault {
		return nil
	}
	return min(l, envoyMax).KiB()
}

// minHeaderCount leaves room for the 180 cookies that browsers keep for a site. Each is a header in HTTP/2 and HTTP/3.
// It is well below the limit of the mesh, because a Gateway adds headers.
const minHeaderCount = 500

// Count returns the maximum number of headers. Above 300 KiB it keeps the ratio of Envoy's defaults, 100 headers in
// 60 KiB, so that one setting raises both limits.
func (l HeaderLimit) Count() *wrapperspb.UInt32Value {
	return wrapperspb.UInt32(max(minHeaderCount, uint32(l)*100/60))
}

// NonZero wraps n, or returns nil if n is 0.
func NonZero(n uint32) *wrapperspb.UInt32Value {
	if n == 0 {
		return nil
	}
	return wrapperspb.UInt32(n)
}
