package analyze

import (
	"fmt"
	"slices"

	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	trafficv1 "aether.io/aether/api/config/v1/traffic"
	"aether.io/aether/internal/diagnose/analyze/code"
	envoyroute "aether.io/aether/internal/envoy/route"
	"aether.io/aether/internal/model/object"
)

// grpcRetryCodes returns the retry codes of a TrafficPolicy that targets only GRPCRoutes.
func grpcRetryCodes(o object.Object) (codes []uint32) {
	otherKind := func(t gatewayv1.LocalPolicyTargetReferenceWithSectionName) bool { return t.Kind != "GRPCRoute" }
	if p, ok := o.(*trafficv1.TrafficPolicy); ok && p.Spec.Retry != nil && !slices.ContainsFunc(p.Spec.TargetRefs, otherKind) {
		for _, status := range p.Spec.Retry.Codes {
			codes = append(codes, uint32(status))
		}
	}
	return codes
}

// lintRetryCodes reports the retry codes that stand for no gRPC status.
func (a *analysis) lintRetryCodes() {
	for k, o := range a.objects {
		for i, status := range grpcRetryCodes(o) {
			if envoyroute.GRPCStatus(status) == "" {
				a.report(k, code.RetryCodeUnused, fmt.Sprintf("spec.retry.codes[%d]", i),
					"%d stands for no gRPC status that can be retried; use 429, 499, 500, 502, 503 or 504", status)
			}
		}
	}
}
