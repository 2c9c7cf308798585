package mesh

import (
	"strings"

	corev1 "k8s.io/api/core/v1"
)

// IsTCP reports whether a Service port carries TCP. The mesh leaves other protocols alone.
func IsTCP(port *corev1.ServicePort) bool {
	return port.Protocol == "" || port.Protocol == corev1.ProtocolTCP
}

// protocolOf returns the port's appProtocol, or else its name up to the first "-", in lower case.
func protocolOf(port *corev1.ServicePort) (protocol string, explicit bool) {
	if port.AppProtocol != nil && *port.AppProtocol != "" {
		return strings.ToLower(*port.AppProtocol), true
	}
	protocol, _, _ = strings.Cut(port.Name, "-")
	return strings.ToLower(protocol), false
}

// DeclaresOpaque reports whether a Service port declares a protocol that is neither HTTP nor TLS. Among
// names only "tcp" does, because others such as "web" or "metrics" often carry HTTP.
func DeclaresOpaque(port *corev1.ServicePort) bool {
	switch protocol, explicit := protocolOf(port); protocol {
	case "https", "tls", "grpcs", "wss", "kubernetes.io/wss":
		return false
	default:
		return IsTCP(port) && (protocol == "tcp" || explicit && !DeclaresHTTP(port))
	}
}

// DeclaresHTTP reports whether a Service port declares plaintext HTTP. The mesh never infers HTTP from traffic.
func DeclaresHTTP(port *corev1.ServicePort) bool {
	switch protocol, _ := protocolOf(port); protocol {
	case "http", "http2", "h2c", "grpc", "kubernetes.io/h2c", "kubernetes.io/ws":
		return IsTCP(port)
	}
	return false
}

// ParsesPort reports whether the Services of a pod make its node parse one of its ports as HTTP. targets reports
// whether a Service port leads there, and carriage how that Service port is carried.
func ParsesPort(services []*corev1.Service, targets func(*corev1.Service, *corev1.ServicePort) bool, carriage func(*corev1.Service, *corev1.ServicePort) Carriage) bool {
	parsed := false
	for _, s := range services {
		if s.Spec.ClusterIP == corev1.ClusterIPNone || s.Spec.Type == corev1.ServiceTypeExternalName {
			continue
		}
		for i := range s.Spec.Ports {
			switch p := &s.Spec.Ports[i]; {
			case !targets(s, p):
			case DeclaresOpaque(p):
				return false
			case DeclaresHTTP(p) && carriage(s, p).IsHTTP():
				parsed = true
			}
		}
	}
	return parsed
}

// ParsingEffects names the most common differences between a port that is parsed as HTTP and one that is not.
const ParsingEffects = "unescaped UTF-8 in a URL then gets 400, a repeated Content-Length gets 502, and a login that is tied to a connection is lost"
