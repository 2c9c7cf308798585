package gateway

import (
	"time"

	"k8s.io/utils/ptr"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/envoy"
	"aether.io/aether/internal/envoy/wire"
)

// minResponseHeadersKiB is Envoy's default for HTTP/1.1 responses. clients.maxHeadersKiB can only raise it.
const minResponseHeadersKiB = 80

// Backends holds a Gateway's settings for upstream connections.
type Backends struct {
	HTTP1, HTTP2  envoy.Pool
	ExternalNames bool // routes may use ExternalName Services
	UnverifiedTLS bool // policies may use TLS without verification
	// NoUnverifiedTLS means that the parameters forbid it explicitly, which also binds Ingresses.
	NoUnverifiedTLS bool
	RequestBuffer   uint64 // the largest request body to buffer, in bytes
	// StreamedProcessing means that processors may get bodies in chunks.
	StreamedProcessing bool
}

// DefaultBackends returns the settings of a Gateway without parameters.
func DefaultBackends() Backends { return readBackends(configv1.EffectiveGatewayParameters(nil, nil)) }

// Pool returns the settings for backends that use a protocol.
func (b Backends) Pool(p envoy.Protocol) envoy.Pool {
	if p == envoy.HTTP2 {
		return b.HTTP2
	}
	return b.HTTP1
}

// readBackends converts effective parameters, and applies the defaults that depend on the protocol.
// ADR 0044 explains them.
func readBackends(e *configv1.GatewayParametersSpec) Backends {
	p := e.Backends
	pool := envoy.Pool{
		ConnectTimeout:  time.Duration(*p.ConnectTimeoutMilliseconds) * time.Millisecond,
		Keepalive:       readKeepalive(p.TCPKeepalive),
		ResponseHeaders: wire.HeaderLimit(max(*e.Clients.MaxHeadersKiB, minResponseHeadersKiB)),
		NoEjection:      !*p.OutlierDetection.Enabled,
	}
	pool.QuickProbes = pool.Keepalive == readKeepalive(configv1.EffectiveGatewayParameters(nil, nil).Backends.TCPKeepalive)
	out := Backends{HTTP1: pool, HTTP2: pool, ExternalNames: *p.AllowExternalNames, UnverifiedTLS: *p.AllowUnverifiedTLS}
	out.RequestBuffer = uint64(*p.RequestBufferKiB) << 10
	out.StreamedProcessing = *p.AllowStreamedProcessing
	out.HTTP1.IdleTimeout = time.Duration(ptr.Deref(p.IdleTimeoutSeconds, 1)) * time.Second
	out.HTTP1.ReceiveBuffer = wire.ReceiveBuffer(*p.ReceiveBufferKiB) // Envoy never stops reading an HTTP/2 connection
	out.HTTP2.IdleTimeout = time.Duration(ptr.Deref(p.IdleTimeoutSeconds, 60)) * time.Second
	out.HTTP2.Windows = readWindows(p.HTTP2)
	return out
}
