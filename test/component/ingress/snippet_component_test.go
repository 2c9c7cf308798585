//go:build component

package ingress_test

import (
	"fmt"
	"net/http"
	"net/url"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"aether.io/aether/internal/envoy/route"
	"aether.io/aether/internal/routing/ingress/nginx"
	"aether.io/aether/test/framework/echo"
	"aether.io/aether/test/framework/keypair"
	"aether.io/aether/test/framework/must"
)

// TestSnippetsAndPages checks variables, aliases, error pages and the headers of a class or a ConfigMap, on one Envoy.
func TestSnippetsAndPages(t *testing.T) {
	r := newRig(t, "")
	t.Run("conditions agree with nginx", func(t *testing.T) { requestConditions(t, r) })
	t.Run("values agree with nginx", func(t *testing.T) { requestValues(t, r) })
	t.Run("values describe the connection and the time", func(t *testing.T) { connectionValues(t, r) })
	t.Run("an alias serves its namespace's part of a host", func(t *testing.T) { wholeHostAlias(t, r) })
	t.Run("a page replaces the whole response", func(t *testing.T) { wholePages(t, r) })
	t.Run("headers follow their ConfigMap", func(t *testing.T) { configMapHeaders(t, r) })
	t.Run("an Ingress overrides inherited headers", func(t *testing.T) { inheritedHeaders(t, r) })
	t.Run("no snippet skips a block list", func(t *testing.T) { classDenials(t, r) })
	t.Run("a condition has the address from trusted hops", func(t *testing.T) { forwardedAddress(t, r) })
}

// serveSnippets serves each snippet at <name>.test with Envoy and with nginx, and returns the port of nginx.
func (r *rig) serveSnippets(t *testing.T, snippets values) int {
	t.Helper()
	var hosts [][]ingress
	var manifests []string
	for name, text := range snippets {
		in := ingress{name: name, host: name + ".test", paths: to("/", "a"), annotations: values{"configuration-snippet": text}}
		hosts = append(hosts, []ingress{in})
		manifests = append(manifests, in.String())
	}
	r.apply(t, manifests...)
	for name := range snippets {
		r.expectIdentical(t, name)
	}
	return startNginx(t, hosts, r.ports)
}

// entryRequests returns requests that spell the parameter and the cookie id in many ways.
func entryRequests(host string) (list []request) {
	for _, c := range [][2]string{
		{"", "x=1"},
		{"?", "id"},
		{"?id=1", "id=1"},
		{"?ID=1", "ID=1"},
		{"?id=0", "id=0"},
		{"?id=", "id= ; x=1"},
		{"?id&id=1", "id = 1"},
		{"?id=2&id=1", "id=2; id=1"},
		{"?xid=1&idx=1&i=1", "xid=1; idx=1; i=1"},
		{"?x=id=1", "x=id=1"},
		{"?&x=2&id=1&y", "x=2;id=1; y=3"},
		{"?id=%31", `id="1"`},
		{"?x=1;id=1", "x=2, id=1"},
		{"?id=Ab&x=1", "id=Ab; x=1"},
		{"?x?id=1", "id=1,2"},
		{"&id=1", "x=\xff; id=1"},
	} {
		list = append(list, request{url: "http://" + host + ".test/p" + c[0], headers: values{"cookie": c[1]}})
	}
	return append(list, request{url: "http://" + host + ".test/", headers: values{"content-type": "text/xml", "x-envoy-external-address": "10.0.0.1"}})
}

func requestConditions(t *testing.T, r *rig) {
	conditions := []string{
		`$args`, `$args ~ "(^|&)id=1(&|$)"`, `$query_string = "id=1"`, `$is_args = "?"`, `$content_type ~ xml`,
		`$remote_addr = 127.0.0.1`, `$remote_addr !~ ^10\.`,
	}
	for _, test := range []string{"", `= "1"`, `!= ""`, `~ 1`, `~* ^a`, `!~ "^\d*$"`, `~ ^(?!1).`} {
		conditions = append(conditions, "$arg_id "+test, "$cookie_id "+test)
	}
	snippets := values{}
	for i, text := range conditions {
		snippets[fmt.Sprint("if", i)] = "if (" + text + ") { return 403; }"
	}
	port := r.serveSnippets(t, snippets)
	for name, text := range snippets {
		t.Run(text, func(t *testing.T) {
			for _, req := range entryRequests(name) {
				r.expect(t, req, must.Get(send(t, port, req))(t).summary())
			}
		})
	}
}

