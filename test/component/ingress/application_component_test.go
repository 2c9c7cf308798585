//go:build component

package ingress_test

import (
	"bufio"
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"aether.io/aether/test/framework/echo"
	"aether.io/aether/test/framework/must"
)

// TestApplications serves the kinds of Ingresses that widely used applications ask for.
func TestApplications(t *testing.T) {
	r := newRig(t, "clients: {upgrades: [SPDY/3.1]}")
	r.apply(t, r.service(t, echo.Config{Name: "login", Handler: http.HandlerFunc(login)}), serviceAt("sso", "login", r.ports["login"]), r.replicas("pair", "a", "b"))
	for _, c := range []struct {
		name string
		run  func(*testing.T, *rig)
	}{
		{"a port in the Host header does not affect routing", hostWithPort},
		{"one HTTP/2 connection serves the hosts of a certificate", connectionReuse},
		{"a backend names its port in any way", backendPorts},
		{"gRPC and HTTP share a Service port", grpcBesideHTTP},
		{"snippets for upgrades do not break them", upgrades},
		{"a registry gets large bodies and unchanged paths", registry},
		{"an application runs under a path prefix", pathPrefix},
		{"a server-snippet tunes, redirects and hides", fileServerSnippet},
		{"snippets and annotations can name the Service", serviceVariables},
		{"a login service passes on identities and cookies", forwardAuthentication},
		{"a snippet renames the headers of a login service", renamedIdentity},
		{"a cookie keeps a client on its endpoint", stickyCookies},
		{"a cookie keeps a client on its side of a canary", stickyCanary},
		{"a canary takes only its own paths", canaryPaths},
		{"CORS headers accompany a login redirect", corsWithLogin},
		{"the redirects of a backend are corrected", backendRedirects},
		{"the cookies of a backend are corrected", backendCookies},
	} {
		t.Run(c.name, func(t *testing.T) { c.run(t, r) })
	}
}

// replicas returns a Service whose endpoints are the named backends.
func (r *rig) replicas(name string, backends ...string) string {
	list := []string{fmt.Sprintf(`{apiVersion: v1, kind: Service, metadata: {name: %s}, spec: {ports: [{name: web, port: 80}]}}`, name)}
	for _, b := range backends {
		list = append(list, slice(name+"-"+b, name, fmt.Sprintf("{name: web, port: %d}", r.ports[b])))
	}
	return strings.Join(list, "\n---\n")
}

func slice(name, service, ports string) string {
	return fmt.Sprintf(`{apiVersion: discovery.k8s.io/v1, kind: EndpointSlice, metadata: {name: %s, labels: {kubernetes.io/service-name: %s}},
	  addressType: IPv4, ports: [%s], endpoints: [{addresses: [127.0.0.1]}]}`, name, service, ports)
}

func to(text, service string) []path { return []path{{text: text, service: service}} }

// expectIdentical fails if an Ingress has a finding other than an ignored setting.
func (r *rig) expectIdentical(t *testing.T, names ...string) {
	t.Helper()
	for _, name := range names {
		if got := slices.DeleteFunc(r.causes(name), func(c string) bool { return strings.HasPrefix(c, "SettingIgnored") }); len(got) > 0 {
			t.Errorf("Ingress %s has the findings %q", name, got)
		}
	}
}

func hostWithPort(t *testing.T, r *rig) {
	r.apply(t, annotated("port", values{"app-root": "/home"}), ingress{name: "ports", host: "*.port.test", paths: to("/", "b")}.String(),
		ingress{name: "named", host: "named.port.test", paths: to("/", "c")}.String())
	got := r.expect(t, request{url: "https://port.test:30443/x"}, "a /x")
	if expectHeaders(t, got.seen.Headers, values{"x-forwarded-host": "port.test:30443"}); got.seen.Host != "port.test:30443" {
		t.Errorf("the backend saw the Host %q, want the client's", got.seen.Host)
	}
	r.expectAll(t, values{
		"http://port.test:30080/": "302 http://port.test:30080/home", "http://x.port.test:30080/": "b /", "http://named.port.test:30080/": "c /", "http://y.x.port.test:30080/": "404",
	})
}

