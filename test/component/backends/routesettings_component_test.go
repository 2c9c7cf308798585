//go:build component

package backends_test

import (
	"context"
	"encoding/base64"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"strconv"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/health"
	healthv1 "google.golang.org/grpc/health/grpc_health_v1"
	"google.golang.org/grpc/status"

	"aether.io/aether/internal/controller/propagation"
	"aether.io/aether/test/framework/flood"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/wait"
)

// Only the Gateway "web" allows unverified TLS, and only "known" has a short idle timeout.
const settingsGateways = `apiVersion: gateway.networking.k8s.io/v1
kind: GatewayClass
metadata: {name: coxswain}
spec: {controllerName: config.aether.io/gateway-controller}
---
apiVersion: config.aether.io/v1
kind: MeshConfig
metadata: {name: default, namespace: aether-system}
spec: {proxy: {accessLogsEnabled: true}}
---
apiVersion: config.aether.io/v1
kind: GatewayParameters
metadata: {name: web}
spec: {routeScopes: PerHost, backends: {allowUnverifiedTLS: true}}
---
apiVersion: config.aether.io/v1
kind: GatewayParameters
metadata: {name: known}
spec: {clients: {streamIdleTimeoutSeconds: 1}}
---
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {name: web}
spec:
  gatewayClassName: coxswain
  infrastructure: {parametersRef: {group: config.aether.io, kind: GatewayParameters, name: web}}
  listeners: [{name: http, protocol: HTTP, port: 8080, allowedRoutes: {namespaces: {from: All}}}]
---
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {name: known}
spec:
  gatewayClassName: coxswain
  infrastructure: {parametersRef: {group: config.aether.io, kind: GatewayParameters, name: known}}
  listeners: [{name: http, protocol: HTTP, port: 8081}]
`

const unverified = "backendTLS: {insecureSkipVerify: true}"

// policyFor returns a policy of a kind that has the name of its target.
func policyFor(kind, targetKind, name, settings string) string {
	return fmt.Sprintf(`---
apiVersion: config.aether.io/v1
kind: %s
metadata: {name: %[3]s}
spec: {targetRefs: [{group: gateway.networking.k8s.io, kind: %[2]s, name: %[3]s}], %[4]s}
`, kind, targetKind, name, settings)
}

// routeWith returns an HTTPRoute and its TrafficPolicy.
func routeWith(name, service, settings string) string {
	return route(name, service) + policyFor("TrafficPolicy", "HTTPRoute", name, settings)
}

type settingsRig struct{ rig }

func TestRouteSettings(t *testing.T) {
	shared := start(t, map[string]string{"gateways.yaml": settingsGateways + service("echo", "http", startSpare(t), ready) + service("empty", "http", 1, "")})
	for name, test := range map[string]func(*settingsRig){
		"unverified TLS": (*settingsRig).unverifiedTLS, "invalid policies": (*settingsRig).invalidPolicies, "error pages": (*settingsRig).errorPages,
		"binding policy": (*settingsRig).pagesBehindBindingPolicy, "idle timeout": (*settingsRig).idleTimeout, "gRPC": (*settingsRig).grpcCalls,
		"queries": (*settingsRig).queries, "external check": (*settingsRig).behindExternalCheck, "TLS algorithms": (*settingsRig).tlsAlgorithms,
	} {
		t.Run(name, func(t *testing.T) {
			w := &settingsRig{*shared}
			w.t = t
			test(w)
		})
	}
}

// use replaces the manifests of the previous case.
func (w *settingsRig) use(manifests ...string) {
	w.t.Helper()
	if entry, err := w.Apply(w.t.Context(), "case.yaml", strings.Join(manifests, "")); err != nil || entry.State != propagation.Live {
		w.t.Fatalf("apply the manifests: %v, %v", entry, err)
	}
}

