package kube

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"time"

	"aether.io/aether/test/bench/rig"
)

// bootstraps bootstraps each of n proxies twice, and prints the rates next to a bare TLS exchange.
func bootstraps(ctx context.Context, r *rig.Rig, out io.Writer, f *rig.Fleet, n int) error {
	bare, err := startSigner()
	if err != nil {
		return err
	}
	defer bare.close()
	fmt.Fprintf(out, "%d bootstraps, %d at a time, each with its own token, key and connection\n", n, rig.Concurrency)
	fmt.Fprintf(out, "  %-32s %7s %8s   CPU ms each: %10s %10s %8s\n", "", "rate", "rejected", "controller", "API server", "bench")
	for _, pass := range []struct {
		name string
		do   func(context.Context, int) error
	}{
		{"TokenReview and pod lookup", f.Bootstrap},
		{"TokenReview result cached", f.Bootstrap}, // the controller caches a result for 30 seconds
		{"baseline: TLS and one signature", bare.call},
	} {
		before, err := readCost(ctx, r)
		if err != nil {
			return err
		}
		started := time.Now()
		if err := rig.Each(ctx, n, pass.do); err != nil {
			return fmt.Errorf("%s: %w", pass.name, err)
		}
		took := time.Since(started)
		after, err := readCost(ctx, r)
		if err != nil {
			return err
		}
		each := func(d time.Duration) float64 { return d.Seconds() * 1000 / float64(n) }
		fmt.Fprintf(out, "  %-32s %5.0f/s %8.0f %25.2f %10.2f %8.2f\n", pass.name, float64(n)/took.Seconds(), max(0, after.Bootstraps-before.Bootstraps-float64(n)),
			each(after.CPU-before.CPU), each(after.server-before.server), each(after.bench-before.bench))
	}
	return nil
}

// cost is the controller's usage, together with the CPU time of the other processes.
type cost struct {
	rig.Usage
	server time.Duration // the API server and etcd
	bench  time.Duration // this process, which runs the clients and both ends of the baseline
}

func readCost(ctx context.Context, r *rig.Rig) (cost, error) {
	usage, err1 := r.Usage(ctx)
	server, err2 := r.ServerCPU()
	bench, err3 := rig.CPU(os.Getpid())
	return cost{usage, server, bench}, errors.Join(err1, err2, err3)
}
