//go:build component

package protocol_test

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"net/http"
	"testing"

	"aether.io/aether/test/framework/must"
)

func TestEarlyResponseReachesAClientThatReadsDuringItsUpload(t *testing.T) {
	b := startRaw(t, func(c net.Conn, r *bufio.Reader) {
		_, _ = http.ReadRequest(r)
		fmt.Fprint(c, "HTTP/1.1 401 Unauthorized\r\nContent-Length: 9\r\n\r\nwrong key")
		_, _ = io.Copy(io.Discard, r)
	})
	g := shared(t, "Single").newGateway(t, "", b.port)
	for _, h2 := range []bool{false, true} {
		upload, writer := io.Pipe()
		go func() { _, _ = writer.Write(make([]byte, 16<<10)) }() // ends when the pipe is closed
		req := must.Get(http.NewRequestWithContext(t.Context(), http.MethodPut, "http://"+g.address(), upload))(t)
		resp := must.Get(plainClient(t, h2).Do(req))(t)
		body, err := io.ReadAll(resp.Body)
		must.NoError(t, upload.Close())
		must.NoError(t, resp.Body.Close())
		if resp.StatusCode != http.StatusUnauthorized || string(body) != "wrong key" {
			t.Errorf("HTTP/2 %t: got %s, %q, %v", h2, resp.Status, body, err)
		}
	}
}

// Python's http.client does this. The body exceeds all socket buffers.
func TestEarlyResponseReachesAClientThatSendsFirst(t *testing.T) {
	const size = 48 << 20
	b := startRaw(t, func(c net.Conn, r *bufio.Reader) {
		_, _ = http.ReadRequest(r)
		fmt.Fprint(c, "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n7\r\nignored\r\n0\r\n\r\n")
		_, _ = io.Copy(io.Discard, r)
	})
	g := shared(t, "Single").newGateway(t, "", b.port)
	for method, want := range map[string]int{"POST": http.StatusOK, "GET": http.StatusOK, "post": http.StatusBadRequest} {
		conn, reader := g.dial(t)
		fmt.Fprintf(conn, "%s / HTTP/1.1\r\nHost: a\r\nContent-Length: %d\r\n\r\n", method, size)
		must.Get(conn.Write(make([]byte, size)))(t)
		resp := must.Get(http.ReadResponse(reader, nil))(t)
		must.Get(io.ReadAll(resp.Body))(t)
		must.NoError(t, resp.Body.Close())
		if resp.StatusCode != want || resp.Header.Get("Proxy-Connection") != "" {
			t.Errorf("%s: got %s with %v, want %d", method, resp.Status, resp.Header, want)
		}
	}
}
