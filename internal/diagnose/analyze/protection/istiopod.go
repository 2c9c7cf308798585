package protection

import (
	"regexp"
	"slices"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/utils/ptr"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/slice"
	"aether.io/aether/internal/routing/foreign"
)

// istioSelectors returns the selectors of the policies and Services of a namespace.
func (f *finder) istioSelectors(namespace string) (list []labels.Selector) {
	for _, p := range f.istioPolicies {
		if p.Namespace == namespace {
			list = append(list, labels.ValidatedSetSelector(p.labels))
		}
	}
	for _, s := range f.services[namespace] {
		list = append(list, labels.ValidatedSetSelector(s.Spec.Selector))
	}
	return list
}

// isGateway reports whether a pod is a proxy whose checks move to a Gateway, and not to Aether's mesh.
func (f *finder) isGateway(p Pod) bool {
	gateway, named := foreign.GatewayOfPod(p.Pod)
	mayBeServed := named && (f.Served[gateway] || f.Objects[gateway] == nil)
	selected := slices.ContainsFunc(f.gatewaySelectors, func(selector labels.Set) bool { return hasLabels(p.Labels, selector) })
	return mayBeServed || selected || foreign.IsIstioGatewayPod(f.Objects, p.Pod)
}

func (f *finder) checkIstioPod(pod meshedPod) {
	if f.isGateway(pod.Pod) {
		return
	}
	own := slice.Where(f.istioPolicies, func(p istioPolicy) bool { return p.atPods && f.selectsPod(p, pod.Pod) })
	atWaypoints := slice.Where(f.istioPolicies, func(p istioPolicy) bool { return p.atPods && len(p.TargetRefs) > 0 && f.targetsPod(p, pod.Pod) })
	for _, p := range slices.Concat(restricting(own), restricting(atWaypoints)) {
		switch {
		case p.Check.Name == malformedCheck, p.Check.Name == extensionCheck:
			pod.record(p.Check, pod.missingReplacement(p.Check))
		case p.Action == "ALLOW":
			pod.record(p.Check, pod.missingIsolation(p.Check))
		case p.Kind != requestAuthentication || f.verifiesTokens(p, pod.Pod):
			pod.record(p.Check, pod.missingDenial(p.Check))
		}
	}
	f.checkPeers(pod)
	f.checkRegistry(pod)
}

func (f *finder) servicesOf(p Pod) []*corev1.Service {
	return slice.Where(f.services[p.Namespace], func(s *corev1.Service) bool { return hasLabels(p.Labels, s.Spec.Selector) })
}

func (f *finder) namespaceLabels(name string) labels.Set {
	if o := f.Objects[object.Key{Kind: object.Namespace, Name: name}]; o != nil {
		return o.GetLabels()
	}
	return nil
}

// targetsPod reports whether a policy targets a Service or a waypoint of a pod. A Service that partial input lacks
// may select any pod of its namespace.
func (f *finder) targetsPod(p istioPolicy, pod Pod) bool {
	usesWaypoint := func(o metav1.Object, use foreign.WaypointTraffic) bool {
		name, has := foreign.WaypointOf(f.namespaceLabels(pod.Namespace), o)
		waypoint := name.Object(object.Gateway)
		traffic := foreign.TrafficOf(f.Objects, waypoint)
		handles := traffic == use || traffic == foreign.AllTraffic
		targeted := p.targets(waypoint) || p.targets(object.Key{Kind: object.GatewayClass, Name: foreign.WaypointClass})
		return has && handles && targeted
	}
	unknown := func(ref object.Key) bool {
		known := slices.ContainsFunc(f.services[p.Namespace], func(s *corev1.Service) bool { return s.Name == ref.Name })
		return ref.Kind == object.Service && !known && !f.Complete && p.Namespace == pod.Namespace
	}
	return usesWaypoint(pod.Pod, foreign.WorkloadTraffic) || slices.ContainsFunc(p.TargetRefs, unknown) || slices.ContainsFunc(f.servicesOf(pod), func(s *corev1.Service) bool {
		return p.targets(object.Key{Kind: object.Service, Namespace: s.Namespace, Name: s.Name}) || usesWaypoint(s, foreign.ServiceTraffic)
	})
}

