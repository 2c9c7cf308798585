package backend

import (
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/utils/ptr"

	"aether.io/aether/internal/envoy"
)

// appProtocol is the meaning of a Service port's appProtocol.
type appProtocol struct {
	protocol envoy.Protocol
	secure   bool // requires TLS
}

// readProtocol recognizes the standard application protocols (GEP-1911) and common aliases, ignoring
// case. Plaintext HTTP/2 uses prior knowledge. WebSocket is an HTTP/1.1 upgrade and needs no setting.
func readProtocol(p *corev1.ServicePort) (appProtocol, bool) {
	switch strings.ToLower(ptr.Deref(p.AppProtocol, "")) {
	case "", "http", "kubernetes.io/ws", "ws", "grpc-web":
		return appProtocol{protocol: envoy.HTTP1}, true
	case "https", "kubernetes.io/wss", "wss":
		return appProtocol{protocol: envoy.HTTP1, secure: true}, true
	case "kubernetes.io/h2c", "h2c", "http2", "grpc":
		return appProtocol{protocol: envoy.HTTP2}, true
	}
	return appProtocol{}, false
}
