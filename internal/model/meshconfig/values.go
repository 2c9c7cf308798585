package meshconfig

// Named is a field path with its effective value and source, for display.
type Named struct {
	Path  string `json:"field"` // dotted path below spec, such as proxy.traceSampleRate
	Value any    `json:"value"` // bool, uint32 or float64
	From  string `json:"from"`  // see Value.From
}

// Values returns all fields in the order used by a MeshConfig's status.
func (e Effective) Values() []Named {
	return []Named{
		{"proxy.accessLogsEnabled", e.AccessLogs.Value, e.AccessLogs.From},
		{"proxy.accessLogSuccessSampleRate", e.AccessLogSuccessSampleRate.Value, e.AccessLogSuccessSampleRate.From},
		{"proxy.tracingEnabled", e.Tracing.Value, e.Tracing.From},
		{"proxy.traceSampleRate", e.TraceSampleRate.Value, e.TraceSampleRate.From},
		{"proxy.emitStatsPod", e.EmitStatsPod.Value, e.EmitStatsPod.From},
	}
}

// SystemValue returns the names of the Helm values that a field inherits from. It returns "" for a
// field that has only a built-in default.
func SystemValue(path string) string {
	switch path {
	case "proxy.accessLogsEnabled":
		return "otel.enabled and otel.logs"
	case "proxy.tracingEnabled":
		return "otel.enabled and otel.traceExport"
	case "proxy.traceSampleRate":
		return "otel.traceSampleRate"
	}
	return ""
}