// opaqueProtocol matches the names of the ports on which Istio reads no requests.
var opaqueProtocol = regexp.MustCompile(`(?i)^(tcp|tls|https|udp|mongo|mysql|redis)(-|$)`)

// verifiesTokens reports whether a RequestAuthentication has an effect on a pod that it selects.
func (f *finder) verifiesTokens(p istioPolicy, pod Pod) bool {
	hasSidecar := foreign.IstioModeOf(f.namespaceLabels(pod.Namespace), pod.Pod).MayHaveSidecar()
	services := f.servicesOf(pod)
	mayServeHTTP := slices.ContainsFunc(services, func(s *corev1.Service) bool {
		return slices.ContainsFunc(s.Spec.Ports, func(port corev1.ServicePort) bool {
			return !opaqueProtocol.MatchString(ptr.Deref(port.AppProtocol, port.Name))
		})
	})
	if len(services) == 0 {
		hasPorts := slices.ContainsFunc(pod.Spec.Containers, func(c corev1.Container) bool { return len(c.Ports) > 0 })
		mayServeHTTP = hasPorts || p.Namespace != f.istio.RootNamespace && (len(p.labels) > 0 || len(f.services[pod.Namespace]) == 0)
	}
	return mayServeHTTP && (hasSidecar || len(p.TargetRefs) > 0)
}

// levels returns the oldest policy of a kind for a pod, for its namespace and for the mesh, as far as they exist.
func (f *finder) levels(kind object.Kind, pod Pod) (list []istioPolicy) {
	for level, namespace := range []string{pod.Namespace, pod.Namespace, f.istio.RootNamespace} {
		i := slices.IndexFunc(f.istioPolicies, func(p istioPolicy) bool {
			return p.Kind == kind && p.Namespace == namespace && (len(p.labels) > 0) == (level == 0) && hasLabels(pod.Labels, p.labels)
		})
		if i >= 0 {
			list = append(list, f.istioPolicies[i])
		}
	}
	return list
}

func (m istioMode) inherits() bool { return m.Mode == "" || m.Mode == "UNSET" }

func (m istioMode) isStrict() bool {
	return !m.inherits() && m.Mode != "PERMISSIVE" && m.Mode != "DISABLE"
}

func (f *finder) checkPeers(pod meshedPod) {
	levels := f.levels(peerAuthentication, pod.Pod)
	var ports map[uint16]istioMode
	if len(levels) > 0 && len(levels[0].labels) > 0 {
		ports = levels[0].PortLevelMTLS
	}
	for strict, mode := range ports {
		if mode.isStrict() {
			pod.record(levels[0].Check, pod.missingMutualTLS(pod.access.Enforced, func(port uint16) bool { return port != strict }))
		}
	}
	deciding := slice.Where(levels, func(p istioPolicy) bool { return !p.MTLS.inherits() })
	if len(deciding) > 0 && deciding[0].MTLS.isStrict() {
		pod.record(deciding[0].Check, pod.missingMutualTLS(pod.access.Enforced, func(port uint16) bool { return !ports[port].inherits() }))
	}
}

func (f *finder) checkRegistry(pod meshedPod) {
	levels := f.levels(sidecar, pod.Pod)
	switch own := len(levels) > 0 && levels[0].OutboundTrafficPolicy != nil; {
	case own && levels[0].OutboundTrafficPolicy.Mode != "ALLOW_ANY":
		pod.record(levels[0].Check, pod.missingEgress())
	case !own && (f.istio.RegistryOnly || f.istio.Err != nil):
		pod.record(Check{Origin: foreign.Origin{Product: foreign.Istio, Key: f.istio.Source}, Name: egressCheck}, pod.missingEgress())
	}
}
