package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"aether.io/aether/test/bench/rig"
	"aether.io/aether/test/cluster/build"
	"aether.io/aether/test/framework/freeport"
	"aether.io/aether/test/framework/instance"
)

const (
	policyRoutes = 20 // all but route 0 have a policy
	// One sample takes several seconds of CPU, so that the kernel's 10 ms ticks add less than 1% of error.
	samplesPerRound, requestsPerSample, policyClients = 3, 40_000, 8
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
	for _, c := range []struct{ title, scopes, host string }{
		{"one route scope", "Single", host(0)},
		{"one scope per host", "PerHost", host(0)},
		{"one scope per host, second lookup", "PerHost", strings.ToUpper(host(0))},
	} {
		side := func(aetherctl string, policies bool) contender {
			s := policySide{aetherctl: aetherctl, envoy: o.envoy, backend: backend.Port, scopes: c.scopes, host: c.host, policies: policies}
			return func() ([]time.Duration, error) { return s.round(ctx) }
		}
		fmt.Printf("policy: Envoy's CPU time for 1,000 requests to a route without a policy, %s\n", c.title)
		fmt.Printf("  %-12s %10s %10s %7s\n", "", o.baseline, "this tree", "ratio")
		if err := alternate([2]contender{side(filepath.Join(dir, "bin", "aetherctl"), false), side(o.aetherctl, true)}, o.rounds); err != nil {
			return err
		}
	}
	return nil
}

// policySide is one revision in one configuration.
type policySide struct {
	aetherctl, envoy string
	backend          int
	scopes, host     string
	policies         bool
}

// round starts a standalone instance and returns its samples.
func (s policySide) round(ctx context.Context) ([]time.Duration, error) {
	work, err := os.MkdirTemp("", "aether-bench-")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(work)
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
	samples, err := s.measure(ctx, in, listenerPort+offset)
	if err != nil {
		err = fmt.Errorf("%w\n%s", err, in.Dump())
	}
	return samples, errors.Join(err, in.Stop())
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
	return os.WriteFile(filepath.Join(dir, "gateway.yaml"), []byte(text.String()), 0o600)
}

func (s policySide) measure(ctx context.Context, in *instance.Instance, port int) ([]time.Duration, error) {
	client := &http.Client{Timeout: 5 * time.Second, Transport: &http.Transport{MaxIdleConnsPerHost: policyClients}}
	defer client.CloseIdleConnections()
	if _, err := await(ctx, client, port, host(1), time.Now(), map[int]int{}); err != nil {
		return nil, err
	}
	if limited := get(ctx, client, port, host(1)) == http.StatusTooManyRequests; limited != s.policies {
		return nil, fmt.Errorf("the rate limit of %s is in effect: %t, want %t", host(1), limited, s.policies)
	}
	pid, err := in.PID("envoy")
	if err != nil {
		return nil, err
	}
	if _, err := await(ctx, client, port, s.host, time.Now(), map[int]int{}); err != nil {
		return nil, err
	}
	if err := s.load(ctx, client, port, requestsPerSample/10); err != nil { // warm up
		return nil, err
	}
	var samples []time.Duration
	for range samplesPerRound {
		before, beforeErr := rig.CPU(pid)
		loadErr := s.load(ctx, client, port, requestsPerSample)
		after, afterErr := rig.CPU(pid)
		if err := errors.Join(beforeErr, loadErr, afterErr); err != nil {
			return nil, err
		}
		samples = append(samples, (after-before)*1000/requestsPerSample)
	}
	return samples, nil
}

// load sends n requests, all of which must succeed.
func (s policySide) load(ctx context.Context, client *http.Client, port, n int) error {
	clients, ctx := errgroup.WithContext(ctx)
	for range policyClients {
		clients.Go(func() error {
			for range n / policyClients {
				if code := get(ctx, client, port, s.host); code != http.StatusOK {
					return fmt.Errorf("%s returned %d", s.host, code)
				}
			}
			return nil
		})
	}
	return clients.Wait()
}
