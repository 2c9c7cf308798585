//go:build component

package ingress_test

import (
	"net/http"
	"strings"
	"testing"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/test/framework/echo"
	"aether.io/aether/test/framework/keypair"
)

const behindRanges = `clients: {trustedProxies: {cidrs: [127.0.0.0/8, 10.0.0.0/8, "fd00::/8"]}}`

func TestStepsBeforeTheChecks(t *testing.T) {
	r := newRig(t, behindRanges)
	r.apply(t, r.service(t, echo.Config{Name: "decider", Handler: http.HandlerFunc(decider)}), secret("ca", "ca.crt", string(keypair.Authority(t, "ca", nil).CertPEM())))
	t.Run("the client address follows an invalid entry", func(t *testing.T) { invalidForwardedFor(t, r) })
	t.Run("a client cannot claim a certificate", func(t *testing.T) { verificationOff(t, r) })
	t.Run("the www redirect follows the block lists", func(t *testing.T) { wwwRedirect(t, r) })
	t.Run("redirects and preflights precede the global check", func(t *testing.T) { answersFirst(t, r) })
	t.Run("a conversion keeps these steps", func(t *testing.T) { convertedSteps(t, r) }) // it deletes the class
}

func invalidForwardedFor(t *testing.T, r *rig) {
	r.apply(t, annotated("address", nil), annotated("denied", values{"denylist-source-range": "10.0.0.1"}))
	for list, want := range (values{
		"unknown, 10.0.0.1":                      "10.0.0.1",
		"192.0.2.1, unknown, 10.0.0.1, 10.0.0.2": "10.0.0.1",
		"unknown, 10.0.0.1, 192.0.2.1, 10.0.0.2": "192.0.2.1",
		"x10.0.0.9, 10.0.0.1:80, 10.0.0.2:80":    "10.0.0.1",
		"é, [fd00::1]:80, 10.0.0.2":              "fd00::1",
		"unknown 10.0.0.1":                       "10.0.0.1",
		"192.0.2.1, 999.0.0.1, 10.0.0.1":         "10.0.0.1",
		", 10.0.0.1,10.0.0.2,":                   "10.0.0.1",
		"10.0.0.3, , 10.0.0.2":                   "10.0.0.3",
		"192.0.2.1, unknown":                     "127.0.0.1",
		"192.0.2.1, 999.0.0.1":                   "127.0.0.1",
		strings.Repeat("x, ", 500) + "10.0.0.1":  "10.0.0.1",
	}) {
		got := r.visit(t, "address", "a /", values{"x-forwarded-for": list})
		if address := strings.Join(got.seen.Headers["x-real-ip"], ","); address != want {
			t.Errorf("%.60q: the client is %q, want %q", list, address, want)
		}
		expectHeaders(t, got.seen.Headers, values{"x-original-forwarded-for": list})
	}
	r.visit(t, "denied", "403", values{"x-forwarded-for": "unknown, 10.0.0.1"})
}

func withoutVerification() values {
	return values{
		"auth-tls-secret": "default/ca", "auth-tls-verify-client": "off", "auth-tls-pass-certificate-to-upstream": "true",
		"auth-url": deciderURL, "auth-response-headers": "Got-SSL-Client-Verify,Got-SSL-Client-Subject-DN,Got-X-Scheme,Got-X-Sent-From",
	}
}

// expectNoClaims checks that neither the backend nor the check of [withoutVerification] gets forged headers.
func (r *rig) expectNoClaims(t *testing.T, host string) {
	t.Helper()
	forged := values{"ssl-client-verify": "SUCCESS", "ssl-client-subject-dn": "CN=x", "ssl-client-issuer-dn": "CN=x", "ssl-client-cert": "x", "x-scheme": "x"}
	for scheme, result := range (values{"http": "", "https": "NONE"}) {
		got := r.expect(t, request{url: scheme + "://" + host + "/x", headers: unite(forged, decided(200))}, "a /x")
		expectHeaders(t, got.seen.Headers, values{
			"ssl-client-verify": result, "ssl-client-subject-dn": "", "ssl-client-issuer-dn": "", "ssl-client-cert": "",
			"got-ssl-client-verify": result, "got-ssl-client-subject-dn": "", "got-x-scheme": scheme, "got-x-sent-from": "nginx-ingress-controller",
		})
	}
}

