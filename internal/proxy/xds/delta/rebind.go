package delta

import (
	"slices"

	corev3 "github.com/envoyproxy/go-control-plane/envoy/config/core/v3"
	"google.golang.org/protobuf/proto"

	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/proxy/xds/kind"
)

// closeSocketsFirst splits a batch of listeners that changes the socket options of a bound port. Envoy
// needs a new socket for that, and cannot bind it while the old one is open. The returned batch only
// removes the old listeners, whose connections drain. The items are queued again and follow its ACK.
func (s *state) closeSocketsFirst(t *batch) *batch {
	var closing []string
	for _, i := range t.items {
		for _, n := range append([]string{i.name}, t.removed...) {
			if _, running := s.have[n]; running && needsNewSocket(s.entries[n].live, i.res) {
				closing = append(closing, n)
			}
		}
	}
	if len(closing) == 0 {
		return t
	}
	for _, i := range t.items {
		s.dirty[i.name] = true
	}
	for _, n := range t.removed {
		if !slices.Contains(closing, n) {
			s.removals[n] = struct{}{}
		}
	}
	return &batch{removed: closing}
}

// needsNewSocket reports whether next binds the ports of old with different keepalive settings or socket options.
func needsNewSocket(old, next *resource.Resource) bool {
	if old == nil {
		return false
	}
	a, oldValid := kind.ParseListener(old.Payload)
	b, nextValid := kind.ParseListener(next.Payload)
	if !oldValid || !nextValid {
		return false
	}
	sameOptions := slices.EqualFunc(a.GetSocketOptions(), b.GetSocketOptions(), func(x, y *corev3.SocketOption) bool {
		return proto.Equal(x, y)
	})
	if !sameOptions && proto.Equal(a.GetAddress(), b.GetAddress()) {
		return true
	}
	return !proto.Equal(a.GetTcpKeepalive(), b.GetTcpKeepalive()) && slices.Equal(kind.PortsOf(old), kind.PortsOf(next))
}
