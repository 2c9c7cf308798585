// Package backend interprets Services and EndpointSlices as route backends. The caller supplies the
// objects.
package backend

import (
	"cmp"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/envoy"
	"aether.io/aether/internal/routing/condition"
	"aether.io/aether/internal/routing/key"
)

// ReasonInvalidTLS is the ResolvedRefs reason for a backend with an invalid BackendTLSPolicy. The
// backend gets no requests; there is no fallback to plaintext.
const ReasonInvalidTLS gatewayv1.RouteConditionReason = "InvalidBackendTLSPolicy"

// ReasonNoEndpoints is the reason of an Endpoints condition if a Service port has no ready endpoint.
const ReasonNoEndpoints gatewayv1.RouteConditionReason = "NoEndpoints"

// ReasonStrictMTLS is the reason of an Endpoints condition if a backend accepts only the mesh's
// mutual TLS, but the Gateway reaches it in another way.
const ReasonStrictMTLS gatewayv1.RouteConditionReason = "StrictMTLS"

// ReasonEndpointsDropped is the reason of an Endpoints condition if the EndpointSlices of a backend list
// addresses that must not be dialed.
const ReasonEndpointsDropped gatewayv1.RouteConditionReason = "EndpointsDropped"

// Port holds the fields of a Service port that routes and clusters depend on.
type Port struct {
	Invalid  condition.Problem // why the port cannot be a backend; if set, the other fields are zero
	Name     string
	Protocol envoy.Protocol
	UDP      bool
	Family   corev1.IPFamily // the Service's primary IP family, if it has one
	Selector bool            // the Service has a selector
	Secure   bool            // appProtocol requires TLS, and therefore a Policy
	Policy   key.Name        // the BackendTLSPolicy that applies; zero means plaintext
	External envoy.External  // set for a Service of type ExternalName
	// Unverified means TLS that accepts any certificate. Policy is then zero.
	Unverified bool
	// FromSecret means TLS with the Secret that the route names. Policy is then zero.
	FromSecret bool
	// TargetPort is the targetPort of an ExternalName Service, if that is a number other than the port.
	TargetPort uint32
}

// Encrypted reports whether proxies use the backend's own TLS.
func (p Port) Encrypted() bool { return p.Unverified || p.FromSecret || p.Policy != key.Name{} }

// ReadPort looks up a port in s, which is nil if the Service does not exist. It leaves Policy unset.
func ReadPort(k key.Service, s *corev1.Service) Port {
	if s == nil {
		return Port{Invalid: NoService(k.Service)}
	}
	var external envoy.External
	if s.Spec.Type == corev1.ServiceTypeExternalName {
		external = envoy.External{Host: strings.TrimSuffix(s.Spec.ExternalName, "."), Port: k.Port}
		if err := external.Validate(); err != nil {
			return Port{Invalid: condition.Problemf(gatewayv1.RouteReasonBackendNotFound, "Service %s port %d: %v", k.Service, k.Port, err)}
		}
		if len(s.Spec.Ports) == 0 { // Kubernetes does not require ports for this type
			return Port{External: external}
		}
	}
	udp := k.Traffic == key.Datagrams
	for i := range s.Spec.Ports {
		p := &s.Spec.Ports[i]
		if p.Port != int32(k.Port) || cmp.Or(p.Protocol, corev1.ProtocolTCP) != transport(udp) {
			continue
		}
		app, known := readProtocol(p)
		if k.Traffic != key.Requests { // any application protocol can be forwarded
			app, known = appProtocol{protocol: envoy.TCP, secure: app.secure && k.Traffic.UsesBackendTLS()}, true
		}
		if !known {
			return Port{Invalid: condition.Problemf(gatewayv1.RouteReasonUnsupportedProtocol, "Service %s port %d: appProtocol %s is not supported; use http, https or kubernetes.io/h2c", k.Service, k.Port, *p.AppProtocol)}
		}
		port := Port{Name: p.Name, UDP: udp, Family: PrimaryFamily(s), Selector: len(s.Spec.Selector) > 0, Protocol: app.protocol, Secure: app.secure, External: external}
		if !external.IsZero() && p.TargetPort.IntVal != p.Port {
			port.TargetPort = uint32(p.TargetPort.IntVal)
		}
		return port
	}
	return Port{Invalid: NoPort(k, transport(udp))}
}

func transport(udp bool) corev1.Protocol {
	if udp {
		return corev1.ProtocolUDP
	}
	return corev1.ProtocolTCP
}

// CheckExternal returns a problem if the port belongs to an ExternalName Service that must not be used. Its
// author can reach any address that the proxy can reach (CVE-2021-25740), so the Gateway must allow it. Envoy
// guards local addresses only when it forwards a request.
func (p Port) CheckExternal(k key.Service, gw key.Name, allowed bool, use Use) condition.Problem {
	switch {
	case p.External.IsZero():
	case !use.Forward && !use.Fetch:
		return condition.Problemf(gatewayv1.RouteReasonInvalidKind, "Service %s is of type ExternalName, which only the backendRefs of an HTTPRoute or GRPCRoute, and the URLs of a policy, can use", k.Service)
	case !allowed:
		return condition.Problemf(gatewayv1.RouteReasonInvalidKind,
			"Service %s is of type ExternalName; to allow it, set spec.backends.allowExternalNames to true in the GatewayParameters of Gateway %s, and not to false in those of its class", k.Service, gw).
			With(condition.ExternalNamesDenied)
	}
	return condition.Problem{}
}

// WithPolicy applies a BackendTLSPolicy to the port. policy is zero if there is none, and invalid is the
// policy's problem, if any.
func (p Port) WithPolicy(k key.Service, policy key.Name, invalid condition.Problem) Port {
	switch {
	case !p.Invalid.IsZero():
		return p
	case policy == key.Name{} && k.Suffix.Options().TLS.Secret != "":
		p.FromSecret = true
		p.Unverified = k.Suffix.Options().TLS.VerifiedName == ""
	case policy == key.Name{} && k.Unverified:
		p.Unverified = true
	case policy == key.Name{} && p.Secure:
		return Port{Invalid: condition.Problemf(gatewayv1.RouteReasonUnsupportedProtocol, "Service %s port %d: appProtocol requires TLS; add a BackendTLSPolicy for this port", k.Service, k.Port)}
	case !invalid.IsZero():
		return Port{Invalid: condition.Problemf(ReasonInvalidTLS, "Service %s port %d: BackendTLSPolicy %s: %s", k.Service, k.Port, policy, invalid.Message)}
	}
	p.Policy = policy
	return p
}

// Use describes how a route or a policy uses a backend.
type Use struct {
	Protocol   envoy.Protocol // the minimum HTTP version
	RouteRetry bool           // the route has its own retry policy, which only a backoff requires
	// Forward means that the backend gets the HTTP requests of clients, and not copies of them, connections,
	// or requests that the proxy originates.
	Forward bool
	// Fetch means that the proxy originates requests for one URL, which no client can influence.
	Fetch bool
	// Rule is the index of the rule that forwards requests.
	Rule int
	// Pause is the time for which the rule's own timeouts let the backend stop reading, or 0 if it has none.
	Pause time.Duration
}

// Ref is a reference from a route to a backend.
type Ref struct {
	Path string // field path within the route
	To   gatewayv1.BackendObjectReference
	UDP  bool // the reference is to a UDP port
	Use  Use
}
