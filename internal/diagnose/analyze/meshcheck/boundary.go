package meshcheck

import (
	"net/netip"
	"slices"

	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	"k8s.io/utils/ptr"

	"aether.io/aether/internal/diagnose/analyze/code"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/key"
	"aether.io/aether/internal/routing/podpolicy"
	"aether.io/aether/internal/routing/report"
)

// MayLeadOutside reports whether checkServiceEndpoints depends on the endpoints of a Service.
func MayLeadOutside(s *corev1.Service) bool {
	return len(s.Spec.Selector) == 0 && s.Spec.Type != corev1.ServiceTypeExternalName && s.Spec.ClusterIP != corev1.ClusterIPNone &&
		s.Namespace+"/"+s.Name != mesh.APIService
}

// OutsideEndpoints returns the endpoints that refer to no pod or node, by their Service and the name of their TCP port.
func OutsideEndpoints(objects map[object.Key]object.Object) map[key.Name]map[string][]netip.AddrPort {
	found := map[key.Name]map[string][]netip.AddrPort{}
	for k, o := range objects {
		slice, is := o.(*discoveryv1.EndpointSlice)
		if !is {
			continue
		}
		service := key.Name{Namespace: k.Namespace, Name: slice.Labels[discoveryv1.LabelServiceName]}
		if found[service] == nil {
			found[service] = map[string][]netip.AddrPort{}
		}
		for _, port := range slice.Ports {
			name := ptr.Deref(port.Name, "")
			found[service][name] = append(found[service][name], unreferencedEndpoints(slice, port)...)
		}
	}
	return found
}

func unreferencedEndpoints(slice *discoveryv1.EndpointSlice, port discoveryv1.EndpointPort) (list []netip.AddrPort) {
	if port.Port == nil || ptr.Deref(port.Protocol, corev1.ProtocolTCP) != corev1.ProtocolTCP {
		return nil
	}
	for _, e := range slice.Endpoints {
		if len(e.Addresses) == 0 || e.TargetRef != nil && (e.TargetRef.Kind == string(object.Pod) || e.TargetRef.Kind == string(object.Node)) {
			continue
		}
		if ip, err := netip.ParseAddr(e.Addresses[0]); err == nil {
			list = append(list, netip.AddrPortFrom(ip, uint16(*port.Port)))
		}
	}
	return list
}

// outsideServices returns the outside endpoints by Service. Without EndpointSlices in the input, a Service gets an
// invalid address, which no CIDR has.
func (x *checker) outsideServices() map[string][]netip.AddrPort {
	found, endpoints := map[string][]netip.AddrPort{}, OutsideEndpoints(x.Written)
	for k, o := range x.Written {
		if s, is := o.(*corev1.Service); !is || !MayLeadOutside(s) {
			continue
		}
		name := key.NameOf(k)
		for _, list := range endpoints[name] {
			found[name.String()] = append(found[name.String()], list...)
		}
		if endpoints[name] == nil && (!x.Live || !x.Lists(object.EndpointSlice, name.Namespace)) {
			found[name.String()+" (endpoints unknown)"] = []netip.AddrPort{{}}
		}
	}
	return found
}

// lintOutsideServices reports the Services that checkServiceEndpoints would close for the pods of each EgressPolicy.
func (x *checker) lintOutsideServices() {
	services := x.outsideServices()
	if len(services) == 0 || x.Disabled {
		return
	}
	for _, k := range key.Sorted(x.Written, object.Key.Compare) {
		if k.Kind != object.EgressPolicy || x.Written[k] == nil || x.OutsideMesh(k.Namespace) {
			continue
		}
		sum := x.certainEgress(k)
		if sum.Boundary.CheckEndpoints {
			continue
		}
		sum.Boundary.CheckEndpoints = true
		var open []string
		for name, endpoints := range services {
			if sum.ExcludesService(endpoints) {
				open = append(open, name)
			}
		}
		slices.Sort(open)
		if len(open) > 0 {
			x.report(k, code.EgressThroughService, "spec", "the selected pods reach unlisted endpoints through these Services without a selector: %s; set checkServiceEndpoints", report.Abbreviate(open))
		}
	}
}

// certainEgress sums an EgressPolicy and those of the same mode that select its whole namespace.
func (x *checker) certainEgress(k object.Key) *mesh.Egress {
	own := podpolicy.Compile(x.Written[k], "", TrustDomain)
	sum := podpolicy.SumEgress(slices.DeleteFunc(x.Policies(k.Kind, k.Namespace), func(p podpolicy.Policy) bool {
		return p.Name != own.Name && (p.Audit != own.Audit || !p.Selector.Empty())
	}))
	if own.Audit {
		return sum.Audit
	}
	return sum.Rules
}
