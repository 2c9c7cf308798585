// Command bench measures route propagation, request latency and resource use, in standalone mode and
// on Kubernetes. With -baseline it compares this tree with another revision. It applies no time limits
// to the results, but fails if a new route returns a status other than 404 or 200.
package main

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"aether.io/aether/test/framework/freeport"
	"aether.io/aether/test/framework/instance"
)

const (
	listenerPort = 8080
	services     = 10 // all in use from the start, so a new route adds no Envoy cluster
	waitTimeout  = 20 * time.Second
)

// options holds the command's flags.
type options struct {
	aetherctl, envoy, cluster, only, baseline string
	edits, writers, routes, rounds, proxies   int
	outage                                    time.Duration
}

func main() {
	var o options
	flag.StringVar(&o.aetherctl, "aetherctl", "bin/aetherctl", "path of aetherctl; the other binaries must be in the same directory")
	flag.StringVar(&o.envoy, "envoy", os.Getenv("AETHER_ENVOY"), "path of Envoy")
	flag.IntVar(&o.edits, "edits", 40, "number of timed changes in each measurement")
	flag.StringVar(&o.only, "only", "", `comma-separated benchmarks to run (default: all but prices; with -baseline: standalone,routes,policy)
  standalone  propagation of a new route in standalone mode
  collector   request latency while the telemetry collector is up, down or hung
  proxy       requests per second of Envoy's CPU time, against a minimal Envoy configuration
  prices      instructions per request of each filter and setting (needs valgrind)
  routes      propagation of a new route on Kubernetes
  policy      CPU time per request of a route without a policy, next to routes with policies (only with -baseline)
  burst       status writes when many routes are created at once
  rest        the controller's CPU and memory use with many routes
  meshconfig  propagation of MeshConfig edits to simulated proxies (not with -cluster)
  fleet       bootstraps per second, and reconnection after a controller restart (not with -cluster)
  scale       one node and one registrar in a mesh of 1,000 Services and 10,000 pods, and of one tenth`)
	flag.StringVar(&o.cluster, "cluster", "", "directory of a test cluster with Aether installed (default: start an API server and local processes)")
	flag.IntVar(&o.writers, "writers", 4, "number of concurrent MeshConfig edits in a storm")
	flag.StringVar(&o.baseline, "baseline", "", "git revision to compare with, in alternating rounds")
	flag.IntVar(&o.routes, "routes", existing, "with -baseline: number of existing routes")
	flag.IntVar(&o.rounds, "rounds", 4, "with -baseline: number of rounds for each revision")
	flag.IntVar(&o.proxies, "proxies", 2000, "fleet: number of simulated proxies")
	flag.DurationVar(&o.outage, "outage", 5*time.Second, "fleet: time between killing and restarting the controller")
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
	all := "standalone,collector,proxy,routes,burst,rest,meshconfig,fleet,scale"
	if o.baseline != "" {
		all = "standalone,routes,policy"
	}
	for name := range strings.SplitSeq(cmp.Or(o.only, all), ",") {
		var err error
		switch {
		case name == "policy" && o.baseline == "":
			err = errors.New("-baseline is required")
		case name == "policy":
			err = policyCost(ctx, o)
		case name == "proxy":
			err = proxyCost(ctx, o)
		case name == "prices":
			err = prices(ctx, o)
		case o.baseline != "":
			err = paired(ctx, name, o)
		case name == "standalone":
			err = run(ctx, o.aetherctl, o.envoy, o.edits)
		case name == "collector":
			err = withCollectors(ctx, o.envoy)
		case name == "scale":
			err = scale(ctx, o)
		default:
			err = onKubernetes(ctx, name, o)
		}
		if err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
	}
	return nil
}

// run prints standalone propagation times for several route counts, next to the lower bound that floor
// measures.
func run(ctx context.Context, aetherctl, envoy string, edits int) error {
	backend, err := instance.StartBackend("ok", 0)
	if err != nil {
		return err
	}
	defer backend.Close()
	fmt.Println("new route to first 200        mean       p50       max   growth  codes")
	first := map[string]time.Duration{}
	for _, n := range []int{10, 1000, 3000} {
		for _, what := range []struct {
			name    string
			measure func(context.Context, int) (sample, error)
		}{
			{"whole path", func(ctx context.Context, n int) (sample, error) {
				return wholePath(ctx, aetherctl, envoy, backend.Port, n, edits)
			}},
			{"floor", func(ctx context.Context, n int) (sample, error) { return floor(ctx, envoy, backend.Port, n, edits) }},
		} {
			s, err := what.measure(ctx, n)
			if err != nil {
				return fmt.Errorf("%s at %d routes: %w", what.name, n, err)
			}
			if first[what.name] == 0 {
				first[what.name] = s.mean()
			}
			fmt.Printf("%-12s %6d routes  %8s  %8s  %8s  %7.2f  %v\n", what.name, n, round(s.mean()), round(s.quantile(0.5)), round(s.quantile(1)),
				float64(s.mean())/float64(first[what.name]), s.codes)
			if err := s.checkCodes(); err != nil {
				return fmt.Errorf("%s at %d routes: %w", what.name, n, err)
			}
		}
	}
	return nil
}

// sample holds the results of one measurement.
type sample struct {
	took  []time.Duration // sorted
	codes map[int]int
}

func (s sample) mean() time.Duration {
	var sum time.Duration
	for _, d := range s.took {
		sum += d
	}
	return sum / time.Duration(max(1, len(s.took)))
}

func (s sample) quantile(q float64) time.Duration { return s.took[int(q*float64(len(s.took)-1))] }

func (s sample) checkCodes() error {
	for code := range s.codes {
		if code != http.StatusOK && code != http.StatusNotFound {
			return fmt.Errorf("status codes other than 404 and 200 were seen: %v", s.codes)
		}
	}
	return nil
}

