//go:build component

package gatewaymesh_test

import (
	"fmt"
	"testing"

	"aether.io/aether/test/framework/wait"
)

func TestTrafficPolicyKeepsMutualTLS(t *testing.T) {
	r := start(t)
	a, b := r.startPod("a", "a"), r.startPod("b", "b")
	policy := func(settings string) string {
		return `{kind: TrafficPolicy, metadata: {namespace: shop, name: p},
  spec: {targetRefs: [{group: gateway.networking.k8s.io, kind: HTTPRoute, name: pair}], ` + settings + `}}`
	}
	// The check reaches only the mesh's port, where b fails it. Without retries, no request may go there.
	b.retriable.Store(true)
	r.apply(a.manifest("True"), b.manifest("True"), service("pair", "http", a, b),
		policy("healthCheck: {http: {path: /}}, loadBalancer: {type: RoundRobin}, retry: {attempts: 0}"))
	r.reach("pair", a.meshed("http/1.1"))
	for range 10 {
		r.expect("pair", "/", a.meshed("http/1.1"))
	}
	if b.requests.Load() == 0 {
		t.Error("no health check arrived over mutual TLS")
	}

	// The policy's retries include the requests that the application never received.
	r.apply(policy("loadBalancer: {type: RoundRobin}, retry: {attempts: 1}"))
	before := b.requests.Load()
	wait.Contains(r.t, "true", func() string {
		r.post("pair", "/")
		return fmt.Sprint(b.requests.Load() > before+3)
	})
	for range 10 {
		r.expect("pair", "/", a.meshed("http/1.1"))
	}

	// The 503 for a POST that the application dropped is not one of the policy's codes.
	b.retriable.Store(false)
	copies := func(path string) string {
		before := a.requests.Load() + b.requests.Load()
		r.post("pair", path)
		return fmt.Sprint(a.requests.Load() + b.requests.Load() - before)
	}
	r.apply(policy("retry: {attempts: 2, codes: [503]}"))
	wait.Contains(r.t, "3", func() string { return copies("/fail") })
	if got := copies("/dropped"); got != "1" {
		t.Errorf("a dropped POST arrived %s times, want 1", got)
	}
	r.apply(policy("retry: {attempts: 2}, retryNonIdempotent: true"))
	wait.Contains(r.t, "3", func() string { return copies("/dropped") })
}
