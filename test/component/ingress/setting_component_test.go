//go:build component

package ingress_test

import (
	"crypto/tls"
	"fmt"
	"net/http"
	"sync/atomic"
	"testing"

	"aether.io/aether/test/framework/echo"
	"aether.io/aether/test/framework/keypair"
	"aether.io/aether/test/framework/must"
)

// TestSettings checks the effects of single annotations, on one Envoy.
func TestSettings(t *testing.T) {
	r := newRig(t, "")
	serverTLS := &tls.Config{Certificates: []tls.Certificate{*serverPair(t).TLS()}}
	r.apply(t, r.replicas("pair", "a", "b"), r.service(t, echo.Config{Name: "secure", TLS: serverTLS}),
		r.service(t, echo.Config{Name: "login", Handler: http.HandlerFunc(login)}), secret("ca", "ca.crt", string(keypair.Authority(t, "ca", nil).CertPEM())))
	for _, c := range []struct {
		name string
		run  func(*testing.T, *rig)
	}{
		{"a redirect has its status and target", fixedRedirects},
		{"only use-regex makes a path an expression", pathExpressions},
		{"address lists admit and deny clients", addressLists},
		{"a check has its method and return parameter", checkOptions},
		{"a preflight response has the listed names", corsLists},
		{"a header's value selects a canary", canaryValue},
		{"ModSecurity's settings configure the firewall", modSecurity},
		{"endpoints take turns, or follow a key", balancing},
		{"retries can be turned off", retriesOff},
		{"the send timeout and the rate per minute apply", slowLimits},
		{"a backend gets a server name", backendServerName},
		{"a client without a certificate is sent to a page", certificateErrorPage},
		{"a header can name the upstream", upstreamVariable},
		{"a redirect can be relative", relativeRedirects},
		{"a backend gets the client's scheme", automaticScheme},
		{"a redirect for client certificates is reported", certificateRedirect},
	} {
		t.Run(c.name, func(t *testing.T) { c.run(t, r) })
	}
}

func fixedRedirects(t *testing.T, r *rig) {
	r.apply(t, annotated("permanent", values{"permanent-redirect": "/new", "permanent-redirect-code": "308"}),
		annotated("temporal", values{"temporal-redirect": "https://other.test$request_uri", "temporal-redirect-code": "307"}))
	r.expectAll(t, values{"http://permanent.test/x": "308 http://permanent.test/new", "http://temporal.test/x?y": "307 https://other.test/x?y"})
	r.expectIdentical(t, "permanent", "temporal")
}

func pathExpressions(t *testing.T, r *rig) {
	r.apply(t, ingress{name: "regex", annotations: values{"use-regex": "true"}, paths: to("/v[0-9]", "a")}.String(), ingress{name: "literal", paths: to("/v[0-9]", "a")}.String())
	r.expectAll(t, values{"http://regex.test/V1x": "a /V1x", "http://regex.test/vx": "404", "http://literal.test/v1": "404"})
}

func addressLists(t *testing.T, r *rig) {
	const own, other = "127.0.0.0/8", "192.0.2.0/24"
	r.apply(t, annotated("allowed", values{"allowlist-source-range": own, "denylist-source-range": other}), annotated("denied", values{"denylist-source-range": own}),
		annotated("unlisted", values{"allowlist-source-range": other}), annotated("older", values{"whitelist-source-range": other}),
		annotated("all", values{"satisfy": "all", "allowlist-source-range": own, "auth-url": "http://login/"}))
	r.expectAll(t, values{"http://allowed.test/": "a /", "http://denied.test/": "403", "http://unlisted.test/": "403", "http://older.test/": "403", "http://all.test/": "401"})
	r.expectIdentical(t, "allowed", "all")
}

func checkOptions(t *testing.T, r *rig) {
	onlyPost := http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		if req.Method != http.MethodPost {
			w.WriteHeader(http.StatusUnauthorized)
		}
	})
	r.apply(t, r.service(t, echo.Config{Name: "post", Handler: onlyPost}), annotated("post", values{"auth-url": "http://post/", "auth-method": "POST"}),
		annotated("back", values{"auth-url": "http://post/", "auth-signin": "https://login.test/", "auth-signin-redirect-param": "back"}))
	r.expectAll(t, values{"http://post.test/": "a /", "http://back.test/x": "302 https://login.test/?back=http://back.test%2Fx"})
	r.expectIdentical(t, "back")
}

