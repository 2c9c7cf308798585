//go:build component

package ingress_test

import (
	"crypto/tls"
	"encoding/base64"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"

	"aether.io/aether/test/framework/echo"
	"aether.io/aether/test/framework/must"
)

func annotated(name string, annotations values) string {
	return ingress{name: name, annotations: annotations}.String()
}

func TestDefaults(t *testing.T) {
	for _, scopes := range []string{"Single", "PerHost"} {
		t.Run(scopes, func(t *testing.T) {
			r := newRig(t, "routeScopes: "+scopes)
			r.apply(t, annotated("plain", nil), annotated("small", values{"proxy-body-size": "10"}), annotated("large", values{"proxy-body-size": "0m"}),
				ingress{name: "part", paths: []path{{text: "/part", service: "b"}}}.String(), ingress{name: "any", host: "-"}.String(),
				ingress{name: "wild", host: "*.part.test", paths: []path{{text: "/", service: "c"}}}.String())

			got := r.expect(t, request{url: "https://plain.test/", headers: values{
				"x-forwarded-for": "192.0.2.1", "x-forwarded-host": "forged", "x-real-ip": "192.0.2.1", "x-scheme": "forged", "x-request-id": "mine", "proxy": "x", "a_b": "c",
			}}, "a /")
			expectHeaders(t, got.seen.Headers, values{
				"x-real-ip": "127.0.0.1", "x-forwarded-for": "127.0.0.1", "x-forwarded-host": "plain.test", "x-forwarded-port": "443", "x-forwarded-proto": "https",
				"x-forwarded-scheme": "https", "x-scheme": "https", "x-original-forwarded-for": "192.0.2.1", "x-original-forwarded-host": "forged",
				"x-request-id": "mine", "proxy": "", "a_b": "",
			})
			expectHeaders(t, got.header, values{"strict-transport-security": "max-age=31536000; includeSubDomains"})
			if got = r.expect(t, request{url: "http://plain.test/"}, "a /"); len(got.seen.Headers["x-request-id"]) != 1 {
				t.Errorf("X-Request-ID is %q, want a generated one", got.seen.Headers["x-request-id"])
			}
			expectHeaders(t, got.header, values{"strict-transport-security": ""})

			post := func(host string, size int, chunked bool, want string) {
				t.Helper()
				var body io.Reader = strings.NewReader(strings.Repeat("x", size))
				if chunked {
					body = io.MultiReader(body)
				}
				// The proxy may close the connection before the client has read the refusal.
				if got, err := r.send(t, request{method: "POST", url: "http://" + host + "/", body: body}); err == nil && got.summary() != want || err != nil && want != "413" {
					t.Errorf("%d bytes to %s, chunked %t: got %q and error %v, want %q", size, host, chunked, got.summary(), err, want)
				}
			}
			for _, chunked := range []bool{false, true} {
				post("plain.test", 1<<20, chunked, "a /")
				post("plain.test", 1<<20+1, chunked, "413")
				post("PLAIN.test", 1<<20+1, chunked, "413")
				post("small.test", 10, chunked, "a /")
				post("small.test", 11, chunked, "413")
				post("large.test", 2<<20, chunked, "a /")
				post("LARGE.test", 2<<20, chunked, "a /")
			}
			r.expectAll(t, values{"http://part.test/other": "404", "http://unknown.test/x": "a /x", "http://x.part.test/": "c /", "http://y.x.part.test/": "a /"})
		})
	}
}

