//go:build component && linux

package mesh_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	meshv1 "aether.io/aether/api/mesh/v1"
	"aether.io/aether/internal/envoy"
	"aether.io/aether/internal/mesh/plan"
	"aether.io/aether/test/framework/collector"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/wait"
)

const (
	traceID  = "0af7651916cd43dd8448eb211c80319c"
	parentID = "b7ad6b7169203331"
)

// setTelemetry applies settings, and checks that no listener is updated for them.
func (r *rig) setTelemetry(settings ...*meshv1.Telemetry) {
	r.t.Helper()
	const modified = "listener_manager.listener_modified"
	before := r.stat(modified)
	for _, s := range settings {
		r.put(plan.Mesh, s.GetNamespace(), s)
	}
	r.sync()
	if r.stat(modified) != before {
		r.t.Error("a telemetry setting updated a listener")
	}
}

func TestAccessLogs(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "access.log")
	r := newRig(t, plan.Config{AccessLog: file})
	from, to := r.pod("web", "front"), r.pod("shop", "cart")
	to.serve(t, echoPort)
	listener := to.Listen(t, ":3306")
	cart, db := r.service("cart", isHTTP, to.endpoint(echoPort)), r.service("db", isTCP, to.endpoint(3306))
	r.sync()
	c := from.client(t, false)
	c.get(cart.address + "/off")
	r.setTelemetry(&meshv1.Telemetry{Namespace: "web", AccessLogsEnabled: true})
	c.get(cart.address + "/unsampled")
	c.expect(http.StatusInternalServerError, http.MethodGet, cart.address+"/failed", "", "echo-status", "500")
	r.setTelemetry(
		&meshv1.Telemetry{Namespace: "web", AccessLogsEnabled: true, AccessLogSuccessSampleRate: 100},
		&meshv1.Telemetry{Namespace: "shop", AccessLogsEnabled: true, AccessLogSuccessSampleRate: 100})
	c.get(cart.address + "/all?secret=1")
	must.NoError(r.t, from.dial(t, db.address).Close())
	must.NoError(r.t, accept(t, listener).Close())

	both := from.identity + " " + to.identity
	want := []string{
		"inbound HTTP/1.1 /all " + both + " <nil> cart <nil>",
		"inbound tcp <nil> " + both + " <nil> cart <nil>",
		"outbound HTTP/1.1 /all " + both + " front cart cart.shop.aether.internal",
		"outbound HTTP/1.1 /failed " + both + " front cart cart.shop.aether.internal",
		"outbound tcp <nil> " + both + " front cart db.shop.aether.internal",
	}
	wait.For(t, "the requests are logged", func() error {
		text, err := os.ReadFile(file)
		must.NoError(r.t, err)
		var got []string
		for line := range bytes.Lines(text) {
			var e map[string]any
			if json.Unmarshal(line, &e) == nil {
				got = append(got, strings.TrimSpace(fmt.Sprintln(e["direction"], e["protocol"], e["path"],
					e["source_identity"], e["destination_identity"], e["source_pod"], e["destination_pod"], e["destination_service"])))
			}
		}
		if slices.Sort(got); !slices.Equal(got, want) {
			return fmt.Errorf("the log has:\n%s\nwant:\n%s", text, strings.Join(want, "\n"))
		}
		return nil
	})
}

func TestPodMetrics(t *testing.T) {
	t.Parallel()
	r := newRig(t, plan.Config{})
	from, to := r.pod("web", "front"), r.pod("shop", "cart")
	to.serve(t, echoPort)
	listener := to.Listen(t, ":3306")
	cart := r.service("cart", isHTTP, to.endpoint(echoPort))
	r.sync()
	c := from.client(t, false)
	c.get(cart.address)
	r.setTelemetry(&meshv1.Telemetry{Namespace: "web", EmitStatsPod: true})
	c.get(cart.address)
	to.client(t, false).get(cart.address) // its namespace has no per-pod metrics
	tcp := from.dial(t, to.address(3306))
	tcp.send("hello")
	app := accept(t, listener)
	app.receive("hello")
	must.NoError(r.t, tcp.Close())
	must.NoError(r.t, app.Close())

	const pods = `source_pod="front",source_namespace="web",destination_pod="cart",destination_namespace="shop"`
	wait.For(t, "the metrics appear", func() error {
		page, err := r.plane.Admin(t.Context(), "/stats/prometheus?filter=aether_pod.*_total")
		must.NoError(r.t, err)
		for _, want := range []string{
			`envoy_aether_pod_requests_total{code="200",` + pods + `,cluster="shop/cart/80"} 1`,
			`envoy_aether_pod_connections_total{` + pods + `,cluster="pods"} 1`,
			`envoy_aether_pod_sent_bytes_total{` + pods + `,cluster="pods"} 5`,
		} {
			if !strings.Contains(page, want+"\n") || strings.Contains(page, `source_pod="cart"`) {
				return fmt.Errorf("want %s, and nothing from cart, in:\n%s", want, page)
			}
		}
		return nil
	})
}

