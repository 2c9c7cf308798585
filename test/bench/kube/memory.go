package kube

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"time"

	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/utils/ptr"

	"aether.io/aether/internal/process/run"
	"aether.io/aether/test/bench/rig"
)

// Revision locates the programs of another revision.
type Revision struct{ Name, Programs string }

// Memory measures the controller's memory while routes of two rules are created, at each of the ascending
// sizes. It then restarts the controller with all routes, first from this tree and then from the baseline.
func Memory(ctx context.Context, r *rig.Rig, out io.Writer, sizes []int, baseline Revision) error {
	if r.Server() == nil {
		return fmt.Errorf("comparing with %s needs local processes: omit -cluster", baseline.Name)
	}
	address, _, err := Serve(ctx, r)
	if err != nil {
		return err
	}
	for i := 1; i < services; i++ {
		if err := errors.Join(r.API.Create(ctx, service(i)), r.API.Create(ctx, slice(r, i))); err != nil {
			return err
		}
	}
	g := growing{rig: r, client: newClient(address), routes: 1}
	defer g.client.CloseIdleConnections()
	fmt.Fprintf(out, "memory: the controller on Kubernetes, routes of two rules\n  %6s %-34s %9s %9s\n", "routes", "", "resident", "peak")
	report := func(n int, what string) error {
		u, err := r.Usage(ctx)
		fmt.Fprintf(out, "  %6d %-34s %5d MiB %5d MiB\n", n, what, u.RSS>>20, u.Peak>>20)
		return err
	}
	for _, n := range sizes {
		if err := g.growTo(ctx, n); err != nil {
			return err
		}
		if err := report(n, "this tree, after creating them"); err != nil {
			return err
		}
	}
	for _, side := range []struct {
		name  string
		start func() error
	}{{"this tree", r.RestartController}, {baseline.Name, func() error { return r.RestartControllerFrom(baseline.Programs) }}} {
		if err := errors.Join(r.KillController(), side.start()); err != nil {
			return err
		}
		if err := g.awaitRestart(ctx); err != nil {
			return fmt.Errorf("restart %s: %w", side.name, err)
		}
		if err := report(sizes[len(sizes)-1], side.name+", after a restart"); err != nil {
			return err
		}
	}
	return nil
}

// growing is a Gateway whose number of routes increases.
type growing struct {
	rig    *rig.Rig
	client *client
	routes int
}

// growTo creates routes until there are n, and waits until they serve and have their statuses.
func (g *growing) growTo(ctx context.Context, n int) error {
	const batch = 5000 // small enough that its statuses are written within the rig's timeout
	for g.routes < n {
		count := min(batch, n-g.routes)
		if err := g.rig.API.CreateAll(ctx, count, func(i int) rig.Object { return twoRules(g.routes + i) }); err != nil {
			return err
		}
		g.routes += count
		if err := g.rig.Settled(ctx, gateway, g.routes); err != nil {
			return err
		}
	}
	return g.awaitServing(ctx)
}

// awaitRestart adds a route, which serves only once the restarted controller has loaded all others. It then
// waits for a fixed time instead of for the statuses, because another revision may rewrite all of them.
func (g *growing) awaitRestart(ctx context.Context) error {
	if err := g.rig.API.Create(ctx, twoRules(g.routes)); err != nil {
		return err
	}
	g.routes++
	if err := g.awaitServing(ctx); err != nil {
		return fmt.Errorf("wait for a new route: %w", err)
	}
	return run.Sleep(ctx, 15*time.Second)
}

// awaitServing waits until the newest route responds with 200.
func (g *growing) awaitServing(ctx context.Context) error {
	return wait.PollUntilContextTimeout(ctx, 100*time.Millisecond, 5*time.Minute, true, func(ctx context.Context) (bool, error) {
		code, _ := g.client.get(ctx, host(g.routes-1))
		return code == http.StatusOK, nil
	})
}

// twoRules returns route i with a second rule, which sends /api to another Service.
func twoRules(i int) rig.Object {
	r, second := route(i, services), route(i+1, services).Spec.Rules[0]
	second.Matches[0].Path.Value = ptr.To("/api")
	r.Spec.Rules = append(r.Spec.Rules, second)
	return r
}
