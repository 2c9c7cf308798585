package credential

import (
	"slices"

	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/envoy"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/routing/condition"
	"aether.io/aether/internal/routing/gateway"
	"aether.io/aether/internal/routing/incremental"
	"aether.io/aether/internal/routing/key"
)

// ClientsKey identifies the client certificate validation of a port, or of a verified hostname on it.
type ClientsKey struct {
	Port key.Port
	Host string // empty for the port
}

// Validation holds the settings for a [ClientsKey]. At most one field is set.
type Validation struct {
	Port *gatewayv1.FrontendTLSValidation
	Host gateway.VerifiedHost
}

// Clients is a resolved client certificate validation. The zero value requests no certificate.
type Clients struct {
	envoy.ClientCertificates
	Bundle   *resource.Resource // nil if Rejected is set
	Refs     condition.Problem  // the invalid references, with the reason of the first
	Rejected condition.Problem  // set if no reference is valid
}

// computeClients builds a CA bundle. Skipping invalid references is safe, because it can only
// reject more clients.
func (m *Credentials) computeClients(c *incremental.Node, k ClientsKey) Clients {
	switch v := m.validation(c, k); {
	case v.Port != nil:
		return m.portClients(c, k.Port, v.Port)
	case v.Host.Host != "":
		return m.hostClients(c, k.Port, v.Host)
	}
	return Clients{}
}

func (m *Credentials) portClients(c *incremental.Node, k key.Port, v *gatewayv1.FrontendTLSValidation) Clients {
	model := envoy.Trust{Name: k.String() + "/clients"}
	out := Clients{ClientCertificates: envoy.ClientCertificates{Trust: model.Name, Optional: v.Mode == gatewayv1.AllowInsecureFallback}}
	for i, ref := range v.CACertificateRefs {
		n := key.Resolve(k.Gateway.Namespace, ref.Namespace, ref.Name)
		why := condition.Problemf(gatewayv1.ListenerReasonInvalidCACertificateKind, "caCertificateRef %s: %s of group %q is not supported; use a ConfigMap", n, ref.Kind, ref.Group)
		if ref.Group == "" && ref.Kind == "ConfigMap" {
			why = m.addCA(c, &model, k.Gateway, n.Object(object.ConfigMap))
		}
		out.Refs = out.Refs.And(why.At("validation.caCertificateRefs[%d]", i))
	}
	if out.Bundle = encodeBundle(model, k.Gateway); out.Bundle == nil {
		out.Rejected = condition.Problemf(gatewayv1.ListenerReasonNoValidCACertificate, "no caCertificateRef is valid, so client certificates cannot be verified").At("validation.caCertificateRefs")
	}
	return out
}

func (m *Credentials) hostClients(c *incremental.Node, k key.Port, h gateway.VerifiedHost) Clients {
	model := envoy.Trust{Name: k.String() + "/clients/" + h.Host}
	out := Clients{ClientCertificates: envoy.ClientCertificates{Trust: model.Name, Host: h.Host, AllowMissing: h.Optional}}
	for _, ca := range h.CAs {
		out.Refs = out.Refs.And(m.addCA(c, &model, k.Gateway, ca))
	}
	if !out.Refs.IsZero() {
		out.Refs.Message = "GatewayParameters clients.tls.clientCertificates: hostname " + h.Host + ": " + out.Refs.Message
	}
	if out.Bundle = encodeBundle(model, k.Gateway); out.Bundle == nil {
		out.Rejected = condition.Problemf(gatewayv1.ListenerReasonNoValidCACertificate, "%s is not served, because none of its caCertificateRefs in the GatewayParameters is valid", h.Host)
	}
	return out
}

// addCA adds the certificates of one caCertificateRef to a bundle. If a last known good version is in effect, it
// adds that and also returns a problem.
func (m *Credentials) addCA(c *incremental.Node, to *envoy.Trust, gw key.Name, ca object.Key) condition.Problem {
	n := key.Name{Namespace: ca.Namespace, Name: ca.Name}
	if !m.entries.Granted(c, object.Gateway, gw.Namespace, ca.Kind, n) {
		return condition.Problemf(gatewayv1.ListenerReasonRefNotPermitted, "caCertificateRef %s: no ReferenceGrant in namespace %s allows it", n, n.Namespace)
	}
	b := m.bundle.Get(c, ca)
	if b.CACerts != nil {
		to.CACerts, to.Origin = append(to.CACerts, b.CACerts...), append(to.Origin, ca)
	}
	if b.Problem != "" {
		return condition.Problemf(gatewayv1.ListenerReasonInvalidCACertificateRef, "caCertificateRef: %s %s: %s", ca.Kind, n, b.Problem)
	}
	return condition.Problem{}
}

// encodeBundle returns nil unless the bundle has valid certificates.
func encodeBundle(model envoy.Trust, gw key.Name) *resource.Resource {
	model.Origin = append(model.Origin, gw.Object(object.Gateway))
	slices.SortFunc(model.Origin, object.Key.Compare)
	model.Origin = slices.Compact(model.Origin)
	r, err := model.Resource()
	if err != nil || len(model.CACerts) == 0 {
		return nil
	}
	return r
}
