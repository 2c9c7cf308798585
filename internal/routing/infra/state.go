package infra

import (
	"slices"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"aether.io/aether/internal/routing/key"
)

// State is the data stored in a Gateway's Service. It is zero if the Service is missing or belongs to
// something else.
type State struct {
	Exists     bool
	Ports      map[key.Port]uint32 // internal port by listener port
	Addresses  []string            // empty until assigned
	Superseded bool                // the Gateway's other Service is active
	Retired    bool                // no longer listed in status.addresses
	Parameters string              // last known good parameters, as JSON
}

// Read returns the state in a Gateway's Service; s is nil if the Service does not exist.
func Read(s *corev1.Service, gw key.Name) State {
	if s == nil || !ManagedFor(s, gw) {
		return State{}
	}
	ports := map[key.Port]uint32{}
	for _, p := range s.Spec.Ports {
		if in, valid := internalPort(p); valid {
			ports[key.Port{Gateway: gw, Port: uint32(p.Port), UDP: p.Protocol == corev1.ProtocolUDP}] = in
		}
	}
	return State{
		Exists: true, Ports: ports, Addresses: Addresses(s),
		Superseded: s.Annotations[SupersededAnnotation] != "", Retired: s.Annotations[RetiredAnnotation] != "",
		Parameters: s.Annotations[ParametersAnnotation],
	}
}

// ManagedFor reports whether the controller created o for the Gateway, given that o has the expected name.
// The annotation decides; without it, the label does. Removing one of the two therefore causes no
// outage before the controller restores it.
func ManagedFor(o metav1.Object, gw key.Name) bool {
	of, named := o.GetAnnotations()[GatewayAnnotation]
	if !named {
		return o.GetLabels()[ManagedByLabel] == FieldManager
	}
	return of == gw.String()
}

// Ports returns a Service's mapping from listener port numbers to internal ports.
func Ports(s *corev1.Service) map[uint32]uint32 {
	out := map[uint32]uint32{}
	for _, p := range s.Spec.Ports {
		if in, valid := internalPort(p); valid {
			out[uint32(p.Port)] = in
		}
	}
	return out
}

func internalPort(p corev1.ServicePort) (port uint32, valid bool) {
	in := p.TargetPort.IntValue()
	ofHost := in > 0 && uint32(in) == HostPortTarget(uint32(p.Port))
	return uint32(in), ofHost || p.Port > 0 && in >= FirstPort && in <= LastPort
}

// Addresses returns the IPs or hostnames of a LoadBalancer Service, or the cluster IPs of any other
// type. These are the addresses that serve the listener ports, which node addresses do not. The result
// is empty until they are assigned.
func Addresses(s *corev1.Service) []string {
	if s.Spec.Type != corev1.ServiceTypeLoadBalancer {
		return slices.DeleteFunc(slices.Clone(s.Spec.ClusterIPs), func(ip string) bool { return ip == corev1.ClusterIPNone })
	}
	var out []string
	for _, in := range s.Status.LoadBalancer.Ingress {
		switch {
		case in.IP != "":
			out = append(out, in.IP)
		case in.Hostname != "":
			out = append(out, in.Hostname)
		}
	}
	return out
}
