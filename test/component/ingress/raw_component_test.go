//go:build component

package ingress_test

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"
	"time"

	"aether.io/aether/test/framework/must"
)

// rawService starts the backend "raw", and returns the manifests of its Service.
func (r *rig) rawService(t *testing.T) string {
	t.Helper()
	l := must.Get(new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0"))(t)
	t.Cleanup(func() { _ = l.Close() })
	go func() {
		// Accept until the listener is closed.
		for {
			c, err := l.Accept()
			if err != nil {
				return
			}
			go serveRaw(c)
		}
	}()
	r.ports["raw"] = l.Addr().(*net.TCPAddr).Port
	return serviceAt("default", "raw", r.ports["raw"])
}

// serveRaw answers a request with the bytes that it has received.
func serveRaw(c net.Conn) {
	defer c.Close()
	var seen strings.Builder
	_, err := http.ReadRequest(bufio.NewReader(io.TeeReader(c, &seen)))
	if err != nil {
		return
	}
	fmt.Fprintf(c, "HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Length: %d\r\n\r\n%s", seen.Len(), &seen)
}

// sendRaw writes a request to a new connection.
func sendRaw(t *testing.T, port int, text string) response {
	t.Helper()
	c := must.Get(dialer(port)(t.Context(), "tcp", ""))(t)
	defer c.Close()
	must.NoError(t, c.SetDeadline(time.Now().Add(waitTimeout)))
	fmt.Fprint(c, text)
	resp := must.Get(http.ReadResponse(bufio.NewReader(c), nil))(t)
	defer resp.Body.Close()
	return response{status: resp.StatusCode, header: resp.Header, body: string(must.Get(io.ReadAll(resp.Body))(t))}
}
