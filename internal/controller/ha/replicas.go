package ha

import (
	"cmp"
	"maps"
	"net"
	"slices"
	"strconv"

	discoveryv1 "k8s.io/api/discovery/v1"
	"k8s.io/utils/ptr"

	"aether.io/aether/internal/model/object"
)

// streamPort is the name of the discovery Service's port for the stream listener.
const streamPort = "stream"

// Endpoint is the stream listener of one controller pod.
type Endpoint struct {
	Name    string // pod name
	Address string // IP address and port
}

// Peer is another controller replica. It can hold streams even if it is terminating or not ready.
type Peer struct {
	Endpoint
	Ready       bool // the Service sends new clients to it
	Serving     bool // it passes its readiness probe, although it may be terminating
	Terminating bool
}

// Replicas finds the other controller replicas in the discovery Service's EndpointSlices. It is not safe
// for concurrent use.
type Replicas struct {
	namespace, service, self string

	bySlice map[object.Key][]Peer
}

// NewReplicas tracks the pods behind a Service, except the pod named self.
func NewReplicas(namespace, service, self string) *Replicas {
	return &Replicas{namespace: namespace, service: service, self: self, bySlice: map[object.Key][]Peer{}}
}

// Observe applies object changes and reports whether the result of Peers may have changed.
func (r *Replicas) Observe(changes []object.Change) (changed bool) {
	for _, c := range changes {
		if c.Key.Kind != object.EndpointSlice || c.Key.Namespace != r.namespace {
			continue
		}
		var peers []Peer
		if s, ok := c.Object.(*discoveryv1.EndpointSlice); ok && s.Labels[discoveryv1.LabelServiceName] == r.service {
			peers = r.peersIn(s)
		}
		changed = changed || !slices.Equal(peers, r.bySlice[c.Key])
		if r.bySlice[c.Key] = peers; peers == nil {
			delete(r.bySlice, c.Key)
		}
	}
	return changed
}

func (r *Replicas) peersIn(s *discoveryv1.EndpointSlice) []Peer {
	i := slices.IndexFunc(s.Ports, func(p discoveryv1.EndpointPort) bool { return ptr.Deref(p.Name, "") == streamPort && p.Port != nil })
	if i < 0 {
		return nil
	}
	var out []Peer
	for _, e := range s.Endpoints {
		if e.TargetRef == nil || e.TargetRef.Name == r.self || len(e.Addresses) == 0 {
			continue
		}
		ready := ptr.Deref(e.Conditions.Ready, true)
		out = append(out, Peer{
			Endpoint: Endpoint{Name: e.TargetRef.Name, Address: net.JoinHostPort(e.Addresses[0], strconv.Itoa(int(*s.Ports[i].Port)))},
			Ready:    ready, Serving: ptr.Deref(e.Conditions.Serving, ready), Terminating: ptr.Deref(e.Conditions.Terminating, false),
		})
	}
	return out
}

// Peers lists the other replicas by name. A pod that is in several EndpointSlices is listed once.
func (r *Replicas) Peers() []Peer {
	all := slices.Concat(slices.Collect(maps.Values(r.bySlice))...)
	slices.SortFunc(all, func(a, b Peer) int { return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.Address, b.Address)) })
	return slices.CompactFunc(all, func(a, b Peer) bool { return a.Name == b.Name })
}