func connectionReuse(t *testing.T, r *rig) {
	const withTLS = "tls: [{hosts: [shared.test, '*.shared.test'], secretName: shared}]"
	r.apply(t, certificate(t, "default", "shared", "shared.test", "*.shared.test"), ingress{name: "shared", spec: withTLS}.String(),
		ingress{name: "one", host: "one.shared.test", paths: to("/", "b"), spec: withTLS}.String(),
		ingress{name: "rest", host: "*.shared.test", paths: to("/", "c"), spec: withTLS}.String())
	transport := &http.Transport{DialContext: dialer(r.offset + 443), ForceAttemptHTTP2: true, TLSClientConfig: &tls.Config{InsecureSkipVerify: true}}
	conn := must.Get(transport.NewClientConn(t.Context(), "https", "one.shared.test:443"))(t)
	defer conn.Close()
	for host, want := range (values{"shared.test": "a", "one.shared.test": "b", "two.shared.test": "c"}) {
		resp := must.Get(conn.RoundTrip(must.Get(http.NewRequestWithContext(t.Context(), http.MethodGet, "https://"+host, nil))(t)))(t)
		must.NoError(t, resp.Body.Close())
		if got := resp.Header.Get(echo.BackendHeader); got != want || resp.ProtoMajor != 2 {
			t.Errorf("%s: %s %s from backend %q, want HTTP/2 from %s", host, resp.Proto, resp.Status, got, want)
		}
	}
}

func backendPorts(t *testing.T, r *rig) {
	with := func(name, class, service, port string) string {
		return strings.Replace(ingress{name: name, class: class, paths: to("/", service)}.String(), "{name: web}", port, 1)
	}
	r.apply(t,
		`{apiVersion: v1, kind: Service, metadata: {name: several}, spec: {ports: [{name: ui, port: 80, targetPort: console}, {name: api, port: 81, targetPort: 9000}]}}`,
		slice("several", "several", fmt.Sprintf("{name: api, port: %d}, {name: ui, port: %d}", r.ports["b"], r.ports["a"])),
		`{apiVersion: v1, kind: Service, metadata: {name: unnamed}, spec: {ports: [{port: 8080}]}}`, slice("unnamed", "unnamed", fmt.Sprintf("{port: %d}", r.ports["c"])),
		`{apiVersion: v1, kind: Service, metadata: {name: outside}, spec: {type: ExternalName, externalName: outside.invalid}}`,
		with("by-name", "", "several", "{name: api}"), with("by-number", "", "several", "{number: 80}"), with("unnamed", "", "unnamed", "{number: 8080}"),
		with("by-target", "", "several", "{number: 9000}"), with("by-target-name", "", "several", "{name: console}"), with("no-port", "", "several", "{number: 82}"),
		with("strict", "standard", "several", "{number: 9000}"), with("outside", "", "outside", "{number: 80}"))
	r.expectAll(t, values{
		"http://by-name.test/": "b /", "http://by-number.test/": "a /", "http://unnamed.test/": "c /", "http://by-target.test/": "b /", "http://by-target-name.test/": "a /",
		"http://no-port.test/": "503", "http://strict.test/": "503", "http://outside.test/": "503",
	})
	r.expectCause(t, "no-port", "has no TCP port 82")
	r.expectCause(t, "outside", "allowExternalNames")
}

