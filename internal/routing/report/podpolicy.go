package report

import (
	"fmt"
	"maps"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/model/scope"
	"aether.io/aether/internal/routing/condition"
)

// maxUnprotected is the API's limit on the pods that the status of a policy names.
const maxUnprotected = 10

// SelectedPod is the state of a pod that a policy selects.
type SelectedPod struct {
	Unprotected   string        // why the policy has no effect on the pod, or empty
	TooManyGrants bool          // the pod's policies exceed mesh.MaxGrants together
	TooManyRules  bool          // they exceed mesh.MaxRuleSize or mesh.MaxOutside
	NeedsRules    bool          // an agent of 0.2.0 cannot apply them
	Node          scope.Scope   // the scope of Record
	Record        resource.Name // the pod's Workload record; zero unless the pod is enrolled

	NeedsExtensions bool // an agent of 0.3.0 cannot apply the policies
	Plaintext       PlaintextPort
}

// PodPolicy holds the inputs for the status of an AccessPolicy or an EgressPolicy.
type PodPolicy struct {
	Kind        object.Kind
	Generation  int64
	Problem     string // why the policy is invalid
	DeniesAll   bool   // the invalid policy may have Deny rules
	MeshEnabled bool
	Exclusion   mesh.Exclusion         // why the policy's namespace is not in the mesh
	Pods        map[string]SelectedPod // by name
	NewlyParsed []uint32               // the ports that would be carried as TCP without a request rule

	PlaintextForbidden bool // the policy has plaintextPorts, which the installation ignores
}

// Status returns the policy's status. Applied is Unknown if it depends on agents.
func (p PodPolicy) Status() *configv1.AccessPolicyStatus {
	pods := &configv1.AccessPolicyPods{Selected: int32(len(p.Pods))}
	applied := condition.Unknown(configv1.AccessPolicyApplied, configv1.AccessPolicyReasonProgressing)
	for _, name := range slices.Sorted(maps.Keys(p.Pods)) {
		switch pod := p.Pods[name]; {
		case pod.Unprotected != "":
			if pods.Unprotected++; pods.Unprotected <= maxUnprotected {
				pods.UnprotectedPods = append(pods.UnprotectedPods, configv1.UnprotectedPod{Name: name, Reason: pod.Unprotected})
			}
		case pod.TooManyGrants && applied.Status == metav1.ConditionUnknown:
			applied = condition.False(configv1.AccessPolicyApplied, configv1.AccessPolicyReasonTooManyGrants, fmt.Sprintf(
				"the policies of pod %s have more than %d pairs of caller and port, and the excess is denied; allow whole namespaces or omit ports", name, mesh.MaxGrants))
		case pod.TooManyRules && applied.Status == metav1.ConditionUnknown:
			applied = condition.False(configv1.AccessPolicyApplied, configv1.AccessPolicyReasonTooManyRules, "the policies of pod "+name+" have "+p.excess())
		}
	}
	accepted := condition.True(configv1.AccessPolicyAccepted, configv1.AccessPolicyReasonAccepted, "the policy is valid"+p.parsingNote())
	if p.Problem != "" {
		accepted = condition.False(configv1.AccessPolicyAccepted, configv1.AccessPolicyReasonInvalid,
			"the policy "+p.invalidEffect()+" until it is fixed, and still isolates the pods that match the valid terms of its selector: "+p.Problem)
	}
	protected := p.protected(pods)
	protected.Message += p.bypassNote()
	if closed, is := p.closedPlaintext(); is {
		applied = closed
	}
	if !p.MeshEnabled || p.Exclusion != "" {
		applied = condition.False(configv1.AccessPolicyApplied, protected.Reason, protected.Message)
	}
	if !p.MeshEnabled {
		pods = nil // the controller does not read pods
	}
	return &configv1.AccessPolicyStatus{
		ObservedGeneration: p.Generation, Pods: pods, Conditions: condition.WithGeneration(p.Generation, accepted, protected, applied),
	}
}

func (p PodPolicy) invalidEffect() string {
	switch {
	case p.Kind == object.EgressPolicy:
		return "allows no destination"
	case p.DeniesAll:
		return "denies every call"
	}
	return "allows no caller"
}

func (p PodPolicy) parsingNote() string {
	if len(p.NewlyParsed) == 0 {
		return ""
	}
	var ports []string
	for _, port := range p.NewlyParsed {
		ports = append(ports, fmt.Sprintf("port %d", port))
	}
	return "; even in audit mode, it makes the mesh parse HTTP on " + Abbreviate(ports) + ", which would otherwise be carried as TCP: " + mesh.ParsingEffects
}

func (p PodPolicy) excess() string {
	if p.Kind == object.EgressPolicy {
		return fmt.Sprintf("more than %d pairs of destination and port, and the excess is denied; use wildcards or wider CIDRs", mesh.MaxOutside)
	}
	return fmt.Sprintf("Deny, http and grpc rules of a size above %d, so some allowed calls are denied; combine paths with {name} or /*", mesh.MaxRuleSize)
}

func (p PodPolicy) protected(pods *configv1.AccessPolicyPods) metav1.Condition {
	const kind = configv1.AccessPolicyProtected
	switch {
	case !p.MeshEnabled:
		return condition.False(kind, configv1.AccessPolicyReasonMeshDisabled, "the policy protects no pod, because the mesh is not enabled; set the Helm value mesh.enabled=true")
	case p.Exclusion == mesh.NamespaceNotManaged:
		return condition.False(kind, configv1.AccessPolicyReasonNotManaged, "the policy protects no pod, because its namespace is not in the mesh; label the namespace "+mesh.ManagedLabel+"=true")
	case p.Exclusion != "":
		return condition.False(kind, configv1.AccessPolicyReasonNotManaged, fmt.Sprintf("the policy protects no pod, because its namespace cannot join the mesh (%s)", p.Exclusion))
	case pods.Selected == 0: // not a fault, because a Job or a scaled-down Deployment has no pods
		return condition.True(kind, configv1.AccessPolicyReasonNoPods, "spec.podSelector matches no pod in the namespace")
	case pods.Unprotected > 0:
		first, effect := pods.UnprotectedPods[0], "accept every caller"
		if p.Kind == object.EgressPolicy {
			effect = "reach every destination"
		}
		return condition.False(kind, configv1.AccessPolicyReasonPodsNotMeshed, fmt.Sprintf(
			`%d of %d selected pods are not in the mesh and %s, such as %s (%s); "aetherctl get workloads" gives the fix`,
			pods.Unprotected, pods.Selected, effect, first.Name, first.Reason))
	}
	return condition.True(kind, configv1.AccessPolicyReasonProtected, "all selected pods are in the mesh")
}

// Requirements returns the records of the selected, enrolled pods, with one entry for each node.
func (p PodPolicy) Requirements() []Requirement {
	var list []Requirement
	index := map[scope.Scope]int{}
	for _, name := range slices.Sorted(maps.Keys(p.Pods)) {
		pod := p.Pods[name]
		if pod.Record == (resource.Name{}) {
			continue
		}
		if _, listed := index[pod.Node]; !listed {
			index[pod.Node], list = len(list), append(list, Requirement{Scope: pod.Node})
		}
		r := &list[index[pod.Node]]
		r.Resources, r.NeedsRules = append(r.Resources, pod.Record), r.NeedsRules || pod.NeedsRules
		r.NeedsExtensions = r.NeedsExtensions || pod.NeedsExtensions
	}
	for i := range list {
		list[i].Resources = resource.SortNames(list[i].Resources)
	}
	return list
}
