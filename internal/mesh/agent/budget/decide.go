package budget

import (
	"math"
	"time"

	"aether.io/aether/internal/envoy/hcm"
	"aether.io/aether/internal/mesh/sockdiag"
	"aether.io/aether/internal/model/mesh"
)

// Estimated memory in Envoy, in bytes.
const (
	socketSize     = 4 << 10   // the kernel's structures for any socket
	connectionSize = 40 << 10  // an accepted connection and its upstream connection, without data
	stalledSize    = 380 << 10 // the buffers of a connection whose receiver does not read
)

const (
	// shareFactor is how many times the free memory a namespace may hold. A namespace alone thus gets four
	// fifths, and the last fifth absorbs the growth between two checks.
	shareFactor = 4
	// minShareDivisor gives the part of the memory limit that a namespace may hold under any pressure.
	minShareDivisor = 16
	// marginDivisor gives the part of a limit that is freed beyond the excess, so that checks can pause.
	marginDivisor = 16

	// The assumed highest rates of growth, per second.
	byteRate   = 2 << 30
	socketRate = 20_000
)

// Limits holds the limits of the node's Envoy. Zero means none.
type Limits struct {
	Memory      int64 // bytes of heap and kernel buffers together
	Heap        int64 // bytes of heap at which Envoy refuses the connections of all pods
	Connections int64 // accepted connections
	Sockets     int64 // accepted and opened ones, which need a file descriptor each
}

// usage is a measurement of the node's Envoy, or an upper bound.
type usage struct {
	heap, kernel         int64 // bytes
	cached               int64 // bytes of free heap that still count toward the container's limit
	heaviest             int64 // bytes of both kinds in the heaviest namespace
	connections, sockets int64
}

// share returns the bytes that one namespace may hold.
func (l Limits) share(u usage) int64 {
	free := min(l.Heap-u.heap, l.Memory-u.heap-u.cached-u.kernel)
	return max(shareFactor*free, l.Memory/minShareDivisor)
}

// safeFor returns the shortest time in which a limit could be exceeded. It is negative if one is.
func (l Limits) safeFor(u usage) time.Duration {
	seconds := math.MaxInt32 * 1.0
	if l.Memory > 0 { // each further byte also lowers the share
		seconds = float64(l.share(u)-u.heaviest) / (1 + shareFactor) / byteRate
	}
	if l.Connections > 0 {
		seconds = min(seconds, float64(l.Connections-u.connections)/socketRate)
	}
	if l.Sockets > 0 {
		seconds = min(seconds, float64(l.Sockets-u.sockets)/socketRate)
	}
	return time.Duration(math.Floor(seconds * float64(time.Second)))
}

// socket is a socket of Envoy in a pod.
type socket struct {
	sockdiag.Socket
	pod *Pod
}

// weight is the amount of a resource that a socket holds.
type weight func(*socket) int64

func bytesOf(s *socket) int64 {
	size := socketSize + s.Memory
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

func measure(heap, cached int64, sockets []socket) usage {
	u := usage{heap: heap, cached: cached, sockets: int64(len(sockets))}
	for i := range sockets {
		u.kernel += socketSize + sockets[i].Memory
		u.connections += connectionsOf(&sockets[i])
	}
	_, u.heaviest = heaviest(candidates(sockets, bytesOf))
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
func (l Limits) decide(u usage, sockets []socket) (resource, []socket) {
	switch share := l.share(u); {
	case l.Memory > 0 && u.heaviest > share: // each byte that is freed also raises the share
		return memory, choose(sockets, bytesOf, (u.heaviest-share)/(1+shareFactor)+share/marginDivisor)
	case l.Connections > 0 && u.connections > l.Connections:
		return connections, choose(sockets, connectionsOf, u.connections-l.Connections+l.Connections/marginDivisor)
	case l.Sockets > 0 && u.sockets > l.Sockets:
		return descriptors, choose(sockets, socketsOf, u.sockets-l.Sockets+l.Sockets/marginDivisor)
	}
	return memory, nil
}
