package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"aether.io/aether/test/bench/rig"
	"aether.io/aether/test/cluster/build"
	"aether.io/aether/test/framework/freeport"
	"aether.io/aether/test/framework/instance"
)

const (
	policyRoutes  = 20 // all but route 0 have a policy
	policyClients = 8

	// The two revisions take turns in short slices, so that changes in the host's speed affect both equally.
	slicesPerRound, requestsPerSlice = 40, 320

	wildcardHost = "a.wild.example.com"
)

const policy = `---
apiVersion: config.aether.io/v1
kind: TrafficPolicy
metadata: {name: r%[1]d}
spec:
  targetRefs: [{group: gateway.networking.k8s.io, kind: HTTPRoute, name: r%[1]d}]
  compression: {algorithms: [Brotli, Gzip]}
  rateLimits: [{requests: 1, unit: Hour}, {requests: 100, unit: Second, per: ClientAddress}]
  maxRequestBodyKiB: 1024
  loadBalancer: {type: RoundRobin}
`

// policyCost compares Envoy's CPU time per request on a route without a policy. In this tree, the other
// routes of the listener have policies. The baseline has none, so it can be older than TrafficPolicy.
func policyCost(ctx context.Context, o options) error {
	dir, err := build.Revision(ctx, ".", o.baseline, os.Stderr)
	if err != nil {
		return err
	}
	backend, err := instance.StartBackend("ok", 0)
	if err != nil {
		return err
	}
	defer backend.Close()
	fmt.Printf("policy: requests per second of Envoy's CPU time on a route without a policy, %d rounds of %d requests\n", o.rounds, slicesPerRound*requestsPerSlice)
	fmt.Printf("  %-8s %-9s %9.9s %9s %11s  %s\n", "scopes", "hostname", o.baseline, "this tree", "added cost", "added cost in each round")
	for _, scopes := range []string{"Single", "PerHost"} {
		sides := [2]policySide{
			{aetherctl: filepath.Join(dir, "bin", "aetherctl"), envoy: o.envoy, backend: backend.Port, scopes: scopes},
			{aetherctl: o.aetherctl, envoy: o.envoy, backend: backend.Port, scopes: scopes, policies: true},
		}
		cases := []*policyCase{{name: "exact", host: host(0)}, {name: "wildcard", host: wildcardHost}}
		for range o.rounds {
			if err := policyRound(ctx, sides, cases); err != nil {
				return err
			}
		}
		for _, c := range cases {
			fmt.Printf("  %-8s %s\n", scopes, c)
		}
	}
	return nil
}

// policyCase holds the measurements for one hostname.
type policyCase struct {
	name, host string
	cpu        [2][]time.Duration // of each slice, for the baseline and for this tree
}

// addedCost returns the median, over a range of slices, of the CPU time that this tree adds, in percent.
func (c *policyCase) addedCost(from, to int) float64 {
	var ratios []float64
	for i := from; i < to; i++ {
		ratios = append(ratios, float64(c.cpu[1][i])/float64(c.cpu[0][i]))
	}
	slices.Sort(ratios)
	return 100 * (ratios[len(ratios)/2] - 1)
}

func (c *policyCase) String() string {
	rate := func(side int) float64 {
		return requestsPerSlice / sample{took: slices.Sorted(slices.Values(c.cpu[side]))}.quantile(0.5).Seconds()
	}
	var rounds []string
	for i := 0; i < len(c.cpu[0]); i += slicesPerRound {
		rounds = append(rounds, fmt.Sprintf("%+.1f%%", c.addedCost(i, i+slicesPerRound)))
	}
	return fmt.Sprintf("%-9s %9.0f %9.0f %+10.1f%%  %s", c.name, rate(0), rate(1), c.addedCost(0, len(c.cpu[0])), strings.Join(rounds, " "))
}

