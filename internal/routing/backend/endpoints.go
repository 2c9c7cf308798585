package backend

import (
	"cmp"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	"k8s.io/apimachinery/pkg/api/validation"
	"k8s.io/utils/ptr"

	"aether.io/aether/internal/envoy"
	"aether.io/aether/internal/model/abridge"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/condition"
	"aether.io/aether/internal/routing/key"
)

// Identify returns the mesh identity of an endpoint's address, or "" if it has none. ref is the
// endpoint's targetRef, which may be nil. An error explains why the address must not be used.
type Identify func(ref *corev1.ObjectReference, ip netip.Addr) (identity string, err error)

// ErrUnmatched is the error of an [Identify] for an address that waits for its pod. That is routine, so it
// does not count as dropped.
var ErrUnmatched = errors.New("the endpoint's pod is unknown")

// Endpoints collects the addresses of one Service port from its EndpointSlices.
type Endpoints struct {
	// Family is the Service's primary IP family. If empty, addresses of both families are used.
	Family corev1.IPFamily
	// UDP selects the UDP ports of the slices instead of their TCP ports.
	UDP bool
	// Guard decides which addresses may be dialed.
	Guard Guard
	// Identify is nil without the mesh.
	Identify Identify

	ready       []envoy.Address
	terminating []envoy.Address // terminating but still serving
	slices      int             // number of slices added
	withPort    int             // number of slices that have the port
	blank       int             // number of slices without ports and endpoints
	unmatched   int             // number of addresses that wait for their pods
	dropped     []string        // the other unusable addresses, each with its slice and the reason
}

// Add collects a slice's addresses for the named Service port, and reports whether it found any. Ports
// are matched by name, because the target port number can differ between slices.
func (e *Endpoints) Add(s *discoveryv1.EndpointSlice, port string) bool {
	e.slices++
	if len(s.Ports) == 0 && len(s.Endpoints) == 0 {
		e.blank++
	}
	number := portNumber(s, port, transport(e.UDP))
	if number < 1 || number > 65535 {
		return false
	}
	e.withPort++
	found := false
	for i := range s.Endpoints {
		to := e.list(s.Endpoints[i].Conditions)
		if to == nil {
			continue
		}
		for _, a := range s.Endpoints[i].Addresses {
			identity := ""
			ip, err := e.Guard.Endpoint(s.AddressType, a)
			if err == nil && e.Identify != nil {
				identity, err = e.Identify(s.Endpoints[i].TargetRef, ip)
			}
			switch {
			case errors.Is(err, ErrUnmatched):
				e.unmatched++
			case err != nil:
				e.dropped = append(e.dropped, fmt.Sprintf("%s in EndpointSlice %s (%v)", a, s.Name, err))
			default:
				*to = append(*to, podOf(envoy.Address{IP: ip.String(), Port: uint32(number), Identity: identity}, s, i))
				found = true
			}
		}
	}
	return found
}

// podOf adds the pod of endpoint i to a, if targetRef is a valid pod name in the slice's namespace.
// The API does not validate targetRef, so a slice could otherwise forge another namespace's metrics.
func podOf(a envoy.Address, s *discoveryv1.EndpointSlice, i int) envoy.Address {
	ref := s.Endpoints[i].TargetRef
	if ref == nil || ref.Kind != "Pod" || cmp.Or(ref.Namespace, s.Namespace) != s.Namespace || len(validation.NameIsDNSSubdomain(ref.Name, false)) > 0 {
		return a
	}
	a.Pod, a.Namespace = ref.Name, s.Namespace
	return a
}

// list returns the list for an endpoint, or nil if it must not get requests. Unset conditions default
// to ready, serving and not terminating.
func (e *Endpoints) list(c discoveryv1.EndpointConditions) *[]envoy.Address {
	switch {
	case ptr.Deref(c.Ready, true):
		return &e.ready
	case ptr.Deref(c.Serving, true) && ptr.Deref(c.Terminating, false):
		return &e.terminating
	}
	return nil
}

