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
