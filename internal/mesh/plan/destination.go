package plan

import (
	"cmp"
	"net/netip"
)

// Kind selects the capture set of a destination, and with it the listener that receives its connections.
type Kind uint8

// Values of Kind.
const (
	HTTP  Kind = iota // an HTTP Service port
	TCP               // any other Service port
	PodIP             // all ports of an enrolled pod
)

// Destination is one element of a capture set.
type Destination struct {
	Kind    Kind
	Address netip.AddrPort // the port is 0 for PodIP
}

// Compare orders destinations by kind, then address.
func (d Destination) Compare(o Destination) int {
	return cmp.Or(cmp.Compare(d.Kind, o.Kind), d.Address.Compare(o.Address))
}

// Sets holds destinations by capture set.
type Sets struct {
	HTTP []netip.AddrPort
	TCP  []netip.AddrPort
	Pods []netip.Addr
}

// SetsOf groups destinations by capture set, and keeps their order.
func SetsOf(list []Destination) Sets {
	var s Sets
	for _, d := range list {
		switch d.Kind {
		case HTTP:
			s.HTTP = append(s.HTTP, d.Address)
		case TCP:
			s.TCP = append(s.TCP, d.Address)
		case PodIP:
			s.Pods = append(s.Pods, d.Address.Addr())
		}
	}
	return s
}
