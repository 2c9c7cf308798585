package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"
)

// targetPrefix turns the name of a shard into its make target.
const targetPrefix = "shard-"

// suite is a list of shards. Its methods work on the repository in the current directory.
type suite struct {
	shards  []string
	records string // the directory of all results
	out     io.Writer
}

// run runs the shards that have not passed, one at a time. A failure does not stop it. Shards that have never finished
// come first, so that repeated short runs reach every shard.
func (s suite) run(ctx context.Context) error {
	results, err := s.load(ctx)
	if err != nil {
		return err
	}
	for _, r := range withOutcome(results, passed) {
		fmt.Fprintf(s.out, "== %s: reusing the pass of %s\n", r.shard, r.Ended.Format(time.DateTime))
	}
	for _, r := range slices.Concat(withOutcome(results, missing), withOutcome(results, failed)) {
		err = s.runShard(ctx, r)
		if err != nil {
			break
		}
	}
	return errors.Join(err, s.report(results))
}

// runShard records a pass or a failure. It returns an error if the shard has no valid result.
func (s suite) runShard(ctx context.Context, r *result) error {
	fmt.Fprintf(s.out, "== %s: running\n", r.shard)
	if err := os.RemoveAll(r.dir); err != nil {
		return err
	}
	if err := os.MkdirAll(r.dir, 0o755); err != nil {
		return err
	}
	log, err := os.Create(filepath.Join(r.dir, logFile))
	if err != nil {
		return err
	}
	defer log.Close()

	start := time.Now()
	cmd := makeCommand(ctx, "--no-print-directory", targetPrefix+r.shard, "RESULTS="+r.dir)
	cmd.Stdout = io.MultiWriter(s.out, log)
	cmd.Stderr = cmd.Stdout
	failure := cmd.Run()
	if err := removeClusters(context.WithoutCancel(ctx)); err != nil {
		return err
	}
	if ctx.Err() != nil {
		return fmt.Errorf("%s was interrupted; run the same command to resume", r.shard)
	}
	files, err := readTree(ctx)
	if err != nil {
		return err
	}
	if files.digest(r.shard) != r.digest {
		return fmt.Errorf("the code changed while %s ran, so its result does not count", r.shard)
	}

	r.fresh = true
	r.record = record{Outcome: passed, Ended: time.Now(), Seconds: int(time.Since(start).Seconds())}
	if failure != nil {
		fmt.Fprintf(cmd.Stdout, "== %s: %v\n", r.shard, failure)
		r.Outcome = failed
	}
	return r.save()
}

// removeClusters removes the cluster of a test that was interrupted or has crashed. No other could start beside it.
func removeClusters(ctx context.Context) error {
	out, err := makeCommand(ctx, "clusters-down").CombinedOutput()
	if err != nil {
		return fmt.Errorf("make clusters-down: %w\n%s", err, out)
	}
	return nil
}

// selectors are the variables with which a caller could make a shard run fewer tests.
var selectors = []string{"MAKEFLAGS", "GOFLAGS", "TESTFLAGS", "TESTS", "SUITES", "SKIP", "KERNELS", "KEEP", "MESH", "NODES", "CHART", "VALUES", "SPIRE"}

// makeCommand returns a make that inherits no selectors. The end of ctx stops all its processes.
func makeCommand(ctx context.Context, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, "make", args...)
	cmd.Env = slices.DeleteFunc(os.Environ(), func(entry string) bool {
		name, _, _ := strings.Cut(entry, "=")
		return slices.Contains(selectors, name)
	})
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGTERM) }
	cmd.WaitDelay = 2 * time.Minute // A recipe removes its cluster first.
	return cmd
}
