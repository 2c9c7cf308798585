package pressure

import (
	"math"
	"time"
)

// SocketSize is the approximate size of the kernel's structures for a socket, in bytes.
const SocketSize = 4 << 10

const (
	// minShareDivisor gives the part of the memory limit that connections may hold under any pressure.
	minShareDivisor = 16
	// marginDivisor gives the part of a limit that is freed beyond the excess, so that checks can pause.
	marginDivisor = 16
	// tightDivisor gives the part of the connections' share above which socket buffers stop growing.
	tightDivisor = 4
	// minHeadroom is the growth between two checks in bytes, which is no smaller under a low limit.
	minHeadroom = 64 << 20

	// The assumed highest rates of growth, per second.
	byteRate   = 2 << 30
	socketRate = 20_000
)

// Limits holds the limits of an Envoy. Zero means none.
type Limits struct {
	Memory int64 // bytes of heap and kernel buffers together
	Heap   int64 // bytes of heap at which Envoy refuses all requests
	// ShareFactor is how many times the free memory Usage.Heaviest may be. The free memory absorbs the growth
	// between two checks.
	ShareFactor int64
	Connections int64 // accepted connections
	Sockets     int64 // accepted and opened ones, which need a file descriptor each
}

// Usage is a measurement of an Envoy, or an upper bound.
type Usage struct {
	Heap, Kernel         int64 // bytes
	Cached               int64 // bytes of free heap that still count toward the container's limit
	Heaviest             int64 // bytes of heap and kernel buffers in the group of connections that would be shed
	Connections, Sockets int64
}

// Excess holds the amounts to free. Each is 0 if its limit is kept.
type Excess struct{ Memory, Connections, Sockets int64 }

// Excess returns what must be freed to return below the limits, with a margin.
func (l Limits) Excess(u Usage) Excess {
	over := func(used, limit int64) int64 {
		if limit == 0 || used <= limit {
			return 0
		}
		return used - limit + limit/marginDivisor
	}
	return Excess{over(u.Heaviest, l.share(u)), over(u.Connections, l.Connections), over(u.Sockets, l.Sockets)}
}

// share returns the bytes to which Heaviest may grow, or 0 without a memory limit.
func (l Limits) share(u Usage) int64 {
	if l.Memory == 0 {
		return 0
	}
	spare := u.Heaviest + min(l.Heap-u.Heap, l.Memory-u.Heap-u.Cached-u.Kernel)
	headroom := max(spare/(1+l.ShareFactor), min(spare/2, minHeadroom))
	return max(spare-headroom, l.Memory/minShareDivisor)
}

// isTight reports whether the kernel's buffers should shrink, so that more transfers fit.
func (l Limits) isTight(u Usage) bool { return l.Memory > 0 && u.Kernel > l.share(u)/tightDivisor }

// SafeFor returns the shortest time in which a limit could be exceeded. It is negative if one is.
func (l Limits) SafeFor(u Usage) time.Duration {
	seconds := math.MaxInt32 * 1.0
	if l.Memory > 0 {
		seconds = float64(l.share(u)-u.Heaviest) / byteRate
	}
	if l.Connections > 0 {
		seconds = min(seconds, float64(l.Connections-u.Connections)/socketRate)
	}
	if l.Sockets > 0 {
		seconds = min(seconds, float64(l.Sockets-u.Sockets)/socketRate)
	}
	return time.Duration(math.Floor(seconds * float64(time.Second)))
}
