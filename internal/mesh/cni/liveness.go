package cni

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync/atomic"
	"syscall"
	"time"
)

const (
	// downTimeout is how long ADD waits while the agent or its Envoy is not running. It is short because
	// containerd 2 stalls all pods of the node if its CNI configuration changes during an ADD.
	downTimeout = 2500 * time.Millisecond
	// restartWindow is how long ADD waits after an agent has stopped or started. The kubelet's retry of a
	// failed ADD can take longer than a restart or a handover.
	restartWindow = 10 * time.Second
	// The time between pings doubles while they succeed. The pings of many pods would otherwise use up the
	// CPU share of a busy node's agent.
	minPingInterval = 250 * time.Millisecond
	maxPingInterval = 4 * time.Second
	// slowPing is the time for an answer above which the agent counts as short of CPU.
	slowPing = 250 * time.Millisecond
	// maxAddTimeouts bounds the wait for a slow agent, in multiples of the timeout of ADD. The default of
	// 3 minutes is below the 4 minutes that the kubelet gives a sandbox.
	maxAddTimeouts = 6
)

// agentWatch pings the agent during one ADD.
type agentWatch struct {
	socket  string
	start   time.Time
	timeout time.Duration
	slowAt  atomic.Int64 // the time.Duration from start to the last slow answer
}

// deadline returns when ADD gives up. Each slow answer restarts the timeout, because a new sandbox would
// only add to the agent's work.
func (w *agentWatch) deadline() time.Time {
	return w.start.Add(min(time.Duration(w.slowAt.Load())+w.timeout, maxAddTimeouts*w.timeout))
}

// run returns an error when the agent has been down for too long, or when ctx is done.
func (w *agentWatch) run(ctx context.Context) error {
	var down time.Duration
	for interval := minPingInterval; ; {
		select {
		case <-time.After(interval):
		case <-ctx.Done():
			return ctx.Err()
		}
		err := w.ping(ctx)
		if err == nil {
			down, interval = 0, min(2*interval, maxPingInterval)
			continue
		}
		down, interval = down+minPingInterval, minPingInterval
		if down >= downTimeout && !isRestarting(w.socket) {
			return fmt.Errorf("gave up after %v: %w", time.Since(w.start).Round(retryInterval), err)
		}
	}
}

// ping returns an error if no agent serves the socket, or if the agent reports that it can enroll no pod.
// Silence is no error, because the agent of a busy node is slow. Its liveness probe restarts it if it hangs.
func (w *agentWatch) ping(ctx context.Context) error {
	asked := time.Now()
	resp, err := call(ctx, w.socket, request{Command: commandPing}, AddTimeout)
	switch {
	case errors.Is(err, os.ErrDeadlineExceeded), errors.Is(err, syscall.EAGAIN): // EAGAIN: the backlog is full
		return nil
	case err == nil && !resp.OK && !resp.Permanent:
		return errors.New(resp.Error)
	case err == nil && time.Since(asked) > slowPing:
		w.slowAt.Store(int64(time.Since(w.start)))
	}
	return err
}

// isRestarting reports whether an agent stopped or started within restartWindow. Both change the socket's
// directory. The lock file is missing if no agent has run since the node booted.
func isRestarting(socket string) bool {
	if _, err := os.Lstat(socket + lockSuffix); err != nil {
		return false
	}
	dir, err := os.Stat(filepath.Dir(socket))
	return err == nil && time.Since(dir.ModTime()) < restartWindow
}
