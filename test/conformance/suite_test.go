// Package conformance_test configures the Gateway API conformance suite for Aether. It is a separate
// module to keep the suite's dependencies out of the product. tools/conform builds and runs it.
package conformance_test

import (
	"flag"
	"fmt"
	"slices"
	"testing"

	"sigs.k8s.io/controller-runtime/pkg/client" //nolint:depguard // the suite takes this client type
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"
	"sigs.k8s.io/gateway-api/conformance"
	confv1 "sigs.k8s.io/gateway-api/conformance/apis/v1"
	"sigs.k8s.io/gateway-api/conformance/utils/kubernetes"
	"sigs.k8s.io/gateway-api/conformance/utils/suite"
	"sigs.k8s.io/gateway-api/pkg/features"
)

// sharedClass is the GatewayClass that the chart creates.
const sharedClass = "coxswain"

// The suite can infer mesh features only from the experimental kind XMesh, which Aether does not serve.
var meshFeatures = flag.String("mesh-features", "", "mesh features to test, separated by commas")

// TestConformance tests every feature in the GatewayClass's status.supportedFeatures and in
// -mesh-features, with the suite's default timeouts. Settings that vary between runs come from flags.
func TestConformance(t *testing.T) {
	options := conformance.DefaultOptions(t)
	options.GatewayClassName = sharedClass
	options.ConformanceProfiles = []suite.ConformanceProfileName{
		suite.GatewayHTTPConformanceProfileName, suite.GatewayGRPCConformanceProfileName,
		suite.GatewayTLSConformanceProfileName, suite.GatewayTCPConformanceProfileName, suite.GatewayUDPConformanceProfileName,
		suite.MeshHTTPConformanceProfileName, suite.MeshGRPCConformanceProfileName,
	}
	options.SupportedFeatures = slices.Concat(classFeatures(t, options), suite.ParseSupportedFeaturesSlice(*meshFeatures))
	options.Client = meshClient{options.Client}
	options.Implementation = confv1.Implementation{
		Organization: "aether",
		Project:      "aether",
		URL:          "https://aether.invalid",
		Version:      options.Implementation.Version,
		Contact:      []string{"https://aether.invalid"},
	}
	options.Hook = func(t *testing.T, test suite.ConformanceTest, s *suite.ConformanceTestSuite) {
		if slices.Contains(test.Features, features.SupportMesh) && !t.Skipped() {
			checkEnrollment(t, s.Client)
		}
		printResult(t, test, s)
	}
	conformance.RunConformanceWithOptions(t, options)
}

// printResult prints a result immediately. The testing package prints subtest results only at the end.
func printResult(t *testing.T, test suite.ConformanceTest, _ *suite.ConformanceTestSuite) {
	t.Helper()
	ended := "PASS"
	switch {
	case t.Failed():
		ended = "FAIL"
	case t.Skipped():
		ended = "SKIP"
	}
	fmt.Printf("\nconformance: %s %s\n", ended, test.ShortName)
}

// classFeatures returns the features in the status of the GatewayClass, once it is accepted.
func classFeatures(t *testing.T, options suite.ConformanceOptions) (names []features.FeatureName) {
	t.Helper()
	kubernetes.GWCMustHaveAcceptedConditionTrue(t, options.Client, options.TimeoutConfig, options.GatewayClassName)
	var class gatewayv1.GatewayClass
	if err := options.Client.Get(t.Context(), client.ObjectKey{Name: options.GatewayClassName}, &class); err != nil {
		t.Fatal(err)
	}
	for _, f := range class.Status.SupportedFeatures {
		names = append(names, features.FeatureName(f.Name))
	}
	return names
}
