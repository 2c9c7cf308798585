package agentdrain

import (
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	resourcehelper "k8s.io/component-helpers/resource"

	"aether.io/aether/internal/kube/agentpod"
	"aether.io/aether/internal/model/mesh"
)

const (
	// detachedUID replaces the UID in a pod's owner reference. The DaemonSet controller finds its pods by that UID, and
	// kubectl drain finds their DaemonSet by name. The garbage collector ignores terminating pods.
	detachedUID types.UID = "00000000-0000-0000-0000-000000000000"
	// replacesAnnotation lists the detached pods of a node on its Ready pod. The DaemonSet controller ignores the update
	// that detaches a pod, and recounts after this one.
	replacesAnnotation = "aether.io/replaces"
)

func isDetached(p *corev1.Pod) bool {
	owner := metav1.GetControllerOfNoCopy(p)
	return owner != nil && owner.UID == detachedUID
}

func isAttached(p *corev1.Pod) bool {
	owner := metav1.GetControllerOfNoCopy(p)
	return owner != nil && owner.Kind == "DaemonSet" && owner.UID != detachedUID
}

// detachedOwners returns the owner references that detach a pod.
func detachedOwners(p *corev1.Pod) []metav1.OwnerReference {
	detached := &metav1.ObjectMeta{OwnerReferences: slices.Clone(p.OwnerReferences)}
	owner := metav1.GetControllerOfNoCopy(detached)
	owner.UID, owner.BlockOwnerDeletion = detachedUID, nil
	return detached.OwnerReferences
}

// replaces returns the value of replacesAnnotation for a node. It is empty once the drains are over.
func replaces(n agentpod.Node) string {
	var names []string
	for _, p := range n.Draining {
		if isDetached(p) {
			names = append(names, p.Name)
		}
	}
	return strings.Join(names, ",")
}

// blockage returns why a new pod cannot start until the node's oldest drain ends, or "". A pod that cannot
// start for another reason, such as a wrong image, cuts no connections.
func blockage(n agentpod.Node, now time.Time) string {
	isEnding := func(p *corev1.Pod) bool { return agentpod.DrainEnded(p, now) }
	needsRoom := func(p *corev1.Pod) bool { return isUnschedulable(p) && fitsInPlaceOf(p, n.Draining) }
	running := slices.DeleteFunc(slices.Concat(n.Current, n.Draining), func(p *corev1.Pod) bool { return !isRunning(p) })
	switch {
	case len(n.Draining) == 0, !isDetached(n.Draining[0]), slices.ContainsFunc(n.Draining, isEnding):
		return ""
	case len(running) > int(mesh.Slots):
		return "a new agent needs its ports"
	case slices.ContainsFunc(n.Current, needsRoom):
		return "the node has no capacity for a new agent pod"
	}
	return ""
}

// isRunning reports whether the agent, which is a native sidecar, has a slot or waits for one.
func isRunning(p *corev1.Pod) bool {
	return slices.ContainsFunc(p.Status.InitContainerStatuses, func(c corev1.ContainerStatus) bool { return c.State.Running != nil })
}

// isUnschedulable reports whether a pod fits on its node neither now nor after a preemption.
func isUnschedulable(p *corev1.Pod) bool {
	return p.Status.NominatedNodeName == "" && slices.ContainsFunc(p.Status.Conditions, func(c corev1.PodCondition) bool {
		return c.Type == corev1.PodScheduled && c.Status == corev1.ConditionFalse && c.Reason == corev1.PodReasonUnschedulable
	})
}

// fitsInPlaceOf reports whether a pod requests no more than the others together. A larger one might never fit.
func fitsInPlaceOf(p *corev1.Pod, others []*corev1.Pod) bool {
	for name, missing := range requests(p) {
		for _, other := range others {
			missing.Sub(requests(other)[name])
		}
		if missing.Sign() > 0 {
			return false
		}
	}
	return true
}

// requests returns the resources that the scheduler reserves for a pod.
func requests(p *corev1.Pod) corev1.ResourceList {
	return resourcehelper.PodRequests(p, resourcehelper.PodResourcesOptions{})
}
