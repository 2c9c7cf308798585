//go:build cluster

package overload_test

import (
	"testing"

	"aether.io/aether/test/framework/instance"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/wait"
)

func TestOverload(t *testing.T) {
	for name, send := range map[string]load{"idle connections": idleConnections, "HTTP1 uploads": slowUploads(false), "HTTP2 uploads": slowUploads(true)} {
		t.Run(name+" kill an unprotected Envoy", func(t *testing.T) {
			g := start(t, 0)
			pid, err := g.PID("envoy")
			must.NoError(t, err)
			send(t.Context(), g.address, g.tls)
			// At the limit, the kernel can evict Envoy's code repeatedly instead of killing it. Envoy then
			// stops answering probes, and aetherctl kills it.
			wait.Until(t, "Envoy is killed at its memory limit", func() bool {
				return g.OOMKilled(t) || g.Peak() >= memoryLimit*99/100 && !instance.Alive(pid)
			})
		})
		t.Run(name+" are shed", func(t *testing.T) { expectShedding(t, start(t, memoryLimit), send) })
	}
}

func TestBufferedUploadsAreShed(t *testing.T) {
	const policy = `apiVersion: config.aether.io/v1
kind: TrafficPolicy
metadata: {name: shop}
spec: {targetRefs: [{group: gateway.networking.k8s.io, kind: HTTPRoute, name: shop}], requestBuffering: Full}`
	t.Run("HTTP1", func(t *testing.T) { expectShedding(t, start(t, memoryLimit, policy), slowUploads(false)) })
	t.Run("HTTP2", func(t *testing.T) { expectShedding(t, start(t, memoryLimit, policy), slowUploads(true)) })
}

func expectShedding(t *testing.T, g gateway, send load) {
	t.Helper()
	pid, err := g.PID("envoy")
	must.NoError(t, err)
	send(t.Context(), g.address, g.tls)
	wait.Until(t, "the gateway recovers while the clients hold on", g.serves)
	if g.OOMKilled(t) || !instance.Alive(pid) {
		t.Fatalf("Envoy exited; OOM-killed: %t", g.OOMKilled(t))
	}
	wait.Until(t, "metrics show the overload", func() bool { return len(g.shed(t)) > 0 })
	t.Log(g.shed(t))
}
