package analyze_test

import (
	"slices"
	"testing"

	"aether.io/aether/internal/diagnose/analyze"
	"aether.io/aether/internal/diagnose/analyze/code"
)

func TestOnlyValidSettingsAwaitTheMesh(t *testing.T) {
	converted := func(manifest string) string { return replacing("istio:PeerAuthentication/default/p", manifest) }
	inIstio := func(labels string) string {
		return "---\n{apiVersion: v1, kind: Namespace, metadata: {name: default, labels: {istio-injection: enabled, " + labels + "}}}\n"
	}
	service := document("v1", "Service", "cart", "selector: {app: cart}, ports: [{port: 80}]")
	policy := document(aetherAPI, "TrafficPolicy", "p", `targetRefs: [{group: "", kind: Service, name: cart}], circuitBreaker: {maxConnections: 5}`)
	route := document(gatewayAPI, "HTTPRoute", "r", `parentRefs: [{group: "", kind: Service, namespace: shop, name: cart}]`)
	for name, c := range map[string]struct {
		manifests string
		want      code.ID
		severity  code.Severity
	}{
		"misspelled membership": {converted(inIstio("aether.io/managed: enabled")), code.MeshLabel, code.Warning},
		"strict mode":           {converted(inIstio("aether.io/mtls: strict")), code.AwaitsMesh, code.Info},
		"policy of a Service":   {inIstio("") + service + converted(policy), code.AwaitsMesh, code.Info},
		"consumer route":        {inIstio("") + converted(route), code.AwaitsMesh, code.Info},
	} {
		list := run(t, config(code.Anywhere), c.manifests)
		if !slices.ContainsFunc(list, func(f analyze.Finding) bool { return f.Code == c.want && f.Severity == c.severity }) {
			t.Errorf("%s: got %v, want the %s %s", name, list, c.severity, c.want)
		}
	}
}
