package nginx

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	networkingv1 "k8s.io/api/networking/v1"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/ingress/expansion"
)

func TestKeysLimitAnnotations(t *testing.T) {
	for _, c := range [][3]string{
		{"allow-snippet-annotations", "false", `"allowSnippets":false`},
		{"allow-snippet-annotations", "maybe", `"allowSnippets":false`},
		{"annotations-risk-level", "medium", `"maxAnnotationRisk":"Medium"`},
		{"annotations-risk-level", "all", `"maxAnnotationRisk":"Low"`},
		{"allow-cross-namespace-resources", "true", `"allowCrossNamespaceResources":true`},
	} {
		got, err := json.Marshal(readConfigKey(c[0], c[1]).Ingress)
		if err != nil || !strings.Contains(string(got), c[2]) {
			t.Errorf("%s: %s: got %s and %v, want %s", c[0], c[1], got, err, c[2])
		}
	}
}

func TestRisksNameKnownAnnotations(t *testing.T) {
	for _, name := range slices.Concat(mediumRisk, highRisk, SnippetAnnotations()) {
		if !isAnnotation(name) {
			t.Errorf("%s is not in the catalog", name)
		}
	}
}

func TestMalformedReferencesDeny(t *testing.T) {
	for _, text := range []string{"", "/", "a/", "/a", "a/b/c"} {
		r := newReader(&networkingv1.Ingress{}, &expansion.Class{Spec: configv1.IngressParametersSpec{AllowCrossNamespaceResources: true}})
		r.values["auth-secret"] = text
		n, valid := r.reference("auth-secret", object.Secret)
		if valid || !r.in.denied {
			t.Errorf("%q gives %s", text, n)
		}
	}
}
