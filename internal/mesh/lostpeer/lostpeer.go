// Package lostpeer closes Envoy's connections in a pod whose peer has stopped answering, as after the loss
// of a node. Linux sends no keepalive probes while data is unacknowledged, and retransmits for about 15 minutes.
//
// TCP_USER_TIMEOUT cannot bound that for a TCP stream, because it also closes a connection whose receiver
// is alive but not reading. The kernel's socket diagnostics tell the two cases apart.
package lostpeer

import (
	"net/netip"
	"slices"
	"time"

	"aether.io/aether/internal/mesh/netns"
	"aether.io/aether/internal/mesh/sockdiag"
)

// Silence is how long a peer may leave data unacknowledged. It equals the keepalive limit of idle connections.
const Silence = time.Minute

// minUnanswered is the number of unanswered retransmissions or window probes that marks a peer as lost.
// Silence alone does not, because the probes of a receiver that is not reading are up to 2 minutes apart.
const minUnanswered = 3

// Close aborts Envoy's connections whose peer has been silent for the given time despite retransmissions,
// and returns their number. It searches the IP families of the pod's addresses.
func Close(pod netns.Namespace, ips []netip.Addr, silence time.Duration) (closed int, err error) {
	sockets, err := sockdiag.List(pod, ips)
	if err != nil {
		return 0, err
	}
	return sockdiag.Close(pod, slices.DeleteFunc(sockets, func(s sockdiag.Socket) bool { return s.Unanswered < minUnanswered || s.Silence < silence }))
}
