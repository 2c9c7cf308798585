package meshcheck

import (
	"cmp"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/labels"

	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/object"
)

// Workload is a Pod, or the pod template of an object such as a Deployment.
type Workload struct {
	Owner object.Key
	Pod   *corev1.Pod // has the namespace and name of Owner
}

// PodQuery selects unfinished pods. An empty field matches all of them.
type PodQuery struct {
	Namespace, Name string
	ServiceAccount  string
	IP              string
	Labels          map[string]string
}

// Matches reports whether the query selects a pod.
func (q PodQuery) Matches(pod *corev1.Pod) bool {
	fits := func(want, got string) bool { return want == "" || want == got }
	hasIP := pod.Status.PodIP == q.IP || slices.Contains(pod.Status.PodIPs, corev1.PodIP{IP: q.IP})
	return fits(q.Namespace, pod.Namespace) && fits(q.Name, pod.Name) && fits(q.ServiceAccount, mesh.ServiceAccount(pod)) &&
		(q.IP == "" || hasIP) && labels.ValidatedSetSelector(q.Labels).Matches(labels.Set(pod.Labels)) && !mesh.IsFinished(pod)
}

// TargetPort returns the pod's port for a Service port, or 0 if the pod has no port of that name.
func TargetPort(p *corev1.Pod, port *corev1.ServicePort) int32 {
	if port.TargetPort.StrVal == "" {
		return cmp.Or(port.TargetPort.IntVal, port.Port)
	}
	for _, c := range slices.Concat(p.Spec.Containers, p.Spec.InitContainers) {
		if n := slices.IndexFunc(c.Ports, func(own corev1.ContainerPort) bool { return own.Name == port.TargetPort.StrVal }); n >= 0 {
			return c.Ports[n].ContainerPort
		}
	}
	return 0
}