func grpcBesideHTTP(t *testing.T, r *rig) {
	secure := r.service(t, echo.Config{Name: "both", TLS: &tls.Config{Certificates: []tls.Certificate{*serverPair(t).TLS()}}})
	r.apply(t, strings.Replace(secure, "port: 80", "port: 80, appProtocol: https", 1), annotated("ui", nil), annotated("cli", values{"backend-protocol": "GRPC"}),
		ingress{name: "secure-ui", annotations: values{"backend-protocol": "HTTPS"}, paths: to("/", "both")}.String(),
		ingress{name: "secure-cli", annotations: values{"backend-protocol": "GRPCS"}, paths: to("/", "both")}.String())
	transport := &http.Transport{DialContext: dialer(r.offset + 443), ForceAttemptHTTP2: true, TLSClientConfig: &tls.Config{InsecureSkipVerify: true}}
	defer transport.CloseIdleConnections()
	for start, backend := range (values{"https://": "a /", "https://secure-": "both /"}) {
		if got := r.expect(t, request{url: start + "ui.test/"}, backend); got.seen.Protocol != "HTTP/1.1" {
			t.Errorf("%sui.test: the backend saw %q, want HTTP/1.1", start, got.seen.Protocol)
		}
		call := must.Get(http.NewRequestWithContext(t.Context(), http.MethodPost, start+"cli.test/a.B/C", strings.NewReader("\x00\x00\x00\x00\x00")))(t)
		call.Header = http.Header{"Content-Type": {"application/grpc"}, "Te": {"trailers"}}
		resp := must.Get(transport.RoundTrip(call))(t)
		body := must.Get(io.ReadAll(resp.Body))(t)
		must.NoError(t, resp.Body.Close())
		if resp.Trailer.Get("Grpc-Status") != "0" || !strings.Contains(string(body), "HTTP/2.0") {
			t.Errorf("%scli.test: trailers %v and body %q, want a successful call over HTTP/2", start, resp.Trailer, body)
		}
	}
}

func (r *rig) connect(t *testing.T) (net.Conn, *bufio.Reader) {
	t.Helper()
	conn := must.Get(dialer(r.offset+80)(t.Context(), "tcp", ""))(t)
	t.Cleanup(func() { _ = conn.Close() })
	must.NoError(t, conn.SetDeadline(time.Now().Add(waitTimeout)))
	return conn, bufio.NewReader(conn)
}

// expectWebSocket exchanges a message. headers is empty or ends with CRLF.
func (r *rig) expectWebSocket(t *testing.T, host, target, headers string) {
	t.Helper()
	conn, reader := r.connect(t)
	resp := must.Get(echo.Upgrade(conn, reader, fmt.Sprintf("GET %s HTTP/1.1\r\nHost: %s\r\n%s", target, host, headers)))(t)
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusSwitchingProtocols {
		t.Errorf("WebSocket to %s%s: status %d", host, target, resp.StatusCode)
		return
	}
	must.NoError(t, echo.WriteText(conn, "ping", true))
	if got := must.Get(echo.ReadText(reader))(t); got == "" {
		t.Errorf("WebSocket to %s%s: the reply is empty", host, target)
	}
}

func upgrades(t *testing.T, r *rig) {
	r.apply(t, annotated("socket", values{"proxy-read-timeout": "1800", "configuration-snippet": `
		proxy_http_version 1.1;
		proxy_set_header Upgrade $http_upgrade;
		proxy_set_header Connection "upgrade";
		proxy_set_header Host $host;
		proxy_cache_bypass $http_upgrade;`}),
		annotated("fixed-socket", values{"connection-proxy-header": "upgrade", "configuration-snippet": `proxy_set_header Upgrade "websocket"; proxy_set_header Connection $connection_upgrade;`}))
	for _, host := range []string{"socket.test", "fixed-socket.test"} {
		r.expectWebSocket(t, host, "/", "")
		r.expect(t, request{url: "http://" + host + "/"}, "a /")
	}
	got := r.expect(t, request{method: "POST", url: "http://socket.test/exec", headers: values{"connection": "Upgrade", "upgrade": "SPDY/3.1"}}, "a /exec")
	expectHeaders(t, got.seen.Headers, values{"upgrade": "SPDY/3.1"})
	r.expectIdentical(t, "socket")
	r.expectCause(t, "fixed-socket", "BehaviorDiffers metadata.annotations[connection-proxy-header]")
}