// policyRound starts both revisions and adds one round of slices to each case. Each round has new processes,
// because an Envoy's speed also depends on its memory layout.
func policyRound(ctx context.Context, sides [2]policySide, cases []*policyCase) (err error) {
	work, err := os.MkdirTemp("", "aether-bench-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(work)
	var proxies [2]*policyProxy
	defer func() {
		for _, p := range proxies {
			if p != nil {
				err = errors.Join(err, p.Stop())
			}
		}
	}()
	for i, s := range sides {
		if proxies[i], err = s.start(ctx, filepath.Join(work, fmt.Sprint(i))); err != nil {
			return err
		}
	}
	for _, c := range cases {
		for n := -2; n < slicesPerRound; n++ { // the first two slices warm Envoy up
			for _, i := range []int{n & 1, 1 - n&1} {
				cpu, err := proxies[i].slice(ctx, c.host)
				if err != nil {
					return fmt.Errorf("%w\n%s", err, proxies[i].Dump())
				}
				if n >= 0 {
					c.cpu[i] = append(c.cpu[i], cpu)
				}
			}
		}
	}
	return nil
}

// policySide is one revision in one configuration.
type policySide struct {
	aetherctl, envoy string
	backend          int
	scopes           string
	policies         bool
}

// start runs a standalone instance in the directory work, and checks that its policies are in effect.
func (s policySide) start(ctx context.Context, work string) (*policyProxy, error) {
	dir := filepath.Join(work, "manifests")
	if err := s.writeManifests(dir); err != nil {
		return nil, err
	}
	offset, err := freeport.Offset(listenerPort)
	if err != nil {
		return nil, err
	}
	in, err := instance.Start(ctx, instance.Config{Aetherctl: s.aetherctl, Envoy: s.envoy, Dir: dir, StateDir: filepath.Join(work, "state"), Offset: offset})
	if err != nil {
		return nil, err
	}
	p := &policyProxy{Instance: in, port: listenerPort + offset}
	if p.pid, err = in.PID("envoy"); err == nil {
		err = p.checkLimit(ctx, s.policies)
	}
	if err != nil {
		return nil, errors.Join(fmt.Errorf("%w\n%s", err, in.Dump()), in.Stop())
	}
	return p, nil
}

func (s policySide) writeManifests(dir string) error {
	if err := manifests(dir, s.backend, policyRoutes); err != nil {
		return err
	}
	var text strings.Builder
	text.WriteString(strings.Replace(gateway, "PerHost", s.scopes, 1))
	for i := 1; s.policies && i < policyRoutes; i++ {
		fmt.Fprintf(&text, policy, i)
	}
	measured := strings.Replace(route(0), host(0), host(0)+`, "*.wild.example.com"`, 1)
	return errors.Join(
		os.WriteFile(filepath.Join(dir, "gateway.yaml"), []byte(text.String()), 0o600),
		os.WriteFile(filepath.Join(dir, "route-0.yaml"), []byte(measured), 0o600))
}

// policyProxy is a running policySide.
type policyProxy struct {
	*instance.Instance
	port, pid int // of Envoy
}

// checkLimit returns an error unless route 1 has a rate limit exactly if want is true.
func (p *policyProxy) checkLimit(ctx context.Context, want bool) error {
	client := &http.Client{Timeout: 5 * time.Second, Transport: &http.Transport{DisableKeepAlives: true}}
	if _, err := await(ctx, client, p.port, host(1), time.Now(), map[int]int{}); err != nil {
		return err
	}
	if limited := get(ctx, client, p.port, host(1)) == http.StatusTooManyRequests; limited != want {
		return fmt.Errorf("the rate limit of %s is in effect: %t, want %t", host(1), limited, want)
	}
	return nil
}

// slice returns Envoy's CPU time for requestsPerSlice requests. It first opens new connections, because their
// distribution over Envoy's workers affects the result.
func (p *policyProxy) slice(ctx context.Context, host string) (time.Duration, error) {
	clients := make([]*http.Client, policyClients)
	for i := range clients {
		clients[i] = &http.Client{Timeout: 5 * time.Second, Transport: &http.Transport{}}
	}
	defer func() {
		for _, c := range clients {
			c.CloseIdleConnections()
		}
	}()
	connectErr := p.load(ctx, clients, host, 1)
	before, beforeErr := rig.ThreadCPU(p.pid)
	loadErr := p.load(ctx, clients, host, requestsPerSlice/policyClients)
	after, afterErr := rig.ThreadCPU(p.pid)
	return after - before, errors.Join(connectErr, beforeErr, loadErr, afterErr)
}

// load sends n requests with each client, all of which must succeed.
func (p *policyProxy) load(ctx context.Context, clients []*http.Client, host string, n int) error {
	group, ctx := errgroup.WithContext(ctx)
	for _, client := range clients {
		group.Go(func() error {
			for range n {
				if code := get(ctx, client, p.port, host); code != http.StatusOK {
					return fmt.Errorf("%s returned %d", host, code)
				}
			}
			return nil
		})
	}
	return group.Wait()
}
