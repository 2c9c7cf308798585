//go:build component && long

package agent_test

import (
	"errors"
	"io"
	"os"
	"testing"
	"time"

	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/wait"
)

// The kernel alone would retransmit for about 15 minutes.
func TestLongAgentClosesAStreamToALostPeer(t *testing.T) {
	r, _ := newNoisyRig(t, func(*node) {})
	conn := must.Get(r.client.DialContext(t.Context(), "tcp", addressOf(r.web, probePort)))(t)
	defer conn.Close()
	must.NoError(t, conn.SetDeadline(time.Now().Add(wait.DefaultTimeout)))
	const request = "GET / HTTP/1.1\r\nHost: web\r\n\r\n"
	must.Get(io.WriteString(conn, request))(t)
	must.Get(conn.Read(make([]byte, 1)))(t)

	must.NoError(t, r.web.Disconnect())
	must.Get(io.WriteString(conn, request))(t)
	if _, err := io.ReadAll(conn); errors.Is(err, os.ErrDeadlineExceeded) {
		t.Error("the stream is still open")
	}
}
