package main

import (
	"context"
	"fmt"
	"path/filepath"

	"aether.io/aether/test/cluster/build"
	"aether.io/aether/test/framework/instance"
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

// policyCost compares Envoy's CPU time per request on a route without a policy. The other routes of the listener
// have policies, except in the first release, which lacks TrafficPolicy.
func policyCost(ctx context.Context, o options) error {
	programs, err := o.baselinePrograms(ctx)
	if err != nil {
		return err
	}
	backend, err := instance.StartBackend("ok", 0)
	if err != nil {
		return err
	}
	defer backend.Close()
	fmt.Printf("policy: CPU time per request in µs on a route without a policy, %d rounds of %d requests\n", o.rounds, slicesPerRound*requestsPerSlice)
	fmt.Printf("  %-8s %-12s %9.9s %9s %11s  %s\n", "scopes", "hostname", o.baseline, "this tree", "added cost", "added cost in each round")
	for _, scopes := range []string{"Single", "PerHost"} {
		baseline := gatewaySetup{aetherctl: filepath.Join(programs, "aetherctl"), envoy: o.envoy, backend: backend.Port, scopes: scopes}
		baseline.policies = o.baseline != build.FirstRelease().Version
		tree := gatewaySetup{aetherctl: o.aetherctl, envoy: o.envoy, backend: backend.Port, scopes: scopes, policies: true}
		cases := hostCases()[:2] // an older revision may lack fall-through
		for range o.rounds {
			err := baseline.run(ctx, func(g runningGateway) error { return tree.compare(ctx, cases, g.runningProxy) })
			if err != nil {
				return err
			}
		}
		for _, c := range cases {
			fmt.Printf("  %-8s %s\n", scopes, c.row(func(cost float64) string { return fmt.Sprintf("%+.1f%%", 100*(cost-1)) }))
		}
	}
	return nil
}