func registry(t *testing.T, r *rig) {
	r.apply(t, ingress{
		name: "registry", annotations: values{"proxy-body-size": "0", "proxy-request-buffering": "off", "server-snippet": "chunked_transfer_encoding off;"},
		paths: []path{{text: "/", service: "a"}, {text: "/v2/", service: "b"}, {text: "/api/", service: "c"}},
	}.String())
	const size = 16 << 20
	body := io.MultiReader(strings.NewReader(strings.Repeat("x", size))) // hides the length
	got := r.expect(t, request{method: "PATCH", url: "https://registry.test/v2/x?digest=sha256%3Aab", headers: values{"expect": "100-continue"}, body: body}, "b /v2/x?digest=sha256%3Aab")
	if got.seen.BodyBytes != size {
		t.Errorf("the backend got %d bytes, want %d", got.seen.BodyBytes, size)
	}
	r.expectAll(t, values{"http://registry.test/api/group%2Fproject": "c /api/group%2Fproject", "http://registry.test/bucket//a%20b+c%3D": "a /bucket//a%20b+c%3D"})
	r.expectIdentical(t, "registry")
}

func pathPrefix(t *testing.T, r *rig) {
	r.apply(t, ingress{name: "prefix", paths: to("/board(/|$)(.*)", "a"), annotations: values{
		"rewrite-target": "/$2", "x-forwarded-prefix": "/board", "configuration-snippet": `rewrite ^(/board)$ $1/ redirect; proxy_set_header Authorization "Bearer fixed";`,
	}}.String())
	r.expectAll(t, values{"http://prefix.test/board": "302 http://prefix.test/board/", "http://prefix.test/board/": "a /", "http://prefix.test/boards": "404"})
	got := r.expect(t, request{url: "http://prefix.test/board/d/x?from=now-1h", headers: values{"authorization": "own"}}, "a /d/x?from=now-1h")
	expectHeaders(t, got.seen.Headers, values{"x-forwarded-prefix": "/board", "authorization": "Bearer fixed"})
	r.expectWebSocket(t, "prefix.test", "/board/live", "")
	r.expectIdentical(t, "prefix")
}

func fileServerSnippet(t *testing.T, r *rig) {
	r.apply(t, annotated("files", values{"enable-cors": "true", "proxy-body-size": "10G", "proxy-request-buffering": "off", "server-snippet": `
		proxy_hide_header X-Powered-By;
		client_max_body_size 16G; fastcgi_read_timeout 1h; fastcgi_buffers 64 4K; gzip off; proxy_ssl_verify off;
		rewrite ^/.well-known/finger /index.php?service=finger last;
		rewrite ^/.well-known/meta.json /index.php?service=meta;
		location = /.well-known/calendar { auth_basic off; return 301 $scheme://$host/dav; }
		location ~ ^/(?:config|data)/ { deny all; }`}),
		annotated("script", values{"server-snippet": `location ~ \.php$ { fastcgi_pass php:9000; }`}),
		annotated("verifying", values{"configuration-snippet": "proxy_ssl_verify on;"}))
	r.expectAll(t, values{
		"https://files.test/.well-known/finger?resource=x": "a /index.php?service=finger&resource=x", "https://files.test/.well-known/meta.json": "a /index.php?service=meta",
		"https://files.test/.well-known/calendar": "301 https://files.test/dav", "https://files.test/data/x": "403",
		"http://script.test/x.php": "503", "http://verifying.test/": "503",
	})
	got := r.expect(t, request{method: "PROPFIND", url: "https://files.test/dav", headers: values{"echo-header": "x-powered-by: PHP"}}, "a /dav")
	expectHeaders(t, got.header, values{"x-powered-by": ""})
	r.expectIdentical(t, "files")
}

