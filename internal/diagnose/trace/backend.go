package trace

import (
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/diagnose/analyze"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/key"
)

// decideBackends records the decisions of the pods behind each outcome. plaintext says why the caller has no identity.
func (a *attempt) decideBackends(plaintext string) {
	for _, o := range a.Outcomes {
		to, forwards := a.backends[o.Backend]
		s, exists := a.in.Objects[to.Service.Object(object.Service)].(*corev1.Service)
		if !forwards || !exists || a.Gateway != "" && !a.mayRestrict(s) {
			continue
		}
		in := delivery{backend: o.Backend, call: a.callFor(o), plaintext: plaintext}
		if a.Gateway == "" && in.call.Method != "" && plaintext == "" && a.lacksRoutes(s.Namespace) {
			in.doubt = "routes cannot be listed"
		}
		if a.Gateway != "" && a.in.Config.IsPartial() && len(a.in.PodPolicies(object.AccessPolicy, s.Namespace, "")) > 0 {
			in.doubt = "the identity of the Gateway's proxies cannot be read"
		}
		if to.Unverified || to.Suffix.Options().TLS.Secret != "" || slices.ContainsFunc(a.Policies, func(p Policy) bool {
			k, _ := object.ParseKey(p.Object)
			return k.Kind == object.BackendTLSPolicy && p.Target == to.Service.Object(object.Service).String()
		}) {
			in.plaintext = "TLS to the backend bypasses the mesh"
		}
		if port := tcpPort(s, to.Port); port != nil {
			a.decideService(in, s, port)
		}
	}
}

// lacksRoutes reports whether a kind of routes for HTTP requests cannot be listed in a namespace or in the caller's.
func (a *attempt) lacksRoutes(namespace string) bool {
	for k := range a.in.Config.Unlisted {
		listed := a.in.Config.Lists(k, namespace) && a.in.Config.Lists(k, a.callerPods[0].Pod.Namespace)
		if kind, isRoute := a.kinds.Find(k); isRoute && !listed && slices.Contains(kind.Protocols, gatewayv1.HTTPProtocolType) {
			return true
		}
	}
	return false
}

// decideGateway records the decisions for the proxies of a Gateway, if its backends may be in the mesh.
func (a *attempt) decideGateway() {
	account, served := a.in.ProxyAccount(a.gateway.Name)
	if !served || a.in.Config.Mesh == analyze.MeshDisabled || a.request.protocol == gatewayv1.UDPProtocolType {
		return
	}
	a.Caller = &Caller{Object: account.Object(serviceAccountKind).String(), Identity: mesh.AccountIdentity(a.installation.trustDomain(), account.Namespace, account.Name)}
	if a.decideBackends(""); len(a.Access) == 0 {
		a.Caller = nil
	}
}

// mayRestrict reports whether the input shows that the mesh concerns the pods of a Service.
func (t *tracer) mayRestrict(s *corev1.Service) bool {
	labels, _ := t.namespaceLabels(s.Namespace)
	restricts := labels[mesh.ManagedLabel] == "true" || len(t.in.PodPolicies(object.AccessPolicy, s.Namespace, "")) > 0 ||
		labels == nil && t.in.Config.DefaultAccess != "" && t.in.Config.DefaultAccess != mesh.DefaultAllow
	return restricts && s.Spec.Type != corev1.ServiceTypeExternalName
}

func tcpPort(s *corev1.Service, number uint32) *corev1.ServicePort {
	for i := range s.Spec.Ports {
		if p := &s.Spec.Ports[i]; mesh.IsTCP(p) && uint32(p.Port) == number {
			return p
		}
	}
	return nil
}