func TestRedirectToHTTPS(t *testing.T) {
	r := newRig(t, "")
	const withTLS = "tls: [{hosts: [secure.test], secretName: absent}]"
	r.apply(t,
		ingress{name: "secure", spec: withTLS}.String(),
		ingress{name: "sibling", host: "secure.test", paths: []path{{text: "/sibling", service: "b"}}, annotations: values{"preserve-trailing-slash": "true"}}.String(),
		ingress{name: "exempt", host: "secure.test", paths: []path{{text: "/exempt", service: "b"}}, annotations: values{"ssl-redirect": "false"}}.String(),
		ingress{name: "solver", host: "secure.test", paths: []path{{"/.well-known/acme-challenge/token", "c", true}}}.String(),
		annotated("forced", values{"force-ssl-redirect": "true", "from-to-www-redirect": "true", "server-alias": "alias.test"}))
	r.expectAll(t, values{
		"http://secure.test:80/a?q=1": "308 https://secure.test/a?q=1", "http://secure.test/a/": "308 https://secure.test/a", "http://secure.test/a/?q": "308 https://secure.test/a/?q",
		"http://secure.test/sibling/": "308 https://secure.test/sibling/", "http://secure.test/exempt": "b /exempt", "https://secure.test/a": "a /a",
		"http://secure.test/.well-known/acme-challenge/token": "c /.well-known/acme-challenge/token", "http://forced.test/": "308 https://forced.test/",
		"https://www.forced.test/a?q": "308 https://forced.test/a?q", "https://alias.test/": "a /",
	})
	r.expectCause(t, "secure", "InvalidCertificate spec.tls[0].secretName: Secret default/absent: does not exist")
	r.expect(t, request{url: "http://forced.test/", headers: values{"x-forwarded-proto": "https"}}, "308 https://forced.test/")

	r.apply(t, parameters("clients: {trustedHops: 1}"))
	got := r.expect(t, request{url: "http://forced.test/", headers: values{"x-forwarded-proto": "https", "x-forwarded-for": "198.51.100.1, 192.0.2.1"}}, "a /")
	expectHeaders(t, got.seen.Headers, values{"x-real-ip": "192.0.2.1", "x-forwarded-for": "192.0.2.1", "x-scheme": "https", "x-original-forwarded-for": "198.51.100.1, 192.0.2.1"})
	r.expect(t, request{url: "http://forced.test/", headers: values{"x-forwarded-proto": "http"}}, "308 https://forced.test/")
}

func TestBackends(t *testing.T) {
	r := newRig(t, "")
	serverTLS := &tls.Config{Certificates: []tls.Certificate{*serverPair(t).TLS()}}
	pages := http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		fmt.Fprint(w, "page ", req.Header.Get("X-Code"), " ", req.Header.Get("X-Namespace"), "/", req.Header.Get("X-Ingress-Name"), " ", req.Header.Get("X-Original-Uri"))
	})
	r.apply(t, r.service(t, echo.Config{Name: "secure", TLS: serverTLS}), r.service(t, echo.Config{Name: "pages", Handler: pages}),
		`{apiVersion: v1, kind: Service, metadata: {name: empty}, spec: {ports: [{name: web, port: 80}]}}`,
		ingress{name: "https", annotations: values{"backend-protocol": "https", "upstream-vhost": "inner:8443"}, paths: []path{{text: "/", service: "secure"}}}.String(),
		ingress{name: "verified", annotations: values{"backend-protocol": "HTTPS", "proxy-ssl-secret": "default/ca"}, paths: []path{{text: "/", service: "secure"}}}.String(),
		ingress{name: "empty", paths: []path{{text: "/", service: "empty"}}}.String(),
		ingress{name: "spare", annotations: values{"default-backend": "b"}, paths: []path{{text: "/", service: "empty"}}}.String(),
		annotated("grpc", values{"backend-protocol": "GRPC"}), annotated("slow", values{"proxy-read-timeout": "1s"}),
		annotated("pages", values{"custom-http-errors": "404, 500", "default-backend": "pages"}),
		annotated("sticky", values{"affinity": "cookie", "session-cookie-name": "route", "session-cookie-max-age": "172800"}),
		annotated("hashed", values{"upstream-hash-by": "$request_uri"}), annotated("limited", values{"limit-rps": "1", "limit-burst-multiplier": "1"}))

	if got := r.expect(t, request{url: "http://https.test/"}, "secure /"); got.seen.TLS == nil || got.seen.Host != "inner:8443" {
		t.Errorf("the backend saw %+v, want TLS and the Host inner:8443", got.seen)
	}
	if got := r.expect(t, request{url: "http://grpc.test/"}, "a /"); got.seen.Protocol != "HTTP/2.0" {
		t.Errorf("the backend saw %s, want HTTP/2", got.seen.Protocol)
	}
	r.expectAll(t, values{"http://empty.test/": "503", "http://spare.test/": "b /", "http://verified.test/": "503", "http://hashed.test/": "a /"})
	r.expectCause(t, "verified", "Secret default/ca does not exist")
	r.expect(t, request{url: "http://slow.test/", headers: values{"echo-delay": "30s"}}, "504")
	if got := r.expect(t, request{url: "http://pages.test/x", headers: values{"echo-status": "500"}}, "200"); got.body != "page 500 default/pages /x" {
		t.Errorf("error page %q", got.body)
	}
	if cookies := r.expect(t, request{url: "http://sticky.test/"}, "a /").header["Set-Cookie"]; !strings.Contains(fmt.Sprint(cookies), "route=") || !strings.Contains(fmt.Sprint(cookies), "Max-Age=172800") {
		t.Errorf("cookies %q, want route with a lifetime of two days", cookies)
	}
	statuses := map[int]int{}
	for i := 0; i < 1000 && statuses[503] == 0; i++ {
		statuses[must.Get(r.send(t, request{url: "http://limited.test/"}))(t).status]++
	}
	if statuses[200] < 2 || statuses[503] != 1 || len(statuses) != 2 {
		t.Errorf("statuses under a rate limit: %v, want the burst and then 503", statuses)
	}

	r.apply(t, parameters("backends: {allowUnverifiedTLS: false}"))
	r.expect(t, request{url: "http://https.test/"}, "503")
	r.expectCause(t, "https", "UnsupportedSetting metadata.annotations[backend-protocol]: TLS without verification is not allowed")
}