func serviceVariables(t *testing.T, r *rig) {
	const snippet = `proxy_set_header X-Target http.$service_name.$namespace:$service_port; grpc_set_header X-Target grpc.$service_name;`
	r.apply(t, annotated("mesh", values{"upstream-vhost": "$service_name.$namespace.svc", "configuration-snippet": snippet}),
		annotated("mesh-grpc", values{"backend-protocol": "GRPC", "configuration-snippet": snippet}), annotated("chosen", values{"upstream-vhost": "$http_x_host"}))
	got := r.expect(t, request{url: "http://mesh.test/"}, "a /")
	if expectHeaders(t, got.seen.Headers, values{"x-target": "http.a.default:web"}); got.seen.Host != "a.default.svc" {
		t.Errorf("the backend saw the Host %q, want the Service's name", got.seen.Host)
	}
	expectHeaders(t, r.expect(t, request{url: "http://mesh-grpc.test/"}, "a /").seen.Headers, values{"x-target": "grpc.a"})
	r.expect(t, request{url: "http://chosen.test/"}, "503")
	r.expectIdentical(t, "mesh", "mesh-grpc")
}

// login is an authorization service. It knows the user ann, and a guest of whom it reports nothing.
func login(w http.ResponseWriter, req *http.Request) {
	h := w.Header()
	switch cookie := req.Header.Get("Cookie"); {
	case strings.HasSuffix(req.URL.Path, "/start"):
		http.Redirect(w, req, "https://provider.test/", http.StatusFound)
	case cookie == "user=ann":
		h["Set-Cookie"] = []string{"part0=x; Path=/", "part1=y; Path=/"}
		h.Set("X-User", "ann")
		h.Set("X-Token", "token")
		h.Set("Authorization", "Bearer issued")
		h.Set("X-Asked", strings.Join([]string{req.URL.RawQuery, req.Header.Get("X-Forwarded-Host"), req.Header.Get("X-Forwarded-Method"), req.Header.Get("X-Original-Url")}, " "))
	case cookie != "user=guest":
		h.Set("Set-Cookie", "state=1")
		w.WriteHeader(http.StatusUnauthorized)
	}
}

const loginURL = "http://login.sso.svc.cluster.local:80/outpost/auth"

func forwardAuthentication(t *testing.T, r *rig) {
	r.apply(t, annotated("outpost", values{
		"auth-url": loginURL + "?groups=staff", "auth-signin": "https://outpost.test/outpost/start?rd=$scheme://$http_host$escaped_request_uri", "proxy-buffer-size": "32k",
		"auth-response-headers": "Set-Cookie,X-User,X-Asked,Authorization", "auth-snippet": "proxy_set_header X-Forwarded-Host $http_host;\n",
	}), ingress{name: "outpost", namespace: "sso", paths: to("/outpost", "login")}.String(), annotated("portal", values{
		"auth-url": loginURL, "auth-method": "GET", "auth-signin": "https://login.test?rm=$request_method", "auth-response-headers": "X-Asked",
		"auth-snippet": "proxy_set_header X-Forwarded-Method $request_method;",
	}))
	got := r.expect(t, request{url: "https://outpost.test/a?b=c&d"}, "302 https://outpost.test/outpost/start?rd=https://outpost.test%2Fa%3Fb%3Dc%26d")
	expectHeaders(t, got.header, values{"set-cookie": "state=1"})
	r.expect(t, request{url: "https://outpost.test/outpost/start"}, "302 https://provider.test/")

	large := strings.Repeat("x", 24<<10)
	got = r.expect(t, request{method: "PUT", url: "https://outpost.test/a", headers: values{"cookie": "user=ann", "echo-header": "x-large: " + large}}, "a /a")
	expectHeaders(t, got.seen.Headers, values{"x-user": "ann", "authorization": "Bearer issued", "x-asked": "groups=staff outpost.test PUT https://outpost.test/a"})
	expectHeaders(t, got.header, values{"set-cookie": "part0=x; Path=/,part1=y; Path=/", "x-large": large})
	got = r.expect(t, request{url: "https://outpost.test/", headers: values{"cookie": "user=guest", "x-user": "ann", "authorization": "Bearer own"}}, "a /")
	expectHeaders(t, got.seen.Headers, values{"x-user": "", "authorization": ""})
	r.expectWebSocket(t, "outpost.test", "/", "Cookie: user=ann\r\n")

	got = must.Get(r.send(t, request{method: "POST", url: "https://portal.test/a?b=c&d"}))(t)
	if query := must.Get(url.Parse(got.header.Get("Location")))(t).Query(); query.Get("rm") != "POST" || query.Get("rd") != "https://portal.test/a?b=c&d" {
		t.Errorf("got %q, want a redirect with the method and the URL", got.summary())
	}
	got = r.expect(t, request{url: "https://portal.test/", headers: values{"cookie": "user=ann", "authorization": "Bearer own"}}, "a /")
	expectHeaders(t, got.seen.Headers, values{"authorization": "Bearer own"})
	r.expectIdentical(t, "outpost", "portal")
}

