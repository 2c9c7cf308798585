package workload

import (
	"cmp"
	"maps"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/util/intstr"

	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/incremental"
	"aether.io/aether/internal/routing/key"
	"aether.io/aether/internal/routing/podpolicy"
	"aether.io/aether/internal/routing/report"
	"aether.io/aether/internal/routing/store"
)

func (r *Records) indexService(c *incremental.Node, n key.Name) none {
	s, exists := store.Get[*corev1.Service](r.config.Namespaces.entries, c, n.Object(object.Service))
	if exists && len(s.Spec.Selector) > 0 && r.config.Namespaces.Managed(c, n.Namespace) {
		r.services.Put(c, n.Namespace, n.Name, s)
	}
	return none{}
}

// Carriage returns how the agents carry a Service port.
func (r *Records) Carriage(c *incremental.Node, s *corev1.Service, p *corev1.ServicePort) mesh.Carriage {
	mode := cmp.Or(mesh.HTTPModeOf(s.Labels), r.config.Namespaces.state.Get(c, s.Namespace).HTTP, r.config.HTTP)
	e := r.config.Layers.Effective(c, s.Namespace)
	return mesh.PortUse{
		Declared: mesh.DeclaresHTTP(p), OnDemand: mode == mesh.HTTPOnDemand,
		Routed:   r.config.Routed(c, key.Service{Service: key.Name{Namespace: s.Namespace, Name: s.Name}, Port: uint32(p.Port)}),
		Observed: e.AccessLogs.Value || e.EmitStatsPod.Value || r.config.Layers.Traces(e),
	}.Carriage()
}

// newlyParsed returns the ports of a policy's request rules that some selected pod would otherwise receive as TCP.
func (r *Records) newlyParsed(c *incremental.Node, namespace string, p podpolicy.Policy, pods map[string]report.SelectedPod) []uint32 {
	ruled := (&mesh.Access{Rules: &mesh.Rules{Allow: p.Allow, Deny: p.Deny}}).RequestPorts()
	if len(ruled) == 0 {
		return nil
	}
	carriage := func(s *corev1.Service, p *corev1.ServicePort) mesh.Carriage {
		return r.Carriage(c, s, p)
	}
	found := map[uint32]bool{}
	for name, state := range pods {
		pod, exists := store.Get[*corev1.Pod](r.config.Namespaces.entries, c, object.Key{Kind: object.Pod, Namespace: namespace, Name: name})
		if !exists || state.Unprotected != "" {
			continue
		}
		services := r.servicesOf(c, pod)
		for _, port := range ruled {
			targets := func(s *corev1.Service, p *corev1.ServicePort) bool { return r.targets(c, s, p, int32(port)) }
			if !mesh.ParsesPort(services, targets, carriage) {
				found[port] = true
			}
		}
	}
	return slices.Sorted(maps.Keys(found))
}

func (r *Records) servicesOf(c *incremental.Node, pod *corev1.Pod) (services []*corev1.Service) {
	for _, s := range r.services.Each(c, pod.Namespace) {
		if labels.ValidatedSetSelector(s.Spec.Selector).Matches(labels.Set(pod.Labels)) {
			services = append(services, s)
		}
	}
	return services
}

// targets takes a named target from the EndpointSlices, because the controller does not keep the ports of containers.
func (r *Records) targets(c *incremental.Node, s *corev1.Service, p *corev1.ServicePort, port int32) bool {
	if p.TargetPort.Type == intstr.String {
		return slices.Contains(r.config.TargetPorts(c, key.Name{Namespace: s.Namespace, Name: s.Name}, p.Name), port)
	}
	return cmp.Or(p.TargetPort.IntVal, p.Port) == port
}
