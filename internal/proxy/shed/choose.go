package shed

import (
	"cmp"
	"slices"

	"aether.io/aether/internal/proxy/envoyadmin"
)

const (
	// blockedHeap is the approximate heap of a transfer that waits for its receiver, in bytes.
	blockedHeap = 128 << 10
	// minWeight is the size in bytes below which a connection is never closed.
	minWeight = 32 << 10

	// A connection is stalled if data waits, and none has moved for stalledAfter milliseconds. It is closed before
	// a moving one of up to stalledFactor times its weight.
	stalledAfter  = 200
	stalledFactor = 16
)

// candidate is a connection that may be closed. Sizes are in bytes.
type candidate struct {
	*envoyadmin.Socket
	heap   int64 // estimated
	source int64 // the estimated size of the connection that feeds this one, and ends with it
}

func (c candidate) weight() int64 { return c.Memory + c.heap + c.source }

func (c candidate) rank() int64 {
	if c.Unsent+c.Unread > 0 && min(c.SentAgo, c.ReceivedAgo) >= stalledAfter {
		return c.weight() * stalledFactor
	}
	return c.weight()
}

// weigh returns the connections that hold memory.
//
// A transfer that waits has unsent data on one socket, and unread data on the other. Closing the first ends both, but
// Envoy notices nothing on the second until it reads again. The kernel does not show which two belong together, so
// the first gets the average weight of the second kind.
func weigh(sockets []envoyadmin.Socket, bodies uploads) []candidate {
	var list []candidate
	var sources, sourceBytes, blocked int64
	for i := range sockets {
		c := candidate{Socket: &sockets[i], heap: bodies.heap(&sockets[i])}
		switch {
		case c.weight() < minWeight:
			continue
		case c.Unsent > 0:
			c.heap += blockedHeap
			blocked++
		case c.Unread >= minWeight:
			sourceBytes += c.weight()
			sources++
		}
		list = append(list, c)
	}
	for i := range list {
		if list[i].Unsent > 0 {
			list[i].source = sourceBytes / max(sources, blocked)
		}
	}
	return list
}

// total returns the bytes that the candidates hold. The size of Envoy's heap limits the estimates.
func total(list []candidate, heap int64) int64 {
	var kernel, estimated int64
	for _, c := range list {
		kernel += c.Memory
		estimated += c.heap
	}
	return kernel + min(estimated, heap)
}

// choose returns the sockets of the highest rank that together free an amount. It reorders list.
func choose(list []candidate, amount int64) (chosen []envoyadmin.Socket) {
	slices.SortFunc(list, func(a, b candidate) int { return cmp.Compare(b.rank(), a.rank()) })
	for _, c := range list {
		if amount <= 0 {
			break
		}
		chosen = append(chosen, *c.Socket)
		amount -= c.weight()
	}
	return chosen
}
