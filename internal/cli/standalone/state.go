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
const lookAtState = time.Second

// watchState recreates the state directory whenever it is deleted, until ctx is done. The controller
// rewrites its own files. The proxy is restarted to recreate its sockets and last known good store.
// Envoy keeps running, so traffic is not interrupted.
func (in *Instance) watchState(ctx context.Context, n *progress.Narrator, r *running, logs *logFiles, settings []byte) error {
	made, err := in.c.State.Made()
	if err != nil { // already deleted; the first check recreates it
		in.c.Log.Debug("cannot stat the state directory", logkey.Error, err)
	}
	tick := time.NewTicker(lookAtState)
	defer tick.Stop()
	told, releaseAll := "", func() {}
	defer func() { releaseAll() }()
	for {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-tick.C:
		}
		if now, err := in.c.State.Made(); err == nil && now.Same(made) {
			continue
		}
		release, err := in.remake(ctx, n, r, logs, settings)
		if err != nil {
			if text := err.Error(); text != told {
				told = text
				n.Say("state", "! the state directory %s was removed and cannot be recreated, will retry: %v", in.c.State.Root(), err)
			}
			continue
		}
		before := releaseAll
		releaseAll = func() { release(); before() }
		told = ""
		if made, err = in.c.State.Made(); err != nil {
			continue // deleted again
		}
	}
}

// recreateState recreates the state directory and the supervisor's files in it.
func (in *Instance) remake(ctx context.Context, n *progress.Narrator, r *running, logs *logFiles, settings []byte) (release func(), err error) {
	release, err = in.c.State.Open()
	if err != nil {
		return nil, err
	}
	if err = in.introduce(ctx, n); err == nil {
		err = logs.reopen(in.c.State)
	}
	if err != nil {
		release()
		return nil, err
	}
	n.Say("state", "! the state directory %s was removed and has been recreated. The next restart will create a new CA and may reset object creation times. Envoy keeps serving, but has no log file or admin socket until it restarts", in.c.State.Root())
	keep(ctx, n, in.c.State.Settings(), settings)
	ready, pids := r.now()
	if ready {
		keep(ctx, n, in.c.State.Ready(), []byte(time.Now().UTC().Format(time.RFC3339Nano)+"\n"))
	}
	for name, pid := range pids {
		if err := atomicfile.Write(in.c.State.PIDFile(name), []byte(strconv.Itoa(pid)+"\n"), 0o600); err != nil {
			n.Say("state", "! %v", err)
		}
	}
	if p, err := os.FindProcess(pids["proxy"]); err == nil && pids["proxy"] > 0 {
		n.Expect("proxy", pids["proxy"])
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
func keep(ctx context.Context, n *progress.Narrator, path string, text []byte) {
	retry := backoff.Exact(firstRetry, lastRetry)
	for {
		err := atomicfile.Write(path, text, 0o600)
		if err == nil && retry.Failures() > 0 {
			n.Say("state", "wrote %s after retrying", path)
		}
		if err == nil {
			return
		}
		if retry.Failures() == 0 {
			n.Say("state", "! %v; will retry", err)
		}
		if retry.Wait(ctx) != nil {
			return
		}
	}
}