func requestValues(t *testing.T, r *rig) {
	long := strings.Repeat("ks", route.MaxEntryName/2) // these letters have the most cases
	port := r.serveSnippets(t, values{
		"values": `proxy_set_header Id $arg_id; proxy_set_header X-Long "$arg_` + long + `,$cookie_` + long + `";
			proxy_set_header X-All "$cookie_id|$is_args|$is_args$args|$content_type|$server_protocol|$server_addr|$realip_remote_addr|$ssl_protocol";
			more_set_headers "X-All: $arg_id|$status|$upstream_addr"; expires max;`,
		"moved": `rewrite ^ https://other.test/$arg_id redirect;`,
	})
	own := request{url: "http://values.test/?" + long + "=1", headers: values{"cookie": long + "=2", "id": "forged"}}
	for _, req := range append(entryRequests("values"), own) {
		want := must.Get(send(t, port, req))(t)
		got := r.expect(t, req, want.summary())
		for _, name := range []string{"id", "x-long", "x-all"} {
			expectHeaders(t, got.seen.Headers, values{name: strings.Join(want.seen.Headers[name], ",")})
		}
		expectHeaders(t, got.header, values{"x-all": want.header.Get("X-All"), "expires": want.header.Get("Expires")})
	}
	for _, target := range []string{"/", "/?x=1&ID=2"} {
		req := request{url: "http://moved.test" + target}
		r.expect(t, req, must.Get(send(t, port, req))(t).summary())
	}
}

func connectionValues(t *testing.T, r *rig) {
	r.apply(t, annotated("timed", values{"configuration-snippet": `more_set_headers "X-A: 1"; more_set_headers -a "X-A: 2";
		proxy_set_header X-All "t=${msec} $time_iso8601 $time_local $remote_port $hostname $ssl_protocol $ssl_cipher $ssl_server_name";`}))
	r.expectIdentical(t, "timed")
	got := r.expect(t, request{url: "https://timed.test/"}, "a /")
	want := regexp.MustCompile(`^t=\d{10}\.\d{3} [-\d]{10}T[:\d]{8}\+00:00 \d\d/\w{3}/[:\d]{13} \+0000 \d+ \S+ TLSv1\.3 TLS_\w+ timed\.test$`)
	if seen := strings.Join(got.seen.Headers["x-all"], ","); !want.MatchString(seen) {
		t.Errorf("the backend saw %q, want %s", seen, want)
	}
	expectHeaders(t, got.header, values{"x-a": "1,2"})
}

func wholeHostAlias(t *testing.T, r *rig) {
	const host = "first.test"
	deny := http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusUnauthorized) })
	r.apply(t, r.service(t, echo.Config{Name: "deny", Handler: deny}), serviceAt("other", "c", r.ports["c"]),
		secret("alias-ca", "ca.crt", string(keypair.Authority(t, "ca", nil).CertPEM())),
		ingress{name: "sibling", host: host, paths: []path{{text: "/b", service: "b"}, {text: "/check", service: "deny"}}}.String(),
		annotated("first", values{"server-alias": "second.test", "configuration-snippet": "rewrite ^/jump /c last;"}),
		ingress{name: "checked", host: host, paths: to("/private", "b"), annotations: values{"auth-url": "https://$host/check"}}.String(),
		annotated("mutual", values{"auth-tls-secret": "default/alias-ca"}),
		ingress{name: "mutual-alias", host: "mutual.test", paths: to("/b", "b"), annotations: values{"server-alias": "mutual-alias.test"}}.String())
	r.expectAll(t, values{
		"http://second.test/": "a /", "http://second.test/b": "b /b", "http://second.test/private": "401",
		"https://mutual-alias.test/": "400", "http://mutual-alias.test/": "308 https://mutual-alias.test/",
	})
	r.expectIdentical(t, "first", "sibling", "checked")

	foreign := ingress{name: "foreign", namespace: "other", host: host, paths: to("/c", "c")}
	r.apply(t, foreign.String())
	r.expectAll(t, values{"http://first.test/jump": "c /c", "http://second.test/c": "a /c", "http://second.test/jump": "503"})
	r.expectCause(t, "first", "the aliases do not serve the Ingresses of host first.test in other namespaces")
	foreign.annotations = values{"server-alias": "second.test,third.test"}
	r.apply(t, foreign.String())
	r.expectAll(t, values{"http://second.test/c": "c /c", "http://second.test/jump": "c /c", "http://third.test/private": "404"})
	r.expectIdentical(t, "first")
}

