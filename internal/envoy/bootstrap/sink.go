package bootstrap

import (
	matchv3 "github.com/cncf/xds/go/xds/type/matcher/v3"
	corev3 "github.com/envoyproxy/go-control-plane/envoy/config/core/v3"
	metricsv3 "github.com/envoyproxy/go-control-plane/envoy/config/metrics/v3"
	inputv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/matching/common_inputs/stats/v3"
	sinkv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/stat_sinks/open_telemetry/v3"
	detectorv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/tracers/opentelemetry/resource_detectors/v3"

	"aether.io/aether/internal/envoy/hcm"
	"aether.io/aether/internal/envoy/wire"
)

// maxPoints is the maximum number of data points in one export request.
const maxPoints = 2000

// statsSinks returns the sink that exports metrics to the collector at each flush. Exports are dropped
// while the collector is unavailable, but /metrics still serves the values.
func statsSinks(service string) ([]*metricsv3.StatsSink, error) {
	static, err := wire.Pack(&detectorv3.StaticConfigResourceDetectorConfig{Attributes: map[string]string{"service.name": service}})
	if err != nil {
		return nil, err
	}
	environment, err := wire.Pack(&detectorv3.EnvironmentResourceDetectorConfig{})
	if err != nil {
		return nil, err
	}
	conversions, err := dropLiveStats()
	if err != nil {
		return nil, err
	}
	config, err := wire.Pack(&sinkv3.SinkConfig{
		ProtocolSpecifier: &sinkv3.SinkConfig_GrpcService{GrpcService: &corev3.GrpcService{
			TargetSpecifier: &corev3.GrpcService_EnvoyGrpc_{EnvoyGrpc: &corev3.GrpcService_EnvoyGrpc{
				ClusterName: wire.MetricsCluster, SkipEnvoyHeaders: true,
			}},
		}},
		ResourceDetectors: []*corev3.TypedExtensionConfig{
			{Name: "envoy.tracers.opentelemetry.resource_detectors.static_config", TypedConfig: static},
			{Name: "envoy.tracers.opentelemetry.resource_detectors.environment", TypedConfig: environment},
		},
		Prefix:                  "envoy",
		MaxDataPointsPerRequest: maxPoints,
		CustomMetricConversions: conversions,
	})
	return []*metricsv3.StatsSink{{
		Name:       "envoy.stat_sinks.open_telemetry",
		ConfigType: &metricsv3.StatsSink_TypedConfig{TypedConfig: config},
	}}, err
}

// dropLiveStats keeps the metrics of "aetherctl top" out of the export, so that running the command adds
// no series to a monitoring system.
func dropLiveStats() (*matchv3.Matcher, error) {
	var p wire.Packer
	drop := &matchv3.Matcher_OnMatch{OnMatch: &matchv3.Matcher_OnMatch_Action{Action: p.MatcherExtension("drop", &sinkv3.SinkConfig_DropAction{})}}
	m := &matchv3.Matcher{MatcherType: &matchv3.Matcher_MatcherTree_{MatcherTree: &matchv3.Matcher_MatcherTree{
		Input: p.MatcherExtension("name", &inputv3.StatFullNameMatchInput{}),
		TreeType: &matchv3.Matcher_MatcherTree_PrefixMatchMap{PrefixMatchMap: &matchv3.Matcher_MatcherTree_MatchMap{
			Map: map[string]*matchv3.Matcher_OnMatch{hcm.LivePrefix + ".": drop},
		}},
	}}}
	return m, p.Err()
}
