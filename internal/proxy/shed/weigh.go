package shed

import (
	"slices"

	"aether.io/aether/internal/proxy/envoyadmin"
)

// Sizes in bytes.
const (
	socketHeap  = 24 << 10  // the approximate heap of any socket
	blockedHeap = 128 << 10 // the further heap of a transfer that waits for its receiver
	minWeight   = 32 << 10  // a lighter connection is never closed
)

// candidate is a connection that may be closed. Sizes are in bytes.
type candidate struct {
	*envoyadmin.Socket
	heap   int64 // estimated
	source int64 // the estimated buffers of the socket that feeds this one, and is closed with it
	// lastResort marks the socket of a backend's response. Envoy takes its reset for the end of a body that has no length.
	lastResort bool
}

func (c candidate) weight() int64 { return c.Memory + c.heap + c.source }

// direction holds the sockets of either uploads or downloads. A transfer that waits has unsent data on a blocked socket,
// and unread data on its source. Closing the first ends both, but Envoy notices nothing on the second until it reads again.
type direction struct{ blocked, sources []candidate }

// pair returns the candidates. The kernel does not show which two sockets belong together, so each blocked one
// gets the size of an average source. The remaining sources feed HTTP/2 or HTTP/3 streams.
func (d direction) pair() []candidate {
	if len(d.sources) == 0 {
		return d.blocked
	}
	var sum int64
	for _, c := range d.sources {
		sum += c.Memory
	}
	average := sum / int64(max(len(d.sources), len(d.blocked)))
	for i := range d.blocked {
		d.blocked[i].source = average
	}
	remaining := len(d.sources) - len(d.blocked)
	if remaining <= 0 {
		return d.blocked
	}
	sortByRank(d.sources)
	return append(d.blocked, d.sources[:remaining]...)
}

// weigh returns the connections that hold memory.
func weigh(sockets []envoyadmin.Socket, bodies uploads) (list []candidate) {
	var up, down direction
	for i := range sockets {
		c := candidate{Socket: &sockets[i], heap: bodies.heap(&sockets[i])}
		_, isClient := bodies[c.Cookie]
		sends, receives := &up, &down
		if isClient {
			sends, receives = &down, &up
		}
		switch {
		case c.weight() < minWeight:
		case c.Unsent > 0:
			c.heap += blockedHeap
			sends.blocked = append(sends.blocked, c)
		case c.Unread >= minWeight:
			c.lastResort = !isClient
			receives.sources = append(receives.sources, c)
		case isClient:
			list = append(list, c)
		}
	}
	list = append(list, up.pair()...)
	return append(list, down.pair()...)
}

// fitToHeap lowers the estimates for unblocked uploads to the part of Envoy's heap that has no other explanation,
// because a WebSocket or TCP stream in one direction looks the same. It modifies list.
func fitToHeap(list []candidate, heap, sockets int64) []candidate {
	unexplained, estimated := heap-sockets*socketHeap, int64(0)
	for _, c := range list {
		if c.Unsent > 0 {
			unexplained -= c.heap
		} else {
			estimated += c.heap
		}
	}
	unexplained = max(unexplained, 0)
	for i, c := range list {
		if c.Unsent == 0 && estimated > unexplained {
			list[i].heap = c.heap * unexplained / estimated
		}
	}
	return slices.DeleteFunc(list, func(c candidate) bool { return c.weight() < minWeight })
}

// total returns the bytes that the candidates hold. The size of Envoy's heap limits the estimates.
func total(list []candidate, heap int64) int64 {
	var kernel, estimated int64
	for _, c := range list {
		kernel += c.Memory + c.source
		estimated += c.heap
	}
	return kernel + min(estimated, heap)
}
