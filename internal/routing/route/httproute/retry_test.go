package httproute_test

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"
	"sigs.k8s.io/yaml"

	"aether.io/aether/internal/envoy/route"
)

func TestRetryAndTimeouts(t *testing.T) {
	for name, c := range map[string]struct {
		rule     string
		want     route.Retry
		timeout  time.Duration
		warnings int
	}{
		"defaults": {rule: "retry: {}", want: route.Retry{Attempts: 2}},
		"the request timeout covers all attempts": {
			rule: "{retry: {codes: [503, 500], attempts: 3}, timeouts: {request: 2s, backendRequest: 1s}}",
			want: route.Retry{Attempts: 3, Codes: []uint32{500, 503}, PerTry: time.Second}, timeout: 2 * time.Second,
		},
		"without it, the attempts and waits limit the response": {
			rule: "{retry: {attempts: 1, backoff: 1s}, timeouts: {backendRequest: 3s}}",
			want: route.Retry{Attempts: 1, Backoff: time.Second, PerTry: 3 * time.Second}, timeout: 10 * time.Second,
		},
		"the sum does not overflow": {
			rule: "{retry: {attempts: 20, backoff: 99999h}, timeouts: {backendRequest: 99999h}}",
			want: route.Retry{Attempts: 20, Backoff: 99999 * time.Hour, PerTry: 99999 * time.Hour}, timeout: 400_000 * time.Hour,
		},
		"too many attempts are lowered": {rule: "retry: {attempts: 5000000000}", want: route.Retry{Attempts: 20}, warnings: 1},
		"older CRDs allow no retries":   {rule: "retry: {attempts: -1}"},
	} {
		t.Run(name, func(t *testing.T) {
			var rule gatewayv1.HTTPRouteRule
			if err := yaml.UnmarshalStrict([]byte(c.rule), &rule); err != nil {
				t.Fatal(err)
			}
			set := compile(rule)
			got := set.Matches[0]
			if diff := cmp.Diff(&c.want, got.Retry); diff != "" || got.Timeout != c.timeout || len(set.Warnings) != c.warnings {
				t.Errorf("timeout %s, warnings %v, problem %q, retry (-want +got):\n%s", got.Timeout, set.Warnings, set.Problem().Message, diff)
			}
		})
	}
}
