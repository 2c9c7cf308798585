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

// serveRaw accepts every upgrade and echoes its data. It answers another request with the bytes that it has received.
func serveRaw(c net.Conn) {
	defer c.Close()
	var seen strings.Builder
	in := bufio.NewReader(io.TeeReader(c, &seen))
	req, err := http.ReadRequest(in)
	if err != nil {
		return
	}
	protocol := req.Header.Get("Upgrade")
	if protocol == "" {
		fmt.Fprintf(c, "HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Length: %d\r\n\r\n%s", seen.Len(), &seen)
		return
	}
	fmt.Fprintf(c, "HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: %s\r\n\r\n", protocol)
	_, _ = io.Copy(c, in)
}

func dialRaw(t *testing.T, port int) net.Conn {
	t.Helper()
	c := must.Get(dialer(port)(t.Context(), "tcp", ""))(t)
	t.Cleanup(func() { _ = c.Close() })
	must.NoError(t, c.SetDeadline(time.Now().Add(waitTimeout)))
	return c
}

// sendRaw writes a request to a new connection. After a 101, it checks that the tunnel echoes data.
func sendRaw(t *testing.T, port int, text string) response {
	t.Helper()
	c := dialRaw(t, port)
	defer c.Close()
	fmt.Fprint(c, text)
	in := bufio.NewReader(c)
	resp := must.Get(http.ReadResponse(in, nil))(t)
	defer resp.Body.Close()
	if resp.StatusCode == http.StatusSwitchingProtocols {
		fmt.Fprintln(c, "ping")
		line, err := in.ReadString('\n')
		if line != "ping\n" {
			t.Errorf("the tunnel returned %q, %v", line, err)
		}
	}
	return response{status: resp.StatusCode, header: resp.Header, body: string(must.Get(io.ReadAll(resp.Body))(t))}
}
