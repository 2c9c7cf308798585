package budget

import (
	"aether.io/aether/internal/envoy/hcm"
	"aether.io/aether/internal/mesh/sockdiag"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/proxy/pressure"
)

// Estimated memory in Envoy, in bytes.
const (
	connectionSize = 40 << 10  // an accepted connection and its upstream connection, without data
	stalledSize    = 380 << 10 // the buffers of a connection whose receiver does not read
)

// socket is a socket of Envoy in a pod.
type socket struct {
	sockdiag.Socket
	pod  *Pod
	body int64 // estimated bytes of an upload in the heap
}

// weight is the amount of a resource that a socket holds.
type weight func(*socket) int64

func bytesOf(s *socket) int64 {
	size := pressure.SocketSize + s.Memory + s.body
	if s.Listener != 0 {
		size += connectionSize
	}
	switch {
	case s.Unsent && s.Listener == s.pod.Slot.Port(mesh.HTTPPort):
		size += hcm.MeshRetryBuffer
	case s.Unsent:
		size += stalledSize
	}
	return size
}

func connectionsOf(s *socket) int64 { return int64(min(s.Listener, 1)) }

// socketsOf counts both sockets of a connection for the accepted one, because closing it frees both.
func socketsOf(s *socket) int64 { return 2 * connectionsOf(s) }

func measure(heap, cached int64, sockets []socket) pressure.Usage {
	u := pressure.Usage{Heap: heap, Cached: cached, Sockets: int64(len(sockets))}
	for i := range sockets {
		u.Kernel += pressure.SocketSize + sockets[i].Memory
		u.Connections += connectionsOf(&sockets[i])
	}
	_, u.Heaviest = heaviest(candidates(sockets, bytesOf))
	return u
}

// resource names an exceeded limit.
type resource uint8

const (
	memory resource = iota
	connections
	descriptors
)

// decide returns the sockets to close for the first limit that is exceeded.
func decide(excess pressure.Excess, sockets []socket) (resource, []socket) {
	switch {
	case excess.Memory > 0:
		return memory, choose(sockets, bytesOf, excess.Memory)
	case excess.Connections > 0:
		return connections, choose(sockets, connectionsOf, excess.Connections)
	case excess.Sockets > 0:
		return descriptors, choose(sockets, socketsOf, excess.Sockets)
	}
	return memory, nil
}
