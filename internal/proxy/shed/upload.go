package shed

import (
	"slices"

	"aether.io/aether/internal/proxy/envoyadmin"
	"aether.io/aether/internal/proxy/pressure"
)

// retryBuffer is the default of backends.retryBufferKiB, in bytes.
const retryBuffer = 1 << 20

// uploads follows the sockets of clients, by cookie.
type uploads map[uint64]pressure.Upload

// next returns the state after another listing.
func (u uploads) next(list envoyadmin.SocketList) uploads {
	ports := slices.Sorted(slices.Values(list.Ports))
	out := uploads{}
	for i := range list.Sockets {
		s := &list.Sockets[i]
		if _, accepted := slices.BinarySearch(ports, s.Port); accepted {
			out[s.Cookie] = u[s.Cookie].Next(s.Sent, s.Received, s.ReceivedAgo < s.SentAgo)
		}
	}
	return out
}

// heap estimates the request body that Envoy keeps for a socket, in bytes. If the backend does not read, the body
// counts for the backend's socket, because only closing that one frees it.
func (u uploads) heap(s *envoyadmin.Socket) int64 {
	client, accepted := u[s.Cookie]
	switch {
	case accepted && s.Unread < minWeight:
		return min(client.Unanswered, retryBuffer)
	case !accepted && s.Unsent > 0:
		return min(s.Sent, retryBuffer)
	}
	return 0
}
