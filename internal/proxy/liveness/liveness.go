// Package liveness detects a frozen Envoy by probing a listener that its workers serve. The admin API
// is unsuitable, because it runs on the main thread, which is busy while it loads configuration.
//
// Only silence counts. An Envoy that has exited, or has not started its workers, refuses the connection.
package liveness

import (
	"context"
	"errors"
	"io"
	"net"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"aether.io/aether/internal/envoy/bootstrap"
	"aether.io/aether/internal/process/run"
)

const (
	interval = time.Second
	// timeout is how long a probe waits for an answer before Envoy is unresponsive.
	timeout = 5 * time.Second
	// lateTimeout is how much longer its connection stays open. An Envoy that answers late is slow, but not frozen.
	lateTimeout = 25 * time.Second
	// frozenAfter is the number of consecutive unanswered probes, about 30 s, before Envoy is frozen.
	// Counting probes instead of time keeps a pause of this process from counting against Envoy.
	frozenAfter = 5
)

// Socket returns the path of the probe socket, which is next to Envoy's admin socket.
func Socket(adminSocket string) string { return filepath.Join(filepath.Dir(adminSocket), "probe.sock") }

// Monitor probes one Envoy. It is safe for concurrent use.
type Monitor struct {
	dial    func(context.Context) (net.Conn, error)
	missed  atomic.Int64 // consecutive unanswered probes; a late answer resets it to 1
	changed run.Signal
}

// New returns a Monitor for the probe socket at the given path.
func New(socket string) *Monitor {
	return &Monitor{changed: run.NewSignal(), dial: func(ctx context.Context) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, "unix", socket)
	}}
}

// Unresponsive reports whether Envoy missed the latest probe, and so should get no traffic.
func (m *Monitor) Unresponsive() bool { return m.missed.Load() > 0 }

// Frozen reports whether Envoy has been silent for so long that it should be replaced.
func (m *Monitor) Frozen() bool { return m.missed.Load() >= frozenAfter }

// Observe returns a channel that signals possible changes to a single reader. Signals coalesce.
func (m *Monitor) Observe() <-chan struct{} { return m.changed }

// Run probes Envoy until ctx is done.
func (m *Monitor) Run(ctx context.Context) error {
	var overdue sync.WaitGroup // each ends with its answer, after lateTimeout, or with ctx
	defer overdue.Wait()
	var late atomic.Bool // an overdue probe was answered
	return run.Loop(ctx, nil, func(ctx context.Context) time.Time {
		conn, err := m.dial(ctx)
		if err == nil {
			err = probe(ctx, conn)
		}
		switch {
		case conn == nil:
		case errors.Is(err, os.ErrDeadlineExceeded):
			overdue.Go(func() { awaitLateAnswer(ctx, conn, &late) })
		default:
			_ = conn.Close()
		}
		var missed int64
		// EAGAIN means that the listener's backlog is full.
		if errors.Is(err, os.ErrDeadlineExceeded) || errors.Is(err, syscall.EAGAIN) {
			missed = m.missed.Load() + 1
		}
		slow := late.Swap(false)
		if slow {
			missed = min(missed, 1)
		}
		if m.missed.Swap(missed) != missed {
			m.changed.Send()
		}
		if missed == 0 {
			return run.NextTick(interval)
		}
		return time.Now().Add(interval)
	})
}

// probe sends a request and waits for the start of any response.
func probe(ctx context.Context, conn net.Conn) error {
	stop := context.AfterFunc(ctx, func() { _ = conn.Close() })
	defer stop()
	if err := conn.SetDeadline(time.Now().Add(timeout)); err != nil {
		return err
	}
	if _, err := io.WriteString(conn, "GET "+bootstrap.ProbePath+" HTTP/1.1\r\nHost: envoy\r\n\r\n"); err != nil {
		return err
	}
	_, err := conn.Read(make([]byte, 512))
	return err
}

// awaitLateAnswer sets answered if a probe that has timed out is answered after all. It closes conn.
func awaitLateAnswer(ctx context.Context, conn net.Conn, answered *atomic.Bool) {
	defer conn.Close()
	stop := context.AfterFunc(ctx, func() { _ = conn.Close() })
	defer stop()
	_ = conn.SetDeadline(time.Now().Add(lateTimeout)) // fails only if the connection is closed
	_, err := conn.Read(make([]byte, 512))
	if err == nil {
		answered.Store(true)
	}
}
