package object

import (
	"k8s.io/apimachinery/pkg/runtime/schema"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"
)

// Descriptor describes a kind to code that handles objects generically: sources, the status
// writer and the quarantine store.
type Descriptor struct {
	Kind     Kind
	Resource schema.GroupVersionResource
	// New returns an empty object of the kind.
	New func() Object
	// RouteStatus returns a pointer to the status within a route. It is nil for other kinds.
	RouteStatus func(Object) *gatewayv1.RouteStatus
	// PolicyStatus returns a pointer to the status within a policy. It is nil for other kinds.
	PolicyStatus func(Object) *gatewayv1.PolicyStatus
}

// IsRoute reports whether objects of the kind attach to listeners through parentRefs.
func (d Descriptor) IsRoute() bool { return d.RouteStatus != nil }

// IsPolicy reports whether objects of the kind attach to other objects through targetRefs.
func (d Descriptor) IsPolicy() bool { return d.PolicyStatus != nil }

// GatewayResource returns the Gateway API v1 resource with the given plural name.
func GatewayResource(plural string) schema.GroupVersionResource {
	return schema.GroupVersion(gatewayv1.GroupVersion).WithResource(plural)
}
