package cluster

import (
	"k8s.io/utils/ptr"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/plural"
	"aether.io/aether/internal/routing/condition"
	"aether.io/aether/internal/routing/incremental"
	"aether.io/aether/internal/routing/key"
)

// Referrer is a route or policy that references a backend.
type Referrer struct {
	Group string // the API group of the kind
	object.Key
}

// Reference validates a backendRef and checks ReferenceGrants, which the referrer's own namespace and the
// namespace open do not need. It does not read the Service.
func (t *Clusters) Reference(c *incremental.Node, from Referrer, ref *gatewayv1.BackendObjectReference, open string) (key.Service, condition.Problem) {
	n := key.Resolve(from.Namespace, ref.Namespace, ref.Name)
	group, kind := ptr.Deref(ref.Group, ""), ptr.Deref(ref.Kind, "Service")
	subject := "backendRef"
	if from.Kind == object.Ingress { // It has no such field.
		subject = "Service"
	}
	switch {
	case group != "" || kind != "Service":
		return key.Service{}, condition.Problemf(gatewayv1.RouteReasonInvalidKind, "%s %s: %s of group %q is not supported; use a Service", subject, n, kind, group)
	case n.Namespace != open && !t.entries.GrantedToGroup(c, from.Group, from.Kind, from.Namespace, object.Service, n):
		return key.Service{}, condition.Problemf(gatewayv1.RouteReasonRefNotPermitted, "%s %s: no ReferenceGrant in namespace %s allows references from %s in namespace %s", subject, n, n.Namespace, plural.Of(string(from.Kind)), from.Namespace)
	case ref.Port == nil:
		return key.Service{}, condition.Problemf(gatewayv1.RouteReasonBackendNotFound, "%s %s: port is required for a Service", subject, n)
	}
	return key.Service{Service: n, Port: uint32(*ref.Port)}, condition.Problem{}
}
