package hcm

import (
	"slices"
	"strings"

	"aether.io/aether/internal/model/mesh"
)

const (
	// IDTokenHeader carries the ID token of a login between the filters of an AuthPolicy.
	IDTokenHeader = "x-aether-id-token" //nolint:gosec // not a credential

	// FailHealthHeader makes an Envoy with active health checks eject the host that sent it in a response. A load
	// balancer in front would eject the proxy for all its Gateways, so every scope of a Gateway removes the header.
	FailHealthHeader = envoyHeaders + "immediate-health-check-fail"

	// spanNameHeader renames the request's span. Envoy removes it by itself only from the requests of a Gateway.
	spanNameHeader = envoyHeaders + "decorator-operation"
)

// ControlsRequest reports whether a request header instructs a proxy, so that a route must not set it. It omits
// [ScopeHeader], which a route cannot even match. name must be in lower case.
func ControlsRequest(name string) bool {
	if saved, is := strings.CutPrefix(name, savedPrefix); is && slices.Contains(append(savedHeaders(), traceParent, traceState), saved) {
		return true
	}
	return strings.HasPrefix(name, envoyHeaders) ||
		slices.Contains([]string{IDTokenHeader, unsampledHeader, relayCluster, relayNetns, relaySecret}, name)
}

// ControlsResponse is like [ControlsRequest] for a response header.
func ControlsResponse(name string) bool {
	return name == FailHealthHeader || name == mesh.RetriableHeader
}
