package analyze

import (
	"cmp"
	"slices"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"

	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/foreign"
)

// Workload is a Pod, or the pod template of an object such as a Deployment.
type Workload struct {
	Owner object.Key
	Pod   *corev1.Pod // has the namespace and name of Owner
}

// Summarize returns the fields of a cluster's pod that the checks of policies read. Its Owner is the pod's controller,
// so that replicas share their findings.
func Summarize(p *corev1.Pod) Workload {
	owner := object.Key{Kind: object.Pod, Namespace: p.Namespace, Name: p.Name}
	if ref := metav1.GetControllerOf(p); ref != nil {
		owner.Kind, owner.Name = object.Kind(ref.Kind), ref.Name
	}
	pod := &corev1.Pod{
		ObjectMeta: metav1.ObjectMeta{Namespace: owner.Namespace, Name: owner.Name, Labels: p.Labels, Annotations: foreign.LinkerdAnnotations(p.Annotations)},
		Spec:       corev1.PodSpec{HostNetwork: p.Spec.HostNetwork, RuntimeClassName: p.Spec.RuntimeClassName, ServiceAccountName: p.Spec.ServiceAccountName},
		Status:     corev1.PodStatus{Phase: p.Status.Phase},
	}
	if scrape := p.Annotations[scrapeAnnotation]; scrape != "" {
		pod.Annotations = labels.Merge(pod.Annotations, labels.Set{scrapeAnnotation: scrape, scrapePortAnnotation: p.Annotations[scrapePortAnnotation]})
	}
	if config := p.Annotations[foreign.IstioProxyAnnotation]; config != "" {
		pod.Annotations = labels.Merge(pod.Annotations, labels.Set{foreign.IstioProxyAnnotation: config})
	}
	for _, c := range slices.Concat(p.Spec.Containers, p.Spec.InitContainers) {
		pod.Spec.Containers = append(pod.Spec.Containers, corev1.Container{Image: c.Image, Ports: c.Ports})
	}
	return Workload{Owner: owner, Pod: pod}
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
