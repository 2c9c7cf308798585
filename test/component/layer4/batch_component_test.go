//go:build component

package layer4_test

import (
	"net"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"aether.io/aether/test/framework/must"
)

// checkBatches sends many datagrams in one call, as QUIC and WireGuard do. They reach Envoy's socket joined, like those
// that a network card's driver joins.
func checkBatches(t *testing.T, s session) {
	t.Helper()
	const size = 1000
	raw := must.Get(s.Conn.(*net.UDPConn).SyscallConn())(t)
	must.NoError(t, raw.Control(func(fd uintptr) {
		must.NoError(t, unix.SetsockoptInt(int(fd), unix.IPPROTO_UDP, unix.UDP_SEGMENT, size))
	}))
	buffer := make([]byte, 1<<16)
	for _, count := range []int{3, 20} {
		must.Get(s.Write([]byte(strings.Repeat("x", count*size))))(t)
		must.NoError(t, s.SetReadDeadline(time.Now().Add(timeout)))
		for i := range count {
			n, err := s.Read(buffer)
			if got := strings.Count(string(buffer[:n]), "x"); got != size {
				t.Fatalf("datagram %d of %d: the backend got %d bytes (%v), want %d", i+1, count, got, err, size)
			}
		}
	}
}
