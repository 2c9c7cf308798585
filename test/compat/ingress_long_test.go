//go:build component && long

package compat_test

import (
	"net"
	"net/http"
	"testing"

	"aether.io/aether/test/cluster/build"
	"aether.io/aether/test/compat/fixture"
	"aether.io/aether/test/framework/must"
)

// Version 0.3.0 ignores these annotations. Its proxy must keep serving their Ingresses under a newer controller.
func TestLongReleasedProxyKeepsServingIngresses(t *testing.T) {
	s, in, bin := startRelease(t, build.FirstIngressRelease())
	const check, local = "auth-url=http://shop.default.svc.cluster.local/", "whitelist-source-range=127.0.0.0/8"
	const users = "---\n{apiVersion: v1, kind: Secret, metadata: {name: users}, stringData: {auth: 'ann:{SHA}W6ph5Mm5Pz8GgiULbPgzG37mj9g='}}\n"
	must.Get(in.Write("ingresses.yaml", ingressClass+users+
		fixture.Ingress("password", "/", "satisfy=any", local, "auth-type=basic", "auth-secret=users")+
		fixture.Ingress("both", "/", "satisfy=any", check, "auth-type=basic", "auth-secret=users")+
		fixture.Ingress("any", "/", "satisfy=any", local, check)+
		fixture.Ingress("check", "/", check, "auth-always-set-cookie=true", "auth-request-redirect=/back")+
		fixture.Ingress("limited", "/", "limit-connections=5", "proxy-connect-timeout=9", "custom-http-errors=404")))(t)
	s.awaitRoutes(t, "any", "check", "limited")

	replaceController(t, in, bin)
	s.addRoute(t, in, "after-upgrade")
	must.NoError(t, s.certificate.CheckRoutes(t.Context(), "127.0.0.1", s.config.Offset, "any", "check", "limited"))
	conn := must.Get(net.Dial("tcp", s.httpAddress()))(t)
	defer conn.Close()
	for _, host := range []string{"password.example.com", "both.example.com"} {
		if got := status(t, conn, host); got != http.StatusUnauthorized {
			t.Errorf("%s: a request without a password got %d, want 401 as in the release", host, got)
		}
	}
}
