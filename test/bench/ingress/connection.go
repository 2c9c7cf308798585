package ingress

import (
	"bufio"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"slices"
	"time"

	"aether.io/aether/internal/process/run"
)

const requestTimeout = 30 * time.Second

var errStatus = errors.New("unexpected status")

// connection is one HTTP/1.1 connection to a host. Unlike an http.Client, it never reconnects.
type connection struct {
	host   string
	conn   net.Conn
	reader *bufio.Reader
	body   string // the last response's body
}

func (s *Server) connect(ctx context.Context, h Host, secure bool) (*connection, error) {
	dialer := &net.Dialer{Timeout: requestTimeout}
	dial, address := dialer.DialContext, s.HTTP
	if secure {
		dial, address = (&tls.Dialer{NetDialer: dialer, Config: h.TLS()}).DialContext, s.HTTPS
	}
	conn, err := dial(ctx, "tcp", address)
	if err != nil {
		return nil, err
	}
	return &connection{host: h.Name, conn: conn, reader: bufio.NewReader(conn)}, nil
}

// get sends one request. It returns errStatus for a response other than 200.
func (c *connection) get() error {
	if err := c.conn.SetDeadline(time.Now().Add(requestTimeout)); err != nil {
		return err
	}
	if _, err := fmt.Fprintf(c.conn, "GET / HTTP/1.1\r\nHost: %s\r\n\r\n", c.host); err != nil {
		return err
	}
	resp, err := http.ReadResponse(c.reader, nil)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	if err != nil {
		return err
	}
	c.body = string(body)
	if resp.StatusCode != http.StatusOK {
		return fmt.Errorf("%s: %w %d", c.host, errStatus, resp.StatusCode)
	}
	return nil
}

// close does nothing if c is nil.
func (c *connection) close() {
	if c != nil {
		_ = c.conn.Close()
	}
}

// Connections are open connections to existing hosts, which show whether a change closes them.
type Connections struct {
	Opened int

	open []*connection
}

// Connect opens n connections of each kind: HTTP, HTTPS with the default certificate, and HTTPS with the host's own.
func (s *Server) Connect(ctx context.Context, hosts *Hosts, n int) (*Connections, error) {
	all := &Connections{}
	for _, kind := range []struct{ secure, ownCertificate bool }{{false, false}, {true, false}, {true, true}} {
		for _, h := range hosts.Sample(n, kind.ownCertificate) {
			c, err := s.connect(ctx, h, kind.secure)
			if err == nil {
				all.open = append(all.open, c)
				err = c.get()
			}
			if err != nil {
				all.Close()
				return nil, fmt.Errorf("open a connection to %s: %w", h.Name, err)
			}
		}
	}
	all.Opened = len(all.open)
	return all, nil
}

// Use sends a request on each connection that is still open, so that none times out. A response other than 200 is an error.
func (all *Connections) Use() (err error) {
	all.open = slices.DeleteFunc(all.open, func(c *connection) bool {
		failure := c.get()
		if errors.Is(failure, errStatus) {
			err = errors.Join(err, failure)
		} else if failure != nil {
			c.close()
			return true
		}
		return false
	})
	return err
}

// CountClosed waits for Envoy's drain time, and returns the number of connections that the server has closed.
func (all *Connections) CountClosed(ctx context.Context) (int, error) {
	if err := run.Sleep(ctx, 2*drainTime); err != nil {
		return 0, err
	}
	err := all.Use()
	return all.Opened - len(all.open), err
}

// Close closes the remaining connections.
func (all *Connections) Close() {
	for _, c := range all.open {
		c.close()
	}
}
