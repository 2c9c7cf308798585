package nginx

import (
	"testing"

	networkingv1 "k8s.io/api/networking/v1"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/routing/condition"
	"aether.io/aether/internal/routing/ingress/expansion"
)

func TestInvalidEnclosingBlocksClosePaths(t *testing.T) {
	for text, valid := range map[string]bool{
		"http { add_header A b; } http { expires max; } server { }": true,

		"http { deny all; }": false, "server { add_header; }": false, "server a { }": false, "server;": false,
		"http { server { } }": false, "http { expires max { deny all; } }": false, "if ($args) { server { } }": false, "http {": false,
	} {
		in := Read(&networkingv1.Ingress{}, &expansion.Class{Spec: configv1.IngressParametersSpec{CommonSnippet: text}}, condition.Problem{})
		if in.snippet.unsupported == valid || (len(in.findings) == 0) != valid {
			t.Errorf("%s: got the findings %v, want valid: %t", text, in.findings, valid)
		}
		if b := newReader(&networkingv1.Ingress{}, &expansion.Class{}).snippet("configuration-snippet", text, false); !b.unsupported {
			t.Errorf("%s: an annotation accepts it", text)
		}
	}
}
