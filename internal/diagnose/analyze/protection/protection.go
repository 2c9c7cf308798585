// Package protection finds the access checks of Envoy Gateway, Istio and Linkerd that Aether would not enforce. It
// compares the kinds and targets of checks, and not their users, keys or rules. It reads the objects independently
// of the converters, whose output it verifies.
package protection

import (
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/labels"

	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/slice"
	"aether.io/aether/internal/routing"
	"aether.io/aether/internal/routing/foreign"
	"aether.io/aether/internal/routing/podpolicy"
)

// Input describes an installation.
type Input struct {
	Objects    map[object.Key]object.Object
	Foreign    []*foreign.Object
	Complete   bool                // No Gateway, route or policy exists outside the input.
	Served     map[object.Key]bool // Served holds Aether's Gateways, ListenerSets and routes.
	Unusable   map[object.Key]bool // Unusable holds the AuthPolicies and InspectionPolicies that cannot be enforced.
	Classes    map[string]foreign.Product
	Namespaces []Namespace
	Pods       []Pod
	View       routing.View
	// TrustDomain is the domain with which the policies of the namespaces were compiled.
	TrustDomain string
}

// Namespace is a namespace that can join Aether's mesh.
type Namespace struct {
	Name           string
	Meshed         bool
	Strict         bool
	DefaultAccess  mesh.DefaultAccess
	Access, Egress []podpolicy.Policy
}

// Pod is a pod or a pod template.
type Pod struct {
	*corev1.Pod
	Owner    object.Key
	Excluded bool // The pod stays outside Aether's mesh.
}

// Check is one access check of another product.
type Check struct {
	Origin foreign.Origin
	Path   string
	Name   string // Name describes the check, such as "password check".
}

// State says whether Aether has a check.
type State uint8

// Values of State.
const (
	Replaced State = iota
	Lost
	Pending // The check will be lost when a namespace joins the mesh.
	Unknown // The input does not show whether the targets had the check.
)

// Outcome is the state of a check for some of its targets.
type Outcome struct {
	Check
	State State
	Why   string // Why is empty if the check is replaced.
}

// Find returns the routes, workloads and namespaces that have each outcome.
func Find(in Input) map[Outcome][]object.Key {
	f := &finder{Input: in, outcomes: map[Outcome][]object.Key{}, istio: foreign.ReadIstioMesh(in.Objects, in.Foreign)}
	f.Foreign = slices.SortedStableFunc(slices.Values(in.Foreign), foreign.CompareAge)
	f.readEnvoyGateway()
	f.readIstio()
	f.readLinkerd()
	f.checkRoutes()
	f.checkPods()
	return f.outcomes
}

// finder holds the state of one call to Find.
type finder struct {
	Input
	outcomes map[Outcome][]object.Key

	attached         []attachedPolicy
	inspections      map[target][]object.Key
	authPolicies     map[target][]object.Key
	served, unserved []listener
	istio            foreign.IstioMesh
	istioPolicies    []istioPolicy
	istioGateways    map[object.Key][]listener
	gatewaySelectors []labels.Set
	services         map[string][]*corev1.Service // These select pods. The key is their namespace.
	istioHosts       []virtualService
	linkerd          foreign.LinkerdMesh
	linkerdChecks    []linkerdCheck
}

// record adds an outcome. The check is replaced if why is empty, and otherwise has the given state.
func (f *finder) record(c Check, of object.Key, state State, why string) {
	if why == "" {
		state = Replaced
	}
	o := Outcome{c, state, why}
	f.outcomes[o] = append(f.outcomes[o], of)
}

func checkOf(o *foreign.Object, path, name string) Check { return Check{o.Origin(), path, name} }

// The names of checks that several products have.
const (
	extensionCheck   = "extension, which may check access,"
	malformedCheck   = "policy, which is malformed,"
	certificateCheck = "client certificate check"
	tokenCheck       = "token check"
	externalCheck    = "external authorization"
	ruleCheck        = "authorization"
	mutualTLSCheck   = "requirement of mutual TLS"
	egressCheck      = "restriction of outside destinations"
)

// prefer is like [slice.Where], but returns the whole list if no item passes.
func prefer[T any](list []T, keep func(T) bool) []T {
	if kept := slice.Where(list, keep); len(kept) > 0 {
		return kept
	}
	return list
}
