package conformance_test

import (
	"embed"
	"slices"
	"testing"

	"sigs.k8s.io/gateway-api/conformance"
	"sigs.k8s.io/gateway-api/conformance/tests"
	"sigs.k8s.io/gateway-api/conformance/utils/kubernetes"
	"sigs.k8s.io/gateway-api/conformance/utils/suite"
	"sigs.k8s.io/gateway-api/pkg/features"
)

//go:embed dedicated.yaml
var dedicatedManifests embed.FS

// TestDedicated runs the tests of GatewayInfrastructure against a class with dedicated proxies. They send no
// requests, so it skips the suite's setup, which would start a proxy for each base Gateway and all backends.
func TestDedicated(t *testing.T) {
	options := conformance.DefaultOptions(t)
	options.GatewayClassName, options.Hook = "dedicated", printResult
	applier := kubernetes.Applier{
		ManifestFS:     append(options.ManifestFS, dedicatedManifests),
		GatewayClass:   options.GatewayClassName,
		ControllerName: kubernetes.GWCMustHaveAcceptedConditionTrue(t, options.Client, options.TimeoutConfig, sharedClass),
	}
	applier.MustApplyWithCleanup(t, options.Client, options.TimeoutConfig, "dedicated.yaml", true)
	options.SupportedFeatures = classFeatures(t, options)
	if !slices.Contains(options.SupportedFeatures, features.SupportGatewayInfrastructure) {
		t.Fatalf("GatewayClass %s lists only %v", options.GatewayClassName, options.SupportedFeatures)
	}
	s, err := suite.NewConformanceTestSuite(options)
	if err != nil {
		t.Fatal(err)
	}
	s.Applier, s.ControllerName = applier, applier.ControllerName
	selected := slices.DeleteFunc(slices.Clone(tests.ConformanceTests), func(test suite.ConformanceTest) bool {
		return !slices.Contains(test.Features, features.SupportGatewayInfrastructure)
	})
	if err := s.Run(t, selected); err != nil {
		t.Fatal(err)
	}
}