// call sends "<method> <host> <path> [<body>]" with pairs of header names and values, and returns "<status> <body>".
func (w *settingsRig) call(at int, request string, headers ...string) (string, http.Header) {
	w.t.Helper()
	parts := append(strings.Fields(request), "")
	q, err := http.NewRequestWithContext(w.t.Context(), parts[0], w.url(at)+parts[2], strings.NewReader(parts[3]))
	must.NoError(w.t, err)
	q.Host = parts[1] + ".example.com"
	for i := 0; i+1 < len(headers); i += 2 {
		q.Header.Add(headers[i], headers[i+1])
	}
	r, err := w.client.Do(q)
	if err != nil {
		return err.Error(), nil
	}
	defer r.Body.Close()
	body, err := io.ReadAll(r.Body)
	if err != nil {
		return err.Error(), nil
	}
	return fmt.Sprintf("%d %s", r.StatusCode, body), r.Header
}

// expect waits until the Gateway "web" gives the response.
func (w *settingsRig) expect(request, want string, headers ...string) (h http.Header) {
	w.t.Helper()
	wait.For(w.t, fmt.Sprintf("%.80s gets %.80q", request, want), func() error {
		var got string
		got, h = w.call(port, request, headers...)
		return wait.Expect(got == want, "got %.200q", got)
	})
	return h
}

func (w *settingsRig) unverifiedTLS() {
	ours, theirs := newAuthority(w.t, "ours"), newAuthority(w.t, "theirs")
	secure, impostor, plain := serve(w.t, "secure", false, theirs.server("a.test")), serve(w.t, "impostor", false, theirs.server("a.test")), serve(w.t, "plain", false, nil)
	const verify = `hostname: a.test, caCertificateRefs: [{group: "", kind: ConfigMap, name: %s}]`
	w.use(configMap("ours", ours),
		service("secure", "https", secure.port, ready), routeWith("secure", "secure", unverified), route("neighbor", "secure"),
		service("plain", "http", plain.port, ready), routeWith("plain", "plain", unverified),
		service("verified", "http", impostor.port, ready), policy("verified", fmt.Sprintf(verify, "ours")), routeWith("verified", "verified", unverified),
		service("broken", "http", impostor.port, ready), policy("broken", fmt.Sprintf(verify, "missing")), routeWith("broken", "broken", unverified))
	if got := w.waitForCode(port, "secure", 200); got.SNI != "" {
		w.t.Errorf("the backend got the server name %q, want none", got.SNI)
	}
	for host, code := range map[string]int{"neighbor": 500, "plain": 503, "verified": 503, "broken": 500} {
		w.waitForCode(port, host, code)
		w.waitForCode(otherPort, host, 500)
	}
	w.waitForStatus("trafficpolicy", "plain", "allowUnverifiedTLS")
	if n := impostor.requests.Load() + plain.requests.Load(); n > 0 {
		w.t.Errorf("%d requests were sent in plaintext, or despite a BackendTLSPolicy", n)
	}
}

func (w *settingsRig) invalidPolicies() {
	hidden, largest := serve(w.t, "hidden", false, nil), strings.Repeat("%REQ(a)%", 4096)
	w.use(service("hidden", "http", hidden.port, ready), route("schema", "echo"), route("syntax", "echo"),
		routeWith("largest", "hidden", `directResponse: {statusCode: 200, body: "`+largest+`"}`),
		routeWith("response", "hidden", "directResponse: {statusCode: 403, contentType: html}"),
		routeWith("rewrite", "hidden", `rewrites: [{pattern: "/(", path: /public}]`))
	w.expect("GET largest /", "200 "+largest)
	w.expect("GET response /", "500 ")
	w.expect("GET rewrite /", "500 ")
	for name, settings := range map[string]string{"schema": "directResponse: {statusCode: 4030}", "syntax": "backendTLS: {["} {
		w.write(name+".yaml", policyFor("TrafficPolicy", "HTTPRoute", name, settings))
		w.expect("GET "+name+" /", "500 ")
		w.remove(name + ".yaml")
		w.waitForCode(port, name, 200)
	}
	if n := hidden.requests.Load(); n > 0 {
		w.t.Errorf("the hidden backend got %d requests", n)
	}
}

