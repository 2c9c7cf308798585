package ingress

import (
	"fmt"
	"maps"
	"strings"
	"testing"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/foreign"
)

func TestRoutesKeepTheMetadataForExternalDNS(t *testing.T) {
	const target = "external-dns.kubernetes.io/target: cdn.example.net"
	input := strings.Replace(oneIngress("web", map[string]string{"ssl-passthrough": "true"}, "/"), "  annotations:\n", `  labels: {dns: public, app.kubernetes.io/instance: shop}
  annotations:
    external-dns.alpha.kubernetes.io/cloudflare-proxied: "true"
    external-dns.kubernetes.io/ttl: "60"
    external-dns.kubernetes.io/ingress-hostname-source: annotation-only
    `+target+"\n", 1)
	_, got := convert(t, config(t), input)
	expect(t, got, []string{"kind: HTTPRoute", "kind: TLSRoute", "no longer point to cdn.example.net", "lack app.kubernetes.io/instance,", "lack owner;", "publishes both"}, nil)
	want := map[string]string{foreign.OriginAnnotation: "shop/web", "external-dns.alpha.kubernetes.io/cloudflare-proxied": "true", "external-dns.kubernetes.io/ttl": "60"}
	want["external-dns.kubernetes.io/gateway-hostname-source"] = "annotation-only"
	for _, d := range load(t, got, 0) {
		same := maps.Equal(d.Object.GetAnnotations(), want) && maps.Equal(d.Object.GetLabels(), map[string]string{"dns": "public"})
		if same != (d.Key.Kind == object.HTTPRoute || d.Key.Kind == tlsRouteKind) {
			t.Errorf("%s has the annotations %v and the labels %v", d.Key, d.Object.GetAnnotations(), d.Object.GetLabels())
		}
	}
	gateway := strings.ReplaceAll(fmt.Sprintf(chartGatewayManifest, "aether-system", chartGateway), "metadata: {", "metadata: {annotations: {"+target+"}, ")
	_, got = convert(t, config(t), gateway+input)
	expect(t, got, nil, []string{"cdn.example.net"})
}
