package nginx

import (
	"fmt"
	"strings"
	"testing"

	networkingv1 "k8s.io/api/networking/v1"

	"aether.io/aether/internal/routing/condition"
	"aether.io/aether/internal/routing/ingress/expansion"
)

func TestBadBackendSettingsAreNamed(t *testing.T) {
	const secure = "backend-protocol=HTTPS,proxy-ssl-secret="
	for settings, want := range map[string]string{
		secure + "other/ca":                                   "must name a Secret in namespace shop",
		secure + "ca+verify=x":                                "is not the name of a Secret",
		secure + "ca,proxy-ssl-verify=maybe":                  "neither on nor off",
		secure + "ca,proxy-ssl-verify=on":                     "proxy-ssl-name is missing",
		secure + "ca,proxy-ssl-verify=on,proxy-ssl-name=a+h1": "is not a hostname",

		"proxy-next-upstream=error timeout http_418":      "is not a condition",
		"proxy-next-upstream=http_503":                    "even without the conditions",
		"proxy-next-upstream-tries=-1":                    "is not a number",
		"proxy-next-upstream-tries=99":                    "at most 21 attempts",
		"proxy-connect-timeout=soon":                      "is not a time",
		"service-upstream=maybe":                          "neither true nor false",
		"mirror-target=http://$host/":                     "is not an http or https URL",
		"mirror-target=http://a/all":                      "cannot have the path /all",
		"mirror-target=http://a:65536/":                   "is not a port",
		"mirror-target=http://a/,mirror-request-body=off": "disables the mirror",
	} {
		o := &networkingv1.Ingress{}
		o.Namespace = "shop"
		for setting := range strings.SplitSeq(settings, ",") {
			name, value, _ := strings.Cut(setting, "=")
			o.Annotations = put(o.Annotations, DefaultPrefix+"/"+name, value)
		}
		in := Read(o, &expansion.Class{}, condition.Problem{})
		got := fmt.Sprint(in.findings, in.upstream.connection.TLS)
		if !strings.Contains(got, want) || in.denied || in.upstream.connection.Mirror != nil {
			t.Errorf("%s: got %s, want %q without a denial or a mirror", settings, got, want)
		}
	}
}
