package budget

import (
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"testing"

	"aether.io/aether/internal/mesh/agent/warning"
	"aether.io/aether/internal/mesh/sockdiag"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/proxy/pressure"
)

const mib = 1 << 20

// defaults are about those of an Envoy with 1 GiB.
var defaults = pressure.Limits{Memory: 949 * mib, Heap: 715 * mib, ShareFactor: 4, Connections: 50_000, Sockets: 85_000}

func podIn(namespace, name string) *Pod {
	return &Pod{Pod: warning.Pod{Namespace: namespace, Name: name}}
}

func idle(pod *Pod, n int) []socket {
	return slices.Repeat([]socket{{Socket: sockdiag.Socket{Listener: mesh.TCPPort}, pod: pod}, {pod: pod}}, n)
}

func stalled(pod *Pod, n int) []socket {
	return slices.Repeat([]socket{{Socket: sockdiag.Socket{Listener: mesh.TCPPort, Unsent: true, Memory: mib / 4}, pod: pod}, {Socket: sockdiag.Socket{Memory: mib / 4}, pod: pod}}, n)
}

func calledBy(caller string, sockets []socket) []socket {
	for i := 0; i < len(sockets); i += 2 {
		sockets[i].Listener, sockets[i].Peer = mesh.InboundPort, netip.MustParseAddr(caller)
	}
	return sockets
}

func TestOnlyTheHeaviestLoseConnections(t *testing.T) {
	noisy, sibling, neighbor := podIn("a", "noisy"), podIn("a", "sibling"), podIn("b", "neighbor")
	var replicas, flooded []socket
	for range 40 {
		replicas = append(replicas, stalled(podIn("a", "replica"), 20)...)
		server := podIn("a", "server")
		flooded = slices.Concat(flooded, calledBy("10.0.0.1", stalled(server, 20)), calledBy("10.0.0.2", idle(server, 1)))
	}
	// Envoy has stopped reading these sockets, or has not yet noticed that their callers are gone.
	unread := slices.Repeat([]socket{{Socket: sockdiag.Socket{Memory: 6 * mib}, pod: neighbor}}, 130)
	otherCaller := calledBy("10.0.0.2", idle(neighbor, 3))
	for name, tt := range map[string]struct {
		limits   pressure.Limits
		heap     int64
		sockets  []socket
		exceeded resource
		want     []string
	}{
		"10,000 connections of one pod fit": {defaults, 480 * mib, idle(neighbor, 10_000), memory, nil},
		"stalled connections go first": {
			defaults, 400 * mib, slices.Concat(idle(noisy, 100), stalled(noisy, 800), stalled(sibling, 5), stalled(neighbor, 20)), memory, []string{"noisy stalled"},
		},
		"kernel buffers alone": {
			defaults, 100 * mib, slices.Repeat([]socket{{Socket: sockdiag.Socket{Listener: mesh.TCPPort, Memory: 8 * mib}, pod: noisy}}, 100), memory, []string{"noisy idle"},
		},
		"many light pods of one namespace": {defaults, 400 * mib, slices.Concat(replicas, stalled(neighbor, 100)), memory, []string{"replica stalled"}},
		"a server keeps its other callers": {
			defaults, 400 * mib, slices.Concat(calledBy("10.0.0.1", stalled(neighbor, 800)), calledBy("10.0.0.2", stalled(neighbor, 20))), memory, []string{"neighbor stalled from 10.0.0.1"},
		},
		"many flooded servers keep their other callers": {defaults, 400 * mib, flooded, memory, []string{"server stalled from 10.0.0.1"}},
		"receive buffers count for the stalled connections": {
			defaults, 100 * mib, slices.Concat(calledBy("10.0.0.1", stalled(neighbor, 130)), unread, otherCaller), memory, []string{"neighbor stalled from 10.0.0.1"},
		},
		"nobody pays for the buffers of closed connections":        {defaults, 100 * mib, slices.Concat(unread, otherCaller), memory, nil},
		"light pods do not pay for an overload with another cause": {defaults, 750 * mib, stalled(neighbor, 40), memory, nil},
		"the connection limit is available in full":                {pressure.Limits{Connections: 1000}, 0, idle(noisy, 1000), memory, nil},
		"one connection more":                                      {pressure.Limits{Connections: 1000}, 0, slices.Concat(idle(noisy, 901), idle(neighbor, 100)), connections, []string{"noisy idle"}},
		"file descriptors":                                         {pressure.Limits{Sockets: 2000}, 0, slices.Concat(idle(noisy, 901), idle(neighbor, 100)), descriptors, []string{"noisy idle"}},
	} {
		t.Run(name, func(t *testing.T) {
			u := measure(tt.heap, 0, tt.sockets)
			exceeded, chosen := decide(tt.limits.Excess(u), tt.sockets)
			kinds := map[string]bool{}
			for i := range chosen {
				s := &chosen[i]
				kind := fmt.Sprint(s.pod.Name, map[bool]string{true: " stalled", false: " idle"}[s.Unsent])
				if s.Peer.IsValid() {
					kind += " from " + s.Peer.String()
				}
				kinds[kind] = true
			}
			if got := slices.Sorted(maps.Keys(kinds)); exceeded != tt.exceeded || !slices.Equal(got, tt.want) || len(chosen) > len(tt.sockets)/4 {
				t.Errorf("limit %d closes %d of %d sockets: %q; want limit %d and a few of %q", exceeded, len(chosen), len(tt.sockets), got, tt.exceeded, tt.want)
			}
			if safe := tt.limits.SafeFor(u) >= 0; safe != (tt.want == nil) {
				t.Errorf("SafeFor returns %s", tt.limits.SafeFor(u))
			}
		})
	}
}