func renamedIdentity(t *testing.T, r *rig) {
	const snippet = `
		auth_request_set $token $upstream_http_x_token;
		auth_request_set $unused $upstream_http_x_asked;
		auth_request_set $renewed $upstream_http_set_cookie;
		proxy_set_header X-Access "Bearer $token";
		proxy_set_header X-Name $authHeader0;
		add_header Set-Cookie $renewed;`
	r.apply(t, ingress{
		name: "renamed", annotations: values{"auth-url": loginURL, "auth-response-headers": "X-User", "configuration-snippet": snippet},
		paths: []path{{text: "/", service: "a"}, {text: "/.well-known/acme-challenge/t", service: "b"}},
	}.String(), annotated("unchecked", values{"configuration-snippet": snippet}),
		annotated("tested", values{"auth-url": loginURL, "configuration-snippet": `auth_request_set $user $upstream_http_x_user; if ($user != ann) { return 403; }`}))
	got := r.expect(t, request{url: "http://renamed.test/", headers: values{"cookie": "user=ann"}}, "a /")
	expectHeaders(t, got.seen.Headers, values{"x-access": "Bearer token", "x-name": "ann", "x-asked": ""})
	expectHeaders(t, got.header, values{"set-cookie": "part0=x; Path=/,part1=y; Path=/"})
	own := values{"cookie": "user=guest", "x-token": "own", "x-user": "ann", "x-name": "ann"}
	for url, want := range (values{"http://renamed.test/": "a /", "http://unchecked.test/": "a /", "http://renamed.test/.well-known/acme-challenge/t": "b /.well-known/acme-challenge/t"}) {
		expectHeaders(t, r.expect(t, request{url: url, headers: own}, want).seen.Headers, values{"x-access": "Bearer", "x-name": ""})
	}
	r.expect(t, request{url: "http://tested.test/", headers: own}, "503")
	r.expectCause(t, "renamed", "the backend also gets the header x-token")
}

// cookies returns the Cookie header that a response leads to.
func (r response) cookies() string {
	var list []string
	for _, line := range r.header["Set-Cookie"] {
		pair, _, _ := strings.Cut(line, ";")
		list = append(list, pair)
	}
	return strings.Join(list, "; ")
}

func (r response) cookie(t *testing.T, name string) *http.Cookie {
	t.Helper()
	for _, line := range r.header["Set-Cookie"] {
		if strings.HasPrefix(line, name+"=") {
			return must.Get(http.ParseSetCookie(line))(t)
		}
	}
	t.Fatalf("no cookie %s among %q", name, r.header["Set-Cookie"])
	return nil
}

// expectSticky repeats a request with the cookies of its first response, which it returns.
func (r *rig) expectSticky(t *testing.T, req request) response {
	t.Helper()
	first := must.Get(r.send(t, req))(t)
	if first.status != http.StatusOK {
		t.Fatalf("%s: status %d", req.url, first.status)
	}
	for range 12 {
		r.expect(t, request{url: req.url, headers: values{"cookie": first.cookies()}}, first.summary())
	}
	return first
}