func corsLists(t *testing.T, r *rig) {
	r.apply(t, annotated("lists", values{"enable-cors": "true", "cors-allow-methods": "GET, PUT", "cors-allow-headers": "X-A", "cors-expose-headers": "X-B", "cors-max-age": "5"}))
	got := r.expect(t, request{method: "OPTIONS", url: "http://lists.test/"}, "204")
	expectHeaders(t, got.header, values{
		"access-control-allow-methods": "GET, PUT", "access-control-allow-headers": "X-A", "access-control-expose-headers": "X-B", "access-control-max-age": "5",
	})
}

func canaryValue(t *testing.T, r *rig) {
	next := values{"canary": "true", "canary-by-header": "X-Team", "canary-by-header-value": "blue"}
	r.apply(t, annotated("team", nil), ingress{name: "team-next", host: "team.test", paths: to("/", "b"), annotations: next}.String())
	for value, want := range (values{"blue": "b /", "always": "a /"}) {
		r.expect(t, request{url: "http://team.test/", headers: values{"x-team": value}}, want)
	}
}

func modSecurity(t *testing.T, r *rig) {
	settings := values{"enable-modsecurity": "true", "enable-owasp-core-rules": "true"}
	detecting := annotated("detecting", settings)
	settings["modsecurity-snippet"] = "SecRuleEngine On\nSecRuleRemoveById 920440"
	r.apply(t, detecting, annotated("enforcing", settings))
	r.expectAll(t, values{"http://detecting.test/.env": "a /.env", "http://enforcing.test/.env": "403", "http://enforcing.test/a.bak": "a /a.bak"})
}

func balancing(t *testing.T, r *rig) {
	r.apply(t, ingress{name: "turns", paths: to("/", "pair"), annotations: values{"load-balance": "round_robin"}}.String(),
		ingress{name: "keyed", paths: to("/", "pair"), annotations: values{"upstream-hash-by": "$arg_user"}}.String())
	backendOf := func(url string) string { return must.Get(r.send(t, request{url: url}))(t).backend }
	keyed := map[string]bool{}
	for i := range 30 {
		first, second := backendOf("http://turns.test/"), backendOf("http://turns.test/")
		if first == second {
			t.Errorf("round robin chose %q twice", first)
		}
		first, second = backendOf(fmt.Sprint("http://keyed.test/x?user=", i)), backendOf(fmt.Sprint("http://keyed.test/y?user=", i))
		if first != second {
			t.Errorf("user %d reached %q and %q", i, first, second)
		}
		keyed[first] = true
	}
	if !keyed["a"] || !keyed["b"] {
		t.Errorf("the keys reached only %v", keyed)
	}
}

func retriesOff(t *testing.T, r *rig) {
	var calls atomic.Int32
	abort := http.HandlerFunc(func(http.ResponseWriter, *http.Request) {
		calls.Add(1)
		panic(http.ErrAbortHandler)
	})
	r.apply(t, r.service(t, echo.Config{Name: "abort", Handler: abort}), ingress{name: "again", paths: to("/", "abort")}.String(),
		ingress{name: "once", paths: to("/", "abort"), annotations: values{"proxy-next-upstream": "off"}}.String())
	for _, name := range []string{"once", "again"} {
		calls.Store(0)
		must.Get(r.send(t, request{url: "http://" + name + ".test/"}))(t)
		if n := calls.Load(); n == 0 || (n == 1) != (name == "once") {
			t.Errorf("Ingress %s: the backend got %d requests", name, n)
		}
	}
}

