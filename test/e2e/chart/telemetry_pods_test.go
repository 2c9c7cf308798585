//go:build cluster

package chart_test

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"aether.io/aether/test/cluster/release"
	"aether.io/aether/test/framework/pods"
	"aether.io/aether/test/framework/traffic"
)

// delivered waits until the MeshConfig's TelemetryDelivered condition starts with want.
func delivered(r *pods.Rig, want string) {
	r.Helper()
	r.Eventually(func(context.Context) string {
		got := r.Kubectl("get", "meshconfig", "default", `--output=jsonpath={range .status.conditions[?(@.type=="TelemetryDelivered")]}{.status} {.reason}: {.message}{end}`)
		if strings.HasPrefix(got, want) {
			return ""
		}
		return fmt.Sprintf("TelemetryDelivered is %q, want %q", got, want)
	})
}

// waitForStatusOutput runs "aetherctl status" with args until text is present or absent, as requested.
func waitForStatusOutput(r *pods.Rig, text string, is bool, args ...string) {
	r.Helper()
	r.Eventually(func(ctx context.Context) string {
		out, err := r.AetherctlCommand(ctx, append([]string{"status"}, args...)...).CombinedOutput()
		if err == nil && strings.Contains(string(out), text) == is {
			return ""
		}
		return fmt.Sprintf("aetherctl status (error: %v): want output to contain %q: %t\n%s", err, text, is, out)
	})
}

func TestPodsLongTelemetryDeliveryIsReported(t *testing.T) {
	r, address := serving(t)
	endpoint, ca := r.Collector(t)
	r.RestoreAfter()
	caConfigMap := "collector-" + r.Namespace
	err := r.Install(t.Context(), release.Name, chart(r), "--set-string", "otel.endpoint="+endpoint, "--set", "otel.enabled=true", "--set", "otel.tls.enabled=true", "--set-string", "otel.tls.caConfigMap="+caConfigMap)
	if err != nil {
		t.Fatal(err)
	}
	r.Apply(`{apiVersion: config.aether.io/v1, kind: MeshConfig, metadata: {name: default}, spec: {proxy: {accessLogsEnabled: true, accessLogSuccessSampleRate: 1, tracingEnabled: true, traceSampleRate: 0.01}}}`)
	flow := traffic.Start(t, address, host, traffic.KeepAlive, traffic.HTTP2)
	delivered(r, "False CollectorCAMissing: ConfigMap/aether-system/"+caConfigMap+" does not exist")

	r.System("create", "configmap", caConfigMap, "--from-literal=ca.crt="+string(ca))
	r.Cleanup(func() { r.System("delete", "configmap", caConfigMap) })
	delivered(r, "True Delivered: ")
	waitForStatusOutput(r, "Collector/"+endpoint, false)
	received := r.Kubectl("logs", "deployment/collector")
	for _, want := range []string{`"resourceLogs"`, `"resourceSpans"`, r.Namespace + "/web/80"} {
		if !strings.Contains(received, want) {
			t.Errorf("the collector did not receive %s", want)
		}
	}

	r.Kubectl("scale", "deployment/collector", "--replicas=0")
	delivered(r, "False CollectorUnreachable: ")
	waitForStatusOutput(r, "Collector/"+endpoint+": CollectorUnreachable: ", true)
	r.Kubectl("scale", "deployment/collector", "--replicas=1")
	delivered(r, "True Delivered: ")
	waitForStatusOutput(r, "Collector/"+endpoint, false)

	r.Apply(`{apiVersion: config.aether.io/v1, kind: MeshConfig, metadata: {name: default}, spec: {proxy: {accessLogsEnabled: false, tracingEnabled: false}}}`)
	r.Eventually(func(context.Context) string {
		return r.Kubectl("get", "meshconfig", "default", `--output=jsonpath={.status.conditions[?(@.type=="TelemetryDelivered")].reason}`)
	})
	flow.Stop(t)
}
