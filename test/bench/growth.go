package main

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"aether.io/aether/test/bench/plot"
	"aether.io/aether/test/framework/instance"
)

// sizes returns the numbers of routes at which growth is measured.
func (o options) sizes() []int { return []int{o.largest / 10, o.largest / 3, o.largest} }

// series holds the measurements of one side of the comparison.
type series struct {
	name    string
	measure func(routeDirectory) (footprint, error)
	rounds  map[int][]footprint // by number of routes
}

// growth compares the baseline revision, this tree and the floor in standalone mode, at each size.
func growth(ctx context.Context, o options) error {
	programs, err := o.baselinePrograms(ctx)
	if err != nil {
		return err
	}
	current, err := versionOf(ctx, o.aetherctl)
	if err != nil {
		return err
	}
	backend, err := instance.StartBackend("ok", 0)
	if err != nil {
		return err
	}
	defer backend.Close()
	work, err := os.MkdirTemp("", "aether-routes-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(work)
	revision := func(name, aetherctl string) series {
		return series{name, func(d routeDirectory) (footprint, error) { return d.measure(ctx, aetherctl, o) }, map[int][]footprint{}}
	}
	all := []series{
		revision(o.baseline, filepath.Join(programs, "aetherctl")), revision(current, o.aetherctl),
		{"floor", func(d routeDirectory) (footprint, error) { return floor(ctx, o.envoy, backend.Port, d.routes, o.edits) }, map[int][]footprint{}},
	}
	fmt.Printf("standalone: routes of two rules; %d rounds, each with %d new routes; times are medians, and memory is the highest peak\n", o.rounds, o.edits)
	if o.gatewayPolicy {
		fmt.Println("  every route has a rate limit, except in the floor and in revisions without policies")
	}
	fmt.Printf("  %6s %-10s %8s %9s %10s %9s %14s %9s %9s  %s\n", "routes", "", "start", "statuses", "new route", "p90", "controller", "proxy", "Envoy", "start in each round")
	for _, n := range o.sizes() {
		d, err := newRouteDirectory(filepath.Join(work, fmt.Sprint(n)), backend.Port, n)
		if err == nil && o.gatewayPolicy {
			err = os.WriteFile(filepath.Join(d.path, "policy.yaml"), []byte(gatewayPolicy), 0o600)
		}
		if err != nil {
			return err
		}
		if err := rotate(all, d, o.rounds); err != nil {
			return err
		}
		for _, s := range all {
			s.print(n)
		}
		fmt.Printf("  %6s %s starts %.2f times as fast as %s; a new route takes %.2f times the floor\n", "", current,
			all[0].startSeconds(n)/all[1].startSeconds(n), o.baseline, all[1].newRouteMillis(n)/all[2].newRouteMillis(n))
	}
	if o.plots == "" {
		return nil
	}
	return plotGrowth(o.plots, o.sizes(), all)
}

// versionOf returns the version of an aetherctl, without its revision and build metadata.
func versionOf(ctx context.Context, aetherctl string) (string, error) {
	out, err := exec.CommandContext(ctx, aetherctl, "version").Output()
	if err != nil {
		return "", fmt.Errorf("read the version of %s: %w", aetherctl, err)
	}
	version, _, _ := strings.Cut(strings.TrimSpace(string(out)), " ")
	version, _, _ = strings.Cut(version, "+")
	return version, nil
}

// rotate measures each series once per round. Each round starts with the next series, so that drift in
// the host's speed affects all alike.
func rotate(all []series, d routeDirectory, rounds int) error {
	for round := range rounds {
		for i := range all {
			s := all[(round+i)%len(all)]
			syscall.Sync() // flush the previous start's files, which would slow this one
			f, err := s.measure(d)
			if err != nil {
				return fmt.Errorf("%s at %d routes: %w", s.name, d.routes, err)
			}
			s.rounds[d.routes] = append(s.rounds[d.routes], f)
		}
	}
	return nil
}

// times pools the given times from all rounds with n routes.
func (s series) times(n int, of func(footprint) []time.Duration) sample {
	var pooled sample
	for _, f := range s.rounds[n] {
		pooled.took = append(pooled.took, of(f)...)
	}
	slices.Sort(pooled.took)
	return pooled
}

func (s series) starts(n int) sample {
	return s.times(n, func(f footprint) []time.Duration { return []time.Duration{f.start.Round(100 * time.Millisecond)} })
}

func (s series) newRoutes(n int) sample {
	return s.times(n, func(f footprint) []time.Duration { return f.newRoute.took })
}

func (s series) startSeconds(n int) float64 { return s.starts(n).quantile(0.5).Seconds() }

func (s series) newRouteMillis(n int) float64 { return s.newRoutes(n).quantile(0.5).Seconds() * 1000 }

func (s series) peakMiB(n int, process string) float64 {
	var peak int64
	for _, f := range s.rounds[n] {
		peak = max(peak, f.peak[process])
	}
	return float64(peak) / (1 << 20)
}

func (s series) print(n int) {
	// The floor has no statuses and no memory figures.
	measured := func(format string, value float64) string {
		if value == 0 {
			return "-"
		}
		return fmt.Sprintf(format, value)
	}
	statuses := s.times(n, func(f footprint) []time.Duration { return []time.Duration{f.statuses} }).quantile(0.5)
	memory := func(process string) string { return measured("%.0f MiB", s.peakMiB(n, process)) }
	fmt.Printf("  %6d %-10.10s %7.1fs %9s %10s %9s %14s %9s %9s  %v\n", n, s.name, s.startSeconds(n), measured("%.1fs", statuses.Seconds()),
		round(s.newRoutes(n).quantile(0.5)), round(s.newRoutes(n).quantile(0.9)), memory("controller"), memory("proxy"), memory("envoy"), s.starts(n).took)
}

// plotGrowth writes plots of the start time, the time for a new route and the controller's memory.
func plotGrowth(dir string, sizes []int, all []series) error {
	for _, p := range []struct {
		file, title string
		series      []series
		value       func(s series, n int) float64
	}{
		{"start.svg", "Start to ready (s)", all, series.startSeconds},
		{"new-route.svg", "New route to first 200 (ms)", all, series.newRouteMillis},
		{"memory.svg", "Peak controller memory (MiB)", all[:2], func(s series, n int) float64 { return s.peakMiB(n, "controller") }},
	} {
		chart := plot.Chart{Title: p.title, XLabel: "routes", X: sizes}
		for _, s := range p.series {
			line := plot.Line{Name: s.name}
			for _, n := range sizes {
				line.Y = append(line.Y, p.value(s, n))
			}
			chart.Lines = append(chart.Lines, line)
		}
		if err := chart.Write(filepath.Join(dir, p.file)); err != nil {
			return err
		}
	}
	return nil
}
