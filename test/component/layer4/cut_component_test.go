//go:build component

package layer4_test

import (
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"strings"
	"syscall"
	"testing"
	"time"

	"aether.io/aether/test/framework/flood"
	"aether.io/aether/test/framework/freeport"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/wait"
)

// A stream that the proxy ends must not look complete, to its client or in the log.
func TestACutStreamIsReset(t *testing.T) {
	r := start(t, map[string]string{"common.yaml": common}, 0, "--drain", "8s")
	port, backend := freeport.One(t), must.Get(net.Listen("tcp", "127.0.0.1:0"))(t)
	flood.Serve(t, backend, new(flood.Server))
	r.apply(t, "cuts", service("endless", "TCP", backend.Addr().(*net.TCPAddr).Port),
		"{apiVersion: config.aether.io/v1, kind: GatewayParameters, metadata: {name: cuts}, spec: {clients: {idleTimeoutSeconds: 12}}}",
		gatewayWithParameters("cuts", listener("tcp", "TCP", port)))
	r.apply(t, "cuts-route", route("TCPRoute", "cut", "cuts/tcp", "endless"))
	expectReset := func(conn net.Conn, reason string) {
		t.Helper()
		r.logged(t, map[string]string{"route": "TCPRoute/default/cut", "close_reason": reason})
		wait.Until(t, "no FIN waits for the client", func() bool { return !hasQueuedFIN(t, conn) }) // see ADR 0100
		n, err := io.Copy(io.Discard, conn)
		if !errors.Is(err, syscall.ECONNRESET) {
			t.Errorf("%s: the download ended after %d bytes with %v, want a reset", reason, n, err)
		}
	}

	idle := stalledDownload(t, port)
	expectReset(idle, "tcp_session_idle_timeout")

	drained := stalledDownload(t, port)
	r.apply(t, "cuts-route")
	expectReset(drained, "filter_chain_is_being_removed")
}

func stalledDownload(t *testing.T, port int) (conn net.Conn) {
	t.Helper()
	wait.For(t, "the download starts", func() error {
		c, err := net.Dial("tcp", fmt.Sprint("127.0.0.1:", port))
		if err != nil {
			return err
		}
		t.Cleanup(func() { _ = c.Close() })
		conn = c
		must.NoError(t, c.SetDeadline(time.Now().Add(timeout)))
		_, writeErr := fmt.Fprintf(c, "GET %s HTTP/1.0\r\n\r\n", flood.Endless)
		_, readErr := c.Read(make([]byte, 1))
		return errors.Join(writeErr, readErr)
	})
	return conn
}

// hasQueuedFIN reports whether the other end of a loopback connection is in the state FIN-WAIT-1.
func hasQueuedFIN(t *testing.T, conn net.Conn) bool {
	t.Helper()
	sockets := must.Get(os.ReadFile("/proc/net/tcp"))(t)
	entry := fmt.Sprintf(":%04X 0100007F:%04X 04 ", conn.RemoteAddr().(*net.TCPAddr).Port, conn.LocalAddr().(*net.TCPAddr).Port)
	return strings.Contains(string(sockets), entry)
}
