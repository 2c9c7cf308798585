package policy

import (
	"cmp"
	"fmt"

	"k8s.io/utils/ptr"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/condition"
	"aether.io/aether/internal/routing/incremental"
	"aether.io/aether/internal/routing/key"
	"aether.io/aether/internal/routing/store"
)

// MaxAncestors is the Gateway API's limit on the entries of a PolicyStatus.
const MaxAncestors = 16

// Result is the outcome of evaluating a policy. It is the same for every ancestor.
type Result struct {
	Generation int64
	Message    string                // for Accepted=True
	Rejected   condition.Problem     // for Accepted=False
	Refs       condition.Problem     // for ResolvedRefs=False
	Gateways   map[key.Name]struct{} // the Gateways whose traffic the policy affects
}

// Ancestors builds the status of policies.
type Ancestors struct {
	controller string
	// created shields policy status from all changes to a Gateway except its creation time.
	created  *incremental.Collection[key.Name, int64]
	unlisted incremental.Group[key.Name, object.Key, struct{}] // by Gateway
}

// NewAncestors adds the collections for policy status to a graph.
func NewAncestors(s *incremental.Graph, entries *store.Entries, controller string) *Ancestors {
	return &Ancestors{controller: controller, created: incremental.NewCollection(s, func(c *incremental.Node, n key.Name) int64 {
		if o, _, exists := store.Lookup[*gatewayv1.Gateway](entries, c, n.Object(object.Gateway)); exists {
			return o.CreationTimestamp.Unix()
		}
		return 0
	})}
}

// Unlisted returns the policies that affect a Gateway but cannot list it within [MaxAncestors].
func (a *Ancestors) Unlisted(c *incremental.Node, gw key.Name) []object.Key {
	return key.Sorted(a.unlisted.All(c, gw), object.Key.Compare)
}

// Status returns the status of a policy. It lists the oldest Gateways first, so that a new
// Gateway never displaces a listed one.
func (a *Ancestors) Status(c *incremental.Node, k object.Key, r Result) *gatewayv1.PolicyStatus {
	gateways := key.Sorted(r.Gateways, func(x, y key.Name) int {
		return cmp.Or(cmp.Compare(a.created.Get(c, x), a.created.Get(c, y)), x.Compare(y))
	})
	if more := len(gateways) - MaxAncestors; more > 0 {
		r.Message += fmt.Sprintf("; %d more Gateways are omitted because status.ancestors is full", more)
	}
	value := &gatewayv1.PolicyStatus{}
	for i, gw := range gateways {
		if i >= MaxAncestors {
			a.unlisted.Put(c, gw, k, struct{}{})
			continue
		}
		value.Ancestors = append(value.Ancestors, gatewayv1.PolicyAncestorStatus{
			AncestorRef: gatewayv1.ParentReference{
				Group:     ptr.To[gatewayv1.Group](gatewayv1.GroupName),
				Kind:      ptr.To[gatewayv1.Kind]("Gateway"),
				Namespace: ptr.To(gatewayv1.Namespace(gw.Namespace)),
				Name:      gatewayv1.ObjectName(gw.Name),
			},
			ControllerName: gatewayv1.GatewayController(a.controller),
			Conditions: condition.WithGeneration(r.Generation,
				condition.TrueUnless(r.Rejected, gatewayv1.PolicyConditionAccepted, gatewayv1.PolicyReasonAccepted, r.Message),
				condition.TrueUnless(r.Refs, gatewayv1.BackendTLSPolicyConditionResolvedRefs, gatewayv1.BackendTLSPolicyReasonResolvedRefs, "every reference is resolved"),
			),
		})
	}
	return value
}
