package cni

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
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
	pingInterval  = 250 * time.Millisecond
)

// watchAgent returns an error when the agent has been down for too long, or when ctx is done.
func watchAgent(ctx context.Context, socket string) error {
	for up := time.Now(); ; {
		select {
		case <-time.After(pingInterval):
		case <-ctx.Done():
			return ctx.Err()
		}
		asked := time.Now()
		err := ping(ctx, socket)
		if err == nil {
			up = time.Now()
			continue
		}
		up = up.Add(time.Since(asked)) // the time that a slow answer takes is not downtime
		if down := time.Since(up); down >= downTimeout && !isRestarting(socket) {
			return fmt.Errorf("gave up after %v: %w", down.Round(retryInterval), err)
		}
	}
}

// ping returns an error if no agent serves the socket, or if the agent reports that it can enroll no pod.
// Silence is no error, because the agent of a busy node is slow. Its liveness probe restarts it if it hangs.
func ping(ctx context.Context, socket string) error {
	resp, err := call(ctx, socket, request{Command: commandPing}, AddTimeout)
	switch {
	case errors.Is(err, os.ErrDeadlineExceeded), errors.Is(err, syscall.EAGAIN): // EAGAIN: the backlog is full
		return nil
	case err == nil && !resp.OK && !resp.Permanent:
		return errors.New(resp.Error)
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
