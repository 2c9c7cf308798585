package workload

import (
	"context"
	"maps"
	"slices"

	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	"k8s.io/utils/ptr"

	"aether.io/aether/internal/cli/instance"
	"aether.io/aether/internal/cli/remote"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/slice"
)

// ServicePorts describes the TCP ports of a Service of a cluster. It returns none unless the mesh is known to be enabled.
func ServicePorts(ctx context.Context, i *instance.Instance, s *corev1.Service) (ports []Port) {
	v, _, err := readMeshView(ctx, i.Cluster, s.Namespace)
	if err != nil || v.settings == nil || !v.settings.MeshEnabled {
		return nil
	}
	v.services = map[string][]*corev1.Service{s.Namespace: {s}}
	v.readController(ctx, i) // without it, describePort names no port as TCP that may be HTTP
	for n := range s.Spec.Ports {
		if port := &s.Spec.Ports[n]; mesh.IsTCP(port) {
			ports = append(ports, v.describePort(s, port))
		}
	}
	return ports
}

// UnreadyServices returns the sorted names of the Services whose EndpointSlices have no ready endpoint.
func UnreadyServices(ctx context.Context, cluster *remote.Installation, namespace string) ([]string, error) {
	ready, err := ServiceReadiness(ctx, cluster, namespace)
	return slice.Filter(slices.Sorted(maps.Keys(ready)), func(name string) bool { return !ready[name] }), err
}

// ServiceReadiness reports for each Service with EndpointSlices whether it has a ready endpoint.
func ServiceReadiness(ctx context.Context, cluster *remote.Installation, namespace string) (map[string]bool, error) {
	in := remote.Collection{Resource: discoveryv1.SchemeGroupVersion.WithResource("endpointslices"), Namespace: namespace}
	list, err := remote.Select[discoveryv1.EndpointSlice](ctx, cluster, in, remote.Selector{Labels: discoveryv1.LabelServiceName})
	ready := map[string]bool{}
	for _, s := range list {
		name := s.Labels[discoveryv1.LabelServiceName]
		ready[name] = ready[name] || slices.ContainsFunc(s.Endpoints, func(e discoveryv1.Endpoint) bool { return ptr.Deref(e.Conditions.Ready, true) })
	}
	return ready, err
}
