package policy

import (
	"cmp"
	"fmt"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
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

// Result is the outcome of evaluating a policy.
type Result struct {
	Generation int64
	Message    string               // for Accepted=True
	Gateways   map[key.Name]Verdict // the Gateways whose traffic the policy affects
	Services   []ServiceVerdict
	Unattached []Unattached
	Gaps       []condition.Problem // uncovered parts of the targets, and settings that do not apply; they fail no condition
}

// Verdict holds the problems of a policy on one Gateway.
type Verdict struct {
	Rejected  condition.Problem // for Accepted=False
	Refs      condition.Problem // for ResolvedRefs=False
	Endpoints condition.Problem // for [condition.Endpoints]
}

// conditions returns the conditions for the Gateway. The message is that of Accepted=True.
func (v Verdict) conditions(message string) []metav1.Condition {
	list := []metav1.Condition{
		condition.TrueUnless(v.Rejected, gatewayv1.PolicyConditionAccepted, gatewayv1.PolicyReasonAccepted, message),
		condition.TrueUnless(v.Refs, gatewayv1.BackendTLSPolicyConditionResolvedRefs, gatewayv1.BackendTLSPolicyReasonResolvedRefs, "every reference is resolved"),
	}
	if !v.Endpoints.IsZero() {
		list = append(list, condition.False(condition.Endpoints, v.Endpoints.Reason, v.Endpoints.Message))
	}
	return list
}

// ServiceVerdict is the result for a Service in the mesh, which is its own ancestor and that of its routes.
type ServiceVerdict struct {
	Target   Target
	Rejected condition.Problem
	// RouteSetting names the only setting that applies, if the policy targets a route of the Service.
	RouteSetting string
}

// extent describes the traffic that an accepted policy applies to.
func (v ServiceVerdict) extent() string {
	if v.RouteSetting != "" {
		return "only " + v.RouteSetting + " applies to callers in the mesh, on rules that have their own retry"
	}
	return "it applies to callers in the mesh, and not to Gateways"
}

// AddService adds a verdict. A Service that several targets lead to gets one verdict with all their problems.
func (r *Result) AddService(v ServiceVerdict) {
	i := slices.IndexFunc(r.Services, func(o ServiceVerdict) bool { return o.Target == v.Target })
	if i < 0 {
		r.Services = append(r.Services, v)
		return
	}
	r.Services[i].Rejected = r.Services[i].Rejected.And(v.Rejected)
}

// Unattached is an object that a policy names in vain, and that has no Gateway to report this under.
type Unattached struct {
	Target  Target
	Problem condition.Problem
}

// Verdicts returns the distinct verdicts, in a stable order.
func (r Result) Verdicts() []Verdict {
	var list []Verdict
	for _, gw := range key.Sorted(r.Gateways, key.Name.Compare) {
		if !slices.Contains(list, r.Gateways[gw]) {
			list = append(list, r.Gateways[gw])
		}
	}
	for _, s := range r.Services {
		list = append(list, Verdict{Rejected: s.Rejected})
	}
	for _, u := range r.Unattached {
		list = append(list, Verdict{Rejected: u.Problem})
	}
	return list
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
	for _, gap := range r.Gaps {
		r.Message += "; " + gap.Message
	}
	if more := len(gateways) - MaxAncestors; more > 0 {
		r.Message += fmt.Sprintf("; %d more Gateways are omitted because status.ancestors is full", more)
	}
	value := &gatewayv1.PolicyStatus{}
	for i, gw := range gateways {
		if i >= MaxAncestors {
			a.unlisted.Put(c, gw, k, struct{}{})
			continue
		}
		conditions := r.Gateways[gw].conditions(r.Message)
		value.Ancestors = append(value.Ancestors, a.entry(Target{Object: gw.Object(object.Gateway)}, r.Generation, conditions...))
	}
	for _, s := range r.Services[:min(len(r.Services), MaxAncestors-len(value.Ancestors))] {
		message := r.Message + "; " + s.extent()
		accepted := condition.TrueUnless(s.Rejected, gatewayv1.PolicyConditionAccepted, gatewayv1.PolicyReasonAccepted, message)
		value.Ancestors = append(value.Ancestors, a.entry(s.Target, r.Generation, accepted))
	}
	for _, u := range r.Unattached[:min(len(r.Unattached), MaxAncestors-len(value.Ancestors))] {
		value.Ancestors = append(value.Ancestors, a.entry(u.Target, r.Generation, condition.False(gatewayv1.PolicyConditionAccepted, u.Problem.Reason, u.Problem.Message)))
	}
	return value
}

func (a *Ancestors) entry(ancestor Target, generation int64, conditions ...metav1.Condition) gatewayv1.PolicyAncestorStatus {
	ref := gatewayv1.ParentReference{
		Group:     ptr.To[gatewayv1.Group](gatewayv1.GroupName),
		Kind:      ptr.To(gatewayv1.Kind(ancestor.Object.Kind)),
		Namespace: ptr.To(gatewayv1.Namespace(ancestor.Object.Namespace)),
		Name:      gatewayv1.ObjectName(ancestor.Object.Name),
	}
	if ancestor.Object.Kind == object.Service {
		ref.Group = new(gatewayv1.Group)
	}
	if ancestor.Section != "" {
		ref.SectionName = ptr.To(gatewayv1.SectionName(ancestor.Section))
	}
	return gatewayv1.PolicyAncestorStatus{
		AncestorRef: ref, ControllerName: gatewayv1.GatewayController(a.controller), Conditions: condition.WithGeneration(generation, conditions...),
	}
}
