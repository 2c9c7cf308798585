package ingress

import (
	"cmp"
	"errors"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	trafficv1 "aether.io/aether/api/config/v1/traffic"
	"aether.io/aether/internal/envoy"
	"aether.io/aether/internal/migrate"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/backend"
	"aether.io/aether/internal/routing/ingress/expansion"
	"aether.io/aether/internal/routing/key"
)

// convertSecretTLS gives a rule the TLS that a TrafficPolicy can express. It prints no BackendTLSPolicy, because
// that would also change the other routes and Ingresses of the Service.
func (r *rule) convertSecretTLS() error {
	own := r.Upstream.TLS
	switch {
	case own == nil || len(r.Backends) == 0:
		return nil
	case own.Invalid != "":
		return errors.New(own.Invalid)
	case own.VerifiedName != "":
		return fmt.Errorf("a route needs a BackendTLSPolicy for Service %s, with the hostname %s and the CA certificates of Secret %s, but the input has none",
			r.Backends[0].Service, own.VerifiedName, own.Secret)
	}
	r.Traffic = new(deref(r.Traffic))
	r.Traffic.BackendTLS = &trafficv1.BackendTLS{InsecureSkipVerify: true, ServerName: optional(gatewayv1.PreciseHostname(own.ServerName))}
	r.site.ingress.Note(migrate.Warning, own.Field, "a route presents no client certificate from Secret %s; use a BackendTLSPolicy and the Gateway's tls.backend.clientCertificateRef", own.Secret)
	return nil
}

// noteConnection reports the connection settings of a backend that a route cannot have.
func (r *rule) noteConnection(b expansion.Backend, service corev1.Service, port corev1.ServicePort) {
	in, field := r.site.ingress, cmp.Or(b.Field, r.field())
	if timeout := r.Upstream.ConnectTimeout; timeout != 0 {
		in.Note(migrate.Warning, annotations, "a route has the Gateway's connect timeout; set backends.connectTimeoutMilliseconds to %d in the GatewayParameters", timeout.Milliseconds())
	}
	if r.Upstream.HTTP1 != expansion.HTTP1Never && port.AppProtocol != nil {
		in.Note(migrate.Warning, field, "a route obeys the appProtocol of Service %s for all requests, and most backends accept no WebSocket over HTTP/2", b.Service)
	}
	if b.ClusterIP {
		in.Note(migrate.Warning, field, "a route sends requests to the endpoints of Service %s, and not to its cluster IP", b.Service)
	}
	if target := port.TargetPort.IntVal; b.OrTarget && service.Spec.Type == corev1.ServiceTypeExternalName && target != 0 && target != b.Port {
		in.Note(migrate.Error, field, "a route ignores the targetPort of the ExternalName Service %s; change its port from %d to %d", b.Service, b.Port, target)
	}
}

// checkHTTP2 reports a gRPC backend that a route would call with HTTP/1.1. That is an error if the input shows it.
func (m *migration) checkHTTP2(r *rule, b expansion.Backend, service *corev1.Service) {
	if !r.HTTP2 || backend.ReadPort(key.Service{Service: b.Service, Port: uint32(b.Port)}, service).Protocol == envoy.HTTP2 {
		return
	}
	severity := migrate.Error
	if service.Name == "" || m.translation.Stubs[b.Service.Object(object.Service)] {
		severity = migrate.Warning
	}
	r.site.ingress.Note(severity, cmp.Or(b.Field, r.field()), "the backend needs HTTP/2; set appProtocol: %s on port %d of Service %s, or every call fails", h2c, b.Port, b.Service)
}

// mirrorFilters converts the mirror of a rule, or reports its loss.
func (m *migration) mirrorFilters(r *rule) []gatewayv1.HTTPRouteFilter {
	to, in := r.Upstream.Mirror, r.site.ingress
	if to == nil || len(r.Backends) == 0 {
		return nil
	}
	service, _ := m.servicePort(to.Backend)
	if service.Name == "" || service.Spec.Type == corev1.ServiceTypeExternalName || to.TLS {
		in.Note(migrate.Warning, to.Field, "requests are not mirrored, because a RequestMirror filter cannot reach an external host or ask for TLS")
		return nil
	}
	in.Note(migrate.Warning, to.Field, "copies have the Host of the request, and not %s", to.Host)
	filter := &gatewayv1.HTTPRequestMirrorFilter{BackendRef: in.serviceRef(object.HTTPRoute, to.Backend)}
	return []gatewayv1.HTTPRouteFilter{{Type: gatewayv1.HTTPRouteFilterRequestMirror, RequestMirror: filter}}
}
