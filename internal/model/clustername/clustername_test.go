package clustername

import "testing"

func TestRoundTrip(t *testing.T) {
	for text, name := range map[string]Name{
		"shop/cart/80":              {Namespace: "shop", Service: "cart", Port: 80},
		"shop/db/5432/tcp":          {Namespace: "shop", Service: "db", Port: 5432, Transport: TCP},
		"shop/db/5432/tls@edge/web": {Namespace: "shop", Service: "db", Port: 5432, Transport: TLS, Gateway: "edge/web"},
		"shop/dns/53/udp":           {Namespace: "shop", Service: "dns", Port: 53, Transport: UDP},
		"shop/cart/80~shop/retry":   {Namespace: "shop", Service: "cart", Port: 80, Policies: "shop/retry"},
		"tcp/h2/80/tcp":             {Namespace: "tcp", Service: "h2", Port: 80, Transport: TCP},
		"tcp/tcp/db/65535":          {MeshTCP: true, Namespace: "tcp", Service: "db", Port: 65535},
		"shop/cart/80/h2/unverified/lookup/retry@edge/web~shop/ingress:web~edge/all": {
			Namespace: "shop", Service: "cart", Port: 80, HTTP2: true, Unverified: true, Lookup: true, Retry: true,
			Gateway: "edge/web", Policies: "shop/ingress:web~edge/all",
		},
	} {
		if got := name.String(); got != text {
			t.Errorf("String() = %q, want %q", got, text)
		}
		if got, ok := Parse(text); !ok || got != name {
			t.Errorf("Parse(%q) = %#v, %t, want %#v", text, got, ok, name)
		}
	}
}

func TestOtherClustersAreRejected(t *testing.T) {
	for _, text := range []string{"", "pods", "pod/10.0.0.1", "tcp/10.0.0.1:80", "egress/shop/ipv4", "shop/cart/65536", "a/shop/cart/80"} {
		if got, ok := Parse(text); ok || got != (Name{}) {
			t.Errorf("Parse(%q) = %#v, %t", text, got, ok)
		}
	}
}
