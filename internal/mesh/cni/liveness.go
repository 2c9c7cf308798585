package cni

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"
)

const (
	// silenceTimeout is how long ADD waits for an agent that does not answer or is down. It is short because
	// containerd 2 stalls all pods of the node if its CNI configuration changes during an ADD.
	silenceTimeout = 2500 * time.Millisecond
	// restartWindow is how long ADD waits after an agent has stopped or started. The kubelet's retry of a
	// failed ADD can take longer than a restart or a handover.
	restartWindow = 10 * time.Second
	pingInterval  = 250 * time.Millisecond
)

// watchAgent returns an error when the agent has been silent or down for too long, or when ctx is done.
func watchAgent(ctx context.Context, socket string) error {
	for answered := time.Now(); ; {
		select {
		case <-time.After(pingInterval):
		case <-ctx.Done():
			return ctx.Err()
		}
		resp, err := call(ctx, socket, request{Command: commandPing}, max(silenceTimeout-time.Since(answered)-replyMargin, 0))
		if err == nil && !resp.OK && !resp.Permanent {
			err = errors.New(resp.Error)
		}
		if err == nil {
			answered = time.Now()
		} else if silence := time.Since(answered); silence >= silenceTimeout && !isRestarting(socket) {
			return fmt.Errorf("gave up after %v: %w", silence.Round(retryInterval), err)
		}
	}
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