// pageService returns the Service "pages", which also serves errors of any size.
func (w *settingsRig) pageService() string {
	listener := must.Get(net.Listen("tcp", "127.0.0.1:0"))(w.t)
	flood.Serve(w.t, listener, http.HandlerFunc(func(out http.ResponseWriter, q *http.Request) {
		code, _ := strconv.Atoi(q.Header.Get("X-Code"))
		out.Header().Set("Content-Type", "text/html")
		out.Header()["Trailer"] = q.Header["Announce"]
		out.WriteHeader(code)
		if q.Header.Get("Only-Trailers") != "" {
			out.(http.Flusher).Flush()
			out.Header().Set(http.TrailerPrefix+"Digest", "none")
			return
		}
		if size, err := strconv.Atoi(q.Header.Get("Size")); err == nil {
			_, _ = out.Write(make([]byte, size))
			return
		}
		_, _ = fmt.Fprint(out, "page for ", q.Header.Get("X-Route-Name"), q.Header.Get("X-Original-Uri"), q.Header.Get("X-Format"), q.Header.Get("Cookie"))
	}))
	at := listener.Addr().(*net.TCPAddr).Port
	return service("pages", "http", at, ready) + service("pages-h2c", "kubernetes.io/h2c", at, ready)
}

func (w *settingsRig) errorPages() {
	const pages = `errorPages: [{codes: [404], body: "100% gone"}, {codes: [401, 403, 404, 413, 429, 503, 504], backendRef: {name: pages, port: 80}}]`
	w.use(w.pageService(), routeWith("app", "echo", pages+", maxRequestBodyKiB: 1, compression: {algorithms: [Gzip], minBytes: 1}"),
		routeWith("sized", "pages", pages), routeWith("framed", "pages-h2c", pages),
		routeWith("empty", "empty", pages), routeWith("silent", "echo", pages+", timeouts: {idle: 100ms}"),
		routeWith("limited", "echo", pages+", rateLimits: [{requests: 1, unit: Hour, per: ClientAddress}]"),
		routeWith("office", "echo", pages), policyFor("AuthPolicy", "HTTPRoute", "office", "clientIP: {allow: [192.0.2.0/24]}"),
		routeWith("down", "echo", "errorPages: [{codes: [503], backendRef: {name: empty, port: 80}}]"),
		routeWith("missing", "echo", "errorPages: [{codes: [503], backendRef: {name: missing, port: 80}, body: spare}]"))
	w.expect("GET app /", "404 100% gone", "echo-status", "404")
	w.expect("HEAD app /", "404 ", "echo-status", "404")
	w.expect("GET app /", "500 own", "echo-status", "500", "echo-body", "own")
	h := w.expect("POST APP /a?b order", "401 page for app/a?b*/*", "echo-status", "401", "echo-header", "www-authenticate: Basic", "cookie", "secret", "accept", "*/*")
	if h.Get("Www-Authenticate") != "Basic" || h.Get("Content-Type") != "text/html" {
		w.t.Errorf("got headers %v, want the backend's challenge and the page's type", h)
	}
	for _, size := range []string{"0", "300000"} {
		w.expect("GET sized /", "404 100% gone", "x-code", "404", "size", size)
		w.expect("GET sized /", "503 page for sized/", "x-code", "503", "size", size)
	}
	w.expect("GET sized /", "404 100% gone", "x-code", "404", "size", "3000000")
	w.errorsWithoutABody("sized")
	w.errorsWithoutABody("framed")
	w.expect("POST app / "+strings.Repeat("x", 2000), "413 page for app/")
	w.expect("POST empty / "+strings.Repeat("x", 100_000), "503 page for empty/")
	w.expect("GET silent /", "504 page for silent/", "echo-delay", "20s")
	w.expect("GET office /", "403 page for office/")
	w.expect("GET down /", "503 own", "echo-status", "503", "echo-body", "own")
	w.expect("GET missing /", "503 spare", "echo-status", "503")
	if h := w.expect("GET limited /", "429 page for limited/"); h.Get("Retry-After") == "" {
		w.t.Errorf("got headers %v, want Retry-After", h)
	}
}

