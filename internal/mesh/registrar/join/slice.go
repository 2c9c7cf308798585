package join

import (
	"net/netip"
	"strings"

	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	"k8s.io/apimachinery/pkg/util/validation"
	"k8s.io/utils/ptr"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/backend"
	"aether.io/aether/internal/routing/backend/podindex"
	"aether.io/aether/internal/routing/incremental"
	"aether.io/aether/internal/routing/key"
	"aether.io/aether/internal/routing/store"
)

// slice is an EndpointSlice whose endpoints have been matched to their pods.
type slice struct {
	Ports     map[string]uint32 // TCP target ports, by the name of the Service port
	Endpoints []endpoint
}

type endpoint struct {
	IP                          netip.Addr
	Pod                         podindex.Pod // zero if the address belongs to no pod
	Ready, Serving, Terminating bool
	Node, Zone                  string
	ForZones, ForNodes          []string // the topology hints
}

// indexSlice matches the endpoints of an EndpointSlice to their pods, and indexes it by its Service.
func (j *Join) indexSlice(c *incremental.Node, n key.Name) none {
	o, exists := store.Get[*discoveryv1.EndpointSlice](j.entries, c, n.Object(object.EndpointSlice))
	if !exists || o.Labels[discoveryv1.LabelServiceName] == "" {
		return none{}
	}
	s := slice{Ports: map[string]uint32{}}
	for _, p := range o.Ports {
		number := ptr.Deref(p.Port, 0)
		if number >= 1 && number <= 65535 && ptr.Deref(p.Protocol, corev1.ProtocolTCP) == corev1.ProtocolTCP {
			s.Ports[ptr.Deref(p.Name, "")] = uint32(number)
		}
	}
	for i := range o.Endpoints {
		if e, ok := j.readEndpoint(c, o, &o.Endpoints[i]); ok {
			s.Endpoints = append(s.Endpoints, e)
		}
	}
	j.slices.Put(c, key.Name{Namespace: n.Namespace, Name: o.Labels[discoveryv1.LabelServiceName]}, n.Name, s)
	return none{}
}

// readEndpoint returns false for an endpoint that must be omitted. Like kube-proxy, it uses only the
// first address. Unset conditions default to ready, serving and not terminating.
func (j *Join) readEndpoint(c *incremental.Node, from *discoveryv1.EndpointSlice, o *discoveryv1.Endpoint) (endpoint, bool) {
	if len(o.Addresses) == 0 {
		return endpoint{}, false
	}
	ip, err := backend.GuardKubernetes.Endpoint(from.AddressType, o.Addresses[0])
	if err != nil {
		return endpoint{}, false
	}
	pod, ok := j.pods.Match(c, from.Namespace, o.TargetRef, ip)
	if !ok || pod.Identity != "" && !j.pods.Granted(c, from.Namespace, pod) {
		return endpoint{}, false
	}
	e := endpoint{
		IP: ip, Pod: pod,
		Ready: ptr.Deref(o.Conditions.Ready, true), Serving: ptr.Deref(o.Conditions.Serving, true), Terminating: ptr.Deref(o.Conditions.Terminating, false),
		Node: ptr.Deref(o.NodeName, pod.Node), Zone: zoneOf(o),
	}
	if o.Hints != nil {
		for _, zone := range o.Hints.ForZones {
			e.ForZones = append(e.ForZones, zone.Name)
		}
		for _, node := range o.Hints.ForNodes {
			e.ForNodes = append(e.ForNodes, node.Name)
		}
	}
	return e, true
}

// zoneOf returns "" for a zone that no node can have. The API does not validate it, and records repeat it for each port.
func zoneOf(o *discoveryv1.Endpoint) string {
	if zone := ptr.Deref(o.Zone, ""); len(zone) <= validation.LabelValueMaxLength {
		return strings.ToValidUTF8(zone, "")
	}
	return ""
}
