package mesh

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"

	meshv1 "aether.io/aether/api/mesh/v1"
)

// MaxPlaintext limits the [Plaintext] of one pod.
const MaxPlaintext = 256

// PlaintextGrant allows callers without an identity to reach a port of a pod.
type PlaintextGrant struct {
	Port   uint16       `json:"port"`
	Source netip.Prefix `json:"source,omitzero"` // the zero value means all addresses
}

// Compare orders grants by port, then source.
func (g PlaintextGrant) Compare(o PlaintextGrant) int {
	return cmp.Or(cmp.Compare(g.Port, o.Port), g.Source.Compare(o.Source))
}

// Plaintext holds the connections without an identity that a strict pod accepts, sorted.
type Plaintext []PlaintextGrant

// Allows reports whether an address may reach a port.
func (p Plaintext) Allows(source netip.Addr, port uint16) bool {
	return slices.ContainsFunc(p, func(g PlaintextGrant) bool {
		return g.Port == port && (!g.Source.IsValid() || g.Source.Contains(source.Unmap()))
	})
}

func (p Plaintext) encode() (out []*meshv1.PlaintextGrant) {
	for _, g := range p {
		m := &meshv1.PlaintextGrant{Port: uint32(g.Port)}
		if g.Source.IsValid() {
			m.Source = g.Source.String()
		}
		out = append(out, m)
	}
	return out
}

func (d *decoder) plaintext(list string, grants []*meshv1.PlaintextGrant) (p Plaintext) {
	d.require(len(grants) <= MaxPlaintext, list, fmt.Sprintf("%d entries exceed the limit of %d", len(grants), MaxPlaintext))
	for i, m := range grants {
		path := fmt.Sprintf("%s[%d]", list, i)
		source, err := netip.ParsePrefix(m.GetSource())
		d.require(err == nil || m.GetSource() == "", path+".source", fmt.Sprintf("%q is not a CIDR", m.GetSource()))
		d.require(m.GetPort() > 0 && m.GetPort() <= 65535, path+".port", fmt.Sprintf("%d is not a port", m.GetPort()))
		p = append(p, PlaintextGrant{Port: uint16(m.GetPort()), Source: source.Masked()})
	}
	slices.SortFunc(p, PlaintextGrant.Compare)
	return slices.Compact(p)
}
