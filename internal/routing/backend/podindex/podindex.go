// Package podindex finds the pod behind an address or an endpoint, and with it the mesh identity that
// clients must expect there. The registrar and the gateway's clusters both use it, so that they agree.
package podindex

import (
	"cmp"
	"maps"
	"net/netip"
	"slices"

	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	"k8s.io/apimachinery/pkg/types"

	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/incremental"
	"aether.io/aether/internal/routing/key"
	"aether.io/aether/internal/routing/store"
)

// Pod holds the fields of a pod that its clients depend on. The zero Pod means that there is none.
type Pod struct {
	key.Name
	UID         types.UID
	Node        string
	Identity    string // the SPIFFE ID if the pod is enrolled; otherwise empty
	Terminating bool
}

// state is a pod's claim to its addresses.
type state struct {
	Pod
	IPs         []netip.Addr // empty before the sandbox starts and after the pod has finished
	HostNetwork bool
	Ready       bool
	Created     int64 // Unix seconds
	Reported    bool  // the claim is only in the pod's [mesh.SandboxIPs], and not in its status
}

// Index indexes the Pods of a store by address.
type Index struct {
	entries     *store.Entries
	trustDomain string

	claims incremental.Group[netip.Addr, key.Name, state]
	state  *incremental.Collection[key.Name, state]
}

// New adds the index to a graph. Collections that are created later may read it.
func New(s *incremental.Graph, entries *store.Entries, trustDomain string) *Index {
	x := &Index{entries: entries, trustDomain: trustDomain}
	x.state = incremental.NewCollection(s, x.computeState)
	entries.Root(object.Pod, x.state)
	return x
}

// RootAddresses makes a collection compute a node for every address that a pod claims. Call it before
// the first Pod is stored.
func (x *Index) RootAddresses(root store.Root[netip.Addr]) { x.claims.PinKeys(root) }

func (x *Index) computeState(c *incremental.Node, n key.Name) state {
	o, exists := store.Get[*corev1.Pod](x.entries, c, n.Object(object.Pod))
	if !exists || mesh.IsFinished(o) {
		return state{}
	}
	s := state{
		Pod:         Pod{Name: n, UID: o.UID, Node: o.Spec.NodeName, Terminating: o.DeletionTimestamp != nil},
		HostNetwork: o.Spec.HostNetwork, Created: o.CreationTimestamp.Unix(),
		Ready: slices.ContainsFunc(o.Status.Conditions, func(c corev1.PodCondition) bool {
			return c.Type == corev1.PodReady && c.Status == corev1.ConditionTrue
		}),
	}
	for _, a := range o.Status.PodIPs {
		if ip, ok := ParseAddress(a.IP); ok {
			s.IPs = append(s.IPs, ip)
		}
	}
	if mesh.IsEnrolled(o) && !s.HostNetwork {
		s.Identity = mesh.Identity(x.trustDomain, o)
	}
	for _, ip := range s.IPs {
		x.claims.Put(c, ip, n, s)
	}
	reported := s
	reported.Reported, reported.Ready = true, false // any readiness is that of an earlier sandbox
	for _, ip := range mesh.SandboxIPsOf(o).List() {
		if s.Identity != "" && !slices.Contains(s.IPs, ip) {
			x.claims.Put(c, ip, n, reported)
		}
	}
	return s
}

// Owner returns the pod that has an address, or the zero Pod. A pod's status can list an address that
// was already given to another pod. The owner is then the pod that is not terminating, else the ready
// one, else the newer one.
func (x *Index) Owner(c *incremental.Node, ip netip.Addr) Pod {
	claims := slices.Collect(maps.Values(x.claims.All(c, ip)))
	return strongest(slices.DeleteFunc(claims, func(s state) bool { return s.Reported }))
}

// ExpectedOwner is like [Index.Owner], but also considers the new sandboxes that agents have reported. It
// ignores them if pods of several nodes claim the address, so that an agent cannot take it from another node.
func (x *Index) ExpectedOwner(c *incremental.Node, ip netip.Addr) Pod {
	claims := slices.Collect(maps.Values(x.claims.All(c, ip)))
	if slices.ContainsFunc(claims, func(s state) bool { return s.HostNetwork || s.Node != claims[0].Node }) {
		return x.Owner(c, ip)
	}
	return strongest(claims)
}

// strongest returns the pod whose claim to an address wins, or the zero Pod. It modifies claims.
func strongest(claims []state) Pod {
	claims = slices.DeleteFunc(claims, func(s state) bool { return s.HostNetwork }) // the address is the node's
	if len(claims) == 0 {
		return Pod{}
	}
	rank := func(is bool) int {
		if is {
			return 1
		}
		return 0
	}
	return slices.MaxFunc(claims, func(a, b state) int {
		return cmp.Or(rank(b.Terminating)-rank(a.Terminating), rank(a.Ready)-rank(b.Ready), cmp.Compare(a.Created, b.Created), a.Compare(b.Name))
	}).Pod
}

// Match returns the pod behind an address of an EndpointSlice in the given namespace, or the zero Pod if
// the address belongs to none. ref is the endpoint's targetRef. If it is nil or names no pod, the address
// alone decides. The API does not validate ref, so only a pod that has the address is returned.
//
// Pods and EndpointSlices arrive on separate watches. If ref names a pod whose state is unknown or
// contradicts the endpoint, ok is false. The caller must then omit the endpoint, because it may require
// mutual TLS.
func (x *Index) Match(c *incremental.Node, namespace string, ref *corev1.ObjectReference, ip netip.Addr) (pod Pod, ok bool) {
	if ref == nil || ref.Kind != string(object.Pod) {
		return x.Owner(c, ip), true
	}
	named := x.state.Get(c, key.Name{Namespace: cmp.Or(ref.Namespace, namespace), Name: ref.Name})
	switch has := slices.Contains(named.IPs, ip); {
	case len(named.IPs) == 0 || ref.UID != "" && ref.UID != named.UID:
		return Pod{}, false
	case !has && named.Identity == "": // such as an address on a secondary network
		return x.Owner(c, ip), true
	case !has || named.Terminating && !named.HostNetwork && x.Owner(c, ip) != named.Pod:
		return Pod{}, false
	}
	return named.Pod, true
}

// Granted reports whether clients of an EndpointSlice in the given namespace may present an identity to a
// pod that [Index.Match] returned. A pod of another namespace needs a ReferenceGrant there.
func (x *Index) Granted(c *incremental.Node, namespace string, pod Pod) bool {
	return pod == Pod{} || x.entries.GrantedToGroup(c, discoveryv1.GroupName, object.EndpointSlice, namespace, object.Pod, pod.Name)
}

// ParseAddress parses the address of a pod or an endpoint. It rejects hostnames, whose resolution the
// cluster does not control, and the unusable IPs that a manually written EndpointSlice may have.
func ParseAddress(text string) (netip.Addr, bool) {
	ip, err := netip.ParseAddr(text)
	ip = ip.Unmap()
	return ip, err == nil && ip.Zone() == "" && !ip.IsUnspecified() && !ip.IsMulticast()
}