func (a *attempt) decideService(in delivery, s *corev1.Service, port *corev1.ServicePort) {
	k := serviceName(s).Object(object.Service)
	if len(s.Spec.Selector) == 0 && !a.in.Stubs[k] {
		a.decideEndpoints(in, s, port)
		return
	}
	pods := a.selectedPods(s)
	hasPort := func(p pod) bool { return analyze.TargetPort(p.Pod, port) != 0 }
	if slices.ContainsFunc(pods, hasPort) { // the others are not endpoints of the port
		pods = slices.DeleteFunc(pods, func(p pod) bool { return !hasPort(p) })
	}
	for _, p := range pods {
		a.decideAccess(in, p, uint32(analyze.TargetPort(p.Pod, port)))
	}
}

func serviceName(s *corev1.Service) key.Name { return key.Name{Namespace: s.Namespace, Name: s.Name} }

// selectedPods returns the pods of a Service with a selector, or else one that stands for them.
func (a *attempt) selectedPods(s *corev1.Service) []pod {
	k := serviceName(s).Object(object.Service)
	if a.in.Stubs[k] {
		return []pod{assumedPod(s.Namespace, nil, k.String()+" is not in the input, so the labels of its pods are unknown")}
	}
	pods, err := a.pods(analyze.PodQuery{Namespace: s.Namespace, Labels: s.Spec.Selector})
	if err != nil {
		a.note("the pods of %s cannot be read, so its selector stands for their labels: %v", k, err)
		return []pod{assumedPod(s.Namespace, s.Spec.Selector, "the pods cannot be read")}
	}
	if len(pods) == 0 {
		a.note("%s selects no pod or workload in the input, so its selector stands for the labels of its pods", k)
		return []pod{assumedPod(s.Namespace, s.Spec.Selector, "")}
	}
	return pods
}

// decideEndpoints records the decisions for a Service without a selector.
func (a *attempt) decideEndpoints(in delivery, s *corev1.Service, port *corev1.ServicePort) {
	for _, slice := range a.endpointSlices() {
		i := slices.IndexFunc(slice.Ports, func(p discoveryv1.EndpointPort) bool {
			return p.Port != nil && (p.Name == nil && port.Name == "" || p.Name != nil && *p.Name == port.Name)
		})
		if i < 0 || slice.Namespace != s.Namespace || slice.Labels[discoveryv1.LabelServiceName] != s.Name {
			continue
		}
		for _, e := range slice.Endpoints {
			for _, address := range e.Addresses[:min(1, len(e.Addresses))] { // Kubernetes ignores further ones
				a.decideEndpoint(in, address, uint32(*slice.Ports[i].Port))
			}
		}
	}
}

func (a *attempt) decideEndpoint(in delivery, address string, port uint32) {
	p, found, err := a.podAt(address)
	if found {
		a.decideAccess(in, p, port)
		return
	}
	d := Decision{Backend: in.backend, Port: port, Ruling: Ruling{Verdict: Allowed, Reason: NotInMesh, Message: "the endpoint is not a known pod, so no AccessPolicy applies"}}
	if err != nil {
		d.doubt(fmt.Sprintf("the pods cannot be read: %v", err))
	}
	a.addDecision(d, pod{})
}

func (t *tracer) endpointSlices() (list []*discoveryv1.EndpointSlice) {
	for _, k := range t.keys {
		if slice, is := t.in.Objects[k].(*discoveryv1.EndpointSlice); is && !t.in.Stubs[k] {
			list = append(list, slice)
		}
	}
	return list
}

// podAt returns the pod with an IP address. It tries the namespaces of EndpointSlices first, which needs fewer
// permissions, and also finds the second address of a pod.
func (t *tracer) podAt(address string) (pod, bool, error) {
	for _, slice := range t.endpointSlices() {
		for _, e := range slice.Endpoints {
			if ref := e.TargetRef; ref != nil && ref.Kind == string(object.Pod) && ref.Namespace != "" && slices.Contains(e.Addresses, address) {
				if pods, _ := t.pods(analyze.PodQuery{Namespace: ref.Namespace, Name: ref.Name, IP: address}); len(pods) > 0 {
					return pods[0], true, nil
				}
			}
		}
	}
	pods, err := t.pods(analyze.PodQuery{IP: address})
	if len(pods) == 0 {
		return pod{}, false, err
	}
	return pods[0], true, nil
}
