// Command conform runs the Gateway API conformance suite (test/conformance) on the test cluster. It
// fails if a test fails or does not run, if a run leaks objects, or if the report does not match the
// features that Aether claims. Run it from the repository root.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"syscall"
	"time"

	"aether.io/aether/internal/process/atomicfile"
	"aether.io/aether/test/cluster"
)

// module is the directory of the local test module, and suite is the upstream module that it runs.
const (
	module = "test/conformance"
	suite  = "sigs.k8s.io/gateway-api/conformance"
)

// settings holds the command's flags.
type settings struct {
	dir     string // cluster directory
	out     string // directory for binaries, images and logs
	report  string // path for the last run's report
	only    string // regular expression that selects tests; disables the report
	version string
	runs    int
}

func main() {
	s := settings{}
	flag.StringVar(&s.dir, "dir", cluster.DefaultDir("."), "cluster directory")
	flag.StringVar(&s.out, "out", ".build/conformance", "directory for binaries, images and logs")
	flag.StringVar(&s.report, "report", module+"/report.yaml", "file for the report of the last run")
	flag.StringVar(&s.only, "run", "", "regular expression that selects tests (default: run all tests and write a report)")
	flag.StringVar(&s.version, "version", "dev", "Aether version to put in the report")
	flag.IntVar(&s.runs, "runs", 2, "number of consecutive runs")
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if err := conform(ctx, s); err != nil {
		fmt.Fprintln(os.Stderr, "conformance:", err)
		os.Exit(1) //nolint:gocritic // the deferred call only releases signal handlers
	}
}

func conform(ctx context.Context, s settings) error {
	if s.runs < 1 {
		return fmt.Errorf("-runs %d: must be at least 1", s.runs)
	}
	c, err := cluster.In(s.dir)
	if err != nil {
		return err
	}
	if err := requireMesh(ctx, c); err != nil {
		return err
	}
	if s.out, err = filepath.Abs(s.out); err != nil {
		return err
	}
	if err := os.MkdirAll(s.out, 0o755); err != nil {
		return err
	}
	if err := load(ctx, c, s.out); err != nil {
		return err
	}
	program := filepath.Join(s.out, "suite.test")
	if err := goTool(ctx, nil, "test", "-c", "-vet=off", "-o", program, "."); err != nil {
		return err
	}
	if err := withSuiteCRDs(ctx, c, func() error { return runAll(ctx, c, s.plan(program, c.Kubeconfig())) }); err != nil {
		return err
	}
	if s.only != "" {
		return nil
	}
	text, err := os.ReadFile(filepath.Join(s.out, "report.yaml"))
	if err != nil {
		return err
	}
	if err := check(text); err != nil {
		return fmt.Errorf("check the report: %w", err)
	}
	return atomicfile.Write(s.report, text, 0o644)
}

// plan returns the runs with shared proxies, followed by the short run with dedicated proxies.
func (s settings) plan(program, kubeconfig string) []run {
	var list []run
	base := run{program: program, kubeconfig: kubeconfig, version: s.version}
	for n := 1; n <= s.runs; n++ {
		r := base
		r.tests, r.log = "^TestConformance$", filepath.Join(s.out, fmt.Sprintf("run-%d.log", n))
		if s.only == "" {
			r.report, r.check = filepath.Join(s.out, "report.yaml"), checkShared
		} else {
			r.tests += "/" + s.only
		}
		list = append(list, r)
	}
	if s.only != "" {
		return list
	}
	base.tests, base.log, base.check = "^TestDedicated$", filepath.Join(s.out, "dedicated.log"), checkDedicated
	return append(list, base)
}

// runAll stops at the first run that fails or leaks objects.
func runAll(ctx context.Context, c cluster.Cluster, runs []run) error {
	before, err := inventory(ctx, c)
	if err != nil {
		return err
	}
	for i, r := range runs {
		began := time.Now()
		fmt.Printf("run %d of %d, log in %s\n", i+1, len(runs), r.log)
		failed := r.do(ctx)
		if err := errors.Join(failed, awaitInventory(ctx, c, before)); err != nil {
			return fmt.Errorf("run %d: %w", i+1, err)
		}
		fmt.Printf("run %d passed in %s and leaked no objects\n", i+1, time.Since(began).Round(time.Second))
	}
	return nil
}
