package analyze

import (
	"slices"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"

	"aether.io/aether/internal/diagnose/analyze/meshcheck"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/foreign"
)

// Workload is a pod or a pod template of the input.
type Workload = meshcheck.Workload

// PodQuery selects the pods of a cluster that a check reads.
type PodQuery = meshcheck.PodQuery

// Caller is a client of pods that the input describes.
type Caller = meshcheck.Caller

// TargetPort returns the pod's port for a Service port, or 0 if the pod has no port of that name.
func TargetPort(p *corev1.Pod, port *corev1.ServicePort) int32 { return meshcheck.TargetPort(p, port) }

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
	if scrape := p.Annotations[meshcheck.ScrapeAnnotation]; scrape != "" {
		pod.Annotations = labels.Merge(pod.Annotations, labels.Set{meshcheck.ScrapeAnnotation: scrape, meshcheck.ScrapePortAnnotation: p.Annotations[meshcheck.ScrapePortAnnotation]})
	}
	if istio := foreign.IstioAnnotations(p.Annotations); len(istio) > 0 {
		pod.Annotations = labels.Merge(pod.Annotations, istio)
	}
	for _, c := range slices.Concat(p.Spec.Containers, p.Spec.InitContainers) {
		pod.Spec.Containers = append(pod.Spec.Containers, corev1.Container{Image: c.Image, Ports: c.Ports})
	}
	return Workload{Owner: owner, Pod: pod}
}