func slowLimits(t *testing.T, r *rig) {
	r.apply(t, annotated("patient", values{"proxy-read-timeout": "1", "proxy-send-timeout": "60"}), annotated("minute", values{"limit-rpm": "1", "limit-burst-multiplier": "2"}))
	r.expect(t, request{url: "http://patient.test/", headers: values{"echo-delay": "1200ms"}}, "a /")
	for i, want := range []int{200, 200, 200, 503} {
		got := must.Get(r.send(t, request{url: "http://minute.test/"}))(t)
		if got.status != want {
			t.Errorf("request %d: status %d, want %d", i, got.status, want)
		}
	}
}

func backendServerName(t *testing.T, r *rig) {
	named := values{"backend-protocol": "HTTPS", "proxy-ssl-name": "inner.test", "proxy-ssl-server-name": "on", "proxy-ssl-verify": "on"}
	r.apply(t, ingress{name: "named", paths: to("/", "secure"), annotations: named}.String())
	got := r.expect(t, request{url: "http://named.test/"}, "secure /") // without a Secret, nginx verifies nothing either
	if got.seen.TLS == nil || got.seen.TLS.ServerName != "inner.test" {
		t.Errorf("the backend saw %+v, want the server name inner.test", got.seen.TLS)
	}
}

func certificateErrorPage(t *testing.T, r *rig) {
	r.apply(t, annotated("help", values{"auth-tls-secret": "default/ca", "auth-tls-error-page": "https://other.test/help"}))
	got := must.Get(r.send(t, request{url: "https://help.test/"}))(t) // a trace assumes a valid certificate
	if got.summary() != "302 https://other.test/help" {
		t.Errorf("got %q, want a redirect to the page", got.summary())
	}
}

func upstreamVariable(t *testing.T, r *rig) {
	r.apply(t, annotated("kept", values{"configuration-snippet": "proxy_set_header Host $proxy_host;"}))
	got := r.expect(t, request{url: "http://kept.test/"}, "a /")
	if got.seen.Host != "kept.test" {
		t.Errorf("the backend saw the Host %q, want the client's", got.seen.Host)
	}
	r.expectCause(t, "kept", "$proxy_host is not a hostname")

	r.apply(t, ingress{name: "via", paths: to("/x", "a"), annotations: values{"configuration-snippet": `more_set_headers "X-Via: $proxy_host";`}}.String())
	expectHeaders(t, r.expect(t, request{url: "http://via.test/x"}, "a /x").header, values{"x-via": "default-a-web"})
	expectHeaders(t, r.expect(t, request{url: "http://via.test/"}, "404").header, values{"x-via": "upstream-default-backend"})
	r.expectIdentical(t, "via")
}

func relativeRedirects(t *testing.T, r *rig) {
	r.apply(t, annotated("relative", values{"relative-redirects": "true", "permanent-redirect": "/new", "app-root": "/home"}),
		ingress{name: "slash", paths: to("/x/", "a"), annotations: values{"relative-redirects": "true"}}.String())
	r.expectAll(t, values{"http://relative.test/x": "301 /new", "http://relative.test/": "302 http://relative.test/home", "http://slash.test/x": "301 http://slash.test/x/"})
	r.expectIdentical(t, "relative")
	r.expectCause(t, "slash", "BehaviorDiffers metadata.annotations[relative-redirects]")
}

func automaticScheme(t *testing.T, r *rig) {
	r.apply(t, ingress{name: "auto", annotations: values{"backend-protocol": "AUTO_HTTP"}, paths: []path{{text: "/", service: "a"}, {text: "/tls", service: "secure"}}}.String())
	r.expectAll(t, values{"http://auto.test/": "a /", "https://auto.test/tls": "secure /tls"})
	r.expectIdentical(t, "auto")
}

func certificateRedirect(t *testing.T, r *rig) {
	r.apply(t, annotated("unforced", values{"auth-tls-secret": "default/ca", "ssl-redirect": "false"}),
		annotated("forced", values{"auth-tls-secret": "default/ca", "force-ssl-redirect": "true"}))
	r.expectAll(t, values{"http://unforced.test/": "308 https://unforced.test/", "http://forced.test/": "308 https://forced.test/"})
	r.expectCause(t, "unforced", "BehaviorDiffers metadata.annotations[auth-tls-secret]: plain HTTP gets 308")
	r.expectIdentical(t, "forced")
}