func stickyCookies(t *testing.T, r *rig) {
	r.apply(t, ingress{name: "sticky", paths: to("/", "pair"), annotations: values{
		"affinity": "cookie", "affinity-mode": "persistent", "session-cookie-name": "route", "session-cookie-expires": "3600", "session-cookie-samesite": "Strict",
		"session-cookie-domain": ".sticky.test", "session-cookie-secure": "true",
	}}.String(), ingress{name: "sticky-rewrite", paths: to("/app(/|$)(.*)", "pair"), annotations: values{
		"affinity": "cookie", "rewrite-target": "/$2", "session-cookie-path": "/app",
	}}.String(), ingress{name: "sticky-wild", host: "*.sticky.test", paths: to("/(de|fr)(.*)", "pair"), annotations: values{"affinity": "cookie", "use-regex": "true"}}.String())
	c := r.expectSticky(t, request{url: "http://sticky.test/", headers: values{"cookie": "route=1700000000.1.2.3|0123abcd"}}).cookie(t, "route") // from ingress-nginx
	if c.MaxAge != 3600 || c.SameSite != http.SameSiteStrictMode || c.Domain != "sticky.test" || c.Path != "/" || !c.Secure || !c.HttpOnly {
		t.Errorf("cookie %q lacks an attribute of the annotations", c.Raw)
	}
	for url, want := range (values{"http://sticky-rewrite.test/app/x": "/app", "http://x.sticky.test/fr/x": "/"}) {
		if c = r.expectSticky(t, request{url: url}).cookie(t, "INGRESSCOOKIE"); c.Path != want {
			t.Errorf("%s: cookie %q, want the path %s", url, c.Raw, want)
		}
	}
}

func stickyCanary(t *testing.T, r *rig) {
	r.apply(t, annotated("release", values{"affinity": "cookie"}),
		ingress{name: "release-next", host: "release.test", paths: to("/", "c"), annotations: values{"canary": "true", "canary-weight": "50", "canary-by-header": "X-Canary"}}.String())
	const url = "http://release.test/"
	r.expectSticky(t, request{url: url})
	for _, side := range []struct{ header, other, want string }{{"always", "never", "c /"}, {"never", "always", "a /"}} {
		first := r.expectSticky(t, request{url: url, headers: values{"x-canary": side.header}})
		r.expect(t, request{url: url, headers: values{"x-canary": side.other, "cookie": first.cookies()}}, side.want)
		first.cookie(t, "INGRESSCOOKIE")
	}
}

func canaryPaths(t *testing.T, r *rig) {
	all := values{"canary": "true", "canary-weight": "100"}
	r.apply(t, ingress{name: "shop", paths: []path{{text: "/", service: "a"}, {text: "/cart", service: "b"}}}.String(),
		ingress{name: "shop-next", host: "shop.test", paths: to("/cart", "c"), annotations: all}.String(),
		ingress{name: "hostless", host: "-", paths: to("/hostless", "a")}.String(), ingress{name: "hostless-next", host: "-", paths: to("/hostless", "b"), annotations: all}.String())
	r.expectAll(t, values{"http://shop.test/": "a /", "http://shop.test/cart/x": "c /cart/x", "http://127.0.0.1/hostless": "b /hostless", "http://shop.test/hostless": "a /hostless"})
}

func corsWithLogin(t *testing.T, r *rig) {
	r.apply(t, annotated("api", values{"enable-cors": "true", "cors-allow-origin": "https://*.app.test", "auth-url": loginURL, "auth-signin": "https://login.test/?rd=x"}))
	origin := values{"origin": "https://my-shop.app.test"}
	for method, want := range (values{"OPTIONS": "204", "GET": "302 https://login.test/?rd=x"}) {
		got := r.expect(t, request{method: method, url: "https://api.test/", headers: origin}, want)
		expectHeaders(t, got.header, values{"access-control-allow-origin": origin["origin"], "access-control-allow-credentials": "true", "access-control-max-age": "1728000"})
	}
}