// Addresses returns the ready addresses, sorted and without duplicates. If there are none, it falls
// back to terminating endpoints that still serve, as kube-proxy does.
func (e *Endpoints) Addresses() []envoy.Address {
	list := e.ready
	if len(list) == 0 {
		list = e.terminating
	}
	list = preferFamily(list, e.Family)
	slices.SortFunc(list, func(a, b envoy.Address) int {
		return cmp.Or(cmp.Compare(a.IP, b.IP), cmp.Compare(a.Port, b.Port), cmp.Compare(a.Namespace, b.Namespace), cmp.Compare(a.Pod, b.Pod), cmp.Compare(b.Identity, a.Identity))
	})
	return slices.CompactFunc(list, func(a, b envoy.Address) bool { return a.IP == b.IP && a.Port == b.Port })
}

// PrimaryFamily returns the first IP family of a Service. Only a Service that was read from a file
// can have none.
func PrimaryFamily(s *corev1.Service) corev1.IPFamily {
	if len(s.Spec.IPFamilies) == 0 {
		return ""
	}
	return s.Spec.IPFamilies[0]
}

// preferFamily returns the addresses of one family. A dual-stack Service lists each pod once per
// family, although the application may listen on only one. If the family has no address, as can
// happen with manually written slices, all addresses are returned.
func preferFamily(all []envoy.Address, family corev1.IPFamily) []envoy.Address {
	other := func(a envoy.Address) bool { return strings.Contains(a.IP, ":") != (family == corev1.IPv6Protocol) }
	if family == "" || !slices.ContainsFunc(all, other) {
		return all
	}
	if preferred := slices.DeleteFunc(slices.Clone(all), other); len(preferred) > 0 {
		return preferred
	}
	return all
}

// Missing explains the endpoints that a Service port lacks.
type Missing struct {
	EmptyReason string // why there are no endpoints; empty if there are some
	Dropped     string // the addresses that must not be dialed, and why; empty if there are none
}

// DroppedFrom returns the problem of a Service port with addresses that must not be dialed, if it has any.
func (m Missing) DroppedFrom(k key.Service) condition.Problem {
	if m.Dropped == "" {
		return condition.Problem{}
	}
	return condition.Problemf(ReasonEndpointsDropped, "Service %s port %d: %s", k.Service, k.Port, m.Dropped).About(k.Service.Object(object.Service))
}

// maxDropped limits the addresses that a message names.
const maxDropped = 3

// Missing returns the same result for any order of the slices.
func (e *Endpoints) Missing(service key.Name, port Port) Missing {
	var dropped string
	if len(e.dropped) > 0 {
		slices.Sort(e.dropped)
		e.dropped = slices.Compact(e.dropped)
		dropped = "dropped " + abridge.Names(e.dropped, maxDropped)
	}
	if len(e.ready)+len(e.terminating) > 0 {
		return Missing{Dropped: dropped}
	}
	return Missing{EmptyReason: cmp.Or(dropped, e.emptyReason(service, port)), Dropped: dropped}
}

func (e *Endpoints) emptyReason(service key.Name, port Port) string {
	switch {
	case e.unmatched > 0:
		return "the targetRef of each ready endpoint names a pod that does not exist or does not have the endpoint's address"
	case e.slices == 0 && port.Selector:
		return fmt.Sprintf("no EndpointSlice in its namespace has the label %s=%s, and none has been generated from its selector", discoveryv1.LabelServiceName, service.Name)
	case e.slices == 0:
		return fmt.Sprintf("no EndpointSlice in its namespace has the label %s=%s", discoveryv1.LabelServiceName, service.Name)
	case e.blank == e.slices && port.Selector: // the placeholder that Kubernetes writes for a Service without pods
		return "its selector matches no running pod"
	case e.withPort == 0 && port.Name == "":
		return fmt.Sprintf("the Service port is unnamed, but none of its EndpointSlices has an unnamed %s port", transport(e.UDP))
	case e.withPort == 0:
		return fmt.Sprintf("none of its EndpointSlices has a %s port named %s to match the Service port", transport(e.UDP), port.Name)
	}
	return "none of the addresses in its EndpointSlices is ready"
}

func portNumber(s *discoveryv1.EndpointSlice, port string, protocol corev1.Protocol) int32 {
	for _, p := range s.Ports {
		if ptr.Deref(p.Name, "") == port && p.Port != nil && ptr.Deref(p.Protocol, corev1.ProtocolTCP) == protocol {
			return *p.Port
		}
	}
	return 0
}
