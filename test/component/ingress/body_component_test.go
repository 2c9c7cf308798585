//go:build component

package ingress_test

import (
	"bufio"
	"bytes"
	"crypto/tls"
	"fmt"
	"hash/crc32"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"
	"time"

	"aether.io/aether/test/framework/echo"
	"aether.io/aether/test/framework/must"
)

const mebibyte = 1 << 20

// bodyRig has the backend "sink", which describes the bodies that it receives.
type bodyRig struct {
	wireRig
	late chan int64 // the sizes of the bodies that the backend read after it had answered
}

// TestBodies compares the framing and the content of request bodies with those behind nginx.
func TestBodies(t *testing.T) {
	r := newRig(t, "routeScopes: PerHost")
	b := bodyRig{wireRig: wireRig{rig: r}, late: make(chan int64, 1)}
	sink := r.service(t, echo.Config{Name: "sink", Handler: http.HandlerFunc(b.describe)})
	manifests := []string{sink, strings.Replace(serviceAt("default", "h2c", r.ports["sink"]), "port: 80}", "port: 80, appProtocol: kubernetes.io/h2c}", 1)}
	var hosts [][]ingress
	for name, annotations := range map[string]values{
		"plain":     nil,
		"checked":   {"whitelist-source-range": "127.0.0.0/8"},
		"streamed":  {"proxy-request-buffering": "off"},
		"snippet":   {"configuration-snippet": "proxy_request_buffering off;"},
		"large":     {"proxy-body-size": "2m"},
		"unlimited": {"proxy-body-size": "0"},
	} {
		in := ingress{name: name, host: name + ".test", paths: to("/", "sink"), annotations: annotations}
		hosts = append(hosts, []ingress{in})
		manifests = append(manifests, in.String())
	}
	r.apply(t, append(manifests, ingress{name: "grpc", paths: to("/", "h2c")}.String(), httpRoute("route", "route.test", "/", "sink"),
		httpRoute("full", "full.test", "/", "sink"), trafficPolicy("full", "requestBuffering: Full"))...)
	b.proxies = map[string]int{"Envoy": r.offset + 80, "nginx": startNginx(t, hosts, r.ports)}
	t.Run("backends get what nginx sends", b.likeNginx)
	t.Run("a backend sees only complete requests", b.slowUpload)
	t.Run("gRPC calls are streamed", b.grpcStream)
	t.Run("HTTPRoutes buffer only with a policy", b.routes)
	t.Run("bodies beyond the buffer give a finding until it is raised", b.beyondBuffer)
	t.Run("a binding limit is not lowered", b.bindingLimit)
	t.Run("the conversion keeps buffering", b.converted)
}

func trafficPolicy(route, fields string) string {
	return fmt.Sprintf(`apiVersion: config.aether.io/v1
kind: TrafficPolicy
metadata: {name: %[1]s}
spec: {targetRefs: [{group: gateway.networking.k8s.io, kind: HTTPRoute, name: %[1]s}], %[2]s}`, route, fields)
}

// describe answers with the method, framing and checksum of a request. For the path /early, it answers first.
func (b bodyRig) describe(w http.ResponseWriter, r *http.Request) {
	if r.URL.Path == "/early" {
		control := http.NewResponseController(w)
		_ = control.EnableFullDuplex()
		w.Header().Set("Content-Length", "0")
		w.WriteHeader(http.StatusAccepted)
		_ = control.Flush()
		n, _ := io.Copy(io.Discard, r.Body)
		b.late <- n
		return
	}
	body, _ := io.ReadAll(r.Body)
	fmt.Fprintf(w, "%s length=%d expect=%q %d %x", r.Method, r.ContentLength, r.Header.Get("Expect"), len(body), crc32.ChecksumIEEE(body))
}

// upload is a request body.
type upload struct {
	host    string
	size    int
	chunked bool
}

// to sends the upload while it reads, and returns the backend's description or the status.
func (u upload) to(t *testing.T, port int) string {
	t.Helper()
	content := bytes.Repeat([]byte("0123456"), u.size/7+1)[:u.size]
	req := must.Get(http.NewRequestWithContext(t.Context(), http.MethodPut, "http://"+u.host+".test/", bytes.NewReader(content)))(t)
	req.Header.Set("Expect", "100-continue")
	if u.chunked {
		req.ContentLength = -1
	}
	c := dialRaw(t, port)
	defer c.Close()
	go func() { _ = req.Write(c) }()
	got := readFinal(t, c)
	if got.status != http.StatusOK {
		return fmt.Sprint(got.status)
	}
	return got.body
}

// readFinal returns the first response other than 100.
func readFinal(t *testing.T, c net.Conn) response {
	t.Helper()
	reader := bufio.NewReader(c)
	for {
		resp := must.Get(http.ReadResponse(reader, nil))(t)
		body := must.Get(io.ReadAll(resp.Body))(t)
		must.NoError(t, resp.Body.Close())
		if resp.StatusCode != http.StatusContinue {
			return response{status: resp.StatusCode, header: resp.Header, body: string(body)}
		}
	}
}

