package meshconfig_test

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/model/meshconfig"
)

func TestNoEffect(t *testing.T) {
	const (
		noCollector = "there is no collector to send traces to (otel.endpoint)"
		logs        = "proxy.accessLogSuccessSampleRate"
		rate        = "proxy.traceSampleRate"
		tracing     = "proxy.tracingEnabled"
	)
	type list = []meshconfig.IneffectiveField
	off := meshconfig.System{}
	exporting := meshconfig.System{OTelEnabled: true, OTelLogs: true, OTelEndpoint: "collector:4317", TraceExport: true}
	collector := meshconfig.System{OTelEndpoint: "collector:4317"}
	for name, tc := range map[string]struct {
		sys              meshconfig.System
		release, ns      string
		forRelease, want list
	}{
		"nothing is set":                               {sys: off, release: "{}", ns: "{}"},
		"everything is in effect":                      {sys: exporting, release: "{}", ns: "{proxy: {accessLogsEnabled: true, accessLogSuccessSampleRate: 5, tracingEnabled: true, traceSampleRate: 0.5, emitStatsPod: true}}"},
		"rates apply to inherited settings":            {sys: exporting, release: "{}", ns: "{proxy: {accessLogSuccessSampleRate: 5, traceSampleRate: 0.5}}"},
		"disabling a feature is not reported":          {sys: off, release: "{}", ns: "{proxy: {accessLogsEnabled: false, tracingEnabled: false, emitStatsPod: false}}"},
		"log rate with logs disabled by system config": {sys: off, release: "{}", ns: "{proxy: {accessLogSuccessSampleRate: 0}}", want: list{{logs, "access logs are disabled by system config", true}}},
		"rates with features disabled by the same object": {
			sys: exporting, release: "{}", ns: "{proxy: {accessLogsEnabled: false, accessLogSuccessSampleRate: 5, tracingEnabled: false, traceSampleRate: 1}}",
			want: list{{logs, "access logs are disabled by MeshConfig shop/default", false}, {rate, "tracing is disabled by MeshConfig shop/default", false}},
		},
		"rates with features disabled in the release namespace": {
			sys: exporting, release: "{proxy: {tracingEnabled: false, accessLogsEnabled: false}}", ns: "{proxy: {accessLogSuccessSampleRate: 5, traceSampleRate: 0}}",
			want: list{{logs, "access logs are disabled by MeshConfig aether-system/default", false}, {rate, "tracing is disabled by MeshConfig aether-system/default", false}},
		},
		"a namespace uses a rate from the release namespace": {
			sys: collector, release: "{proxy: {traceSampleRate: 0.5}}", ns: "{proxy: {tracingEnabled: true}}",
			forRelease: list{{rate, "tracing is disabled by system config", true}},
		},
		"trace rate 0 in the same object": {
			sys: collector, release: "{}", ns: "{proxy: {tracingEnabled: true, traceSampleRate: 0}}", want: list{{tracing, "the trace sample rate is set to 0 by MeshConfig shop/default", false}},
		},
		"trace rate 0 in system config":         {sys: collector, release: "{}", ns: "{proxy: {tracingEnabled: true}}", want: list{{tracing, "the trace sample rate is set to 0 by system config", true}}},
		"tracing without a collector":           {sys: off, release: "{}", ns: "{proxy: {tracingEnabled: true, traceSampleRate: 0.5}}", want: list{{rate, noCollector, true}, {tracing, noCollector, true}}},
		"inherited tracing without a collector": {sys: meshconfig.System{OTelEnabled: true, TraceExport: true}, release: "{}", ns: "{proxy: {traceSampleRate: 0.5}}", want: list{{rate, noCollector, true}}},
	} {
		t.Run(name, func(t *testing.T) {
			release, ns := load(t, "aether-system", tc.release), load(t, "shop", tc.ns)
			if diff := cmp.Diff(tc.want, meshconfig.NoEffect(tc.sys, ns.Spec, meshconfig.Resolve(tc.sys, release, ns))); diff != "" {
				t.Errorf("namespace (-want +got):\n%s", diff)
			}
			if diff := cmp.Diff(tc.forRelease, meshconfig.NoEffect(tc.sys, release.Spec, meshconfig.Resolve(tc.sys, release, nil))); diff != "" {
				t.Errorf("release namespace (-want +got):\n%s", diff)
			}
		})
	}
}

// Removing the fields that NoEffect reports must not change which requests are logged or traced.
func TestRemovingIneffectiveFieldsChangesNothing(t *testing.T) {
	type seen struct {
		logs, traces bool
		success      uint32
		rate         float64
		pods         bool
	}
	observe := func(sys meshconfig.System, e meshconfig.Effective) seen {
		s := seen{logs: e.AccessLogs.Value, traces: e.Tracing.Value && e.TraceSampleRate.Value > 0 && sys.OTelEndpoint != "", pods: e.EmitStatsPod.Value}
		if s.logs {
			s.success = e.AccessLogSuccessSampleRate.Value
		}
		if s.traces {
			s.rate = e.TraceSampleRate.Value
		}
		return s
	}
	r := rand.New(rand.NewPCG(7, 8))
	object := func(namespace string) *configv1.MeshConfig {
		c := &configv1.MeshConfig{Spec: randomSpec(r)}
		c.Namespace, c.Name = namespace, "default"
		return c
	}
	found := 0
	for range 5000 {
		sys := meshconfig.System{OTelEnabled: r.IntN(2) == 0, OTelLogs: r.IntN(2) == 0, TraceExport: r.IntN(2) == 0, TraceSampleRate: 0.1}
		if r.IntN(2) == 0 {
			sys.OTelEndpoint = "collector:4317"
		}
		release, ns := object("aether-system"), object("shop")
		before := meshconfig.Resolve(sys, release, ns)
		idle := meshconfig.NoEffect(sys, ns.Spec, before)
		if !slices.IsSortedFunc(idle, func(a, b meshconfig.IneffectiveField) int { return strings.Compare(a.Path, b.Path) }) {
			t.Fatalf("not sorted: %v", idle)
		}
		found += len(idle)
		for _, i := range idle {
			switch i.Path {
			case "proxy.accessLogSuccessSampleRate":
				ns.Spec.Proxy.AccessLogSuccessSampleRate = nil
			case "proxy.traceSampleRate":
				ns.Spec.Proxy.TraceSampleRate = nil
			case "proxy.tracingEnabled":
				ns.Spec.Proxy.TracingEnabled = nil
			default:
				t.Fatalf("unexpected path %s", i.Path)
			}
		}
		if diff := cmp.Diff(observe(sys, before), observe(sys, meshconfig.Resolve(sys, release, ns)), cmp.AllowUnexported(seen{})); diff != "" {
			t.Fatalf("without %v (-with +without):\n%s", idle, diff)
		}
	}
	if found == 0 {
		t.Error("NoEffect reported no field in any iteration")
	}
}
