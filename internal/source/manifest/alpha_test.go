package manifest

import (
	"fmt"
	"strings"
	"testing"
)

func alphaRoute(version, kind, spec string) string {
	return fmt.Sprintf("{apiVersion: gateway.networking.k8s.io/%s, kind: %s, metadata: {name: a}, spec: {%s}}", version, kind, spec)
}

const oneRule = "rules: [{backendRefs: [{name: a, port: 80}]}]"

func TestAlphaRoutesDecodeAsV1(t *testing.T) {
	d := decoder(t)
	for _, c := range []struct{ version, kind, spec string }{
		{"v1alpha2", "TCPRoute", oneRule},
		{"v1alpha2", "UDPRoute", oneRule},
		{"v1alpha2", "TLSRoute", "hostnames: [a.test], " + oneRule},
		{"v1alpha3", "TLSRoute", "hostnames: [a.test], " + oneRule},
	} {
		got, want := decode(t, d, alphaRoute(c.version, c.kind, c.spec)), decode(t, d, alphaRoute("v1", c.kind, c.spec))
		if got.Object == nil || len(got.Findings) > 0 || got.Whole != want.Whole {
			t.Errorf("%s %s: got %v with findings %q, want %v", c.version, c.kind, got.Object, findings(got.Findings), want.Object)
		}
	}
	if got := decode(t, d, alphaRoute("v1alpha2", "TLSRoute", oneRule)); got.Object == nil {
		t.Errorf("a v1alpha2 TLSRoute needs no hostname, but got %q", findings(got.Findings))
	}
}

func TestInvalidAlphaRouteIsIgnoredUnlessItIsServed(t *testing.T) {
	d := decoder(t)
	parse := func(text string) *Document {
		return &ParseFile("route.yaml", []byte(text)).Documents[0]
	}
	const invalid = "rules: [{backendRef: {}}]"
	for name, c := range map[string]struct {
		version string
		old     *Document
		want    string
	}{
		"a new alpha route":    {"v1alpha2", nil, "Ignored spec.rules[0].backendRefs: Required value (the document is ignored)"},
		"a served alpha route": {"v1alpha2", parse(alphaRoute("v1alpha2", "TCPRoute", oneRule)), "Refused spec.rules[0].backendRefs: Required value"},
		"a new v1 route":       {"v1", nil, "Refused spec.rules[0].backendRefs: Required value"},
	} {
		got := d.Decode(t.Context(), parse(alphaRoute(c.version, "TCPRoute", invalid)), c.old)
		text := strings.Join(findings(got.Findings), "\n")
		if got.Object != nil || !strings.Contains(text, c.want) || strings.Contains(text, "Refused") != strings.HasPrefix(c.want, "Refused") {
			t.Errorf("%s: got %v with findings %q, want %q", name, got.Object, text, c.want)
		}
	}
}