func (b bodyRig) expectLikeNginx(t *testing.T, u upload) {
	t.Helper()
	if got, want := u.to(t, b.proxies["Envoy"]), u.to(t, b.proxies["nginx"]); got != want {
		t.Errorf("%+v: got %q, but %q behind nginx", u, got, want)
	}
}

func (b bodyRig) expectUpload(t *testing.T, u upload, want string) {
	t.Helper()
	if got := u.to(t, b.proxies["Envoy"]); !strings.HasPrefix(got, want) {
		t.Errorf("%+v: got %q, want %q", u, got, want)
	}
}

func (b bodyRig) likeNginx(t *testing.T) {
	for _, size := range []int{0, 1, 70_000, mebibyte, mebibyte + 1} {
		for _, host := range []string{"plain", "PLAIN", "checked"} { // upper case takes a second route lookup
			b.expectLikeNginx(t, upload{host, size, false})
			b.expectLikeNginx(t, upload{host, size, true})
		}
		b.expectLikeNginx(t, upload{"large", size, false})
		b.expectLikeNginx(t, upload{"unlimited", size, false})
	}
	b.expectLikeNginx(t, upload{"streamed", 500_000, true})
	b.expectLikeNginx(t, upload{"snippet", 500_000, true})
	b.expectIdentical(t, "plain", "checked", "streamed", "snippet")
}

// slowUpload pauses for longer than Envoy keeps a connection after an early answer, and reads only at the end.
func (b bodyRig) slowUpload(t *testing.T) {
	half := strings.Repeat("x", 20_000)
	var clients []net.Conn
	for _, host := range []string{"plain", "checked", "large", "unlimited", "full"} {
		c := dialRaw(t, b.proxies["Envoy"])
		fmt.Fprintf(c, "POST /early HTTP/1.1\r\nHost: %s.test\r\nContent-Length: %d\r\n\r\n%s", host, 2*len(half), half)
		clients = append(clients, c)
	}
	select {
	case n := <-b.late:
		t.Fatalf("the backend got %d bytes of an incomplete request", n)
	case <-time.After(1500 * time.Millisecond):
	}
	for _, c := range clients {
		must.Get(io.WriteString(c, half))(t)
		if got := readFinal(t, c); got.status != http.StatusAccepted {
			t.Fatalf("status %d", got.status)
		}
		if n := <-b.late; n != int64(2*len(half)) {
			t.Errorf("the backend read %d bytes after its answer, want %d", n, 2*len(half))
		}
	}
}

func (b bodyRig) grpcStream(t *testing.T) {
	transport := &http.Transport{
		ForceAttemptHTTP2: true, DialContext: dialer(b.offset + 443), TLSClientConfig: &tls.Config{InsecureSkipVerify: true}, DisableKeepAlives: true,
	}
	defer transport.CloseIdleConnections()
	body, open := io.Pipe()
	call := must.Get(http.NewRequestWithContext(t.Context(), http.MethodPost, "https://grpc.test/early", body))(t)
	call.Header.Set("Content-Type", "application/grpc")
	resp := must.Get(transport.RoundTrip(call))(t)
	defer resp.Body.Close()
	must.NoError(t, open.Close())
	if resp.StatusCode != http.StatusAccepted {
		t.Fatalf("status %d while the call was open", resp.StatusCode)
	}
	<-b.late
}

func (b bodyRig) routes(t *testing.T) {
	b.expectUpload(t, upload{"route", 10, true}, "PUT length=-1 ")
	b.expectUpload(t, upload{"full", 10, true}, "PUT length=10 ")
	b.expectUpload(t, upload{"full", mebibyte + 1, false}, "PUT length=1048577 ")
	b.expectUpload(t, upload{"full", 2 * mebibyte, true}, "413")
}

func (b bodyRig) beyondBuffer(t *testing.T) {
	for _, name := range []string{"large", "unlimited"} {
		b.expectUpload(t, upload{name, 2 * mebibyte, true}, `PUT length=-1 expect="" 2097152 `)
		b.expectCause(t, name, "chunked request bodies and those above 1024 KiB are streamed")
	}
	b.apply(t, parameters("routeScopes: PerHost, backends: {requestBufferKiB: 2048}"))
	b.expectLikeNginx(t, upload{"large", 2 * mebibyte, true})
	b.expectLikeNginx(t, upload{"large", 2*mebibyte + 1, true})
	b.expectIdentical(t, "large")
}

func (b bodyRig) bindingLimit(t *testing.T) {
	const policy = `apiVersion: config.aether.io/v1
kind: TrafficPolicy
metadata: {name: all, namespace: edge}
spec: {targetRefs: [{group: gateway.networking.k8s.io, kind: Gateway, name: web}], %s}`
	b.apply(t, fmt.Sprintf(policy, "binding: true, maxRequestBodyKiB: 4096"))
	b.expectUpload(t, upload{"plain", 3 * mebibyte, true}, "PUT length=-1 ")
	b.apply(t, fmt.Sprintf(policy, ""))
}

func (b bodyRig) converted(t *testing.T) {
	b.convert(t, ingress{name: "web"}, "routeScopes: PerHost")
	got := b.expect(t, request{method: http.MethodPost, url: "http://web.test/", body: io.MultiReader(strings.NewReader("chunked"))}, "a /")
	expectHeaders(t, got.seen.Headers, values{"content-length": "7"})
}
