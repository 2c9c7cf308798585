package report

import (
	"fmt"
	"maps"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/model/scope"
	"aether.io/aether/internal/routing/condition"
)

// maxUnprotected is the API's limit on the pods that the status of an AccessPolicy names.
const maxUnprotected = 10

// SelectedPod is the state of a pod that an AccessPolicy selects.
type SelectedPod struct {
	Unprotected   string        // why the pod accepts every caller, or empty
	TooManyGrants bool          // the pod's policies exceed mesh.MaxGrants together
	Node          scope.Scope   // the scope of Record
	Record        resource.Name // the pod's Workload record; zero unless the pod is enrolled
}

// AccessPolicy holds the inputs for an AccessPolicy's status.
type AccessPolicy struct {
	Generation  int64
	Problem     string // why the policy is invalid
	MeshEnabled bool
	Exclusion   mesh.Exclusion         // why the policy's namespace is not in the mesh
	Pods        map[string]SelectedPod // by name
}

// Status returns the policy's status. Applied is Unknown if it depends on agents.
func (p AccessPolicy) Status() *configv1.AccessPolicyStatus {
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
		}
	}
	accepted := condition.True(configv1.AccessPolicyAccepted, configv1.AccessPolicyReasonAccepted, "the policy is valid")
	if p.Problem != "" {
		accepted = condition.False(configv1.AccessPolicyAccepted, configv1.AccessPolicyReasonInvalid,
			"the policy allows no caller until it is fixed, and still isolates the pods that match the valid terms of its selector: "+p.Problem)
	}
	protected := p.protected(pods)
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

func (p AccessPolicy) protected(pods *configv1.AccessPolicyPods) metav1.Condition {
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
		first := pods.UnprotectedPods[0]
		return condition.False(kind, configv1.AccessPolicyReasonPodsNotMeshed, fmt.Sprintf(
			`%d of %d selected pods are not in the mesh and accept every caller, such as %s (%s); "aetherctl get workloads" gives the fix`,
			pods.Unprotected, pods.Selected, first.Name, first.Reason))
	}
	return condition.True(kind, configv1.AccessPolicyReasonProtected, "all selected pods are in the mesh")
}

// Requirements returns the records of the selected, enrolled pods, with one entry for each node.
func (p AccessPolicy) Requirements() []Requirement {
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
		list[index[pod.Node]].Resources = append(list[index[pod.Node]].Resources, pod.Record)
	}
	for i := range list {
		list[i].Resources = resource.SortNames(list[i].Resources)
	}
	return list
}
