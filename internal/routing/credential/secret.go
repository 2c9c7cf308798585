package credential

import (
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/utils/ptr"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/certs"
	"aether.io/aether/internal/routing/condition"
	"aether.io/aether/internal/routing/incremental"
	"aether.io/aether/internal/routing/key"
	"aether.io/aether/internal/routing/store"
)

func (m *Credentials) computeSecret(c *incremental.Node, n key.Name) certs.Certificate {
	k := n.Object(object.Secret)
	o, _ := store.Get[*corev1.Secret](m.entries, c, k)
	return certs.Read(n, o).WithRejection(m.entries.Rejection(c, k))
}

func (m *Credentials) computeUntyped(c *incremental.Node, n key.Name) certs.Certificate {
	k := n.Object(object.Secret)
	if o, exists := store.Get[*corev1.Secret](m.entries, c, k); exists && m.entries.Rejection(c, k) == "" {
		return certs.ReadAnyType(n, o)
	}
	return m.secret.Get(c, n)
}

// Certificates resolves a listener's certificateRefs and returns the usable Secrets. The problem lists
// all invalid references, with the reason of the first.
func (m *Credentials) Certificates(c *incremental.Node, of key.Parent, refs []gatewayv1.SecretObjectReference) ([]key.Name, condition.Problem) {
	invalid := gatewayv1.ListenerReasonInvalidCertificateRef
	if len(refs) == 0 {
		return nil, condition.Problemf(invalid, "a listener that terminates TLS requires tls.certificateRefs").At("tls.certificateRefs")
	}
	var list []key.Name
	var bad []condition.Problem
	missing := false
	for i := range refs {
		n := key.Resolve(of.Namespace, refs[i].Namespace, refs[i].Name)
		usable, why := m.certificate(c, of, n, &refs[i])
		if !why.IsZero() {
			bad = append(bad, why.At("tls.certificateRefs[%d]", i))
		}
		switch {
		case !usable:
			missing = true
		case !slices.Contains(list, n):
			list = append(list, n)
		}
	}
	if len(bad) == 0 {
		return list, condition.Problem{}
	}
	all := make([]string, 0, len(bad)+1)
	for _, why := range bad {
		all = append(all, why.Message)
	}
	if len(list) > 0 && missing {
		all = append(all, "the other certificates are served")
	}
	return list, condition.Problem{Reason: bad[0].Reason, Message: strings.Join(all, "; "), Field: bad[0].Field}
}

// certificate reports whether a certificateRef yields a usable certificate, and returns any problem.
func (m *Credentials) certificate(c *incremental.Node, of key.Parent, n key.Name, ref *gatewayv1.SecretObjectReference) (usable bool, why condition.Problem) {
	invalid := gatewayv1.ListenerReasonInvalidCertificateRef
	group, kind := ptr.Deref(ref.Group, ""), ptr.Deref(ref.Kind, "Secret")
	switch {
	case group != "" || kind != "Secret":
		return false, condition.Problemf(invalid, "certificateRef %s: %s of group %q is not supported; use a Secret", n, kind, group)
	case !m.entries.Granted(c, of.Kind, of.Namespace, object.Secret, n):
		return false, condition.Problemf(gatewayv1.ListenerReasonRefNotPermitted, "certificateRef %s: no ReferenceGrant in namespace %s allows it", n, n.Namespace)
	}
	s := m.secret.Get(c, n)
	if s.Problem != "" {
		why = condition.Problemf(invalid, "certificateRef: Secret %s: %s", n, s.Problem)
	}
	return s.Resource != nil, why
}
