package object

import (
	"maps"

	"k8s.io/apimachinery/pkg/runtime/schema"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	configv1 "aether.io/aether/api/config/v1"
)

// Descriptor describes a kind to code that handles objects generically: sources, the status
// writer and the quarantine store.
type Descriptor struct {
	Kind     Kind
	Resource schema.GroupVersionResource
	// OlderVersions lists API versions that decode into the same Go type, best first. They are used in
	// clusters that do not serve the version of Resource.
	OlderVersions []string
	// Optional is true if a cluster without the kind's CRD is healthy.
	Optional bool
	// AttachesByClass marks a kind that routes requests, but selects its Gateway through a class instead of parentRefs.
	AttachesByClass bool
	// ConfiguredByAnnotations marks a kind whose annotations are configuration, and may restrict access. The API server
	// does not increase the generation when they change.
	ConfiguredByAnnotations bool
	// OwnStatus marks a kind with a status that Aether writes, and that none of the accessors below returns.
	OwnStatus bool
	// FailClosed marks a policy kind that restricts access. If such a policy cannot be applied, requests to its
	// targets fail, and no earlier version takes its place.
	FailClosed bool
	// Essential holds the JSON names of the spec's fields whose loss would expose a backend or its traffic. Requests
	// to the targets of a policy with such a field fail if the policy cannot be applied.
	Essential []string
	// Credentials returns the Secrets and ConfigMaps that an object references, permitted or not. It is
	// nil for kinds without such references. Sources may discard the content of all others.
	Credentials func(Object) []Key
	// New returns an empty object of the kind.
	New func() Object
	// RouteStatus returns a pointer to the status within a route. It is nil for other kinds.
	RouteStatus func(Object) *gatewayv1.RouteStatus
	// PolicyStatus returns a pointer to the status within a policy. It is nil for other kinds.
	PolicyStatus func(Object) *gatewayv1.PolicyStatus
	// PodPolicyStatus returns a pointer to the status within a policy that selects pods. It is nil for other kinds.
	PodPolicyStatus func(Object) *configv1.AccessPolicyStatus
}

// Versions returns the API versions at which the kind can be read, best first.
func (d Descriptor) Versions() []string {
	return append([]string{d.Resource.Version}, d.OlderVersions...)
}

// IsCredential reports whether objects of the kind matter only as targets of [Descriptor.Credentials].
func (k Kind) IsCredential() bool { return k == Secret || k == ConfigMap }

// IsRoute reports whether objects of the kind attach to listeners through parentRefs.
func (d Descriptor) IsRoute() bool { return d.RouteStatus != nil }

// RoutesTraffic reports whether objects of the kind send traffic to backends, as routes and Ingresses do.
func (d Descriptor) RoutesTraffic() bool { return d.IsRoute() || d.AttachesByClass }

// IsPolicy reports whether objects of the kind attach to other objects through targetRefs.
func (d Descriptor) IsPolicy() bool { return d.PolicyStatus != nil }

// SelectsPods reports whether objects of the kind are policies for the pods of the mesh.
func (d Descriptor) SelectsPods() bool { return d.PodPolicyStatus != nil }

// HasStatus reports whether Aether writes the status of objects of the kind.
func (d Descriptor) HasStatus() bool {
	return d.OwnStatus || d.IsRoute() || d.IsPolicy() || d.SelectsPods()
}

// AnnotationsChanged reports whether two versions of an object differ in annotations that are configuration.
// It is false if either version is nil.
func (d Descriptor) AnnotationsChanged(a, b Object) bool {
	return d.ConfiguredByAnnotations && a != nil && b != nil && !maps.Equal(a.GetAnnotations(), b.GetAnnotations())
}

// GatewayResource returns the Gateway API v1 resource with the given plural name.
func GatewayResource(plural string) schema.GroupVersionResource {
	return schema.GroupVersion(gatewayv1.GroupVersion).WithResource(plural)
}
