//go:build component

package envoy_test

import (
	"encoding/json"
	"fmt"
	"io"
	"math"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"aether.io/aether/internal/envoy"
	"aether.io/aether/internal/envoy/bootstrap"
	"aether.io/aether/internal/envoy/hcm"
	"aether.io/aether/test/framework/collector"
	"aether.io/aether/test/framework/wait"
)

const telemetryTable = "shop/web/80"

// telemetry starts a listener that is configured with a collector. Logging and tracing are initially
// disabled.
func telemetry(t *testing.T, r *rig, collector envoy.Collector, more ...model) (port uint32) {
	t.Helper()
	port = freePort(t)
	r.serve(t, append([]model{envoy.Runtime{}, collector}, more...)...)
	r.serve(t, cluster("shop/cart/80", envoy.HTTP1, backend(t, "a", false))...)
	r.serve(t, scopes(telemetryTable, false, []envoy.VirtualHost{
		{Host: "a.example", Routes: []envoy.Route{{Name: "shop/cart/0/0", Path: prefix("/a"), Backends: to("shop/cart/80")}}},
	})...)
	r.serve(t, envoy.Listener{
		Name: telemetryTable, Address: "127.0.0.1", Port: port,
		Chains: []envoy.Chain{{Name: telemetryTable, Collector: true, Port: 80, HTTP: hcm.Settings{
			Logged: hcm.LoggedHeaders{Request: []string{"referer", "x-absent"}, Response: []string{"date"}},
		}}},
	})
	r.awaitListener(t, port)
	return port
}

// runtime sends a runtime layer and waits until Envoy applies it. The connection limit of a
// nonexistent listener serves as a version marker.
func (r *rig) runtime(t *testing.T, layer envoy.Runtime) {
	t.Helper()
	r.layers++
	layer.Connections = map[string]uint32{"mark": r.layers}
	r.serve(t, layer)
	wait.Until(t, "the runtime layer", func() bool {
		var page struct {
			Entries map[string]struct {
				Final string `json:"final_value"`
			}
		}
		_ = json.Unmarshal([]byte(r.get("/runtime")), &page)
		return page.Entries["envoy.resource_limits.listener.mark.connection_limit"].Final == fmt.Sprint(r.layers)
	}, wait.Dump(func() string { return r.get("/runtime") }))
}

// layer returns a runtime layer for telemetryTable.
func layer(log bool, success uint32, traces float64) envoy.Runtime {
	return envoy.Runtime{
		AccessLogs: map[string]envoy.AccessLog{telemetryTable: {Enabled: log, SuccessSample: success}},
		Traces:     map[string]float64{telemetryTable: traces},
	}
}

// target returns the models needed to export to c: the Collector and, for TLS, its Trust.
func target(c *collector.Collector) (envoy.Collector, []model) {
	to := envoy.Collector{Host: c.Host, Port: uint32(c.Port)}
	if c.CA == nil {
		return to, nil
	}
	to.TLS = envoy.CollectorTLS("localhost", "")
	return to, []model{envoy.Trust{Name: envoy.CollectorName, CACerts: c.CA}}
}

// fetch sends n requests from four goroutines over keep-alive connections, and counts the responses by
// status.
func fetch(t *testing.T, port uint32, n int, path string) map[int]int {
	t.Helper()
	client := &http.Client{Timeout: waitTimeout}
	defer client.CloseIdleConnections()
	var mu sync.Mutex // guards got
	got := map[int]int{}
	var workers sync.WaitGroup
	for w := range 4 {
		workers.Go(func() {
			for range n/4 + min(1, max(0, n%4-w)) {
				q, _ := http.NewRequestWithContext(t.Context(), http.MethodGet, fmt.Sprintf("http://127.0.0.1:%d%s", port, path), http.NoBody)
				q.Host = "a.example"
				status := 0
				if resp, err := client.Do(q); err == nil {
					_, _ = io.Copy(io.Discard, resp.Body)
					_ = resp.Body.Close()
					status = resp.StatusCode
				}
				mu.Lock()
				got[status]++
				mu.Unlock()
			}
		})
	}
	workers.Wait()
	return got
}

