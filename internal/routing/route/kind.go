// Package route implements the behavior that all route kinds share: attachment to listeners and Services,
// backend resolution with ReferenceGrants, conflicts between kinds, the namespace quota and
// status. Each subpackage supplies one [Kind], which only translates that kind's API fields.
package route

import (
	"fmt"
	"slices"

	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"
	"sigs.k8s.io/gateway-api/pkg/features"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/backend"
	"aether.io/aether/internal/routing/gateway"
	"aether.io/aether/internal/routing/httprule"
)

// Kind is the implementation of one route kind. Its functions are pure, and receive only objects
// of the type that Descriptor.New returns.
type Kind struct {
	object.Descriptor
	// Protocols lists the listener protocols to which the kind can attach.
	Protocols []gatewayv1.ProtocolType
	// ServicePrecedence orders the kinds that attach to one Service port. The highest serves the port.
	ServicePrecedence int
	// Features lists the conformance features that the kind implements.
	Features []features.FeatureName
	// Spec returns the fields that determine where a route attaches.
	Spec func(object.Object) Spec
	// Backends returns every backend reference of a route, including mirrors.
	Backends func(object.Object) []backend.Ref
	// Compile translates the rules of a route. It resolves backends with the given function. It is nil
	// for a layer 4 kind.
	Compile func(object.Object, httprule.Resolver) httprule.Set
	// Ranks names the criteria by which Compile ranks matches.
	Ranks httprule.RankNames

	forward func(object.Object) [][]gatewayv1.BackendRef // see Forwarding
}

// Forwarding completes a layer 4 kind, whose routes forward connections or datagrams. rules returns the
// backendRefs of each rule. Such rules have no matches, so only the first receives traffic.
func (k Kind) Forwarding(rules func(object.Object) [][]gatewayv1.BackendRef) Kind {
	k.forward = rules
	k.Backends = func(o object.Object) (refs []backend.Ref) {
		for i, ref := range firstRule(rules(o)) {
			refs = append(refs, backend.Ref{
				Path: fmt.Sprintf("spec.rules[0].backendRefs[%d]", i), To: ref.BackendObjectReference, UDP: k.forwardsDatagrams(),
			})
		}
		return refs
	}
	return k
}

// Layer4 reports whether the kind forwards connections or datagrams instead of requests.
func (k Kind) Layer4() bool { return k.forward != nil }

func (k Kind) forwardsDatagrams() bool {
	return slices.Contains(k.Protocols, gatewayv1.UDPProtocolType)
}

func firstRule(rules [][]gatewayv1.BackendRef) []gatewayv1.BackendRef {
	if len(rules) == 0 {
		return nil
	}
	return rules[0]
}

// Spec holds the fields that determine where a route attaches.
type Spec struct {
	Parents   []gatewayv1.ParentReference
	Hostnames []gatewayv1.Hostname
}

// Kinds is a list of route kinds.
type Kinds []Kind

// Find returns the route kind with the given name.
func (ks Kinds) Find(name object.Kind) (Kind, bool) {
	if i := slices.IndexFunc(ks, func(k Kind) bool { return k.Kind == name }); i >= 0 {
		return ks[i], true
	}
	return Kind{}, false
}

// ByProtocol returns the kinds that can attach to each listener protocol.
func (ks Kinds) ByProtocol() gateway.RouteKinds {
	out := gateway.RouteKinds{}
	for _, k := range ks {
		for _, p := range k.Protocols {
			out[p] = append(out[p], k.Kind)
		}
	}
	return out
}
