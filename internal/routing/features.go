package routing

import (
	"slices"

	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"
	"sigs.k8s.io/gateway-api/pkg/features"
)

// SupportedFeatures returns the Gateway API features that Aether implements, sorted by name.
// GatewayClass status, the documentation and the conformance report all use this list.
func SupportedFeatures() []gatewayv1.SupportedFeature {
	names := []features.FeatureName{
		features.SupportGateway,
		features.SupportGatewayAddressEmpty,
		features.SupportGatewayBackendClientCertificate,
		features.SupportGatewayFrontendClientCertificateValidation,
		features.SupportGatewayFrontendClientCertificateValidationInsecureFallback,
		features.SupportGatewayHTTPListenerIsolation,
		features.SupportGatewayHTTPSListenerDetectMisdirectedRequests,
		features.SupportGatewayPort8080,
		features.SupportGatewayStaticAddresses,
		features.SupportListenerSet,
		features.SupportReferenceGrant,
	}
	for _, k := range RouteKinds() {
		names = append(names, k.Features...)
	}
	for _, k := range PolicyKinds() {
		names = append(names, k.Features...)
	}
	slices.Sort(names)
	list := make([]gatewayv1.SupportedFeature, len(names))
	for i, name := range names {
		list[i].Name = gatewayv1.FeatureName(name)
	}
	return list
}
