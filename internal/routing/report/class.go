package report

import (
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"
	"sigs.k8s.io/gateway-api/pkg/consts"

	"aether.io/aether/internal/routing/condition"
)

// GatewayClass is the status of a class of ours. invalid says why its parameters cannot
// be used.
func GatewayClass(generation int64, invalid string, supportedFeatures []gatewayv1.SupportedFeature) *gatewayv1.GatewayClassStatus {
	kind, reason := gatewayv1.GatewayClassConditionStatusAccepted, gatewayv1.GatewayClassReasonAccepted
	accepted := condition.True(kind, reason, "Gateways of this class are served")
	if invalid != "" {
		accepted = condition.False(kind, gatewayv1.GatewayClassReasonInvalidParameters, invalid)
	}
	// The objects were admitted by the definitions of the version that this is built with.
	supported := condition.True(gatewayv1.GatewayClassConditionStatusSupportedVersion, gatewayv1.GatewayClassReasonSupportedVersion, "Gateway API "+consts.BundleVersion)
	return &gatewayv1.GatewayClassStatus{
		Conditions:        condition.Of(generation, accepted, supported),
		SupportedFeatures: supportedFeatures,
	}
}
