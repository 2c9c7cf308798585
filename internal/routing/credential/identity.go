package credential

import (
	"k8s.io/utils/ptr"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/condition"
	"aether.io/aether/internal/routing/incremental"
	"aether.io/aether/internal/routing/key"
	"aether.io/aether/internal/routing/store"
)

// Identity is the client certificate that a Gateway presents to TLS backends. The zero value means
// that none is configured.
type Identity struct {
	Secret  key.Name          // zero if no certificate is usable
	Problem condition.Problem // why the certificate is unusable or out of date
}

// Configured reports whether the Gateway sets clientCertificateRef.
func (i Identity) Configured() bool { return i.Usable() || !i.Problem.IsZero() }

// Usable reports whether there is a certificate to present.
func (i Identity) Usable() bool { return i.Secret != key.Name{} }

// computeIdentity resolves a Gateway's clientCertificateRef.
func (m *Credentials) computeIdentity(c *incremental.Node, n key.Name) Identity {
	o, _ := store.Get[*gatewayv1.Gateway](m.entries, c, n.Object(object.Gateway))
	if o == nil || o.Spec.TLS == nil || o.Spec.TLS.Backend == nil || o.Spec.TLS.Backend.ClientCertificateRef == nil {
		return Identity{}
	}
	ref := o.Spec.TLS.Backend.ClientCertificateRef
	to := key.Resolve(n.Namespace, ref.Namespace, ref.Name)
	invalid := gatewayv1.GatewayReasonInvalidClientCertificateRef
	switch group, kind := ptr.Deref(ref.Group, ""), ptr.Deref(ref.Kind, "Secret"); {
	case group != "" || kind != "Secret":
		return Identity{Problem: condition.Problemf(invalid, "clientCertificateRef %s: %s of group %q is not supported; use a Secret", to, kind, group)}
	case !m.entries.Granted(c, object.Gateway, n.Namespace, object.Secret, to):
		return Identity{Problem: condition.Problemf(gatewayv1.GatewayReasonRefNotPermitted, "clientCertificateRef %s: no ReferenceGrant in namespace %s allows it", to, to.Namespace)}
	}
	var out Identity
	s := m.secret.Get(c, to)
	if s.Problem != "" {
		out.Problem = condition.Problemf(invalid, "clientCertificateRef: Secret %s: %s", to, s.Problem)
	}
	if s.Resource != nil {
		out.Secret = to
	}
	return out
}
