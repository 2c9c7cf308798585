//go:build component

package backends_test

import (
	"context"
	"crypto/tls"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"aether.io/aether/test/framework/wait"
)

func TestFailover(t *testing.T) {
	t.Parallel()
	w := start(t, map[string]string{"gateways.yaml": parameterized(), "parameters.yaml": parameters("routeScopes: PerHost, clients: {trustedHops: 1}")})
	w.runScenarios(map[string]scenario{
		"refused upload with Content-Length": refusedUpload("sized", false, false),
		"refused chunked upload":             refusedUpload("chunked", true, false),
		"refused HTTP2 upload":               refusedUpload("streamed", true, true),
		"silent with a request timeout":      silentEndpoint("request"),
		"silent with a backend timeout":      silentEndpoint("backendRequest"),
		"two of three endpoints fail":        twoOfThreeFail,
		"endpoint never responds":            endpointNeverResponds,
		"errors and cancellations":           errorsAndCancellationsDoNotEject,
		"all endpoints ejected":              allEndpointsEjected,
		"connection closed under a request":  closedUnderRequest("http"),
		"stream reset under a request":       closedUnderRequest("h2c"),
		"idle connection":                    idleConnectionIsClosed,
		"slow handshake":                     slowHandshake,
		"full listen queue":                  fullListenQueue,
		"slow readers":                       slowReadersDoNotBlockOthers,
	})
}

// refusedUpload uses a wildcard host, whose route Envoy selects only after the first lookup fails.
func refusedUpload(name string, chunked, h2 bool) scenario {
	return func(t *testing.T, w *rig) {
		text := application(name, "http", "", startPod(t, countBody).port, refusingPort(t))
		w.apply(name, strings.Replace(text, name+".example.com", `"*.`+name+`.example.com"`, 1))
		protocols := new(http.Protocols)
		protocols.SetHTTP1(!h2)
		protocols.SetUnencryptedHTTP2(h2)
		w.client = &http.Client{Timeout: waitTimeout, Transport: &http.Transport{Protocols: protocols}}
		defer w.client.CloseIdleConnections()
		w.untilHealthy(name+"/80", 1, func() {
			q := w.newRequest(http.MethodPost, "any."+name, "/", 1<<20)
			if chunked {
				q.ContentLength = -1
			}
			if got := w.expect(q, 200); got != strconv.Itoa(1<<20) {
				t.Fatalf("the backend received %s bytes, want 1 MiB", got)
			}
		})
	}
}

func silentEndpoint(timeout string) scenario {
	return func(t *testing.T, w *rig) {
		name, silent := strings.ToLower(timeout), startPod(t, countBody)
		silent.dropPackets(t, true)
		w.apply(name, application(name, "http", "timeouts: {"+timeout+": 3s}", startPod(t, countBody).port, silent.port))
		w.untilHealthy(name+"/80", 1, func() { w.expect(w.newRequest(http.MethodPost, name, "/", 1<<20), 200) })
		silent.dropPackets(t, false)
		wait.For(w.t, "the recovered endpoint gets a request", func() error {
			w.expect(w.newRequest(http.MethodGet, name, "/", 0), 200)
			return wait.Expect(silent.requests.Load() > 0, "no request")
		})
	}
}

// twoOfThreeFail leaves fewer than half of the endpoints, so the proxy uses all and relies on retries.
func twoOfThreeFail(t *testing.T, w *rig) {
	abort := func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) }
	a, b := startPod(t, abort), startPod(t, abort)
	w.apply("third", application("third", "http", "", startPod(t, countBody).port, a.port, b.port))
	w.untilHealthy("third/80", 1, func() { w.expect(w.newRequest(http.MethodGet, "third", "/", 0), 200) })
	before := a.requests.Load() + b.requests.Load()
	for range 30 {
		w.expect(w.newRequest(http.MethodGet, "third", "/", 0), 200)
	}
	if a.requests.Load()+b.requests.Load() == before {
		t.Error("one of three endpoints got all requests")
	}
}

func endpointNeverResponds(t *testing.T, w *rig) {
	w.apply("hung", application("hung", "http", "timeouts: {request: 2s}", startPod(t, countBody).port, startPod(t, neverRespond).port))
	w.untilHealthy("hung/80", 1, func() { w.request(port, "hung", "/") })
	for range 20 {
		w.expect(w.newRequest(http.MethodGet, "hung", "/", 0), 200)
	}
}

func errorsAndCancellationsDoNotEject(t *testing.T, w *rig) {
	cancels := make(chan context.CancelFunc, 1)
	p := startPod(t, func(out http.ResponseWriter, q *http.Request) {
		switch q.URL.Path {
		case "/cancel":
			(<-cancels)()
			neverRespond(out, q)
		case "/grpc":
			out.Header().Set("Content-Type", "application/grpc")
			out.Header().Set("Grpc-Status", "14")
		default:
			out.WriteHeader(http.StatusServiceUnavailable)
		}
	})
	w.apply("errors", application("errors", "h2c", "", p.port))
	for range 10 {
		ctx, cancel := context.WithCancel(t.Context())
		cancels <- cancel
		w.Get(ctx, w.client, port, "errors.example.com", "/cancel")
	}
	for path, code := range map[string]int{"/": 503, "/grpc": 200} {
		for range 10 {
			q := w.newRequest(http.MethodPut, "errors", path, 0)
			q.Header.Set("Content-Type", "application/grpc")
			q.Header.Set("X-Envoy-Retry-On", "5xx")
			q.Header.Set("X-Envoy-Retry-Grpc-On", "unavailable")
			w.expect(q, code)
		}
	}
	if healthy, n := w.healthy("errors/80"), p.requests.Load(); healthy != 1 || n != 30 {
		t.Errorf("%d healthy endpoints and %d backend requests, want 1 and 30", healthy, n)
	}
}

