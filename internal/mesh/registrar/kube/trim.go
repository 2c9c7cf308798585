package kube

import (
	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	gatewayv1beta1 "sigs.k8s.io/gateway-api/apis/v1beta1"

	"aether.io/aether/internal/model/mesh"
)

// trim removes the fields that the join does not read, in place. It is
// idempotent, as client-go requires of a transform.
func trim(o any) {
	switch o := o.(type) {
	case *corev1.Service:
		labels := pick(o.Labels, mesh.ExportLabel, mesh.HTTPLabel)
		o.ObjectMeta, o.Status = trimMeta(&o.ObjectMeta), corev1.ServiceStatus{LoadBalancer: o.Status.LoadBalancer}
		o.Labels = labels
	case *discoveryv1.EndpointSlice:
		service := o.Labels[discoveryv1.LabelServiceName]
		o.ObjectMeta = trimMeta(&o.ObjectMeta)
		o.Labels = map[string]string{discoveryv1.LabelServiceName: service}
	case *gatewayv1beta1.ReferenceGrant:
		o.ObjectMeta = trimMeta(&o.ObjectMeta)
	case *corev1.Node:
		zone := o.Labels[corev1.LabelTopologyZone]
		*o = corev1.Node{ObjectMeta: trimMeta(&o.ObjectMeta), Status: corev1.NodeStatus{Addresses: o.Status.Addresses}}
		o.Labels = map[string]string{corev1.LabelTopologyZone: zone}
	case *corev1.Pod:
		status := corev1.PodStatus{Phase: o.Status.Phase, PodIPs: o.Status.PodIPs, Conditions: mesh.TrimmedSandboxIPs(o)}
		for _, c := range o.Status.Conditions {
			if c.Type == mesh.Condition || c.Type == corev1.PodReady {
				status.Conditions = append(status.Conditions, corev1.PodCondition{Type: c.Type, Status: c.Status})
			}
		}
		o.ObjectMeta, o.Status = trimMeta(&o.ObjectMeta), status
		o.Spec = corev1.PodSpec{NodeName: o.Spec.NodeName, ServiceAccountName: o.Spec.ServiceAccountName, HostNetwork: o.Spec.HostNetwork}
	}
}

func trimMeta(m *metav1.ObjectMeta) metav1.ObjectMeta {
	return metav1.ObjectMeta{
		Namespace: m.Namespace, Name: m.Name, UID: m.UID, ResourceVersion: m.ResourceVersion,
		CreationTimestamp: m.CreationTimestamp, DeletionTimestamp: m.DeletionTimestamp,
	}
}

// pick returns the named labels, including those with an empty value, or nil if there are none.
func pick(labels map[string]string, names ...string) (kept map[string]string) {
	for _, name := range names {
		if value, set := labels[name]; set {
			if kept == nil {
				kept = map[string]string{}
			}
			kept[name] = value
		}
	}
	return kept
}
