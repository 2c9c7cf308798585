// Package flood overloads a proxy with idle connections, and with transfers that stall or trickle.
package flood

import (
	"context"
	"io"
	"net"
	"net/http"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"aether.io/aether/test/framework/traffic"
)

const (
	// bufferSize keeps the data in the proxies, instead of in the kernel buffers of the test.
	bufferSize = 32 << 10
	// socketBuffer does the same, but does not slow down a transfer on loopback, whose segments have 64 KiB.
	socketBuffer = 128 << 10
	// workers is the number of attempts at a time.
	workers = 4
	// patience limits an attempt, because a flood is expected to fail.
	patience = 5 * time.Second
)

// Paths that a Server serves.
const (
	Endless  = "/endless"
	Unframed = "/unframed" // like Endless, but without chunks
	Empty    = "/empty"
	Sink     = "/sink"

	slowSink = "/slow-sink"
)

// Server is an HTTP handler with an endless download, and with sinks for uploads.
type Server struct{ sent atomic.Int64 }

// Sent returns the bytes that all downloads have written.
func (s *Server) Sent() int64 { return s.sent.Load() }

// ServeHTTP implements http.Handler.
func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	switch r.URL.Path {
	case Endless:
		s.download(w)
	case Unframed:
		w.Header().Set("Transfer-Encoding", "identity")
		s.download(w)
	case Sink:
		_, _ = io.Copy(struct{ io.Writer }{io.Discard}, r.Body)
	case slowSink:
		copySlowly(r.Context(), io.Discard, r.Body, func() {})
	}
}

func (s *Server) download(w io.Writer) {
	for data := make([]byte, bufferSize); ; s.sent.Add(bufferSize) {
		if _, err := w.Write(data); err != nil {
			return
		}
	}
}

// Serve serves HTTP/1 and HTTP/2 until the test ends.
func Serve(t testing.TB, l net.Listener, h http.Handler) {
	s := &http.Server{Handler: h, ReadHeaderTimeout: time.Minute, Protocols: &http.Protocols{}}
	s.Protocols.SetHTTP1(true)
	s.Protocols.SetUnencryptedHTTP2(true)
	s.ConnContext = func(ctx context.Context, c net.Conn) context.Context {
		limitBuffers(c)
		return ctx
	}
	go func() { _ = s.Serve(l) }() // stopped by Close
	t.Cleanup(func() { _ = s.Close() })
}

// limitBuffers ignores errors, which mean that the connection is closed.
func limitBuffers(c net.Conn) {
	_ = c.(*net.TCPConn).SetReadBuffer(socketBuffer)
	_ = c.(*net.TCPConn).SetWriteBuffer(socketBuffer)
}

// Client holds the connections and streams of a flood.
type Client struct {
	Dial    traffic.Dial
	Address string

	opened atomic.Int64
	mu     sync.Mutex // guards held
	held   []io.Closer
}

// Opened returns the number of connections and streams that have received a response.
func (c *Client) Opened() int64 { return c.opened.Load() }

func (c *Client) hold(closer io.Closer) {
	c.opened.Add(1)
	c.mu.Lock()
	defer c.mu.Unlock()
	c.held = append(c.held, closer)
}

// Close closes all that the flood holds.
func (c *Client) Close() {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, closer := range c.held {
		_ = closer.Close()
	}
	c.held = nil
}

// Connections opens HTTP/1 connections that request a path, until done returns true or ctx ends. It reads
// only the first byte of an endless response, and closes an idle connection only after the proxy has.
func (c *Client) Connections(ctx context.Context, path string, done func() bool) {
	repeat(ctx, done, func() {
		conn, err := c.Dial(ctx, "tcp", c.Address)
		if err != nil {
			return
		}
		_ = conn.(*net.TCPConn).SetReadBuffer(bufferSize)
		_ = conn.SetDeadline(time.Now().Add(patience))
		if _, err = io.WriteString(conn, "GET "+path+" HTTP/1.1\r\nHost: flood\r\n\r\n"); err == nil {
			_, err = conn.Read(make([]byte, 1))
		}
		if err != nil {
			_ = conn.Close()
			return
		}
		if c.hold(conn); path != Endless {
			go func() { // ends with the connection
				_ = conn.SetDeadline(time.Time{})
				_, _ = io.Copy(io.Discard, conn)
				_ = conn.Close()
			}()
		}
	})
}

// Streams opens endless HTTP/2 downloads that it does not read, until done returns true or ctx ends.
func (c *Client) Streams(ctx context.Context, done func() bool) {
	transport := &http.Transport{
		DialContext: c.Dial, Protocols: &http.Protocols{}, ResponseHeaderTimeout: patience,
		HTTP2: &http.HTTP2Config{MaxReceiveBufferPerStream: bufferSize},
	}
	transport.Protocols.SetUnencryptedHTTP2(true)
	repeat(ctx, done, func() {
		req, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+c.Address+Endless, http.NoBody)
		if err != nil {
			return
		}
		if resp, err := transport.RoundTrip(req); err == nil {
			c.hold(resp.Body)
		}
	})
}

func repeat(ctx context.Context, done func() bool, attempt func()) {
	var all sync.WaitGroup
	for range workers {
		all.Go(func() {
			for ctx.Err() == nil && !done() {
				attempt()
			}
		})
	}
	all.Wait()
}
