//go:build cluster

package mesh_test

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"slices"
	"strings"
	"testing"

	"aether.io/aether/test/framework/collector"
)

// configure sets the namespace's MeshConfig and waits until both agents run it.
func (r rig) configure(proxy string) {
	r.Helper()
	r.Apply("{apiVersion: config.aether.io/v1, kind: MeshConfig, metadata: {name: default}, spec: {proxy: {" + proxy + "}}}")
	want := r.Kubectl("get", "meshconfig", "default", "--output=jsonpath={.metadata.generation}") + " True 2/2"
	r.Eventually(func(context.Context) string {
		const applied = `.status.conditions[?(@.type=="Applied")]`
		got := r.Kubectl("get", "meshconfig", "default", "--output=jsonpath={"+applied+".observedGeneration} {"+applied+".status} {.status.proxies.applied}/{.status.proxies.total}")
		if got != want {
			return fmt.Sprintf("the MeshConfig's generation, Applied status and agents are %q, want %q", got, want)
		}
		return ""
	})
}

func TestPodsMeshTelemetry(t *testing.T) {
	r := newRig(t, managed, strict)
	quiet, monitoring := r.sibling("quiet", managed), r.sibling("monitoring")
	endpoint, ca := monitoring.Collector(t)
	r.System("create", "configmap", r.Namespace, "--from-literal=ca.crt="+string(ca))
	t.Cleanup(func() { r.System("delete", "configmap", r.Namespace) })
	r.RestoreAfter()
	r.upgrade("--set-string", "otel.endpoint="+endpoint, "--set", "otel.tls.enabled=true", "--set-string", "otel.tls.caConfigMap="+r.Namespace)
	r.System("rollout", "status", "daemonset/aether-agent", waitFlag)
	quiet.Deploy(app{Name: "server", Node: serverNode}, app{Name: "client", Node: clientNode})
	r.Deploy(app{Name: "server", Node: serverNode}, app{Name: "client", Node: clientNode})
	for _, n := range []rig{quiet, r} {
		n.awaitCaller(n.from("client"), n.ServiceAddress("server", "80"), n.identity("client"))
	}
	open := r.open(r.from("client"), r.ServiceAddress("server", "90"))
	send := func(from rig, path string) {
		if _, _, err := (request{dial: from.from("client"), address: from.ServiceAddress("server", "80"), path: path}).send(t.Context()); err != nil {
			t.Fatal(err)
		}
	}

	send(r, "/before-the-change")
	r.configure("accessLogsEnabled: true, accessLogSuccessSampleRate: 100, tracingEnabled: true, traceSampleRate: 1, emitStatsPod: true")
	send(quiet, "/in-another-namespace")
	send(r, "/recorded")

	var received string
	r.Eventually(func(ctx context.Context) string {
		var err error
		if received, err = r.Cluster.Kubectl(ctx, "", "logs", "--namespace="+monitoring.Namespace, "deployment/collector"); err != nil {
			return err.Error()
		}
		return r.checkRecorded(collector.Parse(t, []byte(received)))
	})
	for _, path := range []string{"/before-the-change", "/in-another-namespace"} {
		if strings.Contains(received, path) {
			t.Errorf("the collector received the request for %s", path)
		}
	}
	r.awaitMetric("aether_pod_requests_total", `source_pod="`+r.pod("client")+`"`, `destination_pod="`+r.pod("server")+`"`)
	open.check(t, "opened before the change")
}

// checkRecorded returns "" if both nodes exported a log and a span of the request for /recorded, in one trace.
func (r rig) checkRecorded(received collector.Requests) string {
	isRecorded := func(a collector.Attributes) bool {
		return a["url.path"] == "/recorded" && a["aether.source.identity"] == r.identity("client") && a["aether.destination.identity"] == r.identity("server")
	}
	logs, spans := map[string]collector.Log{}, map[string]collector.Span{}
	for _, l := range received.Logs() {
		if isRecorded(l.Attributes) {
			logs[l.Attributes["aether.direction"]] = l
		}
	}
	for _, s := range received.Spans() {
		if isRecorded(s.Attributes) {
			spans[s.Attributes["aether.direction"]] = s
		}
	}
	out, in := spans["outbound"], spans["inbound"]
	if len(logs) != 2 || len(spans) != 2 || in.TraceID != out.TraceID || in.ParentID != out.SpanID {
		return fmt.Sprintf("want an outbound and an inbound log, and two joined spans; got\n%+v\n%+v", logs, spans)
	}
	return ""
}

// awaitMetric waits until the agent on the clients' node serves a series whose line has all the parts.
func (r rig) awaitMetric(parts ...string) {
	r.Helper()
	ip := r.System("get", "pod", r.systemPod("agent", clientNode), "--output=jsonpath={.status.podIP}")
	r.Eventually(func(ctx context.Context) string {
		req, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+net.JoinHostPort(ip, "8080")+"/metrics", http.NoBody)
		if err != nil {
			return err.Error()
		}
		resp, err := (&http.Transport{DisableKeepAlives: true}).RoundTrip(req)
		if err != nil {
			return err.Error()
		}
		defer resp.Body.Close()
		page, err := io.ReadAll(resp.Body)
		for line := range strings.Lines(string(page)) {
			if !slices.ContainsFunc(parts, func(part string) bool { return !strings.Contains(line, part) }) {
				return ""
			}
		}
		return fmt.Sprintf("no series has %q (error: %v)", parts, err)
	})
}
