package budget

import (
	"aether.io/aether/internal/envoy/hcm"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/proxy/pressure"
)

// uploads follows the accepted sockets, by inode.
type uploads map[uint32]pressure.Upload

// estimate sets the body of each socket, and returns the state for the next listing.
func (u uploads) estimate(sockets []socket, heap int64) uploads {
	next := uploads{}
	var bodies int64
	for i := range sockets {
		s := &sockets[i]
		heap -= connectionSize * connectionsOf(s)
		if s.Listener == 0 || s.Received < connectionSize {
			continue
		}
		upload := u[s.Inode].Next(s.Sent, s.Received, s.ReceivedLast)
		next[s.Inode] = upload
		if upload.Unanswered >= connectionSize {
			s.body = min(upload.Unanswered, s.maxBody())
			bodies += s.body
		}
	}
	// A TCP stream in one direction looks like an upload, but holds nothing.
	if bodies > max(heap, 0) {
		for i := range sockets {
			sockets[i].body = sockets[i].body * max(heap, 0) / bodies
		}
	}
	return next
}

// maxBody returns the most that Envoy holds of a request on an accepted socket.
func (s *socket) maxBody() int64 {
	switch s.Listener {
	case s.pod.Slot.Port(mesh.HTTPPort):
		return 2 * hcm.MeshRetryBuffer // the copy for a retry, and as much that waits for the server
	case s.pod.Slot.Port(mesh.TCPPort):
		return 0
	}
	return stalledSize
}
