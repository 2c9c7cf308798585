package report

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"
	"sigs.k8s.io/gateway-api/pkg/consts"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/condition"
	"aether.io/aether/internal/routing/gatewayapi"
)

// GatewayClass returns the status of a managed class. A non-empty invalid explains why its parameters
// are unusable. A class with unsupported CRDs stays accepted, so that a CRD upgrade never stops traffic.
func GatewayClass(generation int64, invalid string, features []gatewayv1.SupportedFeature, api *gatewayapi.Installed) *gatewayv1.GatewayClassStatus {
	kind, reason := gatewayv1.GatewayClassConditionStatusAccepted, gatewayv1.GatewayClassReasonAccepted
	accepted := condition.True(kind, reason, "Gateways of this class are served")
	if invalid != "" {
		accepted = condition.False(kind, gatewayv1.GatewayClassReasonInvalidParameters, invalid)
	}
	status := &gatewayv1.GatewayClassStatus{Conditions: condition.WithGeneration(generation, accepted, supportedVersion(api))}
	if api.Has(object.GatewayClass, "status.supportedFeatures") {
		status.SupportedFeatures = features
	}
	return status
}

// supportedVersion is true if every Gateway API CRD names a supported release. The specification
// includes the CRDs of kinds that Aether does not read.
func supportedVersion(api *gatewayapi.Installed) metav1.Condition {
	kind, reason := gatewayv1.GatewayClassConditionStatusSupportedVersion, gatewayv1.GatewayClassReasonSupportedVersion
	if api == nil {
		return condition.True(kind, reason, "Gateway API "+consts.BundleVersion)
	}
	var unsupported []string
	for _, name := range slices.Sorted(maps.Keys(api.Releases)) {
		switch release := api.Releases[name]; {
		case release == "":
			unsupported = append(unsupported, name+" has no bundle-version annotation")
		case !gatewayapi.Supported(release):
			unsupported = append(unsupported, fmt.Sprintf("%s is from %.64q", name, release))
		}
	}
	if len(unsupported) > 0 {
		return condition.False(kind, gatewayv1.GatewayClassReasonUnsupportedVersion, fmt.Sprintf(
			"Aether supports Gateway API %s and serves other releases on a best-effort basis: %s", gatewayapi.SupportedRange(), strings.Join(unsupported, "; ")))
	}
	return condition.True(kind, reason, "Gateway API "+strings.Join(slices.Compact(slices.Sorted(maps.Values(api.Releases))), ", "))
}