// errorsWithoutABody repeats no request with trailers, because a page for its response would crash Envoy.
func (w *settingsRig) errorsWithoutABody(host string) {
	request := "GET " + host + " /"
	h := w.expect(request, "404 100% gone", "x-code", "404", "size", "0")
	if h.Get("Content-Length") != "9" {
		w.t.Errorf("%s: got headers %v, want the page's length", host, h)
	}
	for _, code := range []string{"404", "503"} {
		for _, header := range []string{"announce", "ignore"} {
			got, _ := w.call(port, request, "x-code", code, "only-trailers", "yes", header, "Digest")
			if got != code+" " {
				w.t.Errorf("%s, %s trailers: got %q, want an empty %s", host, header, got, code)
			}
		}
	}
}

func (w *settingsRig) pagesBehindBindingPolicy() {
	tenant := strings.NewReplacer("metadata: {", "metadata: {namespace: tenant, ", "{name: web}", "{name: web, namespace: default}")
	w.use(policyFor("AuthPolicy", "Gateway", "web", "binding: true, clientIP: {allow: [192.0.2.0/24]}"),
		routeWith("owner", "echo", "errorPages: [{codes: [403], body: page}]"),
		tenant.Replace(routeWith("tenant", "echo", "errorPages: [{codes: [403], body: page}]")))
	w.expect("GET owner /", "403 page")
	w.expect("GET tenant /", "403 RBAC: access denied")
}

// behindExternalCheck combines the scripts with a filter that pauses requests, and that shares their stages.
func (w *settingsRig) behindExternalCheck() {
	w.use(w.pageService(), policyFor("AuthPolicy", "HTTPRoute", "checked",
		"clientIP: {deny: [192.0.2.0/24]}, external: {protocol: HTTP, backendRef: {name: echo, port: 80}, requestHeaders: [echo-status]}"),
		routeWith("checked", "echo", `errorPages: [{codes: [401], backendRef: {name: pages, port: 80}}], rewrites: [{pattern: "/(a)", path: "/?p=$1"}],
  rateLimits: [{requests: 1000, unit: Second}]`))
	w.expect("POST checked /a?b order", "401 page for checked/a?b", "echo-status", "401")
	if got, _ := w.call(port, "POST checked /a order"); !strings.Contains(got, `"/?p=a"`) || !strings.Contains(got, `"order"`) {
		w.t.Errorf("an allowed request got %s, want the new path and the body", got)
	}
}

func (w *settingsRig) idleTimeout() {
	w.use(routeWith("short", "echo", "timeouts: {idle: 500ms, request: 1h}"), routeWith("long", "echo", "timeouts: {idle: 99999s}"))
	w.waitForCode(otherPort, "long", 200)
	conn, err := net.Dial("tcp", strings.TrimPrefix(w.url(port), "http://"))
	must.NoError(w.t, err)
	defer conn.Close()
	must.NoError(w.t, conn.SetDeadline(time.Now().Add(waitTimeout)))
	_, err = io.WriteString(conn, "GET / HTTP/1.1\r\nHost: short.example.com\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n"+
		"Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\n\r\n")
	must.NoError(w.t, err)
	if got, _ := w.call(otherPort, "GET long /", "echo-delay", "1500ms", "echo-body", "late"); got != "200 late" {
		w.t.Errorf("beyond the Gateway's idle timeout: got %q", got)
	}
	if got, err := io.ReadAll(conn); os.IsTimeout(err) || !strings.HasPrefix(string(got), "HTTP/1.1 101") {
		w.t.Errorf("a silent WebSocket got %q, %v; want it opened and then closed", got, err)
	}
}

