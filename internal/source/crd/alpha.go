package crd

import (
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/runtime/schema"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"
)

// IsAlphaRoute reports whether gvk is an alpha version of a layer 4 route. Many manifests still use these
// versions. The standard CRDs contain their schemas without serving them, and a [Validator] serves them anyway.
func IsAlphaRoute(gvk schema.GroupVersionKind) bool {
	return gvk.Group == gatewayv1.GroupName && strings.HasPrefix(gvk.Version, "v1alpha") &&
		slices.Contains([]string{"TLSRoute", "TCPRoute", "UDPRoute"}, gvk.Kind)
}
