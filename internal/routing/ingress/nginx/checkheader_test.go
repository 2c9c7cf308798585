package nginx

import (
	"strings"
	"testing"

	networkingv1 "k8s.io/api/networking/v1"

	"aether.io/aether/internal/routing/condition"
	"aether.io/aether/internal/routing/ingress/expansion"
)

func TestUnusableCheckHeadersCloseTheIngress(t *testing.T) {
	for arguments, want := range map[string]string{
		"Host other.test":                 "reserved",
		"X-Envoy-Aether-Cluster a":        "reserved",
		"Content-Length 5":                "reserved",
		`"a b" c`:                         "letters, digits and dashes",
		`A "b\r\nC: d"`:                   "printable ASCII",
		"A $ssl_client_cert":              "a variable is unknown",
		"X-Original-URL /public":          "two values",
		"A b; proxy_set_header a c":       "set twice",
		"A b; return 200":                 "only proxy_set_header",
		"A " + strings.Repeat("b", 5000):  "up to 4096 bytes",
		"A " + strings.Repeat("$host", 9): "more than 8 variables",
	} {
		o := &networkingv1.Ingress{}
		o.Annotations = map[string]string{DefaultPrefix + "/auth-url": "http://login/", DefaultPrefix + "/auth-snippet": "proxy_set_header " + arguments + ";"}
		in := Read(o, &expansion.Class{}, condition.Problem{})
		if !in.denied || !strings.Contains(in.findings[0].Message, want) {
			t.Errorf("%.40s: got %v, want %q", arguments, in.findings, want)
		}
	}
}
