//go:build cluster

package chart_test

import (
	"strings"
	"testing"
)

// Some of Envoy's messages quote a client's input, which could otherwise start a line of its own.
func TestEveryEnvoyEscapesItsLog(t *testing.T) {
	rendered := render(t, "--values", "testdata/mesh.values.yaml")
	const want = 3 // the shared proxies, the template of dedicated proxies, and the agent
	if envoys, escaped := strings.Count(rendered, "- --config-path"), strings.Count(rendered, "- --log-format-escaped"); envoys != want || escaped != want {
		t.Errorf("%d of %d Envoys escape their log, want %d", escaped, envoys, want)
	}
}
