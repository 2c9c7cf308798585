// Package listen runs a gRPC server until a context is done, then shuts it down within a bounded time,
// even if clients stall.
package listen

import (
	"context"
	"errors"
	"fmt"
	"net"
	"sync"
	"time"

	"google.golang.org/grpc"
)

// Serve runs g on lis until ctx is done. It then waits up to grace for in-flight calls, closes the
// remaining connections and returns nil. It returns an error only if lis fails. In both cases lis is
// closed and g cannot be reused.
func Serve(ctx context.Context, g *grpc.Server, lis net.Listener, grace time.Duration) error {
	conns := &trackingListener{Listener: lis, open: make(map[*trackedConn]struct{})}
	served := make(chan error, 1)
	go func() { served <- g.Serve(conns) }() // exits when lis fails or g stops
	select {
	case err := <-served:
		conns.closeAll()
		g.Stop()
		return fmt.Errorf("serve %s: %w", lis.Addr(), err)
	case <-ctx.Done():
	}
	// GracefulStop and Stop both wait for handshakes in progress, which any client can stall. Closing
	// the connections aborts those handshakes.
	stopped := make(chan struct{})
	go func() { g.GracefulStop(); close(stopped) }() // exits when all calls finish or Stop is called
	timer := time.NewTimer(grace)
	defer timer.Stop()
	select {
	case <-stopped:
	case <-timer.C:
		conns.closeAll()
		g.Stop()
		<-stopped
	}
	// g.Serve returns ErrServerStopped if the server was stopped before it started serving.
	if err := <-served; err != nil && !errors.Is(err, grpc.ErrServerStopped) {
		return fmt.Errorf("serve %s: %w", lis.Addr(), err)
	}
	return nil
}

// trackingListener tracks the accepted connections that are still open.
type trackingListener struct {
	net.Listener

	mu   sync.Mutex // guards open
	open map[*trackedConn]struct{}
	done bool // closeAll was called
}

// Accept implements net.Listener.
func (t *trackingListener) Accept() (net.Conn, error) {
	conn, err := t.Listener.Accept()
	if err != nil {
		return nil, err
	}
	c := &trackedConn{Conn: conn, t: t}
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.done {
		_ = conn.Close()
	} else {
		t.open[c] = struct{}{}
	}
	return c, nil
}

func (t *trackingListener) closeAll() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.done = true
	for c := range t.open {
		_ = c.Conn.Close()
	}
}

type trackedConn struct {
	net.Conn
	t *trackingListener
}

// Close implements net.Conn.
func (c *trackedConn) Close() error {
	c.t.mu.Lock()
	delete(c.t.open, c)
	c.t.mu.Unlock()
	return c.Conn.Close()
}