func TestTracesAndLogsReachTheCollector(t *testing.T) {
	t.Parallel()
	otel := collector.Start(t, collector.Config{})
	r := newRig(t, plan.Config{Collector: true})
	cluster, err := envoy.Collector{Host: otel.Host, Port: uint32(otel.Port)}.Resource()
	must.NoError(r.t, err)
	r.putResource(plan.Mesh, cluster)
	from, to := r.pod("web", "front"), r.pod("shop", "cart")
	to.serve(t, echoPort)
	cart := r.service("cart", isHTTP, to.endpoint(echoPort))
	r.sync()
	c, received := from.client(t, true), map[string]map[string][]string{}
	send := func(path string, headers ...string) { received[path] = c.get(cart.address+path, headers...).Headers }
	sampled, unsampled := "00-"+traceID+"-"+parentID+"-01", "00-"+traceID+"-"+parentID+"-00"
	tracing := func(namespace string, rate float64) *meshv1.Telemetry {
		return &meshv1.Telemetry{Namespace: namespace, TracingEnabled: true, TraceSampleRate: rate}
	}

	send("/off", "traceparent", sampled)
	r.setTelemetry(tracing("shop", 1))
	send("/inbound-only")
	r.setTelemetry(tracing("web", 0))
	send("/caller-decides")
	send("/unsampled", "traceparent", unsampled)
	send("/joined", "traceparent", sampled, "tracestate", "vendor=1")
	logging := tracing("web", 1)
	logging.AccessLogsEnabled, logging.AccessLogSuccessSampleRate = true, 100
	r.setTelemetry(logging, tracing("shop", 0))
	send("/started")

	spans := map[string]collector.Span{}
	want := []string{"/inbound-only inbound", "/joined inbound", "/joined outbound", "/started inbound", "/started outbound"}
	wait.For(t, "spans and logs arrive", func() error {
		for _, s := range otel.Spans(t) {
			spans[s.Attributes["url.path"]+" "+s.Attributes["aether.direction"]] = s
		}
		if got := slices.Sorted(maps.Keys(spans)); !slices.Equal(got, want) || len(otel.Logs(t)) == 0 {
			return fmt.Errorf("spans %q, want %q; %d log records", got, want, len(otel.Logs(t)))
		}
		return nil
	})
	for path, parent := range map[string]string{"/joined": parentID, "/started": ""} {
		out, in := spans[path+" outbound"], spans[path+" inbound"]
		if out.ParentID != parent || in.ParentID != out.SpanID || in.TraceID != out.TraceID || out.Kind != collector.KindClient ||
			in.Kind != collector.KindServer || out.Resource["service.name"] != "front" || in.Resource["service.namespace"] != "shop" {
			t.Errorf("%s: outbound span %+v\ninbound span %+v", path, out, in)
		}
	}
	child := func(s collector.Span) string { return "00-" + s.TraceID + "-" + s.SpanID + "-01" }
	for path, want := range map[string]string{
		"/off": sampled, "/caller-decides": "", "/unsampled": unsampled,
		"/joined": "00-" + traceID + "-" + spans["/joined inbound"].SpanID + "-01", "/started": child(spans["/started inbound"]),
	} {
		if got := strings.Join(received[path]["traceparent"], ","); got != want || strings.Contains(fmt.Sprint(received[path]), "x-aether") {
			t.Errorf("%s: the application received %v, want traceparent %q", path, received[path], want)
		}
	}
	if got := received["/joined"]["tracestate"]; !slices.Equal(got, []string{"vendor=1"}) {
		t.Errorf("the application received tracestate %q", got)
	}
	if logs := otel.Logs(t); len(logs) != 1 || logs[0].TraceID != spans["/started outbound"].TraceID ||
		logs[0].Attributes["aether.destination.identity"] != to.identity || logs[0].Attributes["aether.source.pod"] != "front" {
		t.Errorf("log records: %+v", logs)
	}
}
