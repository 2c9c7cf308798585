package plan

import (
	"cmp"
	"net/netip"

	"aether.io/aether/internal/model/mesh"
)

// Kind selects the capture set of a destination, and with it the listener that receives its connections.
type Kind uint8

// Values of Kind.
const (
	HTTP         Kind = iota // an HTTP Service port
	TCP                      // any other Service port
	PodIP                    // all ports of an enrolled pod
	Observed                 // a TCP destination that is HTTP for the pods of namespaces with telemetry
	Refused                  // an HTTP or TCP destination without endpoints
	LoadBalancer             // a Service port at the address of its load balancer
	NodePort                 // a port of every NodeIP; the address is the unspecified one of its IP family
	NodeIP                   // an address of a node
	InCluster                // an address that is not captured, and that EgressPolicies do not apply to
	ClusterPod               // the same, but only for the pods with allowClusterPods
)

// Destination is one element of a capture set.
type Destination struct {
	Kind    Kind
	Address netip.AddrPort // the port is 0 for PodIP, NodeIP, InCluster and ClusterPod
}

// Compare orders destinations by kind, then address.
func (d Destination) Compare(o Destination) int {
	return cmp.Or(cmp.Compare(d.Kind, o.Kind), d.Address.Compare(o.Address))
}

// SetsOf groups destinations by capture set, and keeps their order.
func SetsOf(list []Destination) mesh.Sets {
	var s mesh.Sets
	ports := [...]*[]netip.AddrPort{
		HTTP: &s.HTTP, TCP: &s.TCP, Observed: &s.Observed, Refused: &s.Refused, LoadBalancer: &s.LoadBalancers, NodePort: &s.NodePorts,
	}
	for _, d := range list {
		switch d.Kind {
		case PodIP:
			s.Pods = append(s.Pods, d.Address.Addr())
		case NodeIP:
			s.Nodes = append(s.Nodes, d.Address.Addr())
		case InCluster:
			s.Cluster = append(s.Cluster, d.Address.Addr())
		case ClusterPod:
			s.ClusterPods = append(s.ClusterPods, d.Address.Addr())
		default:
			*ports[d.Kind] = append(*ports[d.Kind], d.Address)
		}
	}
	return s
}
