//go:build component && long

package compat_test

import (
	"fmt"
	"net"
	"net/http"
	"testing"

	"aether.io/aether/test/cluster/build"
	"aether.io/aether/test/compat/fixture"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/wait"
)

func routeWithFirewall(name, mode string) string {
	return fixture.Route(name, fixture.ValidMatch) + fmt.Sprintf(`---
apiVersion: config.aether.io/v1
kind: InspectionPolicy
metadata: {name: %[1]s}
spec: {targetRefs: [{group: gateway.networking.k8s.io, kind: HTTPRoute, name: %[1]s}], firewall: {mode: %[2]s}}
---
`, name, mode)
}

// The proxy of 0.3.0 has no firewall, but has another processor on the same socket.
func TestLongReleasedProxyFailsClosedOnTheFirewall(t *testing.T) {
	s, in, bin := startRelease(t, build.FirstIngressRelease())
	replaceController(t, in, bin)
	s.addRoute(t, in, "after-upgrade")

	get := func(name string) int {
		conn := must.Get(net.Dial("tcp", s.httpAddress()))(t)
		defer conn.Close()
		return status(t, conn, name+".example.com")
	}
	must.Get(in.Write("firewall.yaml", routeWithFirewall("audited", "Audit")+routeWithFirewall("enforced", "Enforce")))(t)
	wait.Equal(t, "the audited route", http.StatusOK, func() int { return get("audited") }, patiently)
	wait.Until(t, "the enforced route exists", func() bool { return get("enforced") != http.StatusNotFound }, patiently)
	got := get("enforced")
	if got != http.StatusServiceUnavailable {
		t.Errorf("the enforced route responds with %d, want 503", got)
	}
}
