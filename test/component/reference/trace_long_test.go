//go:build component && long

package reference_test

import (
	"flag"
	"testing"

	"aether.io/aether/test/component/reference"
)

var traceSets = flag.Int("trace-sets", 200, "number of route sets in which aetherctl trace is compared with Envoy")

func TestLongTraceAgreesWithEnvoy(t *testing.T) {
	var outcomes []string
	if *traceSets >= 200 { // fewer sets may miss the rare outcomes
		outcomes = []string{
			"HTTPRoute", "GRPCRoute", "TLS", "TCP", "session", "rewrite", "redirect", "gRPC status",
			pool, "200", "401", "403", "404", "421", "500", "503", reference.Closed,
		}
	}
	checkTraces(t, *traceSets, outcomes)
}