// describePage answers with the status in the original query, and with the headers that it has received.
func describePage(w http.ResponseWriter, req *http.Request) {
	w.Header()["Set-Cookie"] = []string{"a=1", "b=2"}
	w.Header().Set("X-Envoy-Immediate-Health-Check-Fail", "1")
	status, _ := strconv.Atoi(must.OrPanic(url.Parse(req.Header.Get("X-Original-Uri"))).RawQuery)
	w.WriteHeader(max(status, http.StatusOK))
	if status == http.StatusGone {
		return
	}
	for _, name := range []string{"Code", "Format", "Namespace", "Ingress-Name", "Service-Name", "Service-Port", "Forwarded-For"} {
		fmt.Fprint(w, req.Header.Get("X-"+name), "|")
	}
}

func wholePages(t *testing.T, r *rig) {
	paths := []path{{text: "/a", service: "lost"}, {text: "/b", service: "b"}, {text: "/gone", service: "absent"}}
	r.apply(t, r.service(t, echo.Config{Name: "pages", Handler: http.HandlerFunc(describePage)}),
		r.service(t, echo.Config{Name: "lost", Handler: http.NotFoundHandler()}), secret("page-users", "auth", "ann:"+passwordHash),
		ingress{name: "paged", paths: paths, annotations: values{"default-backend": "pages", "custom-http-errors": "404"}}.String(),
		ingress{name: "own", paths: paths, annotations: values{"default-backend": "pages", "custom-http-errors": "404", "disable-proxy-intercept-errors": "true"}}.String(),
		annotated("locked", values{
			"default-backend": "pages", "custom-http-errors": "401", "disable-proxy-intercept-errors": "true", "auth-type": "basic", "auth-secret": "page-users",
		}))
	r.expectIdentical(t, "locked")
	for target, want := range map[string][2]string{
		"paged.test/a":     {"200", "404|text/x|default|paged|lost|web|127.0.0.1|"},
		"paged.test/b?503": {"503", "404|text/x|default|paged|b|web|127.0.0.1|"},
		"paged.test/a?204": {"204", ""},
		"paged.test/a?410": {"410", ""},
		"paged.test/?410":  {"410", ""},
		"paged.test/gone":  {"200", "503|text/x|default|paged|absent|web|127.0.0.1|"},
		"own.test/a":       {"404", "404 page not found\n"},
		"own.test/":        {"200", "404|text/x|default|own|||127.0.0.1|"},
		"locked.test/?401": {"401", "401|text/x|default|locked|a|web|127.0.0.1|"},
	} {
		got := r.expect(t, request{url: "https://" + target, headers: values{"accept": "text/x", "echo-status": "404", "x-code": "1"}}, want[0])
		if got.body != want[1] || (got.header.Get("Www-Authenticate") != "") != (want[0] == "401") {
			t.Errorf("%s: got the body %q and %v, want %q", target, got.body, got.header, want[1])
		}
		expectHeaders(t, got.header, values{"x-aether-response-source": "", "x-envoy-immediate-health-check-fail": ""})
	}
	got := r.expect(t, request{method: "HEAD", url: "https://paged.test/a"}, "200")
	expectHeaders(t, got.header, values{"set-cookie": "a=1,b=2", "x-content-type-options": "", "strict-transport-security": nginx.DefaultHSTS})
}

func configMapHeaders(t *testing.T, r *rig) {
	entries := func(namespace, data string) string {
		return `{apiVersion: v1, kind: ConfigMap, metadata: {name: headers, namespace: ` + namespace + `}, data: {` + data + `}}`
	}
	req := request{url: "http://custom.test/"}
	r.apply(t, class("listing", "dialect: IngressNginx, allowedResponseHeaders: [X-A]"), entries("other", "X-A: private"),
		ingress{name: "custom", class: "listing", annotations: values{"custom-headers": "default/headers"}}.String(),
		annotated("any-name", values{"custom-headers": "default/headers"}), annotated("borrowed", values{"custom-headers": "other/headers"}))
	r.expect(t, req, "503")
	r.expectCause(t, "custom", "[custom-headers]: ConfigMap default/headers does not exist")
	expectHeaders(t, r.expect(t, request{url: "http://borrowed.test/"}, "a /").header, values{"x-a": ""})
	r.expectCause(t, "borrowed", "must name a ConfigMap in namespace default")
	for _, value := range []string{"1", "$host %HOSTNAME%"} {
		r.apply(t, entries("default", "X-A: '"+value+"'"))
		expectHeaders(t, r.expect(t, req, "a /").header, values{"x-a": value})
		r.expectIdentical(t, "custom")
	}
	r.apply(t, entries("default", "X-B: b"))
	r.expect(t, req, "503")
	r.expectCause(t, "custom", "allowedResponseHeaders of IngressParameters edge/listing lacks it")
	expectHeaders(t, r.expect(t, request{url: "http://any-name.test/"}, "a /").header, values{"x-a": "", "x-b": "b"})
}

