// Package routepolicy implements the behavior that all policies for HTTP traffic on Gateways share:
// finding the policies of each rule, applying them, failing closed and status. Each subpackage supplies
// one [Kind], which only translates that kind's API fields (ADR 0060).
package routepolicy

import (
	"fmt"

	"k8s.io/utils/ptr"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	meshv1 "aether.io/aether/api/mesh/v1"
	"aether.io/aether/internal/envoy"
	"aether.io/aether/internal/envoy/route"
	"aether.io/aether/internal/envoy/stage"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/routing/condition"
	"aether.io/aether/internal/routing/httprule"
	"aether.io/aether/internal/routing/policy"
)

// Kind is the implementation of one policy kind. Its functions are pure, and receive only objects of
// the type that Descriptor.New returns.
//
// That type's Spec has the fields TargetRefs, Binding and, unless it always merges, Merge. Each of its up to 64 other
// fields is a setting, which a rule can take from one policy while it takes the other settings from another.
type Kind struct {
	object.Descriptor
	// Targets returns spec.targetRefs.
	Targets func(object.Object) []gatewayv1.LocalPolicyTargetReferenceWithSectionName
	// References returns the other objects that a policy references, for analysis. It may be nil.
	References func(object.Object) []policy.Reference
	// Compile translates a policy for one Gateway. It also receives copies of a usable policy that lack some,
	// but not all, of its settings.
	Compile func(object.Object, Env) Effect
	// Tuning returns the cluster settings of a policy. Only a kind that sets [Effect.Tuned] needs it. It is
	// separate from Compile, because the graph computes clusters before the policies that reference them.
	Tuning func(object.Object) envoy.Tuning

	// DirectSettings holds the JSON names of the supported settings, for each kind of target of [Policies.Direct].
	// The next two functions are needed only if it is set.
	DirectSettings map[object.Kind][]string
	// NeedsHTTP returns the fields within those settings that have no effect on a TCP connection.
	NeedsHTTP func(object.Object) []string
	// PortPolicy returns the record that agents get for each targeted Service port.
	PortPolicy func(object.Object) *meshv1.PortPolicy

	// ServiceRouteSetting is the JSON name of the one setting that also applies to routes on Services, if there is one.
	// ServiceRouteAction translates it.
	ServiceRouteSetting string
	ServiceRouteAction  func(object.Object) httprule.Action

	// Cumulative means that a request must pass the setting of a binding policy and the same setting of another.
	// Otherwise only the binding value applies.
	Cumulative bool
	// Group holds the JSON names of the fields that count as one setting.
	Group []string
	// Options holds those of the fields that are no settings. They affect only their own policy.
	Options []string
	// BeforeRedirect holds those of the inherited checks that also apply to a redirect from HTTP to HTTPS.
	BeforeRedirect []string
	// AfterAnswer lists the inherited settings that a rule with [Site.AnswersFirst] skips, unless they are binding.
	AfterAnswer []string
}

// Effect is a compiled policy. The graph compares it with reflect.DeepEqual, so it holds no protobuf
// messages.
type Effect struct {
	// Invalid and Refs fail the conditions Accepted and ResolvedRefs. Their Field is the full path. Either
	// makes the policy unusable, and the other fields are then ignored.
	Invalid, Refs condition.Problem
	// OptionalRefs fails ResolvedRefs too, but leaves the policy usable.
	OptionalRefs condition.Problem
	// Warnings extend the message of Accepted, and fail no condition.
	Warnings []condition.Problem

	Chains    []stage.Chain   // at most one per stage
	Endpoints []route.OwnPath // the requests that the chains answer themselves
	// Resources holds the clusters and secrets that the chains need, other than those of [Env.Backend].
	// Name them with [Env.Name]. A name must have the same content for every Gateway, and whichever other
	// settings the policy has.
	Resources []*resource.Resource
	Defaults  httprule.Defaults
	Action    httprule.Action
	// ErrorPages and GRPCWeb run before the Chains of all policies, on HTTP and gRPC routes respectively. Query runs
	// after their checks and limits. The kind names these chains.
	ErrorPages, GRPCWeb, Query *stage.Chain
	// Inspection holds the filters that differ between rules.
	Inspection Inspection
	// Identity holds the names of the request headers in which the policy describes the client.
	Identity []string
	// Required holds the JSON names of the settings without which requests must fail, if a binding policy overrides them.
	Required []string
	// Alternatives means that a request needs to pass only one of the checks.
	Alternatives bool
	// Tuned gives the backends of the targets their own clusters, with the settings of [Kind.Tuning].
	Tuned bool
}

func (e Effect) usable() bool { return e.Invalid.IsZero() && e.Refs.IsZero() }

// restricts reports whether a policy of the kind limits who may use its targets.
func (k Kind) restricts(e Effect) bool {
	return k.FailClosed && (!e.usable() || len(e.Chains) > 0 || e.Inspection.restricts())
}

// Policy describes the kind to code that handles all policies alike.
func (k Kind) Policy() policy.Kind {
	return policy.Kind{Descriptor: k.Descriptor, References: func(o object.Object) []policy.Reference {
		var list []policy.Reference
		for i, t := range k.Targets(o) {
			list = append(list, policy.Reference{Path: targetPath(i), To: gatewayv1.LocalObjectReference(t.LocalPolicyTargetReference)})
		}
		if k.References != nil {
			list = append(list, k.References(o)...)
		}
		return list
	}}
}

// BackendReference returns the entry of [Kind.References] for a backendRef.
func BackendReference(path string, ref gatewayv1.BackendObjectReference) policy.Reference {
	return policy.Reference{
		Path: path, To: gatewayv1.LocalObjectReference{Group: ptr.Deref(ref.Group, ""), Kind: ptr.Deref(ref.Kind, "Service"), Name: ref.Name},
		Namespace: string(ptr.Deref(ref.Namespace, "")), Port: ptr.Deref(ref.Port, 0),
	}
}

func targetPath(i int) string { return fmt.Sprintf("spec.targetRefs[%d]", i) }

// ResolveTargets returns the targets of a policy. The CRD restricts their group and kind.
func (k Kind) ResolveTargets(o object.Object) []policy.Target {
	var list []policy.Target
	for _, t := range k.Targets(o) {
		list = append(list, policy.Target{
			Object:  object.Key{Kind: object.Kind(t.Kind), Namespace: o.GetNamespace(), Name: string(t.Name)},
			Section: string(ptr.Deref(t.SectionName, "")),
		})
	}
	return list
}
