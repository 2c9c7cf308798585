//go:build component

package backends_test

import (
	"fmt"
	"io"
	"net/http"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"

	"aether.io/aether/test/framework/wait"
)

// parameterized returns both Gateways. Only "web" refers to the object that [parameters] returns.
func parameterized() string {
	const web = "{name: web}\nspec:\n"
	return strings.Replace(gateways, web, web+"  infrastructure: {parametersRef: {group: config.aether.io, kind: GatewayParameters, name: web}}\n", 1)
}

func parameters(spec string) string {
	return "apiVersion: config.aether.io/v1\nkind: GatewayParameters\nmetadata: {name: web}\nspec: {" + spec + "}\n"
}

func TestBackendSettings(t *testing.T) {
	t.Parallel()
	w := start(t, map[string]string{"gateways.yaml": parameterized(), "parameters.yaml": parameters(`clients: {maxHeadersKiB: 200}, backends: {
  connectTimeoutMilliseconds: 500, idleTimeoutSeconds: 0, tcpKeepalive: {idleSeconds: 1, intervalSeconds: 1, probes: 1},
  http2: {streamWindowKiB: 64, connectionWindowKiB: 128}}`)})
	w.runScenarios(map[string]scenario{
		"HTTP1 response headers":          responseHeaders("http"),
		"HTTP2 response headers":          responseHeaders("h2c"),
		"HTTP1 connection to a lost node": lostNode("http"),
		"HTTP2 connection to a lost node": lostNode("h2c"),
		"slow readers":                    slowReadersDoNotBlockOthers,
	})
}

// responseHeaders compares the two Gateways.
func responseHeaders(protocol string) scenario {
	return func(t *testing.T, w *rig) {
		name := "headers-" + protocol
		p := startPod(t, func(out http.ResponseWriter, q *http.Request) {
			kib, _ := strconv.Atoi(q.FormValue("kib"))
			count, _ := strconv.Atoi(q.FormValue("count"))
			out.Header().Set("Token", strings.Repeat("X", kib<<10))
			for i := range count {
				out.Header().Add("Set-Cookie", fmt.Sprintf("c%d=1", i))
			}
		})
		w.apply(name, application(name, protocol, "", p.port))
		for query, want := range map[string]map[int]bool{
			"kib=70":    {port: true, otherPort: true},
			"kib=100":   {port: true, otherPort: false},
			"count=480": {port: true, otherPort: true},
			"count=510": {port: false, otherPort: false},
			"kib=210":   {port: false, otherPort: false},
		} {
			for at, allowed := range want {
				if code, _ := w.request(at, name, "/?"+query); allowed && code != 200 || !allowed && code < 500 {
					t.Errorf("%s at port %d: got %d, want success: %t", query, at, code, allowed)
				}
			}
		}
	}
}

func lostNode(protocol string) scenario {
	return func(t *testing.T, w *rig) {
		name, lost := "lost-"+protocol, startPod(t, countBody)
		w.client = &http.Client{Timeout: waitTimeout, Transport: &http.Transport{}} // one connection, so one Envoy worker
		defer w.client.CloseIdleConnections()
		w.apply(name, application(name, protocol, "", startPod(t, countBody).port, lost.port))
		get := func() { w.expect(w.newRequest(http.MethodGet, name, "/", 0), 200) }
		wait.For(w.t, "the endpoint has a pooled connection", func() error {
			get()
			return wait.Expect(lost.requests.Load() > 0, "no request")
		})
		lost.dropPackets(t, true)
		w.untilHealthy(name+"/80@default/web", 1, get)
	}
}

func TestReducedFailover(t *testing.T) {
	t.Parallel()
	w := start(t, map[string]string{
		"gateways.yaml":   parameterized(),
		"parameters.yaml": parameters("backends: {retryBufferKiB: 64, outlierDetection: {enabled: false}}"),
	})
	w.runScenarios(map[string]scenario{"retry buffer": smallRetryBuffer, "no ejection": noEjection})
}

func smallRetryBuffer(t *testing.T, w *rig) {
	var closeNext atomic.Bool
	p := startPod(t, func(_ http.ResponseWriter, q *http.Request) {
		_, _ = io.Copy(io.Discard, q.Body)
		if closeNext.Swap(false) {
			panic(http.ErrAbortHandler)
		}
	})
	w.apply("buffer", application("buffer", "http", "", p.port))
	for size, code := range map[int]int{64 << 10: 200, 65 << 10: 503} {
		closeNext.Store(true)
		w.expect(w.newRequest(http.MethodPut, "buffer", "/", size), code)
	}
	w.expect(w.newRequest(http.MethodPut, "buffer", "/", 2<<20), 200)
}

func noEjection(t *testing.T, w *rig) {
	w.apply("kept", application("kept", "http", "", startPod(t, countBody).port, refusingPort(t)))
	for range 50 {
		w.expect(w.newRequest(http.MethodGet, "kept", "/", 0), 200)
	}
	w.untilHealthy("kept/80", 1, func() { w.request(otherPort, "kept", "/") }) // the Gateway without parameters
	if n := w.healthy("kept/80@default/web"); n != 2 {
		t.Errorf("%d healthy endpoints, want 2", n)
	}
}

func TestMetricsOfGatewayWithDotInName(t *testing.T) {
	t.Parallel()
	rename := strings.NewReplacer("{name: web}", "{name: web.eu}").Replace
	w := start(t, map[string]string{"gateways.yaml": rename(parameterized()), "parameters.yaml": parameters("backends: {idleTimeoutSeconds: 9}")})
	w.apply("a", rename(application("a", "http", "", startPod(t, countBody).port)))
	if n := w.healthy("a/80@default/web_eu"); n != 1 {
		t.Errorf("%d healthy endpoints, want 1", n)
	}
}

func TestChangingBackendSettingsLosesNoRequests(t *testing.T) {
	t.Parallel()
	w := start(t, map[string]string{"gateways.yaml": parameterized(), "parameters.yaml": parameters("")})
	// With one parent, the shared cluster is also removed and added.
	w.apply("a", strings.Replace(application("a", "http", "", startPod(t, countBody).port), ", {name: known}", "", 1))
	f := w.traffic("a")
	for range 5 {
		for _, backends := range []string{"idleTimeoutSeconds: 30", "tcpKeepalive: {idleSeconds: 0}", ""} {
			w.apply("parameters", parameters("backends: {"+backends+"}"))
		}
	}
	if counts := f.end(); len(counts) != 1 || counts[200] == 0 {
		t.Errorf("responses by status: %v, want only 200", counts)
	}
}