// The hash of the password "secret".
const passwordHash = "{SHA}5en6G6MezRroT3XKqkdPOmY/BfQ="

func password(user, text string) values {
	return values{"authorization": "Basic " + base64.StdEncoding.EncodeToString([]byte(user+":"+text))}
}

func TestAuthentication(t *testing.T) {
	r := newRig(t, "")
	checker := http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		switch req.Header.Get("Cookie") {
		case "session=good":
			w.Header().Set("X-User", req.Method+" "+req.Host+req.URL.Path+" "+req.Header.Get("X-Original-Url"))
			w.WriteHeader(http.StatusAccepted)
		case "session=confused":
			http.Error(w, "confidential", http.StatusNotFound)
		default:
			w.WriteHeader(http.StatusUnauthorized)
		}
	})
	basic := values{"auth-type": "basic", "auth-secret": "users", "auth-realm": "Staff only"}
	r.apply(t, r.service(t, echo.Config{Name: "checker", Handler: checker}), serviceAt("auth", "checker", r.ports["checker"]),
		secret("users", "auth", "ann:"+passwordHash), secret("entries", "ann", passwordHash),
		ingress{name: "basic", annotations: basic, paths: []path{{text: "/admin", service: "a"}, {text: "/.well-known/acme-challenge/t", service: "b"}}}.String(),
		ingress{name: "open", host: "basic.test", paths: []path{{text: "/", service: "c"}}}.String(),
		annotated("map", values{"auth-type": "basic", "auth-secret": "default/entries", "auth-secret-type": "auth-map"}),
		annotated("external", values{
			"auth-url": "http://checker.auth.svc.cluster.local/check", "auth-response-headers": "X-User", "auth-signin": "https://$host/start?rd=$escaped_request_uri",
			"auth-snippet": "proxy_set_header X-Forwarded-Method $request_method;",
		}),
		annotated("own", values{"auth-url": "https://$host/oauth2/auth", "auth-response-headers": "X-User"}),
		ingress{name: "oauth2", host: "own.test", paths: []path{{text: "/oauth2", service: "checker"}}}.String())

	expectHeaders(t, r.expect(t, request{url: "http://basic.test/admin"}, "401").header, values{"www-authenticate": `Basic realm="Staff only"`})
	expectHeaders(t, r.expect(t, request{url: "http://basic.test/admin", headers: password("ann", "secret")}, "a /admin").seen.Headers, values{"authorization": ""})
	r.expect(t, request{url: "http://basic.test/admin", headers: password("ann", "wrong")}, "401")
	r.expect(t, request{url: "http://map.test/", headers: password("ann", "secret")}, "a /")
	r.expectAll(t, values{
		"http://basic.test//admin": "401", "http://basic.test/%2Fadmin/x": "401", "http://basic.test/ADMIN": "404", "http://basic.test/x%2F..%2Fadmin": "404",
		"http://basic.test/x": "c /x", "http://basic.test/.well-known/acme-challenge/t": "b /.well-known/acme-challenge/t", "http://map.test/": "401",
		"http://external.test/a?b": "302 https://external.test/start?rd=%2Fa%3Fb", "http://own.test/": "401",
	})
	good := values{"cookie": "session=good", "x-user": "forged"}
	got := r.expect(t, request{method: "POST", url: "http://external.test/a", headers: good}, "a /a")
	expectHeaders(t, got.seen.Headers, values{"x-user": "GET checker.auth.svc.cluster.local/check http://external.test/a"})
	expectHeaders(t, r.expect(t, request{url: "http://own.test/", headers: good}, "a /").seen.Headers, values{"x-user": "GET own.test/oauth2/auth http://own.test/"})
	if got := r.expect(t, request{url: "http://external.test/", headers: values{"cookie": "session=confused"}}, "500"); strings.Contains(got.body, "confidential") {
		t.Error("the client got the response of a Service in another namespace")
	}
}