func round(d time.Duration) time.Duration { return d.Round(10 * time.Microsecond) }

func host(i int) string { return fmt.Sprintf("r%d.example.com", i) }

// await polls host until it returns 200, and returns the time elapsed since at.
func await(ctx context.Context, c *http.Client, port int, host string, at time.Time, codes map[int]int) (time.Duration, error) {
	for {
		code := get(ctx, c, port, host)
		took := time.Since(at)
		codes[code]++
		if code == http.StatusOK {
			return took, nil
		}
		if took > waitTimeout {
			return 0, fmt.Errorf("%s does not answer 200: %v", host, codes)
		}
		time.Sleep(200 * time.Microsecond) // leave CPU time for the system being measured
	}
}

// get returns the response's status code, or 0 if the request failed.
func get(ctx context.Context, c *http.Client, port int, host string) int {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, fmt.Sprintf("http://127.0.0.1:%d/", port), http.NoBody)
	if err != nil {
		return 0
	}
	req.Host = host
	resp, err := c.Do(req)
	if err != nil {
		return 0
	}
	defer resp.Body.Close()
	_, _ = io.Copy(io.Discard, resp.Body)
	return resp.StatusCode
}

// measure adds routes one at a time and times each.
func measure(ctx context.Context, port, n, edits int, add func(i int) (time.Time, error)) (sample, error) {
	c := &http.Client{Timeout: 5 * time.Second}
	defer c.CloseIdleConnections()
	// Wait for the initial routes. Status codes during startup are not counted.
	if _, err := await(ctx, c, port, host(n-1), time.Now(), map[int]int{}); err != nil {
		return sample{}, err
	}
	s := sample{codes: map[int]int{}}
	for i := n; i < n+edits; i++ {
		time.Sleep(20 * time.Millisecond) // let the system become idle
		at, err := add(i)
		if err != nil {
			return s, err
		}
		took, err := await(ctx, c, port, host(i), at, s.codes)
		if err != nil {
			return s, err
		}
		s.took = append(s.took, took)
	}
	slices.Sort(s.took)
	return s, nil
}

func wholePath(ctx context.Context, aetherctl, envoy string, backend, n, edits int) (sample, error) {
	work, err := os.MkdirTemp("", "aether-bench-")
	if err != nil {
		return sample{}, err
	}
	defer os.RemoveAll(work)
	dir := filepath.Join(work, "manifests")
	if err := manifests(dir, backend, n); err != nil {
		return sample{}, err
	}
	offset, err := freeport.Offset(listenerPort)
	if err != nil {
		return sample{}, err
	}
	in, err := instance.Start(ctx, instance.Config{Aetherctl: aetherctl, Envoy: envoy, Dir: dir, StateDir: filepath.Join(work, "state"), Offset: offset})
	if err != nil {
		return sample{}, err
	}
	if err := settle(ctx, filepath.Join(work, "state", "status", "httproute", "default"), n); err != nil {
		return sample{}, errors.Join(fmt.Errorf("%w\n%s", err, in.Dump()), in.Stop())
	}
	s, err := measure(ctx, listenerPort+offset, n, edits, func(i int) (time.Time, error) {
		return in.Write(fmt.Sprintf("route-%d.yaml", i), route(i))
	})
	if err != nil {
		err = fmt.Errorf("%w\n%s", err, in.Dump())
	}
	return s, errors.Join(err, in.Stop())
}

// settle waits until n route statuses are written, so that startup work does not affect the
// measurement.
func settle(ctx context.Context, dir string, n int) error {
	deadline := time.Now().Add(waitTimeout)
	for {
		written, _ := os.ReadDir(dir) // a missing directory counts as empty
		if len(written) >= n {
			return nil
		}
		if time.Now().After(deadline) {
			return fmt.Errorf("%d of %d statuses are written after %s", len(written), n, waitTimeout)
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(50 * time.Millisecond):
		}
	}
}

// manifests writes a Gateway, the Services, and n routes in one file each.
func manifests(dir string, backend, n int) error {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	write := func(name, text string) error { return os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600) }
	if err := write("gateway.yaml", gateway); err != nil {
		return err
	}
	var b strings.Builder
	for i := range services {
		fmt.Fprintf(&b, service, i, i, i, backend)
	}
	if err := write("services.yaml", b.String()); err != nil {
		return err
	}
	for i := range n {
		if err := write(fmt.Sprintf("route-%d.yaml", i), route(i)); err != nil {
			return err
		}
	}
	return nil
}

const gateway = `apiVersion: gateway.networking.k8s.io/v1
kind: GatewayClass
metadata: {name: coxswain}
spec: {controllerName: config.aether.io/gateway-controller}
---
apiVersion: config.aether.io/v1
kind: GatewayParameters
metadata: {name: bench}
spec: {routeScopes: PerHost}
---
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {name: web}
spec:
  gatewayClassName: coxswain
  infrastructure:
    parametersRef: {group: config.aether.io, kind: GatewayParameters, name: bench}
  listeners: [{name: http, protocol: HTTP, port: 8080}]
`

const service = `---
apiVersion: v1
kind: Service
metadata: {name: s%d}
spec: {ports: [{port: 80}]}
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata: {name: s%d, labels: {kubernetes.io/service-name: s%d}}
addressType: IPv4
ports: [{port: %d}]
endpoints: [{addresses: [127.0.0.1]}]
`

func route(i int) string {
	return fmt.Sprintf(`apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: r%d}
spec:
  parentRefs: [{name: web}]
  hostnames: [%s]
  rules:
  - matches: [{path: {type: PathPrefix, value: /}}]
    backendRefs: [{name: s%d, port: 80}]
`, i, host(i), i%services)
}
