//go:build component

package layer4_test

import (
	"bufio"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/wait"
)

// server is a backend that speaks first, as a MySQL or SMTP server does. It sends its name, echoes its
// input, and sends "bye" when the client has closed its side.
type server struct {
	name     string
	port     int
	accepted atomic.Int64
}

// startServer starts a server, which uses TLS unless certificate is nil.
func startServer(t *testing.T, name string, certificate *tls.Certificate) *server {
	t.Helper()
	l, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	must.NoError(t, err)
	t.Cleanup(func() { _ = l.Close() })
	s := &server{name: name, port: l.Addr().(*net.TCPAddr).Port}
	if certificate != nil {
		l = tls.NewListener(l, &tls.Config{Certificates: []tls.Certificate{*certificate}})
	}
	go func() {
		for c, err := l.Accept(); err == nil; c, err = l.Accept() {
			s.accepted.Add(1)
			go func() {
				defer c.Close()
				fmt.Fprintln(c, name)
				_, _ = io.Copy(c, c) // ends with the connection
				fmt.Fprintln(c, "bye")
			}()
		}
	}()
	return s
}

func (s *server) service() string { return service(s.name, "TCP", s.port) }

// client connects to a port of the Gateway.
type client struct {
	port   int
	header string      // sent before anything else
	tls    *tls.Config // nil for plain TCP
}

// stream is a connection that has reached a server.
type stream struct {
	net.Conn
	lines  *bufio.Reader
	server string
}

func (c client) open(t *testing.T) (*stream, error) {
	conn, err := new(net.Dialer).DialContext(t.Context(), "tcp", fmt.Sprint("127.0.0.1:", c.port))
	if err != nil {
		return nil, err
	}
	if c.header != "" {
		fmt.Fprint(conn, c.header)
	}
	if c.tls != nil {
		conn = tls.Client(conn, c.tls)
	}
	s := &stream{Conn: conn, lines: bufio.NewReader(conn)}
	if s.server, err = s.line(); err != nil {
		return nil, errors.Join(err, conn.Close())
	}
	return s, nil
}

// result opens and closes a connection. It returns the server's name, or "closed" if the Gateway rejects it.
func (c client) result(t *testing.T) string {
	t.Helper()
	s, err := c.open(t)
	if errors.Is(err, os.ErrDeadlineExceeded) {
		t.Fatal("the connection is neither served nor closed")
	} else if err != nil {
		return "closed"
	}
	_ = s.Close()
	return s.server
}

// await waits until a new connection has the given result.
func (c client) await(t *testing.T, want string) {
	t.Helper()
	wait.For(t, "the connection has the result", func() error {
		if got := c.result(t); got != want {
			return fmt.Errorf("a connection to port %d: got %s, want %s", c.port, got, want)
		}
		return nil
	})
}

// hold waits until a new connection reaches a server, and leaves it open.
func (c client) hold(t *testing.T, server string) (s *stream) {
	t.Helper()
	wait.For(t, "a connection reaches the server", func() (err error) {
		if s, err = c.open(t); err == nil && s.server != server {
			return errors.Join(fmt.Errorf("reached %s, want %s", s.server, server), s.Close())
		}
		return err
	})
	t.Cleanup(func() { _ = s.Close() })
	return s
}

func (s *stream) line() (string, error) {
	_ = s.SetDeadline(time.Now().Add(timeout)) // the read reports a closed connection
	text, err := s.lines.ReadString('\n')
	return strings.TrimSpace(text), err
}

func (s *stream) expectOpen(t *testing.T) {
	t.Helper()
	fmt.Fprintln(s, "ping")
	if got, err := s.line(); got != "ping" {
		t.Fatalf("the connection to %s no longer works: got %q, %v", s.server, got, err)
	}
}

func (s *stream) awaitClose(t *testing.T) {
	t.Helper()
	if got, err := s.line(); err == nil || errors.Is(err, os.ErrDeadlineExceeded) {
		t.Fatalf("the connection to %s was not closed: got %q, %v", s.server, got, err)
	}
}