func TestCORS(t *testing.T) {
	r := newRig(t, "")
	r.apply(t, secret("users", "auth", "ann:"+passwordHash), annotated("all", values{"enable-cors": "true"}),
		annotated("some", values{"enable-cors": "true", "cors-allow-origin": "https://*.app.test, http://b.test:81", "cors-allow-credentials": "false", "auth-type": "basic", "auth-secret": "users"}))
	got := r.expect(t, request{url: "http://all.test/", headers: values{"echo-header": "access-control-allow-origin: own"}}, "a /")
	expectHeaders(t, got.header, values{"access-control-allow-origin": "*", "access-control-allow-credentials": "true", "access-control-max-age": "1728000"})
	got = r.expect(t, request{method: "OPTIONS", url: "http://some.test/", headers: values{"origin": "https://x.app.test"}}, "204")
	expectHeaders(t, got.header, values{
		"access-control-allow-origin": "https://x.app.test", "access-control-allow-credentials": "", "access-control-allow-methods": "GET, PUT, POST, DELETE, PATCH, OPTIONS",
	})
	got = r.expect(t, request{url: "http://some.test/", headers: values{"origin": "http://b.test:81"}}, "401")
	expectHeaders(t, got.header, values{"access-control-allow-origin": "http://b.test:81"})
	other := password("ann", "secret")
	other["origin"] = "https://x.app.test.evil.test"
	expectHeaders(t, r.expect(t, request{method: "OPTIONS", url: "http://some.test/", headers: other}, "a /").header, values{"access-control-allow-origin": ""})
}

func TestHeadersOfDenials(t *testing.T) {
	r := newRig(t, "")
	with := func(name string, more values) string {
		more["enable-cors"], more["configuration-snippet"] = "true", `more_set_headers "X-A: set";`
		return annotated(name, more)
	}
	r.apply(t, secret("users", "auth", "ann:"+passwordHash), with("address", values{"whitelist-source-range": "10.0.0.0/8"}),
		with("password", values{"auth-type": "basic", "auth-secret": "users"}), with("size", values{"proxy-body-size": "1"}))
	for host, status := range (values{"address": "403", "password": "401", "size": "413"}) {
		got := r.expect(t, request{method: "POST", url: "https://" + host + ".test/", body: strings.NewReader("text")}, status)
		expectHeaders(t, got.header, values{"x-a": "set", "access-control-allow-origin": "*", "strict-transport-security": "max-age=31536000; includeSubDomains"})
	}
}

func TestCanary(t *testing.T) {
	r := newRig(t, "")
	canary := func(host string, annotations values, service string) string {
		annotations["canary"] = "true"
		return ingress{name: host + "-canary", host: host + ".test", annotations: annotations, paths: []path{{text: "/", service: service}}}.String()
	}
	r.apply(t, `{apiVersion: v1, kind: Service, metadata: {name: empty}, spec: {ports: [{name: web, port: 80}]}}`,
		canary("all", values{"canary-weight": "100", "canary-by-header": "X-Canary", "canary-by-cookie": "beta"}, "b"), annotated("all", values{"rewrite-target": "/inherited"}),
		annotated("value", nil), canary("value", values{"canary-by-header": "X-Canary", "canary-by-header-pattern": "^v[0-9]"}, "b"),
		annotated("half", nil), canary("half", values{"canary-weight": "500", "canary-weight-total": "1000"}, "b"),
		annotated("empty", nil), canary("empty", values{"canary-weight": "100"}, "empty"),
		annotated("invalid", nil), canary("invalid", values{"canary-weight": "most"}, "b"), canary("alone", values{"canary-weight": "100"}, "b"))
	r.expectAll(t, values{"http://all.test/": "b /inherited", "http://value.test/": "a /", "http://empty.test/": "a /", "http://invalid.test/": "a /", "http://alone.test/": "404"})
	r.expect(t, request{url: "http://all.test/", headers: values{"x-canary": "never", "cookie": "beta=always"}}, "a /inherited")
	r.expect(t, request{url: "http://all.test/", headers: values{"x-canary": "other", "cookie": "a=b; beta=never"}}, "a /inherited")
	r.expect(t, request{url: "http://value.test/", headers: values{"x-canary": "v2-beta"}}, "b /")
	r.expect(t, request{url: "http://value.test/", headers: values{"x-canary": "always"}}, "a /")
	r.expectCause(t, "alone-canary", "no other Ingress has this host")
	r.expectCause(t, "invalid-canary", "the canary receives no requests")
	seen := map[string]bool{}
	for i := 0; i < 200 && len(seen) < 2; i++ {
		seen[must.Get(r.send(t, request{url: "http://half.test/"}))(t).summary()] = true
	}
	if !seen["a /"] || !seen["b /"] {
		t.Errorf("a weight of one half gave only %v", seen)
	}
}

