//go:build component

package ingress_test

import (
	"bufio"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"

	"aether.io/aether/test/framework/echo"
	"aether.io/aether/test/framework/keypair"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/wait"
)

// upstreamParameters gives connections a total keepalive time of 2 s, and a connect timeout that no test waits for.
const upstreamParameters = "backends: {allowExternalNames: true, connectTimeoutMilliseconds: 120000, tcpKeepalive: {idleSeconds: 1, intervalSeconds: 1, probes: 1}}"

func TestUpstreamSettings(t *testing.T) {
	r := newRig(t, upstreamParameters)
	for name, run := range map[string]func(*testing.T, *rig){
		"TLS from a Secret": secretTLS, "retries": nextUpstream, "mirrors": mirrors, "external mirrors": externalMirrors,
		"addresses": serviceAddresses, "HTTP versions": httpVersions, "connect timeout": connectTimeout, "pauses": pausedUploads,
	} {
		t.Run(name, func(t *testing.T) { run(t, r) })
	}
}

// expectStatus does not compare the response with a trace, which cannot predict what a backend does.
func (r *rig) expectStatus(t *testing.T, req request, want int) {
	t.Helper()
	if got := must.Get(r.send(t, req))(t); got.status != want {
		t.Errorf("%s %s: got %d %s, want %d", req.method, req.url, got.status, got.body, want)
	}
}

func secretTLS(t *testing.T, r *rig) {
	ca := keypair.Authority(t, "inner", nil)
	server, template := keypair.New(t, &x509.Certificate{DNSNames: []string{"inner.test"}}, ca), &x509.Certificate{}
	template.Subject.CommonName = "caller"
	client := keypair.New(t, template, ca)
	with := func(name, from, verify, host, sni string) string {
		return ingress{name: name, paths: to("/", "inner"), annotations: values{
			"backend-protocol": "HTTPS", "proxy-ssl-secret": from, "proxy-ssl-verify": verify, "proxy-ssl-name": host, "proxy-ssl-server-name": sni,
		}}.String()
	}
	config := &tls.Config{Certificates: []tls.Certificate{*server.TLS()}, ClientAuth: tls.VerifyClientCertIfGiven, ClientCAs: ca.Pool()}
	r.apply(t, r.service(t, echo.Config{Name: "inner", TLS: config}),
		fmt.Sprintf(`{apiVersion: v1, kind: Secret, metadata: {name: full}, stringData: {ca.crt: %q, tls.crt: %q, tls.key: %q}}`, ca.CertPEM(), client.CertPEM(), client.KeyPEM(t)),
		secret("ca", "ca.crt", string(ca.CertPEM())), secret("other", "ca.crt", string(keypair.Authority(t, "other", nil).CertPEM())), secret("broken", "tls.crt", "x"),
		with("mutual", "default/full", "on", "inner.test", "on"), with("verify", "ca", "on", "inner.test", ""), with("trusting", "full", "", "any.test", "on"),
		with("wrong-name", "ca", "on", "any.test", ""), with("wrong-ca", "other", "on", "inner.test", ""),
		with("no-ca", "broken", "on", "inner.test", ""), with("no-key", "broken", "", "", ""), with("foreign", "edge/fallback", "", "", ""))
	for name, want := range (values{"mutual": "caller,inner.test", "verify": ",", "trusting": "caller,any.test"}) {
		got := r.expect(t, request{url: "http://" + name + ".test/"}, "inner /").seen.TLS
		if got == nil || got.Client+","+got.ServerName != want || len(r.causes(name)) > 0 {
			t.Errorf("%s: got %+v with the findings %q, want the client and server name %q", name, got, r.causes(name), want)
		}
	}
	for name, want := range (values{"no-ca": "has no entry ca.crt", "no-key": "the client certificate", "foreign": "[proxy-ssl-secret]"}) {
		r.expect(t, request{url: "http://" + name + ".test/"}, "503")
		r.expectCause(t, name, want)
	}
	r.expectStatus(t, request{url: "http://wrong-name.test/"}, 502)
	r.expectStatus(t, request{url: "http://wrong-ca.test/"}, 502)

	r.apply(t, secret("other", "ca.crt", string(ca.CertPEM())), parameters("backends: {allowUnverifiedTLS: false}"))
	r.expectAll(t, values{"http://wrong-ca.test/": "inner /", "http://trusting.test/": "503"})
	r.apply(t, parameters(upstreamParameters))
}

