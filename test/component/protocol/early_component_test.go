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