// expectEdits makes the backend send each key as a header, and compares what the client gets.
func (r *rig) expectEdits(t *testing.T, url, header string, want values) {
	t.Helper()
	for sent, received := range want {
		expectHeaders(t, r.expect(t, request{url: url, headers: values{"echo-header": header + ": " + sent}}, "a /").header, values{header: received})
	}
}

func backendRedirects(t *testing.T, r *rig) {
	redirects := func(from, to string) values { return values{"proxy-redirect-from": from, "proxy-redirect-to": to} }
	r.apply(t, annotated("inner", redirects("http://inner:8080/", "$scheme://$host/app/")), annotated("scheme", redirects("http://", "https://")),
		annotated("path-only", redirects("/", "/app/")),
		annotated("unchanged", redirects("default", "/x")), annotated("pattern", redirects("~^http://(.*)", "https://$1")))
	r.expectEdits(t, "https://inner.test/", "location", values{"http://inner:8080/a%20b?c": "https://inner.test/app/a%20b?c", "http://other/?u=http://inner:8080/": "http://other/?u=http://inner:8080/"})
	r.expectEdits(t, "http://scheme.test/", "refresh", values{"5; URL=http://scheme.test/": "5; URL=https://scheme.test/", "5": "5"})
	r.expectEdits(t, "http://unchanged.test/", "location", values{"default": "default"})
	r.expectEdits(t, "http://pattern.test/", "location", values{"http://x/": "http://x/"})
	r.expectIdentical(t, "inner", "scheme", "unchanged")
	r.expectCause(t, "path-only", "BehaviorDiffers metadata.annotations[proxy-redirect-to]")
	r.expectCause(t, "pattern", "BehaviorDiffers metadata.annotations[proxy-redirect-from]")
}

func backendCookies(t *testing.T, r *rig) {
	r.apply(t, annotated("moved", values{"proxy-cookie-path": "/ /app/", "proxy-cookie-domain": ".inner.test moved.test"}),
		annotated("hardened", values{"proxy-cookie-path": `/ "/; Secure; SameSite=Lax"`}),
		annotated("flagged", values{"configuration-snippet": "proxy_cookie_flags open nohttponly; proxy_cookie_flags ~ secure samesite=none;"}),
		annotated("mixed", values{"proxy-cookie-path": "/ /app/", "affinity": "cookie", "auth-url": loginURL}))
	r.expectEdits(t, "http://moved.test/", "set-cookie", values{
		"a=b; Path=/x; Domain=INNER.test; HttpOnly": "a=b; Path=/app/x; Domain=moved.test; HttpOnly", "a=b; domain=.inner.test": "a=b; domain=.moved.test",
		"path=/; Domain=x.inner.test": "path=/; Domain=x.inner.test",
	})
	r.expectEdits(t, "http://hardened.test/", "set-cookie", values{"a=b; path=/": "a=b; path=/; Secure; SameSite=Lax"})
	r.expectEdits(t, "http://flagged.test/", "set-cookie", values{
		"a=b": "a=b; Secure; SameSite=None", "a=b; SameSite=Lax; secure": "a=b; SameSite=None; secure", "open=b; HttpOnly; Path=/": "open=b; Path=/",
	})
	got := r.expect(t, request{url: "http://mixed.test/", headers: values{"cookie": "user=ann", "echo-header": "set-cookie: own=1; Path=/"}}, "a /")
	for name, want := range (values{"own": "/app/", "INGRESSCOOKIE": "/", "INGRESSCOOKIE-backend": "/", "part0": "/", "part1": "/"}) {
		if c := got.cookie(t, name); c.Path != want {
			t.Errorf("cookie %q, want the path %s", c.Raw, want)
		}
	}
	r.expectIdentical(t, "moved", "hardened", "flagged", "mixed")
}
