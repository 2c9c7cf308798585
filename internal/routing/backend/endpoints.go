package backend

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	"k8s.io/apimachinery/pkg/api/validation"
	"k8s.io/utils/ptr"

	"aether.io/aether/internal/envoy"
	"aether.io/aether/internal/routing/backend/podindex"
	"aether.io/aether/internal/routing/key"
)

// Identify returns the mesh identity of an endpoint's address, or "" if it has none. ref is the
// endpoint's targetRef, which may be nil. If ok is false, the address must not be used yet.
type Identify func(ref *corev1.ObjectReference, ip netip.Addr) (identity string, ok bool)

// Endpoints collects the addresses of one Service port from its EndpointSlices.
type Endpoints struct {
	// Family is the Service's primary IP family. If empty, addresses of both families are used.
	Family corev1.IPFamily
	// UDP selects the UDP ports of the slices instead of their TCP ports.
	UDP bool
	// Identify is nil without the mesh.
	Identify Identify

	ready       []envoy.Address
	terminating []envoy.Address // terminating but still serving
	slices      int             // number of slices added
	withPort    int             // number of slices that have the port
	blank       int             // number of slices without ports and endpoints
	unmatched   int             // number of addresses that Identify rejected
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
			ip, ok := podindex.ParseAddress(a)
			if !ok {
				continue
			}
			address := podOf(envoy.Address{IP: ip.String(), Port: uint32(number)}, s, i)
			if e.Identify != nil {
				if address.Identity, ok = e.Identify(s.Endpoints[i].TargetRef, ip); !ok {
					e.unmatched++
					continue
				}
			}
			*to = append(*to, address)
			found = true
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

// EmptyReason explains why the Service port has no endpoints, or returns "" if it has some.
func (e *Endpoints) EmptyReason(service key.Name, port Port) string {
	switch {
	case len(e.ready)+len(e.terminating) > 0:
		return ""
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
