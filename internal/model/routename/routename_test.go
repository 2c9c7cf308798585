package routename

import (
	"testing"

	"aether.io/aether/internal/model/object"
)

func web(kind object.Kind) object.Key { return object.Key{Kind: kind, Namespace: "shop", Name: "web"} }

func TestRoundTrip(t *testing.T) {
	for text, name := range map[string]Name{
		"shop/web/0/1":                           {web(object.HTTPRoute), "0", 1, ""},
		"shop/web/cart/0/2/session/other-origin": {web(object.HTTPRoute), "cart", 0, Backend(2) + Session + OtherOrigin},
		"shop/web/0/0/pattern-1+drop-query/port": {web(object.HTTPRoute), "0", 0, Pattern(1, "+drop-query") + Port},
		"grpc:shop/web/list/0/preflight":         {web(object.GRPCRoute), "list", 0, Preflight},
		"ingress:shop/web/0.1/120/spelling":      {web(object.Ingress), "0.1", 120, Spelling},
		"ingress/a.b/0/0":                        {object.Key{Kind: object.HTTPRoute, Namespace: "ingress", Name: "a.b"}, "0", 0, ""},
	} {
		if got := name.String(); got != text {
			t.Errorf("String() = %q, want %q", got, text)
		}
		if got, ok := Parse(text); !ok || got != name {
			t.Errorf("Parse(%q) = %#v, %t, want %#v", text, got, ok, name)
		}
	}
}

func TestOtherRoutesAreRejected(t *testing.T) {
	for _, text := range []string{"", "default", "grpc:", "shop/web/0", "shop/web/0/x", "edge/web/shop/1/https|*|404"} {
		if got, ok := Parse(text); ok || got != (Name{}) {
			t.Errorf("Parse(%q) = %#v, %t", text, got, ok)
		}
	}
}

func TestParts(t *testing.T) {
	name, _ := Parse("grpc:shop/web/port/0/1/session/preflight-refused")
	if got := name.QualifiedRule(); got != "grpc:shop/web/port" {
		t.Errorf("QualifiedRule() = %q", got)
	}
	for variant, want := range map[string]bool{Session: true, PreflightRefused: true, Preflight: false, Port: false} {
		if name.Has(variant) != want {
			t.Errorf("Has(%q) = %t", variant, !want)
		}
	}
}
