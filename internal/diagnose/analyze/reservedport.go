package analyze

import (
	"cmp"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/intstr"

	"aether.io/aether/internal/diagnose/analyze/code"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/object"
)

// Pods holds the reserved ports of a Pod, or of the pods of a workload such as a Deployment.
type Pods struct {
	owner        object.Key
	ports        map[string]int32 // by field path
	runtimeClass *string
}

// ReadPods returns the reserved container ports of a pod, whose spec is at path in the object owner. It returns
// nil if there are none, or if the pod stays out of the mesh in any namespace.
func ReadPods(owner object.Key, path string, pod *corev1.Pod) *Pods {
	ports := map[string]int32{}
	for field, containers := range map[string][]corev1.Container{"containers": pod.Spec.Containers, "initContainers": pod.Spec.InitContainers} {
		for i := range containers {
			for j, p := range containers[i].Ports {
				if cmp.Or(p.Protocol, corev1.ProtocolTCP) == corev1.ProtocolTCP && isReserved(p.ContainerPort) {
					ports[fmt.Sprintf("%s.%s[%d].ports[%d].containerPort", path, field, i, j)] = p.ContainerPort
				}
			}
		}
	}
	if len(ports) == 0 || (mesh.Policy{}).ExcludeInManagedNamespace(pod) != "" {
		return nil
	}
	return &Pods{owner: owner, ports: ports, runtimeClass: pod.Spec.RuntimeClassName}
}

func isReserved(port int32) bool {
	return slices.ContainsFunc(mesh.ReservedPorts(), func(p uint16) bool { return int32(p) == port })
}

// mayHaveMeshedPods is like mayBeManaged, but excludes the namespaces that never join the mesh.
func (a *analysis) mayHaveMeshedPods(namespace string) bool {
	policy := mesh.Policy{ReleaseNamespace: a.c.ReleaseNamespace}
	return a.mayBeManaged(namespace) && policy.ExcludeNamespace(namespace, nil) != mesh.SystemNamespace
}

// lintContainerPorts reports the container ports that the mesh reserves.
func (a *analysis) lintContainerPorts(documents []Document) {
	for i := range documents {
		d := &documents[i]
		if d.Pods == nil || !a.mayHaveMeshedPods(d.Pods.owner.Namespace) {
			continue
		}
		if class := d.Pods.runtimeClass; class != nil && slices.Contains(a.c.ExcludedRuntimeClasses, *class) {
			continue
		}
		for path, port := range d.Pods.ports {
			a.add(d, Finding{
				Code: code.ReservedPort, Severity: a.severity(code.ReservedPort), Key: d.Pods.owner, Path: path,
				Message: fmt.Sprintf("the mesh reserves port %d in every meshed pod; use another port, or label the pod %s=false", port, mesh.ManagedLabel),
			})
		}
	}
}

// lintTargetPorts reports the target ports of a Service that the mesh reserves. A named target port is reported
// at its container, and a Service without a selector may lead outside the mesh.
func (a *analysis) lintTargetPorts(k object.Key, o *corev1.Service) {
	if len(o.Spec.Selector) == 0 || o.Spec.Type == corev1.ServiceTypeExternalName || !a.mayHaveMeshedPods(k.Namespace) {
		return
	}
	for i := range o.Spec.Ports {
		p := &o.Spec.Ports[i]
		if target := cmp.Or(p.TargetPort.IntVal, p.Port); mesh.IsTCP(p) && p.TargetPort.Type == intstr.Int && isReserved(target) {
			a.report(k, code.ReservedPort, fmt.Sprintf("spec.ports[%d].targetPort", i), "the mesh reserves port %d in every meshed pod; move the application to another port, and set targetPort to it", target)
		}
	}
}
