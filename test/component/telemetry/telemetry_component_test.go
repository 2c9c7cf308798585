//go:build component

package telemetry_test

import (
	"errors"
	"fmt"
	"net"
	"os"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"aether.io/aether/test/framework/collector"
	"aether.io/aether/test/framework/wait"
)

const (
	bootstrap = "coxswain.discovery.v1.Discovery/Bootstrap"
	opening   = "open coxswain.discovery.v1.Discovery/Stream"

	// exportFailed is the log message for an export failure.
	exportFailed = "telemetry cannot be exported and is dropped"
)

// fromProgram reports whether the resource attributes fully identify the program.
func fromProgram(r collector.Attributes, program string) bool {
	return r["service.name"] == program && r["service.namespace"] == "aether-system" && r["service.version"] != "" && r["service.instance.id"] != ""
}

// checkMetrics reports the expected controller and proxy metrics that have not arrived.
func checkMetrics(t *testing.T, c *collector.Collector) error {
	t.Helper()
	all := c.Metrics(t)
	var out []string
	for program, name := range map[string]string{"aether-controller": "coxswain_discovery_connected_clients", "aether-proxy": "coxswain_discovery_client_state"} {
		if !slices.ContainsFunc(all, func(m collector.Metric) bool { return m.Name == name && fromProgram(m.Resource, program) }) {
			out = append(out, name+" of "+program)
		}
	}
	return wait.Expect(len(out) == 0, "missing: %s", strings.Join(out, ", "))
}

// linkedTrace returns the ID of a trace in which the proxy's client span is the parent of the controller's
// server span, or "" if there is none.
func linkedTrace(t *testing.T, c *collector.Collector, name string) string {
	t.Helper()
	all := c.Spans(t)
	for _, call := range all {
		if call.Name != name || call.Kind != collector.KindClient || !fromProgram(call.Resource, "aether-proxy") {
			continue
		}
		for _, answer := range all {
			if answer.Name == name && answer.Kind == collector.KindServer && fromProgram(answer.Resource, "aether-controller") &&
				answer.TraceID == call.TraceID && answer.ParentID == call.SpanID {
				return call.TraceID
			}
		}
	}
	return ""
}

func spanNames(t *testing.T, c *collector.Collector) string {
	t.Helper()
	var out []string
	for _, s := range c.Spans(t) {
		out = append(out, s.Resource["service.name"]+" "+s.Name)
	}
	slices.Sort(out)
	return strings.Join(slices.Compact(out), "; ")
}

func TestControllerAndProxyExportTelemetry(t *testing.T) {
	c := collector.Start(t, collector.Config{})
	start(t, endpoint(c), map[string]string{"web.yaml": gateway})
	wait.For(t, "controller and proxy metrics", func() error { return checkMetrics(t, c) })
	for _, name := range []string{bootstrap, opening} {
		wait.For(t, "a trace from proxy to controller: "+name, func() error {
			if linkedTrace(t, c, name) == "" {
				return errors.New("received spans: " + spanNames(t, c))
			}
			return nil
		})
	}
	wait.For(t, "the controller's push and apply spans", func() error {
		names := spanNames(t, c)
		for _, want := range []string{"aether-controller push", "aether-controller apply changes"} {
			if !strings.Contains(names, want) {
				return errors.New("no " + want + " among " + names)
			}
		}
		return nil
	})
	trace := linkedTrace(t, c, bootstrap)
	wait.For(t, "the SVID log record with its trace ID", func() error {
		for _, l := range c.Logs(t) {
			if fromProgram(l.Resource, "aether-controller") && string(l.Body["stringValue"]) == `"SVID issued"` && l.Severity == "INFO" && l.TraceID == trace && l.SpanID != "" {
				return nil
			}
		}
		return fmt.Errorf("no such record with trace %s among %v", trace, c.Logs(t))
	})
	wait.For(t, "a log record from the proxy", func() error {
		for _, l := range c.Logs(t) {
			if fromProgram(l.Resource, "aether-proxy") && string(l.Body["stringValue"]) == `"stream established"` {
				return nil
			}
		}
		return errors.New("there is none")
	})
	for _, r := range c.Received(t) {
		if strings.Contains(fmt.Sprint(r), "PRIVATE KEY") {
			t.Error("a private key was exported")
		}
	}
}

func TestCollectorIsVerifiedWithCAFromConfigMap(t *testing.T) {
	c := collector.Start(t, collector.Config{TLS: true})
	in := start(t, endpoint(c), map[string]string{"web.yaml": gateway}, "--otlp-tls", "--otlp-ca-config-map=collector-ca")
	if got := c.Received(t); len(got) > 0 {
		t.Errorf("the collector received telemetry before its CA was configured: %v", got)
	}
	ca := "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: collector-ca, namespace: aether-system}\ndata:\n  ca.crt: |\n" + indent(string(c.CA)) + "\n"
	if _, err := in.Write("ca.yaml", ca); err != nil {
		t.Fatal(err)
	}
	wait.For(t, "controller and proxy metrics over TLS", func() error { return checkMetrics(t, c) })
	wait.For(t, "any span", func() error {
		if len(c.Spans(t)) == 0 {
			return errors.New("none")
		}
		return nil
	})
}

func TestExportRecoversFromHangingCollector(t *testing.T) {
	var lc net.ListenConfig
	l, err := lc.Listen(t.Context(), "tcp", "127.0.0.1:0") // connections succeed but get no response
	if err != nil {
		t.Fatal(err)
	}
	number := l.Addr().(*net.TCPAddr).Port
	in := start(t, l.Addr().String(), map[string]string{"web.yaml": gateway})
	pids := map[string]int{}
	for _, name := range []string{"controller", "proxy"} {
		if pids[name], err = in.PID(name); err != nil {
			t.Fatal(err)
		}
	}
	wait.For(t, "both processes to log the export failure", func() error {
		for name := range pids {
			text, err := os.ReadFile(in.State.Log(name))
			if err != nil || !strings.Contains(string(text), exportFailed) {
				return fmt.Errorf("%s has not logged it (%w)", name, err)
			}
		}
		return nil
	})
	_ = l.Close()
	c := collector.Start(t, collector.Config{Port: uint16(number)})
	wait.For(t, "controller and proxy metrics", func() error { return checkMetrics(t, c) })
	for name, pid := range pids {
		if now, err := in.PID(name); err != nil || now != pid {
			t.Errorf("%s restarted: PID changed from %d to %d (%v)", name, pid, now, err)
		}
		if err := syscall.Kill(pid, 0); err != nil {
			t.Errorf("%s: %v", name, err)
		}
		text, _ := os.ReadFile(in.State.Log(name))
		for _, signal := range []string{"traces", "logs", "metrics"} {
			if n := strings.Count(string(text), `"`+exportFailed+`","component":"`+name+`","signal":"`+signal+`"`); n > 1 {
				t.Errorf("%s logged %d export failures for %s, want at most 1", name, n, signal)
			}
		}
		if kib := resident(t, pid); kib > 200<<10 {
			t.Errorf("%s uses %d KiB of memory, want at most 200 MiB", name, kib)
		}
	}
}

// resident returns the resident memory of a process in KiB.
func resident(t *testing.T, pid int) int {
	t.Helper()
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(string(text)) {
		if f := strings.Fields(line); len(f) > 1 && f[0] == "VmRSS:" {
			n, err := strconv.Atoi(f[1])
			if err != nil {
				t.Fatal(err)
			}
			return n
		}
	}
	t.Fatal("no VmRSS")
	return 0
}
