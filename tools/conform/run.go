package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/netip"
	"os"
	"os/exec"
	"strings"
	"time"

	"aether.io/aether/test/cluster/network"
)

// limit is the timeout of one run. A run takes up to about 12 minutes on two busy cores.
const limit = time.Hour

// maxFailureLines limits the lines of the log that an error quotes.
const maxFailureLines = 8

// Addresses for the static address tests. The usable one is the last in the pool, because the load
// balancer controller allocates from the start.
var (
	usable   = last(network.Pool)
	unusable = netip.MustParseAddr("192.0.2.1") // reserved for documentation (RFC 5737)
)

func last(p netip.Prefix) netip.Addr {
	a := p.Masked().Addr()
	for p.Contains(a.Next()) {
		a = a.Next()
	}
	return a
}

// run is one run of the suite.
type run struct {
	program, kubeconfig string
	version             string
	tests               string              // value of -test.run
	check               func(results) error // optional
	log, report         string              // file paths; an empty report disables it
}

// do runs the suite and prints each result as it arrives. The error lists the failed tests.
func (r run) do(ctx context.Context) error {
	log, err := os.Create(r.log)
	if err != nil {
		return err
	}
	defer log.Close()
	args := []string{
		"-test.v", "-test.run=" + r.tests, "-test.timeout=" + limit.String(),
		"-usable-address=" + usable.String(), "-unusable-address=" + unusable.String(),
		"-version=" + r.version, "-mesh-features=" + strings.Join(meshFeatures(), ","),
	}
	if r.report != "" {
		if err := os.Remove(r.report); err != nil && !errors.Is(err, os.ErrNotExist) {
			return err
		}
		args = append(args, "-report-output="+r.report)
	}
	cmd := exec.CommandContext(ctx, r.program, args...)
	cmd.Env = append(os.Environ(), "KUBECONFIG="+r.kubeconfig)
	cmd.Cancel = func() error { return cmd.Process.Signal(os.Interrupt) }
	cmd.WaitDelay = 10 * time.Second
	cmd.Stderr = log
	out, err := cmd.StdoutPipe()
	if err != nil {
		return err
	}
	if err := cmd.Start(); err != nil {
		return err
	}
	got, err := readResults(io.TeeReader(out, log))
	if err := errors.Join(err, cmd.Wait()); err != nil {
		details := strings.Join(got.failures[:min(len(got.failures), maxFailureLines)], "\n> ")
		return fmt.Errorf("%w; failed: %s; log in %s\n> %s", err, strings.Join(got.failed, ", "), r.log, details)
	}
	if len(got.passed) == 0 {
		return fmt.Errorf("no test ran; log in %s", r.log)
	}
	if r.check == nil {
		return nil
	}
	return r.check(got)
}
