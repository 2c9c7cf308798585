package gateway

import (
	"slices"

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

// MisdirectedHosts returns, for each HTTPS listener in sections, the sorted hostnames of the other HTTPS and TLS
// listeners on its port. Requests for them on a connection to that listener get 421 (Listener.hostname). Above
// [MisdirectionLimit], it returns only the hostnames that the listener would otherwise serve; the rest get 404.
func MisdirectedHosts(sections []Section) [][]string {
	hosts := make([][]string, len(sections))
	eachCovered(sections, func(wildcard, covered int) {
		hosts[wildcard] = append(hosts[wildcard], sections[covered].Host)
	})
	onPort := map[key.Port][]string{}
	for _, s := range sections {
		if s.UsesSNI() && s.Accepted() {
			onPort[s.Table.Port] = append(onPort[s.Table.Port], s.Host)
		}
	}
	for i, s := range sections {
		all := onPort[s.Table.Port]
		if s.Secure && s.Accepted() && !s.OverMisdirectionLimit && len(all) > 1 {
			hosts[i] = slices.DeleteFunc(slices.Clone(all), func(host string) bool { return host == s.Host })
		}
		slices.Sort(hosts[i])
	}
	return hosts
}
