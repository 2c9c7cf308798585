package standalone

import (
	"context"
	"os"
	"strconv"
	"syscall"
	"time"

	"aether.io/aether/internal/cli/standalone/progress"
	"aether.io/aether/internal/process/atomicfile"
	"aether.io/aether/internal/process/backoff"
	"aether.io/aether/internal/process/logkey"
)

// stateCheckInterval is how often the supervisor checks that the state directory still exists.
const stateCheckInterval = time.Second

// watchState recreates the state directory whenever it is deleted, until ctx is done. The controller
// rewrites its own files. The proxy is restarted to recreate its sockets and last known good store.
// Envoy keeps running, so traffic is not interrupted.
func (in *Instance) watchState(ctx context.Context, n *progress.Printer, r *running, logs *logFiles, settings []byte) error {
	made, err := in.c.State.ID()
	if err != nil { // already deleted; the first check recreates it
		in.c.Log.Debug("cannot stat the state directory", logkey.Error, err)
	}
	tick := time.NewTicker(stateCheckInterval)
	defer tick.Stop()
	reported, releaseAll := "", func() {}
	defer func() { releaseAll() }()
	for {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-tick.C:
		}
		if now, err := in.c.State.ID(); err == nil && now.Same(made) {
			continue
		}
		release, err := in.recreateState(ctx, n, r, logs, settings)
		if err != nil {
			if text := err.Error(); text != reported {
				reported = text
				n.Printf("state", "! the state directory %s was removed and cannot be recreated, will retry: %v", in.c.State.Root(), err)
			}
			continue
		}
		before := releaseAll
		releaseAll = func() { release(); before() }
		reported = ""
		if made, err = in.c.State.ID(); err != nil {
			continue // deleted again
		}
	}
}

// recreateState recreates the state directory and the supervisor's files in it.
func (in *Instance) recreateState(ctx context.Context, n *progress.Printer, r *running, logs *logFiles, settings []byte) (release func(), err error) {
	release, err = in.c.State.Open()
	if err != nil {
		return nil, err
	}
	if err = in.issueToken(ctx, n); err == nil {
		err = logs.reopen(in.c.State)
	}
	if err != nil {
		release()
		return nil, err
	}
	n.Printf("state", "! the state directory %s was removed and has been recreated. The next restart will create a new CA and may reset object creation times. Envoy keeps serving, but has no log file or admin socket until it restarts", in.c.State.Root())
	writeWithRetry(ctx, n, in.c.State.Settings(), settings)
	ready, pids := r.snapshot()
	if ready {
		writeWithRetry(ctx, n, in.c.State.Ready(), []byte(time.Now().UTC().Format(time.RFC3339Nano)+"\n"))
	}
	for name, pid := range pids {
		if err := atomicfile.Write(in.c.State.PIDFile(name), []byte(strconv.Itoa(pid)+"\n"), 0o600); err != nil {
			n.Printf("state", "! %v", err)
		}
	}
	if p, err := os.FindProcess(pids["proxy"]); err == nil && pids["proxy"] > 0 {
		n.ExpectExit("proxy", pids["proxy"])
		_ = p.Signal(syscall.SIGTERM) // the proxy may already be restarting
	}
	return release, nil
}

// Backoff limits for failed writes.
const (
	firstRetry = time.Second
	lastRetry  = 30 * time.Second
)

// writeWithRetry writes a file, retrying until it succeeds or ctx is done. A full disk must not stop
// the instance, so the first failure is only printed.
func writeWithRetry(ctx context.Context, n *progress.Printer, path string, text []byte) {
	retry := backoff.Exact(firstRetry, lastRetry)
	for {
		err := atomicfile.Write(path, text, 0o600)
		if err == nil && retry.Failures() > 0 {
			n.Printf("state", "wrote %s after retrying", path)
		}
		if err == nil {
			return
		}
		if retry.Failures() == 0 {
			n.Printf("state", "! %v; will retry", err)
		}
		if retry.Wait(ctx) != nil {
			return
		}
	}
}
