package ingress

import (
	corev1 "k8s.io/api/core/v1"

	configv1 "aether.io/aether/api/config/v1"
	trafficv1 "aether.io/aether/api/config/v1/traffic"
	"aether.io/aether/internal/migrate"
	"aether.io/aether/internal/model/htpasswd"
	"aether.io/aether/internal/model/object"
)

// checkPasswordFile reports a password file in the input that an Ingress accepts, and an AuthPolicy does not.
func (m *migration) checkPasswordFile(r *rule) {
	k := object.Key{Kind: object.Secret, Namespace: r.Owner.Namespace, Name: string(deref(r.Auth.Basic).SecretRef.Name)}
	secret, exists := m.objects[k].(*corev1.Secret)
	if !exists {
		return
	}
	file, has := secret.Data[configv1.BasicAuthKey]
	if !has {
		file = secret.Data[configv1.BasicAuthAlternateKey]
	}
	if _, err := htpasswd.ParseLenient(file); err != nil || len(file) == 0 { // the Ingress has its own finding
		return
	}
	if _, err := htpasswd.Parse(file); err != nil {
		r.site.ingress.Note(migrate.Error, r.Fields["basic"], "an AuthPolicy rejects the password file in Secret %s (%v); correct it, or requests get 500", k.Name, err)
	}
}

// requireAllChecks keeps a copy of the Gateway's address list from becoming an alternative to credentials.
func (r *rule) requireAllChecks(spec *configv1.AuthPolicySpec) {
	if spec.Satisfy == configv1.AuthSatisfyAny && spec.Basic != nil && spec.External != nil {
		r.site.ingress.Note(migrate.Warning, annotations, "a request needs both the password and the external check; make the Gateway's address list binding to keep satisfy: any")
	}
	spec.Satisfy = ""
}

// liftsOnlyExternalCheck reports whether a public rule of a site would skip an external check, without skipping
// another check or exposing the response of a policy.
func (m *migration) liftsOnlyExternalCheck(s *site) (lifts bool) {
	for _, k := range m.policiesAbove(s) {
		if p, is := m.objects[k].(*trafficv1.TrafficPolicy); is && (p.Spec.DirectResponse != nil || len(p.Spec.Redirects) > 0) {
			return false
		}
	}
	for _, p := range m.inherited(s) {
		if p.Basic != nil || p.APIKey != nil || p.JWT != nil || p.OIDC != nil || p.Satisfy == configv1.AuthSatisfyAny {
			return false
		}
		lifts = lifts || p.External != nil
	}
	return lifts
}
