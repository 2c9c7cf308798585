// Package conformance_test configures the Gateway API conformance suite for Aether. It is a separate
// module to keep the suite's dependencies out of the product. tools/conform builds and runs it.
package conformance_test

import (
	"fmt"
	"testing"

	"sigs.k8s.io/gateway-api/conformance"
	confv1 "sigs.k8s.io/gateway-api/conformance/apis/v1"
	"sigs.k8s.io/gateway-api/conformance/utils/suite"
)

// TestConformance tests every feature in the GatewayClass's status.supportedFeatures, with the suite's
// default timeouts. Settings that vary between runs come from the suite's flags.
func TestConformance(t *testing.T) {
	options := conformance.DefaultOptions(t)
	options.GatewayClassName = "coxswain"
	options.ConformanceProfiles = []suite.ConformanceProfileName{suite.GatewayHTTPConformanceProfileName, suite.GatewayGRPCConformanceProfileName}
	options.Implementation = confv1.Implementation{
		Organization: "aether",
		Project:      "aether",
		URL:          "https://aether.io/aether",
		Version:      options.Implementation.Version,
		Contact:      []string{"https://aether.io/aether"},
	}
	// Print each result immediately. The testing package prints subtest results only at the end.
	options.Hook = func(t *testing.T, test suite.ConformanceTest, _ *suite.ConformanceTestSuite) {
		ended := "PASS"
		switch {
		case t.Failed():
			ended = "FAIL"
		case t.Skipped():
			ended = "SKIP"
		}
		fmt.Printf("\nconformance: %s %s\n", ended, test.ShortName)
	}
	conformance.RunConformanceWithOptions(t, options)
}
