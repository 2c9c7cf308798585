package analyze_test

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"aether.io/aether/internal/diagnose/analyze/code"
)

func TestRetryCodesWithoutAGRPCStatus(t *testing.T) {
	for kind, want := range map[string][]string{"GRPCRoute": {"spec.retry.codes[1]"}, "HTTPRoute": nil} {
		var got []string
		for _, f := range run(t, config(code.Complete), gatewayOfOne+routesWithSameName+`---
apiVersion: config.aether.io/v1
kind: TrafficPolicy
metadata: {name: shop}
spec:
  targetRefs: [{group: gateway.networking.k8s.io, kind: `+kind+`, name: shop}]
  retry: {codes: [503, 409]}
`) {
			if f.Code == code.RetryCodeUnused {
				got = append(got, f.Path)
			}
		}
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("%s (-want +got):\n%s", kind, diff)
		}
	}
}