func nextUpstream(t *testing.T, r *rig) {
	var calls atomic.Int32
	busy := r.service(t, echo.Config{Name: "busy", Handler: http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		calls.Add(1)
		w.WriteHeader(http.StatusServiceUnavailable)
	})})
	with := func(name, service, conditions, tries string) string {
		return ingress{name: name, paths: to("/", service), annotations: values{"proxy-next-upstream": "error timeout " + conditions, "proxy-next-upstream-tries": tries}}.String()
	}
	r.apply(t, busy, serviceAt("default", "half", r.ports["a"]), slice("half-busy", "half", fmt.Sprintf("{name: web, port: %d}", r.ports["busy"])),
		with("half", "half", "http_503", ""), with("three", "busy", "http_503", ""), with("five", "busy", "http_503 non_idempotent", "5"), with("unlisted", "busy", "http_502", ""))
	for range 20 {
		r.expect(t, request{url: "http://half.test/"}, "a /")
	}
	for call, want := range map[string]int32{"GET three": 3, "PUT three": 3, "POST three": 1, "POST five": 5, "GET unlisted": 1} {
		method, name, _ := strings.Cut(call, " ")
		calls.Store(0)
		r.expectStatus(t, request{method: method, url: "http://" + name + ".test/", headers: values{"x-envoy-retriable-status-codes": "503"}}, 503)
		if got := calls.Load(); got != want {
			t.Errorf("%s: got %d attempts, want %d", call, got, want)
		}
	}
}

func startEcho(t *testing.T, c echo.Config) *echo.Server {
	t.Helper()
	s := must.Get(echo.Start(t.Context(), c))(t)
	t.Cleanup(s.Close)
	return s
}

// interfaceAddress returns an address of this host that proxies accept for an external name.
func interfaceAddress(t *testing.T) string {
	t.Helper()
	for _, a := range must.Get(net.InterfaceAddrs())(t) {
		if n, is := a.(*net.IPNet); is && n.IP.To4() != nil && n.IP.IsGlobalUnicast() {
			return n.IP.String()
		}
	}
	t.Skip("the host has no IPv4 address besides loopback")
	return ""
}

// expectCopy posts to /x?q=1 of an Ingress, and compares the host and path of the copy.
func (r *rig) expectCopy(t *testing.T, name string, at *echo.Server, want string) {
	t.Helper()
	r.expectStatus(t, request{method: http.MethodPost, url: "http://" + name + ".test/x?q=1", headers: values{echo.IDHeader: name}, body: strings.NewReader("data")}, 200)
	wait.Until(t, "the copy for "+name+" arrives", func() bool { return len(at.Requests(name)) > 0 })
	if got := at.Requests(name)[0]; got.Host+got.Path != want || got.Body != "data" {
		t.Errorf("%s: the copy is %+v, want %s with the body", name, got, want)
	}
}

