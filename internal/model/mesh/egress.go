package mesh

import (
	"cmp"
	"net/netip"
	"slices"
	"strings"
)

// MaxOutside limits the outside destinations of one pod.
const MaxOutside = 256

// Outside is a destination outside the cluster that an EgressPolicy allows.
type Outside struct {
	Host string `json:"host"`           // a hostname in lower case, which may start with "*.", or a CIDR without host bits
	Port uint32 `json:"port,omitempty"` // 0 means all ports
	// ByAddress means that the hostname matches the addresses that the pod has resolved it to, for any protocol.
	ByAddress bool `json:"byAddress,omitempty"`
}

// Compare orders destinations by host, then port. One that matches by address comes last.
func (d Outside) Compare(o Outside) int {
	order := cmp.Or(cmp.Compare(d.Host, o.Host), cmp.Compare(d.Port, o.Port))
	switch {
	case order != 0 || d.ByAddress == o.ByAddress:
		return order
	case d.ByAddress:
		return 1
	}
	return -1
}

// Range returns the CIDR, or false for a hostname.
func (d Outside) Range() (netip.Prefix, bool) {
	if d.IsName() {
		return netip.Prefix{}, false
	}
	r, err := netip.ParsePrefix(d.Host)
	return r, err == nil
}

// IsName reports whether Host is a hostname, with or without a wildcard.
func (d Outside) IsName() bool { return !strings.Contains(d.Host, "/") }

// IsWildcard reports whether Host starts with "*.".
func (d Outside) IsWildcard() bool { return strings.HasPrefix(d.Host, "*") }

// IsExactName reports whether Host is a hostname without a wildcard.
func (d Outside) IsExactName() bool { return d.IsName() && !d.IsWildcard() }

// Matches reports whether the destination includes a port of a hostname or an IP address.
func (d Outside) Matches(host string, port uint32) bool {
	if d.Port != 0 && d.Port != port {
		return false
	}
	if r, is := d.Range(); is {
		ip, err := netip.ParseAddr(host)
		return err == nil && r.Contains(ip.Unmap())
	}
	host = strings.TrimSuffix(strings.ToLower(host), ".")
	if suffix, wildcard := strings.CutPrefix(d.Host, "*"); wildcard {
		return len(host) > len(suffix) && strings.HasSuffix(host, suffix)
	}
	return host == d.Host
}

// Egress is the sum of the EgressPolicies of a pod. Nil allows all destinations.
type Egress struct {
	Allow []Outside `json:"allow,omitempty"` // sorted

	Boundary Boundary `json:"boundary,omitzero"`
}

// Allows reports whether the pod may reach a port of a hostname or an IP address.
func (e *Egress) Allows(host string, port uint32) bool {
	return e == nil || slices.ContainsFunc(e.Allow, func(d Outside) bool { return d.Matches(host, port) })
}
