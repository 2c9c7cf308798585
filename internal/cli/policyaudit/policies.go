package policyaudit

import (
	"cmp"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/slice"
	"aether.io/aether/internal/routing/podpolicy"
)

// policy is a compiled AccessPolicy or EgressPolicy.
type policy struct {
	podpolicy.Policy
	kind      object.Kind
	namespace string
	created   time.Time
	audited   bool   // by its spec; an invalid policy is enforced nevertheless
	unapplied string // why the agents may not apply this generation, or empty
}

func (p policy) String() string { return string(p.kind) + "/" + p.namespace + "/" + p.Name }

// policies is sorted by name.
type policies []policy

func (in Input) compile() (all policies) {
	add := func(kind object.Kind, o object.Object, mode configv1.PolicyMode, status configv1.AccessPolicyStatus) {
		compiled := podpolicy.Compile(o, "", in.Settings.TrustDomain)
		if in.Settings.NoPlaintextPorts {
			compiled = compiled.WithoutPlaintext()
		}
		all = append(all, policy{
			Policy: compiled, kind: kind, namespace: o.GetNamespace(), created: o.GetCreationTimestamp().Time,
			audited: mode == configv1.PolicyModeAudit, unapplied: unapplied(o.GetGeneration(), status),
		})
	}
	for _, p := range in.Access {
		add(object.AccessPolicy, p, p.Spec.Mode, p.Status)
	}
	for _, p := range in.Egress {
		add(object.EgressPolicy, p, p.Spec.Mode, p.Status)
	}
	slices.SortStableFunc(all, func(a, b policy) int { return cmp.Compare(a.Name, b.Name) })
	return all
}

func unapplied(generation int64, status configv1.AccessPolicyStatus) string {
	for _, name := range []string{configv1.AccessPolicyAccepted, configv1.AccessPolicyApplied} {
		switch c := meta.FindStatusCondition(status.Conditions, name); {
		case c == nil || c.ObservedGeneration != generation:
			return "is not yet " + name
		case c.Status != metav1.ConditionTrue:
			return "is not " + name + ": " + cmp.Or(c.Message, c.Reason)
		}
	}
	return ""
}

func (all policies) in(namespace string) policies {
	return slice.Filter(all, func(p policy) bool { return p.namespace == namespace })
}

func (all policies) selecting(namespace string, labels map[string]string) policies {
	return slice.Filter(all, func(p policy) bool { return p.namespace == namespace && p.Selects(labels) })
}

func (all policies) audited() policies {
	return slice.Filter(all, func(p policy) bool { return p.audited })
}

func (all policies) compiled(kind object.Kind) (list []podpolicy.Policy) {
	for _, p := range all {
		if p.kind == kind {
			list = append(list, p.Policy)
		}
	}
	return list
}

// start returns when the oldest audited policy was created, or the zero time if there is none.
func (all policies) start() (first time.Time) {
	for _, p := range all.audited() {
		if first.IsZero() || p.created.Before(first) {
			first = p.created
		}
	}
	return first
}

// sum returns what audit mode checks for a pod that some policies select.
func (in Input) sum(namespace string, selecting policies) mesh.Policies {
	byDefault := cmp.Or(mesh.DefaultAccessOf(in.Namespaces[namespace]), in.Settings.MeshAccess)
	access := podpolicy.SumAccess(selecting.compiled(object.AccessPolicy), byDefault, in.Settings.TrustDomain)
	return mesh.Policies{Audit: access.Audit, PlaintextAudit: access.PlaintextAudit, EgressAudit: podpolicy.SumEgress(selecting.compiled(object.EgressPolicy)).Audit}
}
