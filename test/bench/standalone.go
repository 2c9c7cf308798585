package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"k8s.io/apimachinery/pkg/util/wait"

	"aether.io/aether/test/bench/rig"
	"aether.io/aether/test/framework/freeport"
	"aether.io/aether/test/framework/instance"
)

// footprint holds the measurements from one start with a given number of routes.
type footprint struct {
	start    time.Duration    // until the instance is ready and the routes serve
	statuses time.Duration    // until every route's status is written, too
	peak     map[string]int64 // peak resident memory of each process, in bytes
	newRoute sample
}

// processes lists the child processes of a standalone instance.
var processes = []string{"controller", "proxy", "envoy"}

// routeDirectory is a directory of manifests with many routes, which successive instances load.
type routeDirectory struct {
	path   string
	routes int
}

func newRouteDirectory(path string, backend, n int) (routeDirectory, error) {
	d := routeDirectory{path, n}
	if err := manifests(path, backend, 0); err != nil {
		return d, err
	}
	for i := range n {
		if err := os.WriteFile(filepath.Join(path, routeFile(i)), []byte(twoRules(i)), 0o600); err != nil {
			return d, err
		}
	}
	return d, nil
}

func routeFile(i int) string { return fmt.Sprintf("route-%d.yaml", i) }

// measure starts an instance with an empty state directory, adds routes to it, and removes them again.
func (d routeDirectory) measure(ctx context.Context, aetherctl string, o options) (footprint, error) {
	state, err := os.MkdirTemp("", "aether-bench-")
	if err != nil {
		return footprint{}, err
	}
	defer os.RemoveAll(state)
	offset, err := freeport.Offset(listenerPort)
	if err != nil {
		return footprint{}, err
	}
	began := time.Now()
	in, err := instance.Start(ctx, instance.Config{
		Aetherctl: aetherctl, Envoy: o.envoy, Dir: d.path, StateDir: state, Offset: offset, Timeout: startTimeout, Args: []string{"--drain=0"},
	})
	if err != nil {
		return footprint{}, err
	}
	f, err := d.observe(ctx, in, began, listenerPort+offset, filepath.Join(state, "status", "httproute", "default"), o.edits)
	if err != nil {
		return f, errors.Join(fmt.Errorf("%w\n%s", err, in.Dump()), in.Stop())
	}
	err = in.Stop()
	for i := range o.edits {
		err = errors.Join(err, os.Remove(filepath.Join(d.path, routeFile(d.routes+i))))
	}
	return f, err
}

func (d routeDirectory) observe(ctx context.Context, in *instance.Instance, began time.Time, port int, statuses string, edits int) (footprint, error) {
	f := footprint{peak: map[string]int64{}}
	if err := awaitStart(ctx, port, d.routes); err != nil {
		return f, err
	}
	f.start = time.Since(began)
	// The remaining startup work must not affect the propagation times.
	err := wait.PollUntilContextTimeout(ctx, 250*time.Millisecond, startTimeout, true, func(context.Context) (bool, error) {
		written, _ := os.ReadDir(statuses) // a missing directory counts as empty
		return len(written) >= d.routes, nil
	})
	if err != nil {
		return f, fmt.Errorf("wait for %d statuses: %w", d.routes, err)
	}
	f.statuses = time.Since(began)
	f.newRoute, err = measure(ctx, port, d.routes, edits, func(i int) (time.Time, error) { return in.Write(routeFile(i), twoRules(i)) })
	if err != nil {
		return f, err
	}
	for _, name := range processes {
		pid, err := in.PID(name)
		if err != nil {
			return f, err
		}
		if _, f.peak[name], err = rig.Memory(pid); err != nil {
			return f, err
		}
	}
	return f, nil
}
