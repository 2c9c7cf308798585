package code

import (
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/gateway"
	"aether.io/aether/internal/routing/route"
)

// Codes for GatewayClass, Gateway and listener checks that the analyzer runs in addition to reading
// status conditions.
const (
	ClassDeleting       ID = "AET1002"
	ClassUnused         ID = "AET1003"
	ClassMissing        ID = "AET1102"
	GatewayNoEffect     ID = "AET1107"
	NoRoutes            ID = "AET1211"
	CertificateExpiring ID = "AET1212"
	CertificateExpired  ID = "AET1213"
	CertificateHost     ID = "AET1214"
)

func gateways() []Code {
	const (
		accepted, resolved, programmed = "Accepted", "ResolvedRefs", "Programmed"
		conflicted, overlapping        = "Conflicted", "OverlappingTLSConfig"
	)
	insecure := string(gatewayv1.GatewayConditionInsecureFrontendValidationMode)
	return []Code{
		{
			ID: "AET1001", Severity: Error, Title: "a GatewayClass has an invalid parametersRef",
			Meaning: "The parametersRef does not resolve to a GatewayParameters object in group config.aether.io. No Gateway of the class is accepted, because it would run with unintended defaults.",
			Fix:     "Set parametersRef to the name and namespace of an existing GatewayParameters object.",
			From:    []Condition{{object.GatewayClass, accepted, ""}},
		},
		{
			ID: ClassDeleting, Severity: Warning, Title: "a GatewayClass is being deleted while Gateways use it",
			Meaning: "The finalizer gateway-exists-finalizer.gateway.networking.k8s.io keeps the class until no Gateway uses it. Its Gateways continue to be served. Do not create new Gateways with this class.",
			Fix:     "Move the Gateways to another class, or delete them. A deletion cannot be canceled: if you still need the class, recreate it after it is gone.",
			Scope:   Cluster,
		},
		{
			ID: ClassUnused, Severity: Info, Title: "a GatewayClass is not used by any Gateway",
			Meaning: "A GatewayClass serves no traffic until a Gateway uses it.",
			Fix:     "No action is needed.",
			Scope:   Complete,
		},
		{
			ID: "AET1101", Severity: Error, Title: "a Gateway has an invalid parametersRef",
			Meaning: "The Gateway's infrastructure.parametersRef does not resolve to a config.aether.io GatewayParameters object in the same namespace, or its GatewayClass has invalid parameters. The Gateway is not accepted, or keeps its last known good configuration.",
			Fix:     "Reference an existing GatewayParameters object in the Gateway's namespace.",
			From:    []Condition{{object.Gateway, accepted, string(gatewayv1.GatewayReasonInvalidParameters)}},
		},
		{
			ID: ClassMissing, Severity: Error, Title: "the GatewayClass of a Gateway does not exist",
			Meaning: "No controller serves the Gateway or writes its status. The GatewayClass that the Helm chart creates is named coxswain by default.",
			Fix:     "Correct gatewayClassName, or create the GatewayClass.",
			Scope:   Complete,
		},
		{
			ID: "AET1103", Severity: Error, Title: "a Gateway requests an unsupported address type",
			Meaning: "Only IP addresses are supported. The Gateway is not accepted.",
			Fix:     "Use an address of type IPAddress, or remove spec.addresses.",
			From:    []Condition{{object.Gateway, accepted, string(gatewayv1.GatewayReasonUnsupportedAddress)}},
		},
		{
			ID: "AET1104", Severity: Warning, Title: "a Gateway has no address yet, or not the requested one",
			Meaning: "The Gateway's Service was not assigned the address. The cluster may have no load balancer, the load balancer may have no free address, or the requested address may be in use. The proxies still serve the Gateway on their internal ports.",
			Fix:     "Inspect the Gateway's Service with kubectl describe service. If the cluster has no load balancer, set service.type to ClusterIP in GatewayParameters.",
			Scope:   Cluster,
			From: []Condition{
				{object.Gateway, programmed, string(gatewayv1.GatewayReasonAddressNotUsable)},
				{object.Gateway, programmed, string(gatewayv1.GatewayReasonAddressNotAssigned)},
			},
		},
		{
			ID: "AET1105", Severity: Error, Title: "a name generated for a Gateway is too long or already in use",
			Meaning: "The name of the Gateway's Service, or of the ServiceAccount for its dedicated proxies, is too long or belongs to another Gateway. The Gateway is not served.",
			Fix:     "Give the Gateway a different or shorter name.",
			From:    []Condition{{object.Gateway, programmed, string(gatewayv1.GatewayReasonInvalid)}},
			Scope:   Dedicated,
		},
		{
			ID: "AET1106", Severity: Warning, Title: "a Gateway accepts clients without a valid certificate",
			Meaning: "The mode in tls.frontend is AllowInsecureFallback. Clients with a missing or invalid certificate reach the backends, which may assume that the Gateway verified them.",
			Fix:     "Use mode AllowValidOnly, unless you temporarily need the fallback for a migration.",
			From:    []Condition{{object.Gateway, insecure, ""}},
		},
		{
			ID: GatewayNoEffect, Severity: Warning, Title: "some Gateway or GatewayParameters settings have no effect",
			Meaning: "The settings listed in the message are ignored, and all others apply. Examples are a podTemplate field that is not allowed, drainSeconds on shared proxies, mode Dedicated in standalone mode, and a selector that matches nothing.",
			Fix:     "Remove the setting. If it requires dedicated proxies, you can set mode to Dedicated instead.",
		},
		{
			ID: "AET1109", Severity: Error, Title: "a Gateway's client certificate for backends is invalid",
			Meaning: "The reference tls.backend.clientCertificateRef does not resolve to a kubernetes.io/tls Secret with a certificate and matching key, or it points to another namespace without a ReferenceGrant. Backends that require a client certificate cannot be reached.",
			Fix:     "Reference a valid TLS Secret. If it is in another namespace, add a ReferenceGrant there.",
			From:    []Condition{{object.Gateway, resolved, string(gatewayv1.GatewayReasonInvalidClientCertificateRef)}},
		},
		{
			ID: "AET1110", Severity: Error, Title: "a Gateway asks for dedicated proxies, which the installation has disabled",
			Meaning: "The Gateway's parameters, or those of its class, set mode to Dedicated, but the Helm value dedicatedGateways.enabled is false. The Gateway is not programmed. Its existing dedicated proxies receive no updates.",
			Fix:     "Set mode to Shared in the GatewayParameters, or set dedicatedGateways.enabled to true.",
			From:    []Condition{{object.Gateway, programmed, string(gateway.ReasonDedicatedDisabled)}},
			Scope:   Cluster,
		},
		{
			ID: "AET1201", Severity: Error, Title: "a listener's protocol is not supported",
			Meaning: "The supported protocols are HTTP, HTTPS, TLS, TCP and UDP. This listener is not served. The Gateway's other listeners are not affected.",
			Fix:     "Use a supported protocol, or remove the listener.",
			From:    []Condition{{"", accepted, string(gatewayv1.ListenerReasonUnsupportedProtocol)}},
		},
		{
			ID: "AET1202", Severity: Error, Title: "a listener's port cannot be bound",
			Meaning: "In standalone mode, listeners bind their ports directly. An older Gateway already uses this port, or adding --port-offset puts it out of range.",
			Fix:     "Use another port, or put the listeners on one Gateway.",
			From:    []Condition{{"", accepted, string(gatewayv1.ListenerReasonPortUnavailable)}},
			Scope:   Standalone,
		},
		{
			ID: "AET1203", Severity: Error, Title: "a listener has a value that is not supported",
			Meaning: "The listener has an invalid hostname, an invalid selector, TLS options, or TLS mode Passthrough with protocol HTTPS. Ignoring the value could weaken security, so the listener is not served.",
			Fix:     "Correct or remove the value named in the message.",
			From: []Condition{
				{object.Gateway, accepted, string(gatewayv1.ListenerReasonUnsupportedValue)},
				{object.ListenerSet, accepted, string(gatewayv1.ListenerReasonUnsupportedValue)},
			},
		},
		{
			ID: "AET1204", Severity: Error, Title: "listeners have the same port and hostname",
			Meaning: "If both listeners are defined in one Gateway, neither is served. In a conflict between a Gateway and its ListenerSets, only the listener that comes first is served.",
			Fix:     "Change the port or hostname of one listener, or remove it.",
			From:    []Condition{{"", conflicted, string(gatewayv1.ListenerReasonHostnameConflict)}},
		},
		{
			ID: "AET1205", Severity: Error, Title: "listeners cannot share a port because of their protocols",
			Meaning: "A port can have HTTP listeners, or HTTPS and TLS listeners, or one TCP listener. The same port number can also have one UDP listener. None of the conflicting listeners is served.",
			Fix:     "Use separate ports for the listeners.",
			From:    []Condition{{"", conflicted, string(gatewayv1.ListenerReasonProtocolConflict)}},
		},
		{
			ID: "AET1206", Severity: Info, Title: "hostnames of HTTPS listeners overlap",
			Meaning: "A client may reuse a connection for a host that belongs to a different listener with a different certificate. Such a request gets status 421, which tells the client to open a new connection.",
			Fix:     "No action is needed. To avoid the extra round trip, serve hosts that share a certificate from one listener.",
			From:    []Condition{{"", overlapping, ""}},
		},
		{
			ID: "AET1207", Severity: Error, Title: "a listener's certificate is missing or invalid",
			Meaning: "An entry in certificateRefs does not resolve to a kubernetes.io/tls Secret with a certificate and matching key. An HTTPS listener with no valid certificate is not served.",
			Fix:     "Reference a valid TLS Secret. You can create one with kubectl create secret tls.",
			From:    []Condition{{"", resolved, string(gatewayv1.ListenerReasonInvalidCertificateRef)}},
		},
		{
			ID: "AET1208", Severity: Error, Title: "a listener refers to another namespace without a ReferenceGrant",
			Meaning: "A listener can use a Secret or ConfigMap in another namespace only if a ReferenceGrant in that namespace allows it.",
			Fix:     "In the referenced object's namespace, add a ReferenceGrant from kind Gateway (or ListenerSet) in the listener's namespace. Alternatively, move the object to the listener's namespace.",
			From: []Condition{
				{object.Gateway, resolved, string(gatewayv1.ListenerReasonRefNotPermitted)},
				{object.ListenerSet, resolved, string(gatewayv1.ListenerReasonRefNotPermitted)},
			},
		},
		{
			ID: "AET1209", Severity: Error, Title: "a listener allows unsupported route kinds",
			Meaning: "HTTP and HTTPS listeners support HTTPRoute and GRPCRoute. TLS, TCP and UDP listeners support TLSRoute, TCPRoute and UDPRoute respectively. If the listener allows no supported kind, no route can attach to it.",
			Fix:     "List only the kinds of the listener's protocol in allowedRoutes.kinds, or omit the field.",
			From:    []Condition{{"", resolved, string(gatewayv1.ListenerReasonInvalidRouteKinds)}},
		},
		{
			ID: "AET1210", Severity: Error, Title: "the CA certificates for client verification are missing or invalid",
			Meaning: "A reference in tls.frontend does not resolve to a ConfigMap with certificates in ca.crt. If no reference is valid, clients cannot be verified and the HTTPS listeners on that port are not served. The same applies to a hostname in GatewayParameters clients.tls.clientCertificates, which can also reference a Secret.",
			Fix:     "Reference a ConfigMap whose ca.crt key contains PEM certificates.",
			From: []Condition{
				{object.Gateway, resolved, string(gatewayv1.ListenerReasonInvalidCACertificateRef)},
				{object.Gateway, resolved, string(gatewayv1.ListenerReasonInvalidCACertificateKind)},
				{object.Gateway, accepted, string(gatewayv1.ListenerReasonNoValidCACertificate)},
				{object.ListenerSet, resolved, string(gatewayv1.ListenerReasonInvalidCACertificateRef)},
				{object.ListenerSet, resolved, string(gatewayv1.ListenerReasonInvalidCACertificateKind)},
				{object.ListenerSet, accepted, string(gatewayv1.ListenerReasonNoValidCACertificate)},
			},
		},
		{
			ID: NoRoutes, Severity: Warning, Title: "no route is attached to a listener",
			Meaning: "An HTTP or HTTPS listener responds to every request with 404. Other listeners close connections or drop datagrams.",
			Fix:     "Attach a route whose kind and hostnames match the listener, or remove the listener. Routes that fail to attach are reported separately.",
			Scope:   Complete,
		},
		{
			ID: CertificateExpiring, Severity: Warning, Title: "a certificate in use expires within 30 days",
			Meaning: "Clients will reject the certificate once it expires. Most issuers renew earlier than this, so automatic renewal may be failing.",
			Fix:     "Renew the certificate and update the Secret. Proxies load it without a restart.",
		},
		{
			ID: CertificateExpired, Severity: Error, Title: "a certificate in use has expired or is not yet valid",
			Meaning: "Clients reject the certificate. The controller serves it regardless of its validity period, because it has no alternative to offer.",
			Fix:     "Renew the certificate and update the Secret. Proxies load it without a restart.",
		},
		{
			ID: CertificateHost, Severity: Warning, Title: "no certificate matches a listener's hostname",
			Meaning: "Clients that connect to this hostname reject the certificate.",
			Fix:     "Add a certificate whose subject alternative names include the hostname, or correct the hostname.",
		},
		{
			ID: "AET1215", Severity: Error, Title: "a listener exceeds its namespace's quota on shared proxies",
			Meaning: "Each namespace may have a limited number of listeners and certificate references on the shared proxies. Listeners of older Gateways and ListenerSets take precedence. This listener is not served.",
			Fix:     "Remove unused listeners or certificateRefs, use a Gateway with dedicated proxies (mode: Dedicated), or raise the Helm value sharedProxy.listenersPerNamespace or sharedProxy.certificatesPerNamespace.",
			From: []Condition{
				{object.Gateway, accepted, string(route.ReasonQuotaExceeded)},
				{object.ListenerSet, accepted, string(route.ReasonQuotaExceeded)},
			},
		},
		{
			ID: "AET1301", Severity: Error, Title: "a ListenerSet is not allowed by its Gateway",
			Meaning: "The Gateway's allowedListeners does not include the ListenerSet's namespace. By default it includes no namespace. The ListenerSet is not served.",
			Fix:     "Allow the namespace in spec.allowedListeners of the Gateway.",
			From:    []Condition{{object.ListenerSet, accepted, string(gatewayv1.ListenerSetReasonNotAllowed)}},
		},
	}
}
