//go:build component

// Package telemetry_test checks the logs, traces and metrics that the controller and proxy export to a
// real OpenTelemetry Collector.
package telemetry_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"aether.io/aether/test/framework/collector"
	"aether.io/aether/test/framework/freeport"
	"aether.io/aether/test/framework/instance"
	"aether.io/aether/test/framework/programs"
)

const (
	port = 8080
)

const gateway = `
apiVersion: gateway.networking.k8s.io/v1
kind: GatewayClass
metadata: {name: coxswain}
spec: {controllerName: config.aether.io/gateway-controller}
---
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {name: web}
spec:
  gatewayClassName: coxswain
  listeners: [{name: http, protocol: HTTP, port: 8080}]
`

// start runs an instance that exports all signals to endpoint. flags are passed to the controller.
func start(t *testing.T, endpoint string, files map[string]string, flags ...string) *instance.Instance {
	t.Helper()
	work := t.TempDir()
	dir := filepath.Join(work, "manifests")
	if err := os.Mkdir(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	for name, text := range files {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	offset, err := freeport.Offset(port)
	if err != nil {
		t.Fatal(err)
	}
	var args []string
	for _, f := range append([]string{"--otel-enabled", "--logs-enabled", "--trace-export", "--trace-sample-rate=1", "--otlp-endpoint=" + endpoint}, flags...) {
		args = append(args, "--controller-flag="+f)
	}
	in, err := instance.Start(t.Context(), instance.Config{
		Aetherctl: programs.Path(t, "aetherctl"), Envoy: programs.Envoy(t), Dir: dir, StateDir: filepath.Join(work, "state"), Offset: offset, Args: args,
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if t.Failed() {
			t.Log(in.Dump())
		}
		if err := in.Stop(); err != nil && !t.Failed() {
			t.Error(err)
		}
	})
	return in
}

func endpoint(c *collector.Collector) string { return fmt.Sprintf("%s:%d", c.Host, c.Port) }

// indent indents text for use in a YAML block scalar.
func indent(text string) string {
	return "    " + strings.ReplaceAll(strings.TrimSpace(text), "\n", "\n    ")
}
