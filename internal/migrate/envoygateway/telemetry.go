package envoygateway

import (
	"cmp"

	"google.golang.org/protobuf/proto"
	"k8s.io/utils/ptr"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/key"
)

type telemetry struct {
	AccessLog struct {
		Disable  bool `json:"disable"`
		Settings raw  `json:"settings" differs:"access logs have fixed fields and no conditions, and the chart selects their destination; list further headers in accessLogs of the GatewayParameters"`
	} `json:"accessLog"`
	Tracing *struct {
		SamplingRate     *int32              `json:"samplingRate"`
		SamplingFraction *gatewayv1.Fraction `json:"samplingFraction"`
		Provider         raw                 `json:"provider" differs:"spans go to the OpenTelemetry collector in the chart's otel values"`
		Tags             raw                 `json:"tags" differs:"spans have fixed attributes"`
		CustomTags       raw                 `json:"customTags" differs:"spans have fixed attributes"`
	} `json:"tracing"`
	Metrics raw `json:"metrics" differs:"the chart configures metrics, and their labels differ"`
}

// convertTelemetry turns access logs on, as Envoy Gateway does by default. It never replaces a MeshConfig.
func (c *converter) convertTelemetry(g *gateway, e effective, in telemetry) {
	want := &configv1.ProxyConfig{AccessLogsEnabled: new(!in.AccessLog.Disable)}
	if t := in.Tracing; t != nil {
		fraction := ptr.Deref(t.SamplingFraction, gatewayv1.Fraction{Numerator: ptr.Deref(t.SamplingRate, 100)})
		want.TracingEnabled = new(true)
		want.TraceSampleRate = new(float64(fraction.Numerator) / float64(max(1, ptr.Deref(fraction.Denominator, 100))))
	}
	name := key.Name{Namespace: g.object.Namespace, Name: "default"}
	existing, _ := c.Objects[name.Object(object.MeshConfig)].(*configv1.MeshConfig)
	existing = cmp.Or(existing, c.meshConfigs[name.Namespace])
	switch {
	case existing == nil:
		config := &configv1.MeshConfig{Spec: &configv1.MeshConfigSpec{Proxy: want}}
		g.Add(object.MeshConfig, name, config)
		e.share(config)
		c.meshConfigs[name.Namespace] = config
		g.Differs("", "MeshConfig %s controls access logs for the whole namespace, and their format differs", name)
	case !proto.Equal(existing.Spec.GetProxy(), want):
		g.Differs("", "MeshConfig %s applies to the whole namespace; this Gateway had accessLogsEnabled: %t and traceSampleRate: %g", name, want.GetAccessLogsEnabled(), want.GetTraceSampleRate())
	}
}
