package cluster_test

import (
	"strings"
	"testing"

	"google.golang.org/protobuf/encoding/protojson"

	"aether.io/aether/internal/model/scope"
)

func TestUnverifiedTLSToMeshedPodsAndExternalNames(t *testing.T) {
	d := translate(t, true,
		"gatewayClassName: aether,", "gatewayClassName: aether, infrastructure: {parametersRef: {group: config.aether.io, kind: GatewayParameters, name: web}},",
		"name: plain}, spec: {", "name: plain}, spec: {type: ExternalName, externalName: api.example.net, ",
		"{kind: GatewayClass,", `{kind: GatewayParameters, metadata: {namespace: shop, name: web}, spec: {backends: {allowUnverifiedTLS: true, allowExternalNames: true}}}
---
{kind: TrafficPolicy, metadata: {namespace: shop, name: tls}, spec: {targetRefs: [{kind: HTTPRoute, name: all}], backendTLS: {insecureSkipVerify: true}}}
---
{kind: GatewayClass,`)
	resources := map[string]string{}
	for _, r := range d.Resources[scope.SharedPool()].Changed {
		resources[r.Name.Name] += strings.ReplaceAll(protojson.Format(r.Any()), " ", "")
	}
	if got := resources["shop/plain/80/unverified"]; !strings.Contains(got, `"sni":"api.example.net"`) || !strings.Contains(got, "aether.address-guard") {
		t.Errorf("the external name lacks its server name or the address guard: %s", got)
	}
	if got := resources["shop/mixed/80/unverified"]; !strings.Contains(got, "UpstreamTlsContext") || strings.Contains(got, "spiffe:") {
		t.Errorf("want TLS without the mesh's identities, got %s", got)
	}
	if got := strings.Join(endpointProblems(d), "\n"); !strings.Contains(got, "backendRefs[0]: StrictMTLS") || !strings.Contains(got, "backendTLS of a TrafficPolicy") {
		t.Errorf("the route does not report its strict pods: %s", got)
	}
}
