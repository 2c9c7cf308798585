package hcm

// Prefixes of runtime keys. A table name, or a namespace of the mesh, is appended unescaped, because Envoy
// allows dots and slashes in keys. A feature is disabled if its keys are missing.
const (
	AccessLogEnabled = "aether.access_log.enabled."         // percent, 0 or 100
	AccessLogSuccess = "aether.access_log.success_percent." // percent, 0 to 100
	TraceSample      = "aether.trace.sample."               // fraction of requests to trace
	TraceEnabled     = "aether.trace.enabled."              // percent, 0 or 100; mesh only
	PodStats         = "aether.pod_stats."                  // percent, 0 or 100
)

// LiveStats is the runtime key that enables the metrics of "aetherctl top" in all listeners: percent, 0 or
// 100. The process next to Envoy sets it in the admin layer.
const LiveStats = "aether.top.enabled"

// TapMinStatus is the runtime key with the lowest status of the requests in TapLog. 0 includes the requests without a
// response. The process next to Envoy sets it in the admin layer.
const TapMinStatus = "aether.tap.min_status"
