// Command bench measures route propagation, request cost and resource use, in standalone mode and on
// Kubernetes, beside a baseline in the same run. It applies no limits to the results, but fails if a
// request gets an unexpected response.
package main

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"aether.io/aether/test/cluster/build"
)

const (
	listenerPort = 8080
	services     = 10 // all in use from the start, so a new route adds no Envoy cluster
	waitTimeout  = 20 * time.Second
	startTimeout = 5 * time.Minute
)

// options holds the command's flags.
type options struct {
	aetherctl, envoy, nginx, cluster, only, baseline, plots string
	release, sides, cases                                   string
	edits, writers, routes, largest, rounds, proxies        int
	ingresses                                               int
	outage, resting, adding                                 time.Duration
	gatewayPolicy, exact                                    bool
}

// baselinePrograms builds the baseline revision if needed, and returns the directory of its programs.
func (o options) baselinePrograms(ctx context.Context) (string, error) {
	dir, err := build.Revision(ctx, ".", o.baseline, os.Stderr)
	return filepath.Join(dir, "bin"), err
}

func main() {
	var o options
	flag.StringVar(&o.aetherctl, "aetherctl", "bin/aetherctl", "path of aetherctl; the other binaries must be in the same directory")
	flag.StringVar(&o.envoy, "envoy", os.Getenv("AETHER_ENVOY"), "path of Envoy")
	flag.StringVar(&o.nginx, "nginx", "nginx", "proxy: path of nginx, or its name in PATH")
	flag.IntVar(&o.edits, "edits", 40, "number of timed changes in each measurement")
	flag.StringVar(&o.only, "only", "", `comma-separated benchmarks to run (default: all but policy, auth and prices; with -baseline: standalone,routes,policy)
  standalone  start time, memory and propagation of a new route in standalone mode, as the routes grow to -largest
  memory      the controller's memory on Kubernetes, as the routes grow to -largest (not with -cluster)
  collector   request latency while the telemetry collector is up, down or hung
  proxy       CPU time per request, against a bare nginx and a minimal Envoy (needs nginx)
  tls         CPU time that TLS adds to a request and to a new connection
  prices      instructions per request of each filter and setting (needs valgrind)
  routes      propagation of a new route on Kubernetes, with the mesh enabled and policies present
  edits       the API server's share of that propagation, and responses while a route is edited (routes runs this with -cluster)
  policy      CPU time per request of a route without a policy, next to routes with policies
  auth        CPU time per request with a password, a session, a token or an hourly limit, next to an open route
  ingress     new hosts, memory and CPU time per request with many Ingresses, beside HTTPRoutes and Traefik (needs micromamba)
  release     new certificates, endpoint changes, memory, new routes and CPU time per request, beside the latest release
  burst       status writes when many routes are created at once
  rest        the controller's CPU and memory use with many routes
  meshconfig  propagation of MeshConfig edits to simulated proxies (not with -cluster)
  fleet       bootstraps per second, and reconnection after a controller restart (not with -cluster)
  scale       a node in a mesh of 50,000 pods and a registrar in one of 10,000, and both at one tenth (needs root)`)
	flag.StringVar(&o.cluster, "cluster", "", "directory of a test cluster with Aether installed (default: start an API server and local processes)")
	flag.IntVar(&o.writers, "writers", 4, "number of concurrent MeshConfig edits in a storm")
	flag.StringVar(&o.baseline, "baseline", "", "version, git revision or \"latest\" to compare with (default: the first release; release: the latest)")
	flag.StringVar(&o.sides, "sides", allSides, "release: comma-separated sides to run")
	flag.StringVar(&o.cases, "cases", allCases, "release: comma-separated cases to run")
	flag.IntVar(&o.routes, "routes", existing, "routes, edits: number of existing routes")
	flag.IntVar(&o.largest, "largest", 30000, "standalone, memory: largest number of routes")
	flag.IntVar(&o.ingresses, "ingresses", 10000, "ingress, release: number of existing hosts; three in ten have their own certificate")
	flag.StringVar(&o.plots, "plots", "", "standalone: directory for SVG plots of the results (default: no plots)")
	flag.BoolVar(&o.gatewayPolicy, "gateway-policy", false, "standalone: attach a rate limit to the Gateway, which the released revision and the floor lack")
	flag.BoolVar(&o.exact, "exact", false, "proxy: measure only an exact hostname with Single scopes")
	flag.IntVar(&o.rounds, "rounds", 4, "number of alternating rounds for each side of a comparison")
	flag.IntVar(&o.proxies, "proxies", 2000, "fleet: number of simulated proxies")
	flag.DurationVar(&o.outage, "outage", 5*time.Second, "fleet: time between killing and restarting the controller")
	flag.DurationVar(&o.resting, "resting", time.Minute, "rest: duration of the measurement with changes; the idle one takes half as long")
	flag.DurationVar(&o.adding, "adding", 45*time.Second, "ingress, release: time after which a series of new hosts ends before -edits")
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	err := runAll(ctx, o)
	stop()
	if err != nil {
		fmt.Fprintln(os.Stderr, "bench:", err)
		os.Exit(1)
	}
}

