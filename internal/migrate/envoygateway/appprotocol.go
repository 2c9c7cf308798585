package envoygateway

import (
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/utils/ptr"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/envoy"
	"aether.io/aether/internal/migrate"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/backend"
	"aether.io/aether/internal/routing/key"
)

// backendCall is the use of a Service's port or of a Backend by a route or policy.
type backendCall struct {
	to   object.Key
	port *gatewayv1.PortNumber
	grpc bool // The caller is a GRPCRoute, or a policy that uses gRPC.
}

// compareProtocols reports a call for which the products select different HTTP versions. Neither reads the name of a
// port. The Service keeps its appProtocol, because other clients may rely on it.
func (c *converter) compareProtocols(s *migrate.Subject, field string, call backendCall) {
	if call.to.Kind != object.Service {
		in := specOf[backendSpec](effective{source: c.backends[key.NameOf(call.to)]})
		if call.grpc && slices.ContainsFunc(in.AppProtocols, isWebSocket) {
			s.Differs(field, "%s gets HTTP/2 instead of HTTP/1.1, because gRPC ignores its appProtocols", call.to)
		}
		return
	}
	service, exists := c.Objects[call.to].(*corev1.Service)
	if !exists {
		c.Note(migrate.Warning, "the input lacks some Services of backends; add them, because their appProtocol can select another HTTP version in Aether")
		return
	}
	number := ptr.Deref(call.port, 0)
	port := backend.ReadPort(key.Service{Service: key.NameOf(call.to), Port: uint32(number)}, service)
	i := slices.IndexFunc(service.Spec.Ports, func(p corev1.ServicePort) bool { return p.Port == number && p.Name == port.Name })
	if i < 0 || !port.Invalid.IsZero() { // The analysis of the result reports an invalid backend.
		return
	}
	declared := ptr.Deref(service.Spec.Ports[i].AppProtocol, "")
	where := fmt.Sprintf("port %d of %s", number, call.to)
	http2 := call.grpc || port.Protocol == envoy.HTTP2
	switch {
	case isWebSocket(declared):
		if http2 {
			s.Differs(field, "%s gets HTTP/2 instead of HTTP/1.1, because gRPC ignores the appProtocol %s", where, declared)
		}
	case call.grpc, declared == "kubernetes.io/h2c", declared == group+"/h2c", declared == "grpc":
	case c.hasBackendTLS(call.to, port.Name) && http2:
		s.Differs(field, "%s always gets HTTP/2, whereas Envoy Gateway negotiates the version; if it serves only HTTP/1.1, set its appProtocol to https", where)
	case c.hasBackendTLS(call.to, port.Name):
		s.Differs(field, "%s always gets HTTP/1.1, whereas Envoy Gateway negotiates the version; for HTTP/2, set its appProtocol to h2", where)
	case http2:
		s.Differs(field, "%s gets HTTP/2 instead of HTTP/1.1, because Envoy Gateway ignores the appProtocol %s; to keep HTTP/1.1, set it to http", where, declared)
	}
}

// isWebSocket reports whether an appProtocol makes Envoy Gateway use HTTP/1.1 for all calls.
func isWebSocket(protocol string) bool {
	return slices.Contains([]string{"kubernetes.io/ws", "kubernetes.io/wss", group + "/ws", group + "/wss"}, protocol)
}

// keepPlaintext changes the appProtocol of a Service's port from wss to ws, unless the port has a BackendTLSPolicy.
// Envoy Gateway treats both values alike, whereas Aether requires TLS for wss. The Service is edited instead of copied,
// so a BackendTLSPolicy that the input lacks still applies.
func (c *converter) keepPlaintext(k object.Key, number gatewayv1.PortNumber) {
	old, exists := c.Objects[k].(*corev1.Service)
	if !exists {
		return
	}
	for i, port := range old.Spec.Ports {
		protocol := ptr.Deref(port.AppProtocol, "")
		isWSS := protocol == "kubernetes.io/wss" || protocol == group+"/wss"
		if port.Port != number || !isWSS || c.hasBackendTLS(k, port.Name) {
			continue
		}
		plain := strings.TrimSuffix(protocol, "s")
		edited := migrate.Edit(c.Conversion, object.Service, old)
		edited.Spec.Ports[i].AppProtocol = &plain
		c.Native(k).Differs(fmt.Sprintf("spec.ports[%d].appProtocol", i), "becomes %s, because Envoy Gateway sends plaintext without a BackendTLSPolicy; if the port expects TLS, keep the Service and add that policy", plain)
	}
}

// hasBackendTLS reports whether a BackendTLSPolicy targets a port of a Service.
func (c *converter) hasBackendTLS(service object.Key, port string) bool {
	isTarget := func(ref targetRef) bool {
		return object.Kind(ref.Kind) == object.Service && string(ref.Name) == service.Name && (ref.SectionName == nil || string(*ref.SectionName) == port)
	}
	return slices.ContainsFunc(migrate.All[*gatewayv1.BackendTLSPolicy](c.Conversion), func(p *gatewayv1.BackendTLSPolicy) bool {
		return p.Namespace == service.Namespace && slices.ContainsFunc(p.Spec.TargetRefs, isTarget)
	})
}