func TestBadInput(t *testing.T) {
	r := newRig(t, "")
	cases := map[string]struct{ annotation, value, finding, want string }{
		"unknown":   {"server-snippets", "deny all;", "SettingIgnored metadata.annotations[server-snippets]: the annotation is unknown, and ingress-nginx ignores it too; did you mean server-snippet?", "a /x"},
		"retries":   {"configuration-snippet", "grpc_next_upstream off;", "BehaviorDiffers metadata.annotations[configuration-snippet]: line 1: grpc_next_upstream is not supported", "a /x"},
		"harmless":  {"configuration-snippet", "access_log off;", "SettingIgnored metadata.annotations[configuration-snippet]: line 1: access_log has no effect", "a /x"},
		"body":      {"configuration-snippet", "\nsub_filter a b;", "BehaviorDiffers metadata.annotations[configuration-snippet]: line 1: sub_filter", "a /x"},
		"range":     {"whitelist-source-range", "127.0.0.1/8,10.0.0.0/33", `"10.0.0.0/33" is not an IP address or a CIDR`, "503"},
		"firewall":  {"modsecurity-snippet", "SecRule ARGS x deny", "no custom rules", "503"},
		"digest":    {"auth-type", "digest", "use basic", "503"},
		"foreign":   {"auth-tls-secret", "other/ca", "must name a Secret in namespace default", "503"},
		"ca":        {"auth-tls-secret", "default/absent", "Secret default/absent does not exist", "503"},
		"outside":   {"auth-url", "https://login.example.com/auth", "allowExternalNames", "503"},
		"lua":       {"configuration-snippet", "access_by_lua_block { ngx.exit(403) }", "UnsupportedSetting", "503"},
		"include":   {"server-snippet", "include /etc/passwd;", "include: the directive is not supported", "503"},
		"escape":    {"configuration-snippet", "} location /y { return 200;", "closes a block", "503"},
		"semicolon": {"configuration-snippet", "add_header a b\ndeny all;", "UnsupportedSetting", "503"},
		"elsewhere": {"server-snippet", "location /y { proxy_pass http://other; }", "the requests for location /y answer 503", "a /x"},
		"address":   {"configuration-snippet", "if ($server_addr != 10.0.0.1) { return 403; }", "a condition on $server_addr", "503"},
		"reference": {"server-snippet", `location ~ ^/(x)\1 { deny all; }`, "needs more than RE2 offers", "503"},
		"size":      {"proxy-body-size", "large", "is not a size", "503"},
		"huge":      {"configuration-snippet", strings.Repeat("if ($http_a) { set $a b; }\n", 3000), "the limit is 65536", "503"},
	}
	var explosion string
	for i := range 40 {
		explosion += fmt.Sprintf("if ($http_h%d) { set $a b; }\n", i)
	}
	manifests := []string{annotated("explosion", values{"configuration-snippet": explosion}), annotated("missing", values{"auth-type": "basic", "auth-secret": "absent"})}
	for name, c := range cases {
		manifests = append(manifests, annotated(name, values{c.annotation: c.value}))
	}
	r.apply(t, manifests...)
	for name, c := range cases {
		r.expect(t, request{url: "http://" + name + ".test/x"}, c.want)
		r.expectCause(t, name, c.finding)
	}
	r.expectAll(t, values{"http://explosion.test/": "503", "http://missing.test/": "503", "http://elsewhere.test/y": "503"})
	r.expectCause(t, "explosion", "too many conditions")
	r.expectCause(t, "missing", "UnsupportedSetting metadata.annotations[auth-secret]: Secret default/absent does not exist")
}
