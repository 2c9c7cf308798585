package kube

import (
	"context"
	"fmt"
	"io"
	"time"

	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/process/run"
	"aether.io/aether/test/bench/rig"
)

// The configuration that each proxy of the fleet receives.
const (
	fleetServices = 10
	fleetRoutes   = 100
)

// Fleet measures the bootstrap rate of n simulated proxies, and the time until they all stream again
// after the controller is killed and restarted. The controller stays down for outage each time.
func Fleet(ctx context.Context, r *rig.Rig, out io.Writer, n int, outage time.Duration) error {
	f, err := r.NewFleet(ctx, n, func(int, resource.Update) {})
	if err != nil {
		return err
	}
	if _, err := prepare(ctx, r); err != nil {
		return err
	}
	if err := populate(ctx, r, fleetServices, fleetRoutes); err != nil {
		return err
	}
	if err := bootstraps(ctx, r, out, f, n); err != nil {
		return err
	}
	fmt.Fprintf(out, "%d simulated proxies and one Envoy, %d routes, controller outages of %s\n", n, fleetRoutes, outage)
	before, err := r.Usage(ctx)
	if err != nil {
		return err
	}
	fmt.Fprintf(out, "  controller memory before they connect: %d MiB\n", before.RSS>>20)
	fmt.Fprintf(out, "  %-24s %8s %8s %11s %10s %15s %9s\n", "", "half", "all", "bootstraps", "resources", "controller CPU", "peak RSS")
	started := time.Now()
	if err := f.Start(ctx); err != nil {
		return err
	}
	if err := printStreams(ctx, r, out, f, phase{"first connection", started, before}); err != nil {
		return err
	}
	if started, err = restart(ctx, r, f, outage, false); err != nil {
		return err
	}
	if err := printStreams(ctx, r, out, f, phase{name: "restart, SVIDs kept", started: started}); err != nil {
		return err
	}
	if started, err = restart(ctx, r, f, outage, true); err != nil {
		return err
	}
	return printStreams(ctx, r, out, f, phase{name: "restart, SVIDs discarded", started: started})
}

// restart kills the controller, starts it again after the outage and returns that time. With discard,
// the proxies lose their SVIDs, so they must bootstrap first, as they do after their SVIDs expire.
func restart(ctx context.Context, r *rig.Rig, f *rig.Fleet, outage time.Duration, discard bool) (time.Time, error) {
	if err := r.KillController(); err != nil {
		return time.Time{}, err
	}
	if discard {
		if err := f.Start(ctx); err != nil {
			return time.Time{}, err
		}
	}
	if err := run.Sleep(ctx, outage); err != nil {
		return time.Time{}, err
	}
	f.Reset()
	return time.Now(), r.RestartController()
}

// phase is a period in which every proxy opens a stream.
type phase struct {
	name    string
	started time.Time
	before  rig.Usage // zero if the controller started with the phase
}

// printStreams waits until every proxy streams, and prints the time and the controller's work.
func printStreams(ctx context.Context, r *rig.Rig, out io.Writer, f *rig.Fleet, p phase) error {
	times, err := f.Await(ctx)
	if err != nil {
		return err
	}
	after, err := r.Usage(ctx)
	if err != nil {
		return err
	}
	fmt.Fprintf(out, "  %-24s %7.1fs %7.1fs %11.0f %10.0f %14.1fs %5d MiB\n", p.name,
		times[len(times)/2].Sub(p.started).Seconds(), times[len(times)-1].Sub(p.started).Seconds(),
		after.Bootstraps-p.before.Bootstraps, after.Resources-p.before.Resources, (after.CPU - p.before.CPU).Seconds(), after.Peak>>20)
	return nil
}