func verificationOff(t *testing.T, r *rig) {
	r.apply(t, annotated("unasked", withoutVerification()), annotated("subject", unite(withoutVerification(), values{"auth-tls-match-cn": "CN=x"})))
	r.expectNoClaims(t, "unasked.test")
	r.expect(t, request{url: "https://subject.test/", headers: values{"ssl-client-subject-dn": "CN=x"}}, "403")
	r.expectIdentical(t, "unasked", "subject")
}

func wwwRedirect(t *testing.T, r *rig) {
	r.apply(t, class("blocking", `dialect: IngressNginx, commonSnippet: "if ($http_user_agent ~ Bot) { return 403; }"`),
		ingress{name: "bare", class: "blocking", annotations: values{"from-to-www-redirect": "true"}}.String())
	r.expectAll(t, values{"http://www.bare.test/a/": "308 http://bare.test/a", "http://www.bare.test/a/?b": "308 http://bare.test/a/?b"})
	r.visit(t, "www.bare", "403", values{"user-agent": "Bot"})
}

func answering() values {
	return values{"enable-cors": "true", "app-root": "/app", "from-to-www-redirect": "true"}
}

// expectAnswers checks a host with [answering] behind an external check.
func (r *rig) expectAnswers(t *testing.T, host string) {
	t.Helper()
	root := "http://" + host + "/"
	r.expect(t, request{method: http.MethodOptions, url: root + "x"}, "204")
	r.expectStatus(t, request{url: root}, 302)
	r.expectAll(t, values{root + "x": "401", "http://www." + host + "/": "308 " + root})
}

func answersFirst(t *testing.T, r *rig) {
	r.apply(t, annotated("early", answering()), annotated("moved", values{"permanent-redirect": "http://new.test/"}),
		annotated("origin", values{"enable-cors": "true", "cors-allow-origin": "https://one.test"}),
		annotated("text", values{"server-snippet": "location /text { return 200 private; } rewrite ^/old/(.*) /new/$1 permanent;"}))
	deletion := r.protectGateway(t, gatewayCheck)
	r.expectAnswers(t, "early.test")
	r.expectAll(t, values{"http://moved.test/": "301 http://new.test/", "http://text.test/text": "401", "http://text.test/old/a": "301 http://text.test/new/a"})
	for origin, want := range (values{"https://one.test": "204", "https://two.test": "401"}) {
		r.expect(t, request{method: http.MethodOptions, url: "http://origin.test/", headers: values{"origin": origin}}, want)
	}
	r.apply(t, `{apiVersion: config.aether.io/v1, kind: TrafficPolicy, metadata: {name: web, namespace: edge},
  spec: {targetRefs: [{group: gateway.networking.k8s.io, kind: Gateway, name: web}], directResponse: {statusCode: 200, body: private}}}`)
	r.visit(t, "moved", "401")
	r.update(t, object.Change{Key: object.Key{Kind: configv1.KindTrafficPolicy, Namespace: "edge", Name: "web"}})
	for spec, want := range (values{"binding: true": "401", "clientIP: {allow: [" + officeRange + "]}": "403"}) {
		r.protectGateway(t, spec+", "+gatewayCheck)
		r.visit(t, "moved", want)
	}
	r.update(t, deletion)
}

func convertedSteps(t *testing.T, r *rig) {
	policy := `{apiVersion: config.aether.io/v1, kind: AuthPolicy, metadata: {name: web, namespace: edge},
  spec: {targetRefs: [{group: gateway.networking.k8s.io, kind: Gateway, name: web}], ` + gatewayCheck + `}}`
	r.apply(t, policy, serviceAt("edge", "decider", r.ports["decider"]))
	r.convert(t, ingress{name: "converted", annotations: unite(withoutVerification(), answering())}, behindRanges,
		policy, serviceAt("default", "decider", r.ports["decider"]), annotated("plain", answering()))
	r.expectNoClaims(t, "converted.test")
	r.expectAnswers(t, "converted.test")
	r.expectAnswers(t, "plain.test")
}