func allEndpointsEjected(t *testing.T, w *rig) {
	handle := func(out http.ResponseWriter, q *http.Request) {
		if q.URL.Path == "/slow" {
			neverRespond(out, q)
		}
	}
	w.apply("hasty", application("hasty", "http", "timeouts: {request: 50ms}", startPod(t, handle).port, startPod(t, handle).port)+route("patient", "hasty"))
	w.untilHealthy("hasty/80", 0, func() { w.expect(w.newRequest(http.MethodGet, "hasty", "/slow", 0), 504) })
	w.expect(w.newRequest(http.MethodGet, "patient", "/", 0), 200)
}

func closedUnderRequest(protocol string) scenario {
	return func(t *testing.T, w *rig) {
		inspect := func(_ http.ResponseWriter, q *http.Request) {
			for header := range q.Header {
				if strings.Contains(header, "Retr") {
					t.Errorf("a backend received the header %s", header)
				}
			}
		}
		var closeNext atomic.Bool
		name, mirror := "closing-"+protocol, startPod(t, inspect)
		p := startPod(t, func(out http.ResponseWriter, q *http.Request) {
			inspect(out, q)
			if closeNext.Swap(false) {
				panic(http.ErrAbortHandler)
			}
			countBody(out, q)
		})
		filter := "filters: [{type: RequestMirror, requestMirror: {backendRef: {name: " + name + "-copy, port: 80}}}]"
		w.apply(name, application(name, protocol, filter, p.port)+service(name+"-copy", "http", mirror.port, ready))
		for method, want := range map[string]struct{ size, code, attempts int }{
			"GET": {0, 200, 2}, "HEAD": {0, 200, 2}, "OPTIONS": {0, 200, 2}, "DELETE": {0, 200, 2}, "PUT": {1 << 20, 200, 2},
			"POST": {0, 503, 1}, "PATCH": {10, 503, 1}, "LOCK": {0, 503, 1},
		} {
			w.expect(w.newRequest(http.MethodGet, name, "/", 0), 200) // leaves an idle connection
			p.requests.Store(0)
			closeNext.Store(true)
			q := w.newRequest(method, name, "/", want.size)
			if want.attempts == 1 { // the client asks for the opposite
				q.Header.Set("X-Envoy-Retry-On", "reset")
			} else {
				q.Header.Set("X-Envoy-Max-Retries", "0")
			}
			w.expect(q, want.code)
			if n := int(p.requests.Load()); n != want.attempts {
				t.Errorf("%s was sent %d times, want %d", method, n, want.attempts)
			}
		}
		wait.For(w.t, "the mirror gets a request", func() error { return wait.Expect(mirror.requests.Load() > 0, "no request") })
	}
}

func idleConnectionIsClosed(t *testing.T, w *rig) {
	p := startPod(t, countBody)
	w.apply("idle", application("idle", "http", "", p.port))
	w.expect(w.newRequest(http.MethodPost, "idle", "/", 1), 200)
	wait.For(w.t, "the proxy closes the connection", func() error { return wait.Expect(p.closed.Load() > 0, "open") })
}

// backendDelay exceeds the default connect timeout for plaintext.
const backendDelay = 1600 * time.Millisecond

func slowHandshake(t *testing.T, w *rig) {
	ca := newAuthority(t, "slow")
	config := ca.server("slow.test")
	config.GetConfigForClient = func(*tls.ClientHelloInfo) (*tls.Config, error) {
		<-time.After(backendDelay)
		return nil, nil
	}
	w.apply("slow", application("slow", "https", "", serve(t, "slow", false, config).port)+configMap("slow", ca)+
		policy("slow", `hostname: slow.test, caCertificateRefs: [{group: "", kind: ConfigMap, name: slow}]`))
	w.expect(w.newRequest(http.MethodPost, "slow", "/", 1), 200)
}

// fullListenQueue drops connection attempts for several connect timeouts, as a busy server does.
func fullListenQueue(t *testing.T, w *rig) {
	p := startPod(t, countBody)
	w.apply("busy", application("busy", "http", "", p.port))
	p.dropPackets(t, true)
	defer time.AfterFunc(6*time.Second, func() { p.dropPackets(t, false) }).Stop()
	w.expect(w.newRequest(http.MethodPost, "busy", "/", 1), 200)
}

func slowReadersDoNotBlockOthers(t *testing.T, w *rig) {
	chunk := make([]byte, 1<<20)
	p := startPod(t, func(out http.ResponseWriter, q *http.Request) {
		for {
			if _, err := out.Write(chunk); err != nil || q.URL.Path != "/endless" {
				return
			}
		}
	})
	w.apply("download", application("download", "h2c", "", p.port))
	for i := range 8 {
		resp, err := w.client.Do(w.newRequest(http.MethodGet, "download", "/endless", 0))
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = resp.Body.Close() })
		w.expect(w.newRequest(http.MethodGet, "download", fmt.Sprint("/", i), 0), 200)
	}
}
