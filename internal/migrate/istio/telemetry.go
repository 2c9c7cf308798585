package istio

import (
	"cmp"
	"encoding/json"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/migrate"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/key"
)

type telemetrySpec struct {
	attachment
	Tracing []struct {
		Percentage *float64        `json:"randomSamplingPercentage"`
		Disabled   bool            `json:"disableSpanReporting"`
		Providers  json.RawMessage `json:"providers" differs:"spans go to the collector in the Helm value otel.endpoint"`
		Match      json.RawMessage `json:"match" differs:"the setting applies to both directions"`
		Tags       json.RawMessage `json:"customTags" unsupported:"spans have fixed attributes; add others in the collector"`
	} `json:"tracing"`
	AccessLogging []struct {
		Disabled  bool            `json:"disabled"`
		Providers json.RawMessage `json:"providers" differs:"access logs have a fixed format, and the Helm values decide where they go"`
		Match     json.RawMessage `json:"match" differs:"the setting applies to both directions"`
		Filter    json.RawMessage `json:"filter" differs:"all calls are logged; accessLogSuccessSampleRate can leave out the successful ones"`
	} `json:"accessLogging"`
	Metrics json.RawMessage `json:"metrics" differs:"Aether's metrics have their own names and labels"`
}

// convertTelemetry sets the MeshConfig of each namespace. That of the release namespace replaces the root namespace.
func (c *converter) convertTelemetry() {
	if c.settings.AccessLogFile != "" {
		c.Note(migrate.Warning, "Istio writes access logs; to keep them, set proxy.accessLogsEnabled in the MeshConfig %s/default", c.Config.Analysis.ReleaseNamespace)
	}
	configs := map[string]*configv1.MeshConfig{}
	for _, s := range c.Subjects("Telemetry") {
		var spec telemetrySpec
		s.Decode(&spec)
		if len(spec.Tracing)+len(spec.AccessLogging) == 0 {
			continue
		}
		namespace := s.Key.Namespace
		if len(spec.Selector.MatchLabels)+len(spec.refs()) > 0 {
			s.Differs("", "a MeshConfig applies to the whole namespace, so it gets the most verbose settings of its workloads")
		} else if namespace == c.Istio.RootNamespace {
			namespace = c.Config.Analysis.ReleaseNamespace
		}
		if configs[namespace] == nil {
			configs[namespace] = c.meshConfig(s, namespace)
		}
		s.Share(configs[namespace])
		spec.raise(configs[namespace].Spec.GetProxy())
	}
}

func (c *converter) meshConfig(s *migrate.Subject, namespace string) *configv1.MeshConfig {
	name := key.Name{Namespace: namespace, Name: "default"}
	o, exists := c.Objects[name.Object(object.MeshConfig)].(*configv1.MeshConfig)
	if exists {
		o = migrate.Edit(c.Conversion, object.MeshConfig, o)
	} else {
		o = &configv1.MeshConfig{}
		s.Add(object.MeshConfig, name, o)
	}
	o.Spec = &configv1.MeshConfigSpec{Proxy: cmp.Or(o.Spec.GetProxy(), &configv1.ProxyConfig{})}
	return o
}

// raise never turns off a signal that another object has turned on.
func (spec telemetrySpec) raise(p *configv1.ProxyConfig) {
	for _, t := range spec.Tracing {
		p.TracingEnabled = new(p.GetTracingEnabled() || !t.Disabled)
		if t.Percentage != nil {
			p.TraceSampleRate = new(max(p.GetTraceSampleRate(), *t.Percentage/100))
		}
	}
	for _, l := range spec.AccessLogging {
		p.AccessLogsEnabled = new(p.GetAccessLogsEnabled() || !l.Disabled)
	}
}
