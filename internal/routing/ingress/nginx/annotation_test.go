package nginx

import (
	"strings"
	"testing"

	networkingv1 "k8s.io/api/networking/v1"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/routing/condition"
	"aether.io/aether/internal/routing/ingress/expansion"
)

func TestSettingsGiveOneFinding(t *testing.T) {
	type values = map[string]string
	for want, c := range map[string]struct {
		path        string
		annotations values
	}{
		"allowSnippets is false": {"/", values{"server-snippet": "return 200;"}},
		"instead of Expires":     {"/", values{"affinity": "cookie", "affinity-mode": "persistent", "session-cookie-expires": "60"}},
		"the backend's 401":      {"/", values{"auth-url": "http://sso/", "auth-signin": "/login", "custom-http-errors": "404"}},
		"--deep-inspect":         {"/docs/etc/nginx", nil},
	} {
		o := &networkingv1.Ingress{Spec: networkingv1.IngressSpec{Rules: []networkingv1.IngressRule{{}}}}
		o.Spec.Rules[0].HTTP = &networkingv1.HTTPIngressRuleValue{Paths: []networkingv1.HTTPIngressPath{{Path: c.path}}}
		for name, text := range c.annotations {
			o.Annotations = put(o.Annotations, DefaultPrefix+"/"+name, text)
		}
		got := Read(o, &expansion.Class{Spec: configv1.IngressParametersSpec{AllowSnippets: new(false)}}, condition.Problem{}).findings
		if len(got) != 1 || !strings.Contains(got[0].Message, want) {
			t.Errorf("got %v, want one finding with %q", got, want)
		}
	}
}
