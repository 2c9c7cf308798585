package cli

import (
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"sigs.k8s.io/yaml"

	"aether.io/aether/test/framework/must"
)

func TestMigrateJSONMatchesTheDefaultOutput(t *testing.T) {
	const istioPolicy = "---\n{apiVersion: security.istio.io/v1, kind: AuthorizationPolicy, metadata: {name: p, namespace: shop}, spec: {unknown: 1}}"
	for name, c := range map[string]struct {
		input, object, verdict string
		merged                 int
	}{
		"Ingress":           {fmt.Sprintf(migratedIngress, ""), "Ingress/shop/web", "identical", 0},
		"closed Ingress":    {fmt.Sprintf(migratedIngress, "if ($request_uri ~ debug) { return 403; }"), "Ingress/shop/web", "unsupported", 0},
		"settings to merge": {strings.Replace(fmt.Sprintf(migratedIngress, "HTTPS"), "configuration-snippet", "backend-protocol", 1), "Ingress/shop/web", "identical", 1},
		"Envoy Gateway":     {envoyGatewayExport, "HTTPRoute/default/shop", "identical", 0},
		"Istio":             {istioPolicy, "AuthorizationPolicy/shop/p", "unsupported", 0},
		"Linkerd":           {fmt.Sprintf(linkerdServer, "shop"), "Server/shop/cart", "unsupported", 0},
	} {
		t.Run(name, func(t *testing.T) {
			text, notes, want := runMigrate(t, c.input, "-")
			out, stderr, status := runMigrate(t, c.input, "-", "-o", "json")
			if status != want || stderr != notes {
				t.Errorf("got status %d and %q, want %d and %q", status, stderr, want, notes)
			}
			var report map[string][]map[string]any
			must.NoError(t, json.Unmarshal([]byte(out), &report))
			verdict := map[string]any{"object": c.object, "verdict": c.verdict}
			hasVerdict := slices.ContainsFunc(report["verdicts"], func(v map[string]any) bool { return cmp.Equal(v, verdict) })
			if !hasVerdict || report["merge"] == nil || len(report["merge"]) != c.merged {
				t.Errorf("want %v, and %d objects to merge:\n%s", verdict, c.merged, out)
			}
			var objects []map[string]any
			for _, document := range strings.Split("\n"+text, "\n---\n")[1:] {
				var o map[string]any
				must.NoError(t, yaml.Unmarshal([]byte(document), &o))
				objects = append(objects, o)
			}
			if diff := cmp.Diff(objects, report["objects"]); diff != "" {
				t.Errorf("objects (-YAML +JSON):\n%s", diff)
			}
			var lines []string
			for _, n := range report["notes"] {
				line := fmt.Sprintf("# %v: %v: %v: %v", n["severity"], n["object"], n["path"], n["message"])
				lines = append(lines, strings.ReplaceAll(line, "<nil>: ", ""))
			}
			if diff := cmp.Diff(regexp.MustCompile(`(?m)^# (error|warning|info): .*`).FindAllString(text, -1), lines); diff != "" {
				t.Errorf("notes (-YAML +JSON):\n%s", diff)
			}
		})
	}
}
