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

	"aether.io/aether/test/framework/freeport"
	"aether.io/aether/test/framework/instance"
)

const (
	gatewayRoutes = 20 // with one exact hostname each; route 0 also has a wildcard

	wildcardHost    = "a.wild.example.com"
	fallThroughHost = "b.wild.example.com" // has a rule of its own, which the measured requests do not match
)

// gatewaySetup is one revision in one configuration, for the benchmarks that measure the cost of a request.
type gatewaySetup struct {
	aetherctl, envoy string
	backend          int
	scopes           string
	policies         bool // all numbered routes but route 0 have a policy
	https            []httpsListener
	extra            string // further manifests, each after a separator
}

// runningGateway is a running gatewaySetup.
type runningGateway struct {
	*instance.Instance
	runningProxy
}

// run calls use with a standalone instance whose policies are in effect.
func (s gatewaySetup) run(ctx context.Context, use func(runningGateway) error) (err error) {
	work, err := os.MkdirTemp("", "aether-bench-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(work)
	dir := filepath.Join(work, "manifests")
	if err := s.writeManifests(dir); err != nil {
		return err
	}
	ports := []int{listenerPort}
	for _, l := range s.https {
		ports = append(ports, l.port)
	}
	offset, err := freeport.Offset(ports...)
	if err != nil {
		return err
	}
	in, err := instance.Start(ctx, instance.Config{Aetherctl: s.aetherctl, Envoy: s.envoy, Dir: dir, StateDir: filepath.Join(work, "state"), Offset: offset})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, in.Stop()) }()
	g := runningGateway{in, runningProxy{port: listenerPort + offset, logs: in.Dump}}
	if g.pid, err = in.PID("envoy"); err == nil {
		err = g.checkLimit(ctx, s.policies)
	}
	if err != nil {
		return fmt.Errorf("%w\n%s", err, in.Dump())
	}
	return use(g)
}

func (s gatewaySetup) writeManifests(dir string) error {
	if err := manifests(dir, s.backend, gatewayRoutes); err != nil {
		return err
	}
	var text strings.Builder
	text.WriteString(strings.Replace(gateway, "PerHost", s.scopes, 1))
	for _, l := range s.https {
		text.WriteString(l.listener)
	}
	for _, l := range s.https {
		text.WriteString(l.secret)
	}
	for i := 1; s.policies && i < gatewayRoutes; i++ {
		fmt.Fprintf(&text, policy, i)
	}
	text.WriteString(s.extra)
	measured := strings.Replace(route(0), host(0), host(0)+`, "*.wild.example.com"`, 1)
	partial := strings.NewReplacer(host(gatewayRoutes), fallThroughHost, "value: /", "value: /other").Replace(route(gatewayRoutes))
	return errors.Join(
		os.WriteFile(filepath.Join(dir, "gateway.yaml"), []byte(text.String()), 0o600),
		os.WriteFile(filepath.Join(dir, "route-0.yaml"), []byte(measured+"---\n"+partial), 0o600))
}

// checkLimit returns an error unless route 1 has a rate limit exactly if want is true.
func (g runningGateway) checkLimit(ctx context.Context, want bool) error {
	client := &http.Client{Timeout: 5 * time.Second, Transport: &http.Transport{DisableKeepAlives: true}}
	if _, err := await(ctx, client, g.port, host(1), time.Now(), map[int]int{}); err != nil {
		return err
	}
	if limited := get(ctx, client, g.port, host(1)) == http.StatusTooManyRequests; limited != want {
		return fmt.Errorf("the rate limit of %s is in effect: %t, want %t", host(1), limited, want)
	}
	return nil
}

// hostCases returns an empty comparison for each way in which a request finds its route.
func hostCases() []*comparison {
	return []*comparison{{name: "exact", host: host(0)}, {name: "wildcard", host: wildcardHost}, {name: "fall-through", host: fallThroughHost}}
}

// compare starts an instance, and adds one round against the baselines to each case.
func (s gatewaySetup) compare(ctx context.Context, cases []*comparison, baselines ...runningProxy) error {
	return s.run(ctx, func(g runningGateway) error {
		for _, c := range cases {
			if err := c.addRound(ctx, append(baselines, g.runningProxy)...); err != nil {
				return err
			}
		}
		return nil
	})
}
