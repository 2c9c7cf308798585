package mesh

import (
	"fmt"
	"regexp"
	"slices"

	meshv1 "aether.io/aether/api/mesh/v1"
)

var outsideName = regexp.MustCompile(`^(?:\*\.)?[-a-z0-9_.]{1,253}$`)

func (e *Egress) encode() *meshv1.Egress {
	if e == nil {
		return nil
	}
	m := &meshv1.Egress{AllPods: e.Boundary.AllPods, CheckEndpoints: e.Boundary.CheckEndpoints}
	for _, d := range e.Allow {
		one := &meshv1.Outside{Host: d.Host, Port: d.Port}
		if d.ByAddress {
			m.AllowByAddress = append(m.AllowByAddress, one)
		} else {
			m.Allow = append(m.Allow, one)
		}
	}
	return m
}

func (d *decoder) egress(path string, m *meshv1.Egress) *Egress {
	if m == nil {
		return nil
	}
	allow := slices.Concat(d.outside(path+".allow", m.GetAllow(), false), d.outside(path+".allow_by_address", m.GetAllowByAddress(), true))
	d.require(len(allow) <= MaxOutside, path, fmt.Sprintf("%d destinations exceed the limit of %d", len(allow), MaxOutside))
	slices.SortFunc(allow, Outside.Compare)
	return &Egress{Allow: slices.Compact(allow), Boundary: Boundary{AllPods: m.GetAllPods(), CheckEndpoints: m.GetCheckEndpoints()}}
}

func (d *decoder) outside(list string, destinations []*meshv1.Outside, byAddress bool) (out []Outside) {
	for i, m := range destinations {
		one := Outside{Host: m.GetHost(), Port: m.GetPort(), ByAddress: byAddress}
		_, isRange := one.Range()
		d.require((isRange || outsideName.MatchString(one.Host)) && one.Port <= 65535, fmt.Sprintf("%s[%d]", list, i),
			fmt.Sprintf("%q and %d are not a hostname or CIDR and a port", one.Host, one.Port))
		out = append(out, one)
	}
	return out
}
