//go:build component && linux

package mesh_test

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"strings"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"aether.io/aether/test/framework/echo"
	"aether.io/aether/test/framework/wait"
)

// versions maps each HTTP version to whether it is HTTP/2.
var versions = map[string]bool{"HTTP/1.1": false, "HTTP/2.0": true}

// client sends HTTP requests from a pod.
type client struct {
	t *testing.T
	*http.Transport
}

func (p *pod) client(t *testing.T, h2 bool) client {
	transport := &http.Transport{DialContext: p.DialContext, Protocols: &http.Protocols{}, DisableCompression: true, ResponseHeaderTimeout: deadline}
	transport.Protocols.SetHTTP1(!h2)
	transport.Protocols.SetUnencryptedHTTP2(h2)
	t.Cleanup(transport.CloseIdleConnections)
	return client{t, transport}
}

// reply is a response, and the request that an echo server reports in it.
type reply struct {
	status          int
	header, trailer http.Header
	body            string
	closing         bool // the connection carries no further request
	echo.Seen
}

// try sends a request. target is an address and an optional path, and headers alternates names and values.
func (c client) try(method, target, body string, headers ...string) (reply, error) {
	req, err := http.NewRequestWithContext(c.t.Context(), method, "http://"+target, strings.NewReader(body))
	if err != nil {
		return reply{}, err
	}
	req.GetBody = nil // the client must not hide a failure by retrying
	for i := 0; i < len(headers); i += 2 {
		req.Header.Add(headers[i], headers[i+1])
	}
	resp, err := c.RoundTrip(req)
	if err != nil {
		return reply{}, err
	}
	return read(resp)
}

func read(resp *http.Response) (reply, error) {
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	r := reply{status: resp.StatusCode, header: resp.Header, trailer: resp.Trailer, body: string(body), closing: resp.Close}
	if err == nil && resp.Header.Get("content-type") == "application/json" {
		err = json.Unmarshal(body, &r.Seen)
	}
	return r, err
}

// expect sends a request and checks the status of its response.
func (c client) expect(status int, method, target, body string, headers ...string) reply {
	c.t.Helper()
	r, err := c.try(method, target, body, headers...)
	if err != nil || r.status != status {
		c.t.Fatalf("%s %s: status %d, want %d; error %v; body %.300s", method, target, r.status, status, err, r.body)
	}
	return r
}

func (c client) get(target string, headers ...string) reply {
	c.t.Helper()
	return c.expect(http.StatusOK, http.MethodGet, target, "", headers...)
}

// backends returns how many of n requests each backend served.
func (c client) backends(target string, n int) map[string]int {
	c.t.Helper()
	counts := map[string]int{}
	for range n {
		counts[c.get(target).Backend]++
	}
	return counts
}

// reaches waits until requests go to the backend. Workers learn of a change shortly after Envoy accepts it.
func (c client) reaches(target, backend string) {
	c.t.Helper()
	wait.For(c.t, "the backend answers", func() error {
		if r, err := c.try(http.MethodGet, target, ""); r.Backend != backend {
			return fmt.Errorf("%s reaches %q, want %q; status %d, error %w", target, r.Backend, backend, r.status, err)
		}
		return nil
	})
}

// load sends requests with both HTTP versions until stop is called, which returns the first failure.
func (p *pod) load(t *testing.T, method, target string) (stop func() error) {
	ctx, cancel := context.WithCancel(t.Context())
	var group errgroup.Group
	for _, h2 := range versions {
		c := p.client(t, h2)
		group.Go(func() error {
			for ctx.Err() == nil {
				if got, err := c.try(method, target, "x"); err != nil || got.status != http.StatusOK {
					return fmt.Errorf("status %d, body %q, error %w", got.status, got.body, err)
				}
			}
			return nil
		})
	}
	return func() error {
		cancel()
		return group.Wait()
	}
}

// caller returns the identity in the request's x-forwarded-client-cert, or "".
func (r reply) caller() string {
	_, id, _ := strings.Cut(strings.Join(r.Headers["x-forwarded-client-cert"], ","), ";URI=")
	return id
}

// stream is a TCP connection whose operations fail the test.
type stream struct {
	t *testing.T
	net.Conn
	in *bufio.Reader
}

func newStream(t *testing.T, conn net.Conn) stream {
	t.Cleanup(func() { _ = conn.Close() })
	_ = conn.SetDeadline(time.Now().Add(deadline))
	return stream{t, conn, bufio.NewReader(conn)}
}

func (p *pod) dial(t *testing.T, address string) stream {
	t.Helper()
	conn, err := p.DialContext(t.Context(), "tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	return newStream(t, conn)
}

func accept(t *testing.T, l net.Listener) stream {
	t.Helper()
	_ = l.(*net.TCPListener).SetDeadline(time.Now().Add(deadline))
	conn, err := l.Accept()
	if err != nil {
		t.Fatal(err)
	}
	return newStream(t, conn)
}

func (s stream) send(text string) {
	s.t.Helper()
	if _, err := io.WriteString(s, text); err != nil {
		s.t.Fatal(err)
	}
}

func (s stream) receive(want string) {
	s.t.Helper()
	got := make([]byte, len(want))
	if _, err := io.ReadFull(s.in, got); err != nil || string(got) != want {
		s.t.Fatalf("received %q, want %q; error %v", got, want, err)
	}
}

// head reads the start line and headers of an HTTP/1 message.
func (s stream) head() (text string) {
	s.t.Helper()
	for !strings.HasSuffix(text, "\r\n\r\n") {
		line, err := s.in.ReadString('\n')
		if text += line; err != nil {
			s.t.Fatalf("received %q: %v", text, err)
		}
	}
	return text
}

func (s stream) response() reply {
	s.t.Helper()
	resp, err := http.ReadResponse(s.in, nil)
	if err != nil {
		s.t.Fatal(err)
	}
	r, err := read(resp)
	if err != nil {
		s.t.Fatal(err)
	}
	return r
}

// ends checks that the peer closes or resets the connection without sending more.
func (s stream) ends() {
	s.t.Helper()
	rest, err := io.ReadAll(s.in)
	if len(rest) > 0 || errors.Is(err, os.ErrDeadlineExceeded) {
		s.t.Fatalf("received %q and %v, want the end of the connection", rest, err)
	}
}
