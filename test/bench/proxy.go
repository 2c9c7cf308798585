package main

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"time"

	"aether.io/aether/test/framework/freeport"
	"aether.io/aether/test/framework/instance"
)

// minimalEnvoy is a hand-written configuration for the measured routes. Every setting that it omits has
// Envoy's default. The arguments are the ports of the listener and of the backend.
const minimalEnvoy = `static_resources:
  listeners:
  - address: {socket_address: {address: 127.0.0.1, port_value: %d}}
    filter_chains:
    - filters:
      - name: envoy.filters.network.http_connection_manager
        typed_config:
          "@type": type.googleapis.com/envoy.extensions.filters.network.http_connection_manager.v3.HttpConnectionManager
          stat_prefix: web
          route_config:
            virtual_hosts:
            - name: r0
              domains: [r0.example.com, "*.wild.example.com"]
              routes:
              - {match: {prefix: /}, route: {cluster: s0}}
            - name: partial
              domains: [b.wild.example.com]
              routes:
              - {match: {path_separated_prefix: /other}, route: {cluster: s0}}
              - {match: {prefix: /}, route: {cluster: s0}}
          http_filters:
          - name: envoy.filters.http.router
            typed_config: {"@type": type.googleapis.com/envoy.extensions.filters.http.router.v3.Router}
  clusters:
  - name: s0
    load_assignment:
      cluster_name: s0
      endpoints:
      - lb_endpoints:
        - endpoint: {address: {socket_address: {address: 127.0.0.1, port_value: %d}}}
`

// proxyCost compares Envoy's CPU time per request under Aether with that under minimalEnvoy.
func proxyCost(ctx context.Context, o options) error {
	backend, err := instance.StartBackend("ok", 0)
	if err != nil {
		return err
	}
	defer backend.Close()
	fmt.Printf("proxy: requests per second of Envoy's CPU time, %d rounds of %d requests\n", o.rounds, slicesPerRound*requestsPerSlice)
	fmt.Printf("  %-8s %-12s %9s %9s %11s  %s\n", "scopes", "hostname", "minimal", "Aether", "ratio", "ratio in each round")
	for _, scopes := range []string{"Single", "PerHost"} {
		aether := gatewaySetup{aetherctl: o.aetherctl, envoy: o.envoy, backend: backend.Port, scopes: scopes}
		cases := hostCases()
		for range o.rounds {
			err := runMinimal(ctx, o.envoy, backend.Port, func(e runningEnvoy) error { return aether.compare(ctx, e, cases) })
			if err != nil {
				return err
			}
		}
		for _, c := range cases {
			fmt.Printf("  %-8s %s\n", scopes, c.row(func(cost float64) string { return fmt.Sprintf("%.2f", 1/cost) }))
		}
	}
	return nil
}

// runMinimal calls use with an Envoy that runs minimalEnvoy, and has as many workers as that of a standalone instance.
func runMinimal(ctx context.Context, envoy string, backend int, use func(runningEnvoy) error) error {
	work, err := os.MkdirTemp("", "aether-bench-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(work)
	port, err := freeport.Range(1)
	if err != nil {
		return err
	}
	log := filepath.Join(work, "envoy.log")
	cmd := exec.Command(envoy, "--config-yaml", fmt.Sprintf(minimalEnvoy, port, backend), "--log-path", log, "--concurrency", "2", "--disable-hot-restart")
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	if err := cmd.Start(); err != nil {
		return err
	}
	defer func() { _ = cmd.Process.Kill(); _ = cmd.Wait() }()
	e := runningEnvoy{port: port, pid: cmd.Process.Pid, logs: func() string { text, _ := os.ReadFile(log); return string(text) }}
	client := &http.Client{Timeout: 5 * time.Second, Transport: &http.Transport{DisableKeepAlives: true}}
	if _, err := await(ctx, client, port, host(0), time.Now(), map[int]int{}); err != nil {
		return fmt.Errorf("%w\n%s", err, e.logs())
	}
	return use(e)
}