func TestExportedLogsAndSpansUseSemanticConventions(t *testing.T) {
	c := collector.Start(t, collector.Config{TLS: true})
	r := newRig(t)
	to, trust := target(c)
	port := telemetry(t, r, to, trust...)
	r.runtime(t, layer(true, 100, 1))
	const parent = "00-11111111111111111111111111111111-2222222222222222-01"
	seen := sendRequest(t, port, "GET /a/b?secret=1 HTTP/1.1", "Host: a.example", "User-Agent: test/1", "Referer: /from?secret=1", "traceparent: "+parent).Seen
	var logs []collector.Log
	var spans []collector.Span
	wait.Until(t, "a record and a span", func() bool {
		logs, spans = c.Logs(t), c.Spans(t)
		return len(logs) == 1 && len(spans) == 1
	}, wait.Dump(func() string {
		return fmt.Sprintf("%+v\n%+v\n%s", logs, spans, r.get("/stats?filter=aether-otel|open_?telemetry"))
	}))

	if a := logs[0].Attributes; a["http.request.header.referer"] != "/from" || a["http.request.header.x-absent"] != "-" || !strings.HasSuffix(a["http.response.header.date"], "GMT") {
		t.Errorf("the record lacks the chosen headers: %v", a)
	}
	want := collector.Attributes{
		"http.request.method": "GET", "http.response.status_code": "200", "http.request.body.size": "0",
		"url.scheme": "http", "url.path": "/a/b", "server.address": "a.example", "server.port": "80",
		"client.address": "127.0.0.1", "network.peer.address": "127.0.0.1", "user_agent.original": "test/1",
		"network.protocol.name": "http", "network.protocol.version": "1.1",
		"aether.table": telemetryTable, "aether.route": "shop/cart/0/0", "aether.request_id": seen.Header.Get("X-Request-Id"),
		"envoy.response_code_detail": "via_upstream", "envoy.upstream_cluster": "shop/cart/80",
	}
	resource := collector.Attributes{
		"service.name": "web", "service.namespace": "shop", "k8s.pod.name": "pod-1", "k8s.namespace.name": "gateways",
	}
	for what, of := range map[string]struct{ attributes, resource collector.Attributes }{
		"the record": {logs[0].Attributes, logs[0].Resource}, "the span": {spans[0].Attributes, spans[0].Resource},
	} {
		if diff := cmp.Diff(want, of.attributes, among(want)); diff != "" {
			t.Errorf("%s (-want +got):\n%s", what, diff)
		}
		if diff := cmp.Diff(resource, of.resource, among(resource)); diff != "" {
			t.Errorf("resource of %s (-want +got):\n%s", what, diff)
		}
		if text := fmt.Sprint(of); strings.Contains(text, "secret") {
			t.Errorf("%s has the query: %s", what, text)
		}
	}
	if spans[0].Kind != collector.KindServer || spans[0].Name != "GET shop/cart/0/0" {
		t.Errorf("the span is %q of kind %d", spans[0].Name, spans[0].Kind)
	}
	if logs[0].TraceID != spans[0].TraceID || logs[0].SpanID != spans[0].SpanID {
		t.Errorf("log record has trace and span IDs %s %s, want %s %s", logs[0].TraceID, logs[0].SpanID, spans[0].TraceID, spans[0].SpanID)
	}
	if got, want := seen.Header.Get("Traceparent"), "00-"+spans[0].TraceID+"-"+spans[0].SpanID+"-01"; got != want {
		t.Errorf("the backend got traceparent %s, want %s", got, want)
	}
	for _, name := range []string{"X-Envoy-Force-Trace", "X-Aether-Traceparent", "X-Aether-Tracestate", "X-Aether-Scope", "Tracestate"} {
		if seen.Header.Get(name) != "" {
			t.Errorf("the backend got %s: %s", name, seen.Header.Get(name))
		}
	}
	t.Logf("record: %v\nspan: %v", logs[0].Attributes, spans[0].Attributes)
}

// For gRPC requests, Envoy adds a grpc.path tag that would include the query string by default.
func TestGRPCSpanOmitsQuery(t *testing.T) {
	c := collector.Start(t, collector.Config{})
	r := newRig(t)
	to, _ := target(c)
	port := telemetry(t, r, to)
	r.runtime(t, layer(false, 0, 1))
	sendRequest(t, port, "GET /a/b?secret=1 HTTP/1.1", "Host: a.example", "Content-Type: application/grpc")
	var spans []collector.Span
	wait.Until(t, "a span", func() bool {
		spans = c.Spans(t)
		return len(spans) == 1
	}, wait.Dump(func() string { return r.get("/stats?filter=opentelemetry") }))
	if got := spans[0].Attributes["grpc.path"]; got != "/a/b" || strings.Contains(fmt.Sprint(spans), "secret") {
		t.Errorf("got grpc.path %q in %+v", got, spans[0])
	}
}

// among limits a comparison to the attributes in want.
func among(want collector.Attributes) cmp.Option {
	return cmp.FilterPath(func(p cmp.Path) bool {
		i, ok := p.Last().(cmp.MapIndex)
		if !ok {
			return false
		}
		_, wanted := want[i.Key().String()]
		return !wanted
	}, cmp.Ignore())
}

