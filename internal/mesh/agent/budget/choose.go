package budget

import (
	"cmp"
	"maps"
	"net/netip"
	"slices"

	"aether.io/aether/internal/model/mesh"
)

// lightDivisor gives the part of a pod's heaviest source below which another source counts as light.
const lightDivisor = 4

// source is the cause of a group of connections: a pod itself, or one of its callers.
type source struct {
	pod    *Pod
	caller netip.Addr // invalid for the pod itself
}

func (s *socket) source() source {
	if s.Listener == s.pod.Slot.Port(mesh.InboundPort) {
		return source{s.pod, s.Peer}
	}
	return source{pod: s.pod}
}

// candidate is a socket, and the amount of a resource that closing it frees.
type candidate struct {
	*socket
	weight int64
}

// candidates returns the accepted sockets and those with unsent data. Closing another socket frees nothing if
// its connection is stalled, because Envoy has stopped reading there and does not notice.
//
// The receive buffers of those other sockets often hold most of the memory. The kernel does not show to which
// connection they belong, so the stalled connections of the pod share their weight. If there are none, Envoy is
// about to read or close them.
func candidates(sockets []socket, of weight) []candidate {
	var list []candidate
	others, stalled := map[*Pod]int64{}, map[*Pod]int64{}
	for i := range sockets {
		s := &sockets[i]
		if s.Listener == 0 && !s.Unsent {
			others[s.pod] += of(s)
		} else if of(s) > 0 {
			list = append(list, candidate{s, of(s)})
			stalled[s.pod] += rank(s.Unsent)
		}
	}
	for i, c := range list {
		if c.Unsent {
			list[i].weight += others[c.pod] / stalled[c.pod]
		}
	}
	return list
}

func rank(b bool) int64 {
	if b {
		return 1
	}
	return 0
}

// heaviest returns the namespace that holds the most, and the amount.
func heaviest(list []candidate) (namespace string, amount int64) {
	sums := map[string]int64{}
	for _, c := range list {
		sums[c.pod.Namespace] += c.weight
	}
	for _, name := range slices.Sorted(maps.Keys(sums)) {
		if sums[name] > amount {
			namespace, amount = name, sums[name]
		}
	}
	return namespace, amount
}

// choose returns sockets of the heaviest namespace that together free an amount. They belong to the heaviest pod
// first, and there to the heaviest source. The light sources of all pods come last, so that pods that are flooded
// keep their other callers. Stalled connections come first, then large uploads, and then the newest.
func choose(sockets []socket, of weight, amount int64) (chosen []socket) {
	list := candidates(sockets, of)
	namespace, _ := heaviest(list)
	list = slices.DeleteFunc(list, func(c candidate) bool { return c.pod.Namespace != namespace })
	pods, sources, topSource := map[*Pod]int64{}, map[source]int64{}, map[*Pod]int64{}
	for _, c := range list {
		pods[c.pod] += c.weight
		sources[c.source()] += c.weight
		topSource[c.pod] = max(topSource[c.pod], sources[c.source()])
	}
	heavy := func(c candidate) int64 { return rank(sources[c.source()] >= topSource[c.pod]/lightDivisor) }
	slices.SortFunc(list, func(a, b candidate) int {
		return cmp.Or(
			cmp.Compare(heavy(b), heavy(a)), cmp.Compare(pods[b.pod], pods[a.pod]), cmp.Compare(sources[b.source()], sources[a.source()]),
			cmp.Compare(rank(b.Unsent), rank(a.Unsent)), cmp.Compare(b.body, a.body), cmp.Compare(b.Inode, a.Inode),
		)
	})
	for _, c := range list {
		if amount <= 0 {
			break
		}
		chosen, amount = append(chosen, *c.socket), amount-c.weight
	}
	return chosen
}
