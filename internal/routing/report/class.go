package report

import (
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"
	"sigs.k8s.io/gateway-api/pkg/consts"

	"aether.io/aether/internal/routing/condition"
)

// GatewayClass returns the status of a managed class. A non-empty invalid explains why its parameters
// are unusable.
func GatewayClass(generation int64, invalid string, supportedFeatures []gatewayv1.SupportedFeature) *gatewayv1.GatewayClassStatus {
	kind, reason := gatewayv1.GatewayClassConditionStatusAccepted, gatewayv1.GatewayClassReasonAccepted
	accepted := condition.True(kind, reason, "Gateways of this class are served")
	if invalid != "" {
		accepted = condition.False(kind, gatewayv1.GatewayClassReasonInvalidParameters, invalid)
	}
	// Objects are validated against the CRD version built into this binary.
	supported := condition.True(gatewayv1.GatewayClassConditionStatusSupportedVersion, gatewayv1.GatewayClassReasonSupportedVersion, "Gateway API "+consts.BundleVersion)
	return &gatewayv1.GatewayClassStatus{
		Conditions:        condition.WithGeneration(generation, accepted, supported),
		SupportedFeatures: supportedFeatures,
	}
}
