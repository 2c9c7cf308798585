// Package lostpeer closes Envoy's connections in a pod whose peer has stopped answering, as after the loss
// of a node. Linux sends no keepalive probes while data is unacknowledged, and retransmits for about 15 minutes.
//
// TCP_USER_TIMEOUT cannot bound that for a TCP stream, because it also closes a connection whose receiver
// is alive but not reading. The kernel's socket diagnostics tell the two cases apart.
package lostpeer

import (
	"time"

	"aether.io/aether/internal/mesh/netns"
	"aether.io/aether/internal/mesh/sockdiag"
)

// Silence is how long a peer may leave data unacknowledged. It equals the keepalive limit of idle connections.
const Silence = time.Minute

// minUnanswered is the number of unanswered retransmissions or window probes that marks a peer as lost.
// Silence alone does not, because the probes of a receiver that is not reading are up to 2 minutes apart.
const minUnanswered = 3

// Close aborts those of a pod's sockets whose peer has been silent for the given time despite retransmissions,
// and returns their number.
func Close(pod netns.Namespace, sockets []sockdiag.Socket, silence time.Duration) (closed int, err error) {
	var lost []sockdiag.Socket
	for i := range sockets {
		if sockets[i].Unanswered >= minUnanswered && sockets[i].Silence >= silence {
			lost = append(lost, sockets[i])
		}
	}
	return sockdiag.Close(pod, lost)
}
