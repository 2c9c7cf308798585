//go:build cluster

// Package platforms_test validates the examples in the platform guide.
package platforms_test

import (
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"sigs.k8s.io/yaml"

	"aether.io/aether/test/cluster/build"
	"aether.io/aether/test/framework/admit"
	"aether.io/aether/test/framework/must"
)

const root = "../../.."

// examples returns the guide's YAML blocks that contain marker.
func examples(t *testing.T, marker string) (out []string) {
	t.Helper()
	page, err := os.ReadFile(root + "/docs/operations/platforms.md")
	must.NoError(t, err)
	for _, m := range regexp.MustCompile("(?s)```yaml\n(.*?)```").FindAllStringSubmatch(string(page), -1) {
		if strings.Contains(m[1], marker) {
			out = append(out, m[1])
		}
	}
	if len(out) == 0 {
		t.Fatalf("no example contains %q", marker)
	}
	return out
}

func TestGuideParametersAreValid(t *testing.T) {
	server, err := admit.New()
	must.NoError(t, err)
	for _, text := range examples(t, "kind: GatewayParameters") {
		raw, err := yaml.YAMLToJSONStrict([]byte(text))
		must.NoError(t, err)
		if _, findings, err := server.Find(t.Context(), raw); err != nil || len(findings) > 0 {
			t.Errorf("%v, %v in:\n%s", findings, err, text)
		}
	}
}

// The chart's schema rejects unknown values.
func TestGuideValuesRender(t *testing.T) {
	cache, err := build.Cache()
	must.NoError(t, err)
	helm, err := build.Helm(root).Find(cache)
	must.NoError(t, err)
	for _, text := range examples(t, "# Helm values") {
		cmd := exec.CommandContext(t.Context(), helm, "template", "aether", root+"/charts/aether", "--namespace=aether-system", "--values=-")
		cmd.Stdin = strings.NewReader(text)
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Errorf("%v: %s in:\n%s", err, out, text)
		}
	}
}
