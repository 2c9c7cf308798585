package join

import (
	"cmp"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/utils/ptr"

	meshv1 "aether.io/aether/api/mesh/v1"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/backend"
	"aether.io/aether/internal/routing/backend/podindex"
	"aether.io/aether/internal/routing/incremental"
	"aether.io/aether/internal/routing/key"
	"aether.io/aether/internal/routing/store"
)

// maxLoadBalancerIPs bounds the addresses that one Service adds to the capture rules of every pod.
const maxLoadBalancerIPs = 8

// publishService publishes the record of a Service that has a cluster IP or endpoints, and fits the quota.
func (j *Join) publishService(c *incremental.Node, n key.Name) none {
	o, exists := store.Get[*corev1.Service](j.entries, c, n.Object(object.Service))
	if !exists || o.Spec.Type == corev1.ServiceTypeExternalName || j.quota.Exceeded(c, n) {
		return none{}
	}
	record := &meshv1.Service{
		Namespace: n.Namespace, Name: n.Name, Hostname: n.Name + "." + n.Namespace + "." + j.config.MeshDomain,
		HasSelector:    len(o.Spec.Selector) > 0,
		ClientAffinity: o.Spec.SessionAffinity == corev1.ServiceAffinityClientIP,
		NodeLocal:      o.Spec.InternalTrafficPolicy != nil && *o.Spec.InternalTrafficPolicy == corev1.ServiceInternalTrafficPolicyLocal,
	}
	if !slices.Contains(o.Spec.ClusterIPs, corev1.ClusterIPNone) {
		record.ClusterIps, record.LoadBalancerIps = o.Spec.ClusterIPs, loadBalancerIPs(o)
	}
	if mode := mesh.HTTPModeOf(o.Labels); mode != "" {
		record.HttpOnDemand = new(mode == mesh.HTTPOnDemand)
	}
	byName := j.slices.All(c, n)
	var sorted []slice
	for _, name := range key.Sorted(byName, strings.Compare) {
		sorted = append(sorted, byName[name])
	}
	if len(record.GetClusterIps()) == 0 {
		record.HeadlessIps = enrolledAddresses(sorted)
	}
	useful := len(record.GetClusterIps())+len(record.GetHeadlessIps()) > 0
	for i := range o.Spec.Ports {
		if p := &o.Spec.Ports[i]; mesh.IsTCP(p) {
			endpoints := j.endpoints(o, sorted, p.Name)
			useful = useful || len(endpoints) > 0
			record.Ports = append(record.Ports, &meshv1.Port{
				Port: uint32(p.Port), NodePort: uint32(p.NodePort), Http: mesh.DeclaresHTTP(p), Opaque: mesh.DeclaresOpaque(p), Endpoints: endpoints,
			})
		}
	}
	slices.SortFunc(record.GetPorts(), func(a, b *meshv1.Port) int { return cmp.Compare(a.GetPort(), b.GetPort()) })
	if record.Exported = o.Labels[mesh.ExportLabel] == "true" && len(record.GetClusterIps()) > 0; record.GetExported() {
		j.addRemote(c, o, record)
	}
	if useful {
		j.publish(c, n.String(), record)
	}
	return none{}
}

// loadBalancerIPs returns the addresses of a Service's load balancer that kube-proxy intercepts, sorted. It
// ignores spec.externalIPs, with which any tenant could attract the calls to any address (CVE-2020-8554).
func loadBalancerIPs(service *corev1.Service) (ips []string) {
	if service.Spec.Type != corev1.ServiceTypeLoadBalancer {
		return nil
	}
	for _, ingress := range service.Status.LoadBalancer.Ingress {
		ip, ok := podindex.ParseAddress(ingress.IP)
		proxied := ptr.Deref(ingress.IPMode, corev1.LoadBalancerIPModeVIP) == corev1.LoadBalancerIPModeProxy
		if ok && !proxied && hasFamily(service, ip) && backend.GuardKubernetes.Check(ip) == nil {
			ips = append(ips, ip.String())
		}
	}
	slices.Sort(ips)
	ips = slices.Compact(ips)
	return ips[:min(len(ips), maxLoadBalancerIPs)]
}

// enrolledAddresses returns the addresses of the endpoints that have an identity, sorted.
func enrolledAddresses(from []slice) (ips []string) {
	for _, s := range from {
		for i := range s.Endpoints {
			if e := &s.Endpoints[i]; e.Pod.Identity != "" {
				ips = append(ips, e.IP.String())
			}
		}
	}
	slices.Sort(ips)
	return slices.Compact(ips)
}

// target is an endpoint with the target port of one Service port.
type target struct {
	*endpoint
	port uint32
}

// endpoints returns the endpoints behind the named Service port. They have the primary IP family, unless
// the Service has a cluster IP of each family. An endpoint appears in two slices while it moves between
// them. The ready copy is then used, else the serving one, else the first.
func (j *Join) endpoints(service *corev1.Service, from []slice, portName string) []*meshv1.Endpoint {
	ipv6 := len(service.Spec.IPFamilies) > 0 && service.Spec.IPFamilies[0] == corev1.IPv6Protocol
	var targets []target
	for _, s := range from {
		port, has := s.Ports[portName]
		for i := 0; has && i < len(s.Endpoints); i++ {
			if e := &s.Endpoints[i]; e.IP.Is6() == ipv6 || len(service.Spec.ClusterIPs) > 1 {
				targets = append(targets, target{e, port})
			}
		}
	}
	slices.SortStableFunc(targets, func(a, b target) int {
		return cmp.Or(a.IP.Compare(b.IP), cmp.Compare(a.port, b.port), cmp.Compare(a.preference(), b.preference()))
	})
	targets = slices.CompactFunc(targets, func(a, b target) bool { return a.IP == b.IP && a.port == b.port })
	out := make([]*meshv1.Endpoint, len(targets))
	for i, t := range targets {
		out[i] = &meshv1.Endpoint{
			Ip: t.IP.String(), Port: t.port, PodNamespace: t.Pod.Namespace, PodName: t.Pod.Name.Name, Identity: t.Pod.Identity,
			Ready: t.Ready, Serving: t.Serving, Terminating: t.Terminating, Node: t.Node, Zone: t.Zone, Cluster: j.config.ClusterName,
			ForZones: t.ForZones, ForNodes: t.ForNodes,
		}
		// The kubelet stops a pod as soon as it is deleted. Its EndpointSlice follows later, by seconds
		// in a busy cluster.
		if t.Pod.Terminating && len(service.Spec.Selector) > 0 {
			out[i].Terminating, out[i].Ready = true, service.Spec.PublishNotReadyAddresses
		}
	}
	return out
}

// preference orders the copies of an endpoint. The lowest value wins.
func (e *endpoint) preference() int {
	switch {
	case e.Ready:
		return 0
	case e.Serving:
		return 1
	}
	return 2
}
