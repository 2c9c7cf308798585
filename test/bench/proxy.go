package main

import (
	"context"
	"fmt"

	"aether.io/aether/test/framework/instance"
)

// proxyCost compares the CPU time per request of a bare nginx, a minimal Envoy and Aether's Envoy.
func proxyCost(ctx context.Context, o options) error {
	backend, err := instance.StartBackend("ok", 0)
	if err != nil {
		return err
	}
	defer backend.Close()
	fmt.Printf("proxy: CPU time per request in µs, %d rounds of %d requests; the ratio is minimal Envoy's time divided by Aether's\n",
		o.rounds, slicesPerRound*requestsPerSlice)
	fmt.Printf("  %-8s %-12s %9s %9s %9s %11s  %s\n", "scopes", "hostname", "nginx", "minimal", "Aether", "ratio", "ratio in each round")
	allScopes, hosts := []string{"Single", "PerHost"}, len(hostCases())
	if o.exact {
		allScopes, hosts = allScopes[:1], 1
	}
	for _, scopes := range allScopes {
		aether := gatewaySetup{aetherctl: o.aetherctl, envoy: o.envoy, backend: backend.Port, scopes: scopes}
		cases := hostCases()[:hosts]
		for range o.rounds {
			err := nginxBaseline(o.nginx).run(ctx, backend.Port, func(nginx runningProxy) error {
				return envoyBaseline(o.envoy).run(ctx, backend.Port, func(minimal runningProxy) error {
					return aether.compare(ctx, cases, nginx, minimal)
				})
			})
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