// grpcCalls uses a real gRPC server with a self-signed certificate.
func (w *settingsRig) grpcCalls() {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	must.NoError(w.t, err)
	s := grpc.NewServer(grpc.Creds(credentials.NewTLS(newAuthority(w.t, "theirs").server("a.test"))))
	healthv1.RegisterHealthServer(s, health.NewServer())
	go s.Serve(l)
	defer s.Stop()
	const settings = unverified + `, grpcWeb: {allowOrigins: ["*"]}, timeouts: {idle: 1s}`
	w.use(service("rpc", "grpcs", l.Addr().(*net.TCPAddr).Port, ready), policyFor("AuthPolicy", "GRPCRoute", "closed", "clientIP: {allow: [192.0.2.0/24]}"),
		strings.ReplaceAll(routeWith("rpc", "rpc", settings)+routeWith("closed", "rpc", settings), "HTTPRoute", "GRPCRoute"))

	const check, empty, serving = " /grpc.health.v1.Health/Check ", "\x00\x00\x00\x00\x00", "200 \x00\x00\x00\x00\x02\x08\x01\x80"
	for contentType, body := range map[string]string{"application/grpc-web+proto": empty, "application/grpc-web-text": base64.StdEncoding.EncodeToString([]byte(empty))} {
		wait.For(w.t, "a call with "+contentType+" succeeds", func() error {
			got, _ := w.call(port, "POST rpc"+check+body, "content-type", contentType)
			return wait.Expect(strings.HasPrefix(got, serving) && strings.Contains(got, "grpc-status:0"), "got %q", got)
		})
	}
	got, h := w.call(port, "POST closed"+check+empty, "content-type", "application/grpc-web+proto", "origin", "https://a.test")
	if !strings.HasPrefix(got, "403") && h.Get("Grpc-Status") != "7" || h.Get("Access-Control-Allow-Origin") == "" {
		w.t.Errorf("a denied call got %q with %v, want a denial that the page can read", got, h)
	}

	conn, err := grpc.NewClient("passthrough:///"+strings.TrimPrefix(w.url(port), "http://"), grpc.WithAuthority("rpc.example.com"), grpc.WithTransportCredentials(insecure.NewCredentials()))
	must.NoError(w.t, err)
	defer conn.Close()
	ctx, cancel := context.WithTimeout(w.t.Context(), waitTimeout)
	defer cancel()
	stream, err := healthv1.NewHealthClient(conn).Watch(ctx, &healthv1.HealthCheckRequest{})
	must.NoError(w.t, err)
	_, err = stream.Recv()
	must.NoError(w.t, err)
	if _, err = stream.Recv(); err == nil || status.Code(err) == codes.DeadlineExceeded {
		w.t.Errorf("a silent stream got %v, want the proxy to end it", err)
	}
}

// queries checks that a rewrite with a query keeps sessions and retries working, and the query out of the access log.
func (w *settingsRig) queries() {
	w.use(routeWith("query", "echo", `rewrites: [{pattern: "/app/(.*)", path: "/run?p=$1"}], sessionCookie: {path: /app/a}, maxRequestBodyKiB: 1, retry: {codes: [503]}`))
	w.waitForCode(port, "query", 200)
	got, h := w.call(port, "GET query /app/a?secret=^?", "echo-id", "query", "echo-fail", "1")
	if !strings.Contains(got, `"/run?p=a\u0026secret=^%3F"`) || len(h.Values("Set-Cookie")) != 2 {
		w.t.Errorf("got %s with %v, want both queries and two cookies", got, h)
	}
	w.call(port, "POST query /app/too-large?secret "+strings.Repeat("x", 2000))
	wait.For(w.t, "the access log has the path without the query", func() error {
		log, _ := os.ReadFile(w.State.Log("access"))
		return wait.Expect(strings.Contains(string(log), `"/app/too-large"`) && !strings.Contains(string(log), "secret"), "got %s", log)
	})
}