func mirrors(t *testing.T, r *rig) {
	shadow := startEcho(t, echo.Config{Name: "shadow"})
	r.apply(t, serviceAt("default", "shadow", shadow.Port), serviceAt("lab", "shadow", shadow.Port),
		annotated("copied", values{"mirror-target": "http://shadow.default.svc$request_uri"}),
		annotated("renamed", values{"mirror-target": "http://shadow$request_uri", "mirror-host": "copy.test"}),
		annotated("fixed", values{"mirror-target": "http://shadow:80/all"}),
		annotated("rewritten", values{"mirror-target": "http://shadow$request_uri", "rewrite-target": "/new"}),
		annotated("bad-host", values{"mirror-target": "http://shadow/", "mirror-host": "a b"}),
		annotated("local", values{"mirror-target": fmt.Sprintf("http://127.0.0.1:%d/", shadow.Port)}),
		annotated("lab", values{"mirror-target": "http://shadow.lab.svc$request_uri"}))
	for name, want := range (values{"copied": "shadow.default.svc/x?q=1", "renamed": "copy.test/x?q=1", "rewritten": "shadow/new?q=1"}) {
		r.expectCopy(t, name, shadow, want)
	}
	r.expectAll(t, values{"http://fixed.test/x": "a /x", "http://bad-host.test/": "a /", "http://local.test/": "a /", "http://lab.test/": "a /"})
	for name, want := range (values{"fixed": "cannot have the path", "rewritten": "rewritten path", "bad-host": `not mirrored: host "a b"`, "local": "is a local address", "lab": "no ReferenceGrant"}) {
		r.expectCause(t, name, want)
	}
	r.apply(t, `apiVersion: gateway.networking.k8s.io/v1beta1
kind: ReferenceGrant
metadata: {name: copies, namespace: lab}
spec: {from: [{group: networking.k8s.io, kind: Ingress, namespace: default}], to: [{group: "", kind: Service}]}`)
	r.expectCopy(t, "lab", shadow, "shadow.lab.svc/x?q=1")
}

func externalMirrors(t *testing.T, r *rig) {
	address := interfaceAddress(t)
	shadow := startEcho(t, echo.Config{Name: "shadow", Address: address, TLS: &tls.Config{Certificates: []tls.Certificate{*serverPair(t).TLS()}}})
	host := fmt.Sprint(address, ":", shadow.Port)
	r.apply(t, `{apiVersion: v1, kind: Service, metadata: {name: alias}, spec: {type: ExternalName, externalName: `+address+`}}`,
		annotated("to-host", values{"mirror-target": "https://" + host + "$request_uri"}),
		annotated("to-alias", values{"mirror-target": fmt.Sprintf("https://alias:%d$request_uri", shadow.Port)}))
	for _, name := range []string{"to-host", "to-alias"} {
		first := "first-" + name // Envoy drops a copy with a body until it has resolved the host
		r.expect(t, request{url: "http://" + name + ".test/", headers: values{echo.IDHeader: first}}, "a /")
		wait.Until(t, "the first copy arrives", func() bool { return len(shadow.Requests(first)) > 0 })
		r.expectCopy(t, name, shadow, host+"/x?q=1")
	}
	r.expectCause(t, "to-alias", "copies have the Host "+host)
	r.apply(t, parameters(""))
	r.expectCause(t, "to-host", "allowExternalNames")
	r.expectCause(t, "to-alias", "allowExternalNames")
	r.apply(t, parameters(upstreamParameters))
}

func serviceAddresses(t *testing.T, r *rig) {
	address := interfaceAddress(t)
	port := startEcho(t, echo.Config{Name: "direct", Address: address}).Port
	const service = `{apiVersion: v1, kind: Service, metadata: {name: %s}, spec: {%s, ports: [{name: web, port: %d, targetPort: %d}]}}`
	r.apply(t, fmt.Sprintf(service, "target", "type: ExternalName, externalName: "+address, r.ports["b"], port),
		fmt.Sprintf(service, "virtual", "clusterIP: "+address, port, r.ports["a"]), slice("virtual", "virtual", fmt.Sprintf("{name: web, port: %d}", r.ports["a"])),
		ingress{name: "target", paths: to("/", "target")}.String(), ingress{name: "pods", paths: to("/", "virtual")}.String(),
		ingress{name: "virtual", paths: to("/", "virtual"), annotations: values{"service-upstream": "true"}}.String(),
		annotated("headless", values{"service-upstream": "true"}))
	for name, want := range (values{"target": "direct", "virtual": "direct", "pods": "a", "headless": "a"}) {
		wait.Until(t, name+" reaches "+want, func() bool { return must.Get(r.send(t, request{url: "http://" + name + ".test/"}))(t).backend == want })
	}
}

