package mesh

import (
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/intstr"
)

// Trim reduces a pod in place to the fields that the mesh reads, so that most updates leave it unchanged.
// Every function of this package returns the same result for the trimmed pod, apart from the times in
// [ConditionOf]. Readiness and the creation time stay, because they decide which pod owns a reused address.
func Trim(pod *corev1.Pod) {
	out := corev1.Pod{
		TypeMeta: pod.TypeMeta,
		ObjectMeta: metav1.ObjectMeta{
			Namespace: pod.Namespace, Name: pod.Name, UID: pod.UID, ResourceVersion: pod.ResourceVersion,
			CreationTimestamp: pod.CreationTimestamp, DeletionTimestamp: pod.DeletionTimestamp,
			Labels: pod.Labels, // an AccessPolicy can select by any of them
		},
		Spec: corev1.PodSpec{
			NodeName: pod.Spec.NodeName, ServiceAccountName: pod.Spec.ServiceAccountName, HostNetwork: pod.Spec.HostNetwork, RuntimeClassName: pod.Spec.RuntimeClassName,
		},
		Status: corev1.PodStatus{PodIP: pod.Status.PodIP, PodIPs: pod.Status.PodIPs, ContainerStatuses: TrimmedStatuses(pod)},
	}
	for _, port := range ProbePorts(pod) {
		probe := &corev1.Probe{ProbeHandler: corev1.ProbeHandler{TCPSocket: &corev1.TCPSocketAction{Port: intstr.FromInt32(int32(port))}}}
		out.Spec.Containers = append(out.Spec.Containers, corev1.Container{ReadinessProbe: probe})
	}
	if IsFinished(pod) {
		out.Status.Phase = pod.Status.Phase
	}
	if c := ConditionOf(pod); c != nil {
		out.Status.Conditions = []corev1.PodCondition{{Type: c.Type, Status: c.Status, Reason: c.Reason, Message: c.Message}}
	}
	for _, c := range pod.Status.Conditions {
		if c.Type == corev1.PodReady && c.Status == corev1.ConditionTrue {
			out.Status.Conditions = append(out.Status.Conditions, corev1.PodCondition{Type: c.Type, Status: c.Status})
		}
	}
	out.Status.Conditions = append(out.Status.Conditions, TrimmedSandboxIPs(pod)...)
	*pod = out
}

// TrimmedStatuses returns the smallest container statuses that preserve the result of [Started].
func TrimmedStatuses(pod *corev1.Pod) []corev1.ContainerStatus {
	at := Started(pod)
	if at.IsZero() {
		return nil
	}
	return []corev1.ContainerStatus{{State: corev1.ContainerState{Running: &corev1.ContainerStateRunning{StartedAt: metav1.NewTime(at)}}}}
}

// Started returns when the pod's newest running container started, or the zero time if none runs.
func Started(pod *corev1.Pod) time.Time {
	var newest time.Time
	for _, c := range slices.Concat(pod.Status.InitContainerStatuses, pod.Status.ContainerStatuses) {
		if running := c.State.Running; running != nil && running.StartedAt.After(newest) {
			newest = running.StartedAt.Time
		}
	}
	return newest
}