// A client's trace context must reach the backend unchanged on unsampled requests, and must never
// affect sampling.
func TestClientTraceContextDoesNotAffectSampling(t *testing.T) {
	c := collector.Start(t, collector.Config{})
	r := newRig(t)
	to, _ := target(c)
	port := telemetry(t, r, to)
	const parent = "00-11111111111111111111111111111111-2222222222222222-01"
	for range 20 {
		seen := sendRequest(
			t, port, "GET /a HTTP/1.1", "Host: a.example", "traceparent: "+parent, "tracestate: a=b",
			"X-Client-Trace-Id: mine", "X-Envoy-Force-Trace: true", "X-Aether-Traceparent: forged",
		).Seen
		if got := seen.Header.Get("Traceparent"); got != parent {
			t.Fatalf("the backend got traceparent %q, want the client's", got)
		}
		if got := seen.Header.Get("Tracestate"); got != "a=b" {
			t.Fatalf("the backend got tracestate %q, want the client's", got)
		}
	}
	if seen := sendRequest(t, port, "GET /a HTTP/1.1", "Host: a.example", "X-Aether-Traceparent: "+parent).Seen; seen.Header.Get("Traceparent") != "" {
		t.Errorf("a forged internal header reached the backend as traceparent: %s", seen.Header.Get("Traceparent"))
	}
	// Trace one final request. If its span is the only one, no earlier request was traced.
	r.runtime(t, layer(false, 100, 1))
	sendRequest(t, port, "GET /a/last HTTP/1.1", "Host: a.example", "traceparent: "+strings.TrimSuffix(parent, "1")+"0")
	var spans []collector.Span
	wait.Until(t, "a span", func() bool {
		spans = c.Spans(t)
		return len(spans) > 0
	}, wait.Dump(func() string { return r.get("/stats?filter=opentelemetry") }))
	if len(spans) != 1 || spans[0].Attributes["url.path"] != "/a/last" {
		t.Errorf("traced: %+v", spans)
	}
}

// withinBounds reports whether count is within 6 standard deviations of the mean for n independent
// trials with probability p. It fails by chance less than once in 100 million runs.
func withinBounds(count, n int, p float64) bool {
	return math.Abs(float64(count)-float64(n)*p) <= 6*math.Sqrt(float64(n)*p*(1-p))
}

func TestLogAndTraceSampling(t *testing.T) {
	c := collector.Start(t, collector.Config{})
	r := newRig(t)
	to, _ := target(c)
	port := telemetry(t, r, to)
	const n, failures = 2000, 100
	const log, trace = 30, 0.2
	r.runtime(t, layer(true, log, trace))
	if got := fetch(t, port, n, "/a/ok"); got[http.StatusOK] != n {
		t.Fatalf("responses by status: %v", got)
	}
	if got := fetch(t, port, failures, "/a/failed?status=503"); got[http.StatusServiceUnavailable] != failures {
		t.Fatalf("responses by status: %v", got)
	}
	// Exports are batched, so poll until the expected counts have arrived.
	r.runtime(t, layer(true, 100, 1))
	count := map[string]int{}
	wait.Until(t, "all failures and the sampled successes", func() bool {
		count = map[string]int{}
		for _, l := range c.Logs(t) {
			count["log "+l.Attributes["url.path"]]++
		}
		for _, s := range c.Spans(t) {
			count["span "+s.Attributes["url.path"]]++
		}
		return count["log /a/failed"] == failures && withinBounds(count["log /a/ok"], n, log/100.) &&
			withinBounds(count["span /a/ok"], n, trace) && withinBounds(count["span /a/failed"], failures, trace)
	}, wait.Dump(func() string { return fmt.Sprint(count) + r.get("/stats?filter=open_?telemetry") }))
	sent := r.stat(t, "tracing.opentelemetry.spans_sent")
	if spans := len(c.Spans(t)); spans != sent {
		t.Errorf("collector received %d spans, Envoy sent %d", spans, sent)
	}
	t.Logf("of %d requests and %d failures: %v", n, failures, count)
}

// stat returns the value of an Envoy counter or gauge.
func (r *rig) stat(t *testing.T, name string) int {
	t.Helper()
	var value int
	text := r.get("/stats?filter=^" + name + "$")
	if _, err := fmt.Sscanf(text, name+": %d", &value); err != nil {
		t.Fatalf("%s: %q: %v", name, text, err)
	}
	return value
}

func TestMetricsAreExported(t *testing.T) {
	c := collector.Start(t, collector.Config{})
	to, trust := target(c)
	r := newRig(t, func(b *bootstrap.Config) { b.Collector, b.EvictStats = &to, time.Second })
	port := telemetry(t, r, to, trust...)
	if got := fetch(t, port, 40, "/a"); got[http.StatusOK] != 40 {
		t.Fatalf("responses by status: %v", got)
	}
	want := map[string]string{"service.name": "test", "k8s.pod.name": "pod-1", "k8s.namespace.name": "gateways"}
	var names []string
	wait.Until(t, "the cluster's request count", func() bool {
		names = nil
		for _, m := range c.Metrics(t) {
			names = append(names, m.Name)
			if m.Name != "envoy.cluster.upstream_rq_total" || m.Sum == nil {
				continue
			}
			for _, p := range m.Sum.DataPoints {
				if p.Attributes["envoy.cluster_name"] == "shop/cart/80" && p.Int == "40" {
					if diff := cmp.Diff(collector.Attributes(want), m.Resource, among(want)); diff != "" {
						t.Errorf("the resource (-want +got):\n%s", diff)
					}
					return true
				}
			}
		}
		return false
	}, wait.Dump(func() string { return fmt.Sprint(names) + r.get("/stats?filter=aether-otel") }))
}
