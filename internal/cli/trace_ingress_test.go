package cli

import (
	"strings"
	"testing"
)

func TestTraceIngresses(t *testing.T) {
	checkTraces(t, "ingress",
		"http://shop.example.com/about/?a=1",
		"https://shop.example.com/cart/7",
		"https://shop.example.com/cart -H X-Canary:never",
		"https://shop.example.com/ -X DELETE",
		"https://shop.example.com/gone",
		"http://api.example.com/api/orders?page=2",
		"http://api.example.com/docs?q=1",
		"http://api.example.com/blog?q=1",
		"http://api.example.com/other",
		"http://www.api.example.com/a",
		"http://any.example.com/",
		"http://a.b.example.com/",
		"https://vault.example.com/v1",
		"https://admin.example.com/ -H ssl-client-verify:FAILED",
		"https://shop.example.com/ -H Host:admin.example.com",
	)
}

func TestTraceIngressesBesideRoutes(t *testing.T) {
	checkTraces(t, "ingress-routes",
		"http://shop.example.com/cart/checkout",
		"http://shop.example.com/cart --standalone",
		"http://shop.example.com/about",
	)
}

func TestTraceIngressOnAClusterWithoutAether(t *testing.T) {
	out, _, err := execute(t, "", "trace", "http://shop.example.com/", "--kubeconfig", clusterWithoutAether(t))
	for _, want := range []string{"Ingress/default/shop", "forward to default/shop:8080 (1 endpoint)", "assuming one with the dialect IngressNginx"} {
		if err != nil || !strings.Contains(out, want) {
			t.Errorf("got %v, want %q in:\n%s", err, want, out)
		}
	}
}

func TestTraceIngressUnderAPolicyOfItsGateway(t *testing.T) {
	const in = `{apiVersion: config.aether.io/v1, kind: AuthPolicy, metadata: {name: staff, namespace: aether-system}, spec: {
  targetRefs: [{group: gateway.networking.k8s.io, kind: Gateway, name: assumed}], clientIP: {allow: [192.0.2.0/24]}}}`
	out, _, err := execute(t, in, "trace", "http://api.example.com/api/a", "-", "testdata/trace/ingress.yaml")
	for _, want := range []string{"AuthPolicy/aether-system/staff on Gateway/aether-system/assumed: clientIP", "Ingress/default/api: settings of an AuthPolicy: basic (auth-secret)"} {
		if err != nil || !strings.Contains(out, want) {
			t.Errorf("got %v, want %q in:\n%s", err, want, out)
		}
	}
}