func classDenials(t *testing.T, r *rig) {
	converted := func(name string, data values) string {
		return class(name, fmt.Sprintf("dialect: IngressNginx, commonSnippet: %q", nginx.ReadConfigMap(data, nil).Ingress.CommonSnippet))
	}
	snippets := values{"configuration-snippet": "rewrite ^/api/(.*) /$1 break;", "server-snippet": "location = /ping { return 200; }"}
	r.apply(t, converted("blocking", values{"block-user-agents": "~*bot", "block-referers": "spam", "server-snippet": `more_set_headers "X-Site: eu"; server_tokens off;`}),
		converted("closed", values{"enable-modsecurity": "true", "modsecurity-snippet": "SecRule ARGS x deny"}),
		ingress{name: "blocking", class: "blocking", annotations: snippets}.String(), ingress{name: "closed", class: "closed", annotations: snippets}.String())
	for target, want := range (values{"/api/x": "a /x", "/ping": "200", "/": "a /"}) {
		r.expectAll(t, values{"http://blocking.test" + target: want, "http://closed.test" + target: "503"})
		for _, headers := range []values{{"user-agent": "a Bot"}, {"referer": "spam"}} {
			r.expect(t, request{url: "http://blocking.test" + target, headers: headers}, "403")
		}
	}
	expectHeaders(t, r.expect(t, request{url: "http://blocking.test/"}, "a /").header, values{"x-site": "eu"})
}

func inheritedHeaders(t *testing.T, r *rig) {
	const common = `http { more_set_headers "X-H: class" "Access-Control-Max-Age: 1"; } server { more_set_headers "X-S: class"; } more_set_headers "X-L: class";`
	const own = `more_set_headers "X-H: own" "X-S: own" "X-L: own";`
	cases := map[string]struct{ annotations, want values }{
		"inherits":  {nil, values{"x-h": "class", "x-s": "class", "x-l": "class"}},
		"overrides": {values{"configuration-snippet": own}, values{"x-h": "own", "x-s": "own", "x-l": "class"}},
		"clears":    {values{"configuration-snippet": "more_clear_headers X-H X-S;"}, values{"x-h": "", "x-s": ""}},
		"in-server": {values{"server-snippet": own + "location /own { return 200; }"}, values{"x-h": "own", "x-s": "class"}},
		"with-cors": {values{"enable-cors": "true", "cors-max-age": "2"}, values{"access-control-max-age": "2"}},
	}
	objects := []string{class("enclosing", fmt.Sprintf("dialect: IngressNginx, commonSnippet: %q", common))}
	for name, c := range cases {
		objects = append(objects, ingress{name: name, class: "enclosing", annotations: c.annotations}.String())
	}
	r.apply(t, objects...)
	for name, c := range cases {
		expectHeaders(t, r.expect(t, request{url: "http://" + name + ".test/"}, "a /").header, c.want)
	}
	expectHeaders(t, r.expect(t, request{url: "http://in-server.test/own"}, "200").header, values{"access-control-max-age": "1", "x-s": "class", "x-l": "own"})
}

func forwardedAddress(t *testing.T, r *rig) {
	r.apply(t, parameters("clients: {trustedHops: 1}"), annotated("office", values{"configuration-snippet": "if ($remote_addr != 192.0.2.1) { return 403; }"}))
	for list, want := range (values{"10.0.0.1, 192.0.2.1": "a /", "192.0.2.1, 10.0.0.1": "403"}) {
		r.expect(t, request{url: "http://office.test/", headers: values{"x-forwarded-for": list}}, want)
	}
	r.apply(t, parameters("clients: {trustedProxies: {cidrs: [127.0.0.0/8]}}"))
	r.expect(t, request{url: "http://office.test/"}, "503")
	r.expectCause(t, "office", "use allow and deny")
}
