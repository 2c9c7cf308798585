package telemetry

import (
	"go.opentelemetry.io/otel/attribute"
	sdkresource "go.opentelemetry.io/otel/sdk/resource"
	semconv "go.opentelemetry.io/otel/semconv/v1.43.0"
)

// resource describes this process using OpenTelemetry's semantic conventions. The SDK merges in
// OTEL_RESOURCE_ATTRIBUTES, which in a pod holds the pod's name and namespace. Attributes set here
// take precedence.
func (t *Telemetry) resource() *sdkresource.Resource {
	attributes := []attribute.KeyValue{
		semconv.ServiceName(t.c.Service),
		semconv.ServiceInstanceID(t.instance()),
	}
	if t.c.Namespace != "" {
		attributes = append(attributes, semconv.ServiceNamespace(t.c.Namespace))
	}
	if t.c.Version != "" {
		attributes = append(attributes, semconv.ServiceVersion(t.c.Version))
	}
	return sdkresource.NewWithAttributes(semconv.SchemaURL, attributes...)
}

// instance returns service.instance.id: namespace.pod.service in a pod, following the semantic
// conventions, and a random ID elsewhere.
func (t *Telemetry) instance() string {
	set := sdkresource.Environment().Set()
	namespace, _ := set.Value(semconv.K8SNamespaceNameKey)
	pod, _ := set.Value(semconv.K8SPodNameKey)
	if namespace.AsString() != "" && pod.AsString() != "" {
		return namespace.AsString() + "." + pod.AsString() + "." + t.c.Service
	}
	return t.random
}
