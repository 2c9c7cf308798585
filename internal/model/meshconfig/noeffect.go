package meshconfig

import (
	configv1 "aether.io/aether/api/config/v1"
)

// IneffectiveField describes a spec field that is set but has no effect in its namespace, given the other current
// settings.
type IneffectiveField struct {
	Path     string // dotted path below spec, such as proxy.traceSampleRate
	Reason   string // lower-case explanation that does not repeat the path
	BySystem bool   // the cause is a setting of the installation
}

func (i IneffectiveField) String() string { return "spec." + i.Path + " has no effect: " + i.Reason }

// NoEffect returns the fields set in spec that have no effect, sorted by path. e must be the
// namespace's effective settings, including spec. A field with no effect in the release namespace may
// still affect namespaces that inherit it.
//
// A field that repeats its inherited value is not reported, because it pins that value. If tracing is
// enabled with a sample rate of 0, tracingEnabled is reported and the rate is not.
func NoEffect(sys System, spec *configv1.MeshConfigSpec, e Effective) []IneffectiveField {
	p := spec.GetProxy()
	if p == nil {
		return nil
	}
	var out []IneffectiveField
	if p.AccessLogSuccessSampleRate != nil && !e.AccessLogs.Value {
		out = append(out, causedBy("proxy.accessLogSuccessSampleRate", "access logs are disabled", e.AccessLogs.From))
	}
	const noCollector = "there is no collector to send traces to (otel.endpoint)"
	if p.TraceSampleRate != nil {
		switch {
		case !e.Tracing.Value:
			out = append(out, causedBy("proxy.traceSampleRate", "tracing is disabled", e.Tracing.From))
		case sys.OTelEndpoint == "":
			out = append(out, IneffectiveField{"proxy.traceSampleRate", noCollector, true})
		}
	}
	switch {
	case !p.GetTracingEnabled():
	case sys.OTelEndpoint == "":
		out = append(out, IneffectiveField{"proxy.tracingEnabled", noCollector, true})
	case e.TraceSampleRate.Value == 0:
		out = append(out, causedBy("proxy.tracingEnabled", "the trace sample rate is set to 0", e.TraceSampleRate.From))
	}
	return out
}

// causedBy returns a field that has no effect because of a value from the given source.
func causedBy(path, cause, from string) IneffectiveField {
	return IneffectiveField{Path: path, Reason: cause + " by " + describeSource(from), BySystem: from == FromSystem}
}

// describeSource describes the source of a value, for use in a message.
func describeSource(from string) string {
	switch from {
	case FromSystem:
		return "system config"
	case FromDefault:
		return "default"
	}
	return "MeshConfig " + from
}
