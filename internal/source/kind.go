package source

import (
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/fields"

	"aether.io/aether/internal/model/object"
)

// Optional reports whether an installation is healthy without the kind's CRD. Every installation
// needs HTTPRoute and BackendTLSPolicy. All other route and policy kinds are optional, so that
// adding support for one does not fail the health checks of clusters that do not use it.
func Optional(d object.Descriptor) bool {
	return (d.IsRoute() || d.IsPolicy()) && d.Kind != object.HTTPRoute && d.Kind != object.BackendTLSPolicy
}

// FieldSelector selects the objects of a kind that are worth listing from an API server. It excludes
// ServiceAccount tokens and Helm releases, which hold no TLS key pair and can be numerous and large.
func FieldSelector(kind object.Kind) fields.Selector {
	if kind != object.Secret {
		return fields.Everything()
	}
	return fields.AndSelectors(
		fields.OneTermNotEqualSelector("type", string(corev1.SecretTypeServiceAccountToken)),
		fields.OneTermNotEqualSelector("type", "helm.sh/release.v1"),
	)
}
