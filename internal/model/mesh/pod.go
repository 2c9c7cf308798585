package mesh

import (
	"cmp"
	"slices"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// Exclusion is the reason why a pod does not belong in the mesh. The zero value means that it does.
type Exclusion string

// Exclusions. They appear in the output of aetherctl.
const (
	NamespaceNotManaged Exclusion = "NamespaceNotManaged"
	NamespaceNotWatched Exclusion = "NamespaceNotWatched"
	SystemNamespace     Exclusion = "SystemNamespace"
	MeshRemoval         Exclusion = "MeshRemoval"
	OptedOut            Exclusion = "OptedOut"
	HostNetwork         Exclusion = "HostNetwork"
	GatewayProxy        Exclusion = "GatewayProxy"
	Finished            Exclusion = "Finished"
	RuntimeClass        Exclusion = "ExcludedRuntimeClass"
)

// Policy decides which namespaces and pods belong in the mesh.
type Policy struct {
	ReleaseNamespace string
	Watched          []string // the namespaces that the controller watches; empty means all
	Removing         bool     // RemovalConfigMap exists

	ExcludedRuntimeClasses []string // names of the RuntimeClasses whose pods stay outside the mesh
}

// ExcludeNamespace returns why the pods of a namespace do not belong in the mesh, or "". The namespaces
// that the mesh depends on are never managed, because their pods must start while it is down.
func (p Policy) ExcludeNamespace(name string, labels map[string]string) Exclusion {
	switch {
	case slices.Contains([]string{p.ReleaseNamespace, metav1.NamespaceSystem, "spire", "spire-system", "spire-server"}, name):
		return SystemNamespace
	case labels[ManagedLabel] != "true":
		return NamespaceNotManaged
	case len(p.Watched) > 0 && !slices.Contains(p.Watched, name):
		return NamespaceNotWatched
	case p.Removing:
		return MeshRemoval
	}
	return ""
}

// ExcludePod returns why a pod does not belong in the mesh, or "".
func (p Policy) ExcludePod(pod *corev1.Pod, namespaceLabels map[string]string) Exclusion {
	if why := p.ExcludeNamespace(pod.Namespace, namespaceLabels); why != "" {
		return why
	}
	return p.ExcludeInManagedNamespace(pod)
}

// Labels that identify the proxies of a dedicated Gateway. Any pod can set them, but so can it opt out.
const (
	componentLabel = "app.kubernetes.io/component"
	managedByLabel = "app.kubernetes.io/managed-by"
)

// ExcludeInManagedNamespace returns why a pod does not belong in the mesh even if its namespace is
// managed, or "".
func (p Policy) ExcludeInManagedNamespace(pod *corev1.Pod) Exclusion {
	switch {
	case IsFinished(pod):
		return Finished
	case pod.Spec.HostNetwork:
		return HostNetwork
	case pod.Labels[componentLabel] == "dedicated-proxy" && pod.Labels[managedByLabel] == "aether-controller":
		return GatewayProxy
	case pod.Labels[ManagedLabel] == "false":
		return OptedOut
	case pod.Spec.RuntimeClassName != nil && slices.Contains(p.ExcludedRuntimeClasses, *pod.Spec.RuntimeClassName):
		return RuntimeClass
	}
	return ""
}

// IsStrict reports whether the pods of a managed namespace refuse plaintext. An unknown value of
// MTLSLabel is strict, so that a misspelling does not admit plaintext.
func IsStrict(namespaceLabels map[string]string) bool {
	mode, set := namespaceLabels[MTLSLabel]
	return set && mode != MTLSPermissive
}

// IsFinished reports whether a pod has stopped for good. Its address may already belong to another pod.
func IsFinished(pod *corev1.Pod) bool {
	return pod.Status.Phase == corev1.PodSucceeded || pod.Status.Phase == corev1.PodFailed
}

// ConditionOf returns the pod's Meshed condition, or nil.
func ConditionOf(pod *corev1.Pod) *corev1.PodCondition {
	for i := range pod.Status.Conditions {
		if c := &pod.Status.Conditions[i]; c.Type == Condition {
			return c
		}
	}
	return nil
}

// IsEnrolled reports whether peers must reach the pod over mutual TLS.
func IsEnrolled(pod *corev1.Pod) bool {
	c := ConditionOf(pod)
	return c != nil && (c.Status == corev1.ConditionTrue || c.Status == corev1.ConditionUnknown) && !IsFinished(pod)
}

// IsUnconfirmed reports whether an enrolled pod may have lost its protection.
func IsUnconfirmed(pod *corev1.Pod) bool {
	return IsEnrolled(pod) && ConditionOf(pod).Status == corev1.ConditionUnknown
}

// IsStrictPending reports whether an enrolled pod still accepts the plaintext that it must refuse.
func IsStrictPending(pod *corev1.Pod) bool {
	return IsEnrolled(pod) && ConditionOf(pod).Reason == ReasonStrictPending
}

// IsAgentless reports whether a condition's reason means that the pod is outside the mesh for lack of an agent.
func IsAgentless(reason string) bool { return reason == ReasonNoAgent || reason == ReasonAgentRemoved }

// ServiceAccount returns the name of the pod's ServiceAccount.
func ServiceAccount(pod *corev1.Pod) string { return cmp.Or(pod.Spec.ServiceAccountName, "default") }

// Identity returns the SPIFFE ID of a pod.
func Identity(trustDomain string, pod *corev1.Pod) string {
	return AccountIdentity(trustDomain, pod.Namespace, ServiceAccount(pod))
}

// AccountIdentity returns the SPIFFE ID of the pods of a ServiceAccount.
func AccountIdentity(trustDomain, namespace, account string) string {
	return "spiffe://" + trustDomain + "/ns/" + namespace + "/sa/" + account
}
