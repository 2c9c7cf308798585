package gateway

import (
	"slices"

	"aether.io/aether/internal/routing/hostname"
	"aether.io/aether/internal/routing/key"
)

// MisdirectionLimit is the most HTTPS and TLS listeners per port for which all misdirected requests are detected.
// Detection has quadratic cost, because each route table lists the hostnames of all the others. The
// value is twice the number of listeners that a Gateway can declare.
const MisdirectionLimit = 128

// markOverLimit marks the accepted HTTPS listeners of ports that exceed [MisdirectionLimit].
func markOverLimit(list []Section) {
	on := map[key.Port]int{}
	for _, s := range list {
		if s.UsesSNI() && s.Accepted() {
			on[s.Table.Port]++
		}
	}
	for i := range list {
		s := &list[i]
		s.OverMisdirectionLimit = s.Secure && s.Accepted() && on[s.Table.Port] > MisdirectionLimit
	}
}

// MisdirectedHosts returns the sorted hostnames of the other HTTPS and TLS listeners on s's port. Requests for them
// on a connection to s get 421 (Listener.hostname). Above [MisdirectionLimit], it returns only the hostnames
// that s would otherwise serve; the rest get 404.
func MisdirectedHosts(sections []Section, s Section) []string {
	if !s.Secure || !s.Accepted() {
		return nil
	}
	var list []string
	for _, o := range sections {
		if o.Table == s.Table || !o.UsesSNI() || !o.Accepted() || o.Table.Port != s.Table.Port {
			continue
		}
		if !s.OverMisdirectionLimit || hostname.Covers(s.Host, o.Host) {
			list = append(list, o.Host)
		}
	}
	slices.Sort(list)
	return slices.Compact(list)
}
