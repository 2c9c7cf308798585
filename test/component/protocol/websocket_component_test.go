//go:build component

package protocol_test

import (
	"bufio"
	"bytes"
	"errors"
	"io"
	"net/http"
	"strings"
	"testing"

	"golang.org/x/net/http2"

	"aether.io/aether/test/framework/echo"
)

// stream adapts one HTTP/2 stream to io.ReadWriter.
type stream struct {
	*session
	id   uint32
	rest bytes.Buffer
}

// Read returns the payload of the stream's DATA frames.
func (s *stream) Read(p []byte) (int, error) {
	for s.rest.Len() == 0 {
		f, err := s.framer.ReadFrame()
		if err != nil {
			return 0, err
		}
		switch f := f.(type) {
		case *http2.DataFrame:
			if f.StreamID == s.id {
				s.rest.Write(f.Data())
			}
		case *http2.RSTStreamFrame, *http2.GoAwayFrame:
			return 0, errReset
		}
	}
	return s.rest.Read(p)
}

// Write sends data on the stream.
func (s *stream) Write(p []byte) (int, error) { return len(p), s.framer.WriteData(s.id, false, p) }

// Envoy translates the client's extended CONNECT (RFC 8441) into an HTTP/1.1 upgrade.
func TestWebSocketOverHTTP2(t *testing.T) {
	inBothModes(t, func(t *testing.T, w *rig) {
		w.route(t, "socket.example.com", startEcho(t).Port, "")
		s := w.session(t)
		if err := s.send(1, false, ":method", "CONNECT", ":protocol", "websocket", ":scheme", "http", ":authority", "socket.example.com", ":path", "/live",
			"sec-websocket-version", "13"); err != nil {
			t.Fatal(err)
		}
		if got, err := s.status(1); err != nil || got != "200" {
			t.Fatalf("got response %s, %v", got, err)
		}
		c := &stream{session: s, id: 1}
		r := bufio.NewReader(c)
		if first, err := echo.ReadText(r); err != nil || !strings.Contains(first, `"path":"/live"`) || !strings.Contains(first, `"protocol":"HTTP/1.1"`) {
			t.Fatalf("the backend saw %s, %v", first, err)
		}
		for _, text := range []string{"hello", "", strings.Repeat("x", 16000)} {
			if err := echo.WriteText(c, text, true); err != nil {
				t.Fatal(err)
			}
			if got, err := echo.ReadText(r); err != nil || got != text {
				t.Fatalf("%d bytes came back as %d, %v", len(text), len(got), err)
			}
		}
	})
}

// If an HTTP/2 backend does not advertise extended CONNECT, the upgrade must fail cleanly and other
// requests must still work.
func TestWebSocketFailsWithoutBackendExtendedConnect(t *testing.T) {
	inBothModes(t, func(t *testing.T, w *rig) {
		const host = "h2c-socket.example.com"
		w.route(t, host, startEcho(t).Port, "kubernetes.io/h2c")
		c, r := w.dial(t)
		resp, err := echo.Upgrade(c, r, "GET / HTTP/1.1\r\nhost: "+host+"\r\n")
		if err == nil {
			_ = resp.Body.Close()
		}
		if err == nil && resp.StatusCode < 400 || err != nil && !errors.Is(err, io.EOF) && !errors.Is(err, io.ErrUnexpectedEOF) {
			t.Errorf("got response %v, %v, want an error", resp, err)
		}
		if resp, _, err := w.roundTrip(t, "GET / HTTP/1.1\r\nHost: "+host+"\r\n\r\n"); err != nil || resp.StatusCode != http.StatusOK {
			t.Errorf("afterwards: %v, %v", resp, err)
		}
	})
}
