package bootstrap

import (
	metricsv3 "github.com/envoyproxy/go-control-plane/envoy/config/metrics/v3"
	matcherv3 "github.com/envoyproxy/go-control-plane/envoy/type/matcher/v3"

	"aether.io/aether/internal/envoy/hcm"
	"aether.io/aether/internal/envoy/wire"
)

// includedPrefixes returns the prefixes of the metric groups that are enabled in full.
func includedPrefixes() []string {
	return []string{
		"cluster_manager.", "control_plane.", "listener_manager.", "overload.", "runtime.", "server.",
		"cluster." + wire.XDSCluster + ".",
		// Telemetry export health and per-pod metrics.
		"cluster." + wire.CollectorCluster + ".", "cluster." + wire.MetricsCluster + ".", "access_logs.", "tracing.opentelemetry.", hcm.PodStatsPrefix + ".",
		hcm.LivePrefix + ".",
		// Denials by AccessPolicies, and the TCP connections that a change of policy ended.
		hcm.AccessStatsPrefix + ".", "inbound.rbac.denied",
		// The same for EgressPolicies.
		hcm.EgressStatsPrefix + ".", "egress.rbac.denied",
	}
}

// includedSuffixes returns the metrics enabled for each listener, route table and cluster: traffic,
// errors, latency, warming and rejected updates. By default Envoy creates several hundred metrics for
// each, which would take most of its memory with thousands of clusters.
func includedSuffixes() []string {
	return []string{
		// listeners and route tables
		".downstream_cx_active", ".downstream_cx_total", ".downstream_cx_overflow", ".downstream_cx_http3_active",
		".downstream_rq_active", ".downstream_rq_total", ".downstream_rq_time", ".downstream_rq_too_large",
		".downstream_rq_1xx", ".downstream_rq_2xx", ".downstream_rq_3xx", ".downstream_rq_4xx", ".downstream_rq_5xx",
		".no_filter_chain_match", ".ssl.connection_error", ".ssl.handshake", ".lua.errors",
		// requests that passed a failed firewall or processor
		".failure_mode_allowed",
		// UDP listeners and their session limit
		".downstream_sess_active", ".downstream_sess_total", "/udp.upstream_cx_overflow",
		// load shedding
		".downstream_cx_overload_reject", ".downstream_global_cx_overflow", ".downstream_rq_overload_close",
		".reset_high_memory_stream.count",
		// clusters
		".membership_healthy", ".membership_total", ".warming_state",
		".upstream_cx_active", ".upstream_cx_connect_fail", ".upstream_cx_total",
		".upstream_rq_active", ".upstream_rq_total", ".upstream_rq_time", ".upstream_rq_timeout",
		".upstream_rq_pending_overflow", ".upstream_rq_retry",
		".upstream_rq_2xx", ".upstream_rq_3xx", ".upstream_rq_4xx", ".upstream_rq_5xx",
		// xDS subscriptions
		".update_success", ".update_rejected", ".init_fetch_timeout", ".config_reload",
	}
}

// meshSuffixes returns the further metrics of a node's Envoy: failed peer verification, and ejections.
func meshSuffixes() []string {
	return []string{".ssl.fail_verify_san", ".ssl.fail_verify_error", ".ssl.fail_verify_no_cert", ".outlier_detection.ejections_enforced_total"}
}

func statsConfig(mesh bool) *metricsv3.StatsConfig {
	suffixes := includedSuffixes()
	if mesh {
		suffixes = append(suffixes, meshSuffixes()...)
	}
	var keep []*matcherv3.StringMatcher
	for _, p := range includedPrefixes() {
		// Envoy compares case-sensitive prefixes that end in a dot whenever it looks a metric up by name, which it
		// does several times per request. It evaluates all other patterns once per name, and caches the result.
		keep = append(keep, &matcherv3.StringMatcher{MatchPattern: &matcherv3.StringMatcher_Prefix{Prefix: p}, IgnoreCase: true})
	}
	for _, s := range suffixes {
		keep = append(keep, &matcherv3.StringMatcher{MatchPattern: &matcherv3.StringMatcher_Suffix{Suffix: s}})
	}
	return &metricsv3.StatsConfig{
		StatsMatcher: &metricsv3.StatsMatcher{
			StatsMatcher: &metricsv3.StatsMatcher_InclusionList{InclusionList: &matcherv3.ListStringMatcher{Patterns: keep}},
		},
		HistogramBucketSettings: []*metricsv3.HistogramBucketSettings{{
			Match: &matcherv3.StringMatcher{MatchPattern: &matcherv3.StringMatcher_Prefix{Prefix: hcm.LivePrefix + "."}}, Buckets: latencyBuckets(),
		}},
	}
}

// latencyBuckets returns bounds from 10 µs to 80 s, in microseconds. Each is at most a third above the
// previous one, and has two significant digits like the bins in which Envoy records values.
func latencyBuckets() []float64 {
	var bounds []float64
	for scale := 1.0; scale <= 1e6; scale *= 10 {
		for _, digits := range []float64{10, 12, 15, 20, 25, 30, 40, 50, 60, 80} {
			bounds = append(bounds, digits*scale)
		}
	}
	return bounds
}