func httpVersions(t *testing.T, r *rig) {
	r.apply(t, strings.Replace(serviceAt("default", "h2c", r.ports["a"]), "port: 80}", "port: 80, appProtocol: kubernetes.io/h2c}", 1),
		ingress{name: "h2c", paths: to("/", "h2c"), annotations: values{"affinity": "cookie"}}.String(),
		ingress{name: "h1", paths: to("/", "h2c"), annotations: values{"proxy-http-version": "1.1"}}.String())
	for host, want := range (values{"h2c.test": "HTTP/2.0", "h1.test": "HTTP/1.1"}) {
		got := r.expect(t, request{url: "http://" + host + "/"}, "a /")
		if got.seen.Protocol != want || host == "h2c.test" && !strings.Contains(fmt.Sprint(got.header), "INGRESSCOOKIE=") {
			t.Errorf("%s: got %s with the headers %v, want %s and the usual cookie name", host, got.seen.Protocol, got.header, want)
		}
		call := request{method: http.MethodPost, url: "http://" + host + "/a.B/C", headers: values{"content-type": "application/grpc"}, body: strings.NewReader("\x00\x00\x00\x00\x00")}
		if got := must.Get(r.send(t, call))(t); !strings.Contains(got.body, "HTTP/2.0") {
			t.Errorf("%s: a gRPC call got %q, want HTTP/2", host, got.body)
		}
		c := must.Get(dialer(r.offset+80)(t.Context(), "tcp", ""))(t)
		resp := must.Get(echo.Upgrade(c, bufio.NewReader(c), "GET / HTTP/1.1\r\nhost: "+host+"\r\n"))(t)
		must.NoError(t, c.Close())
		if resp.StatusCode != http.StatusSwitchingProtocols {
			t.Errorf("%s: a WebSocket got %s", host, resp.Status)
		}
	}
}

// connectTimeout uses a backend that never answers the TLS handshake. The Gateway's timeout would end in 504.
func connectTimeout(t *testing.T, r *rig) {
	silent := must.Get(net.Listen("tcp", "127.0.0.1:0"))(t)
	defer silent.Close()
	r.apply(t, serviceAt("default", "silent", silent.Addr().(*net.TCPAddr).Port), ingress{name: "silent", paths: to("/", "silent"), annotations: values{
		"backend-protocol": "HTTPS", "proxy-connect-timeout": "100ms", "proxy-next-upstream": "off", "proxy-read-timeout": "20",
	}}.String())
	r.expectStatus(t, request{url: "http://silent.test/"}, 504)
}

// pausedUploads has a backend that reads nothing until a later upload, without long timeouts, has lost its connection.
func pausedUploads(t *testing.T, r *rig) {
	var arrived atomic.Int32
	resume := make(chan struct{})
	paused := r.service(t, echo.Config{Name: "paused", Handler: http.HandlerFunc(func(_ http.ResponseWriter, req *http.Request) {
		arrived.Add(1)
		select {
		case <-resume:
			_, _ = io.Copy(io.Discard, req.Body)
		case <-t.Context().Done():
		}
	})})
	r.apply(t, paused, ingress{name: "brief", paths: to("/", "paused"), annotations: values{"proxy-body-size": "0"}}.String(),
		ingress{name: "long", paths: to("/", "paused"), annotations: values{"proxy-body-size": "0", "proxy-send-timeout": "600"}}.String(),
		strings.Replace(httpRoute("long", "long-route.test", "/", "paused"), "backendRefs", "timeouts: {request: 200s}, backendRefs", 1))
	upload := func(host string) int {
		got, _ := r.send(t, request{method: http.MethodPost, url: "http://" + host + "/", body: strings.NewReader(strings.Repeat("x", 2<<20))})
		return got.status
	}
	hosts, statuses := []string{"long.test", "long-route.test"}, make(chan int, 2)
	for _, host := range hosts {
		go func() { statuses <- upload(host) }()
	}
	wait.Until(t, "both uploads arrive", func() bool { return arrived.Load() == 2 })
	if got := upload("brief.test"); got != http.StatusBadGateway {
		t.Errorf("the default timeouts give %d, want 502", got)
	}
	close(resume)
	for range hosts {
		if got := <-statuses; got != http.StatusOK {
			t.Errorf("a long timeout gives %d, want 200", got)
		}
	}
}