func runAll(ctx context.Context, o options) error {
	if min(o.edits, o.writers, o.routes, o.rounds, o.proxies) < 1 {
		return errors.New("-edits, -writers, -routes, -rounds and -proxies must be at least 1")
	}
	if min(o.largest, o.ingresses) < 10 {
		return errors.New("-largest and -ingresses must be at least 10")
	}
	if min(o.resting, o.adding) < time.Second {
		return errors.New("-resting and -adding must be at least 1s")
	}
	if err := errors.Join(checkList("-sides", o.sides, allSides), checkList("-cases", o.cases, allCases)); err != nil {
		return err
	}
	// The measured programs would inherit a GOGC that is meant for the compiler, and stop pacing their garbage collection.
	if err := os.Unsetenv("GOGC"); err != nil {
		return err
	}
	all := "standalone,collector,proxy,tls,routes,edits,ingress,release,memory,burst,rest,meshconfig,fleet,scale"
	if o.baseline != "" {
		all = "standalone,routes,policy"
	}
	if o.baseline == "latest" {
		o.baseline = build.LatestRelease().Version
	}
	o.release = cmp.Or(o.baseline, build.LatestRelease().Version)
	o.baseline = cmp.Or(o.baseline, build.FirstRelease().Version)
	names, known := strings.Split(cmp.Or(o.only, all), ","), benchmarks(o)
	for _, name := range names {
		if known[name] == nil {
			return fmt.Errorf("-only: unknown benchmark %q; see -help for the names", name)
		}
	}
	if slices.Contains(names, "proxy") {
		if err := checkNginx(o.nginx); err != nil {
			return err
		}
	}
	if o.plots != "" {
		if err := os.MkdirAll(o.plots, 0o750); err != nil {
			return fmt.Errorf("-plots: %w", err)
		}
	}
	for _, name := range names {
		if err := known[name](ctx, o); err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
	}
	return nil
}

type benchmark func(context.Context, options) error

// benchmarks returns the benchmarks by their names in -only.
func benchmarks(o options) map[string]benchmark {
	all := map[string]benchmark{
		"standalone": growth, "proxy": proxyCost, "tls": tlsCost, "prices": prices, "policy": policyCost, "auth": authCost, "scale": scale,
		"ingress":   ingressCost,
		"release":   releaseCost,
		"collector": func(ctx context.Context, o options) error { return withCollectors(ctx, o.envoy) },
	}
	for _, name := range []string{"routes", "edits", "memory", "burst", "rest", "meshconfig", "fleet"} {
		all[name] = func(ctx context.Context, o options) error { return onKubernetes(ctx, name, o) }
	}
	if o.cluster == "" {
		all["routes"] = paired
	}
	return all
}