func TestFreeHeapThatEnvoyKeepsLowersTheShare(t *testing.T) {
	sockets := stalled(podIn("a", "noisy"), 300)
	for cached, want := range map[int64]bool{0: false, 600 * mib: true} {
		if _, chosen := decide(defaults.Excess(measure(200*mib, cached, sockets)), sockets); len(chosen) > 0 != want {
			t.Errorf("with %d MiB, %d sockets are closed", cached/mib, len(chosen))
		}
	}
}

func TestAServerWithManyCallersIsHeavierThanItsSibling(t *testing.T) {
	server := podIn("a", "server")
	sockets := idle(podIn("a", "sibling"), 100)
	for i := range 200 {
		sockets = append(sockets, calledBy(fmt.Sprint("10.0.0.", i), idle(server, 5))...)
	}
	_, chosen := decide(pressure.Limits{Connections: 1000}.Excess(measure(0, 0, sockets)), sockets)
	if len(chosen) == 0 || slices.ContainsFunc(chosen, func(s socket) bool { return s.pod != server }) {
		t.Errorf("%d sockets are closed, want some and only the server's", len(chosen))
	}
}

func TestUploadsCountOnlyIfTheHeapHoldsThem(t *testing.T) {
	pod := podIn("a", "noisy")
	for name, tt := range map[string]struct {
		listener uint16
		n        int
		heap     int64
		want     bool
	}{
		"uploads":                      {mesh.HTTPPort, 600, 640 * mib, true},
		"TCP streams in one direction": {mesh.InboundPort, 10_000, 480 * mib, false},
	} {
		sockets := idle(pod, 100)
		for i := range tt.n {
			s := sockdiag.Socket{Listener: tt.listener, Inode: uint32(i), Received: mib, ReceivedLast: true}
			sockets = append(sockets, socket{Socket: s, pod: pod})
		}
		uploads{}.estimate(sockets, tt.heap)
		_, chosen := decide(defaults.Excess(measure(tt.heap, 0, sockets)), sockets)
		if len(chosen) > 0 != tt.want || slices.ContainsFunc(chosen, func(s socket) bool { return s.Received == 0 }) {
			t.Errorf("%s: %d sockets are closed; want some: %t, and no idle one", name, len(chosen), tt.want)
		}
	}
}
