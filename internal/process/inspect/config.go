package inspect

import (
	"encoding/json"

	"aether.io/aether/internal/model/meshconfig"
)

// Config is the controller's current mesh configuration. It is enough to compute the effective
// configuration of any namespace.
type Config struct {
	ReleaseNamespace string       `json:"releaseNamespace"` // other namespaces inherit this namespace's MeshConfig
	System           System       `json:"system"`
	MeshConfigs      []MeshConfig `json:"meshConfigs"` // sorted by namespace
}

// System holds the installation-wide settings that a MeshConfig may override. Field names follow the
// chart's values.
type System struct {
	OTelEnabled     bool    `json:"otelEnabled"`
	OTelEndpoint    string  `json:"otelEndpoint"`
	OTelLogs        bool    `json:"otelLogs"`
	TraceSampleRate float64 `json:"traceSampleRate"`
	TraceExport     bool    `json:"traceExport"`
}

// MeshConfig is the version of a MeshConfig that is in effect. If the current version was rejected,
// this is the last known good one.
type MeshConfig struct {
	Namespace  string          `json:"namespace"`
	Generation int64           `json:"generation"`
	Spec       json.RawMessage `json:"spec"` // input for meshconfig.Parse
}

// SystemOf converts s to its JSON form.
func SystemOf(s meshconfig.System) System {
	return System{OTelEnabled: s.OTelEnabled, OTelEndpoint: s.OTelEndpoint, OTelLogs: s.OTelLogs, TraceSampleRate: s.TraceSampleRate, TraceExport: s.TraceExport}
}

// Model converts s back from its JSON form.
func (s System) Model() meshconfig.System {
	return meshconfig.System{OTelEnabled: s.OTelEnabled, OTelEndpoint: s.OTelEndpoint, OTelLogs: s.OTelLogs, TraceSampleRate: s.TraceSampleRate, TraceExport: s.TraceExport}
}
