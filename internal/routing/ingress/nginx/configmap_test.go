package nginx

import (
	"maps"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"aether.io/aether/internal/routing/ingress/expansion"
	"aether.io/aether/internal/routing/key"
	"aether.io/aether/internal/routing/report"
)

func readConfigKey(name, value string) *Settings {
	return ReadConfigMap(map[string]string{name: value}, func(key.Name) (*corev1.ConfigMap, error) { return nil, nil })
}

func TestConfigMapReportsKeysThatAreNotConverted(t *testing.T) {
	for _, c := range [][3]string{
		{"proxy-body-size", "8m", ""},
		{"enable-modsecurity", "false", ""},
		{"http-redirect-code", "308", ""},
		{"location-snippet", "add_header A b;", ""},
		{"worker-processes", "4", report.ReasonSettingIgnored},
		{"http-redirect-code", "301", report.ReasonBehaviorDiffers},
		{"hsts", "maybe", report.ReasonBehaviorDiffers},
		{"keep-alive", "long", report.ReasonBehaviorDiffers},
		{"add-headers", "edge/missing", report.ReasonBehaviorDiffers},
		{"no-such-key", "1", report.ReasonBehaviorDiffers},
		{"enable-modsecurity", "true", report.ReasonUnsupportedSetting},
		{"server-snippet", `more_set_headers "X-Site: eu";`, report.ReasonBehaviorDiffers},
		{"server-snippet", `more_set_headers "X-Site: eu"; deny all;`, report.ReasonUnsupportedSetting},
		{"server-snippet", "}", report.ReasonUnsupportedSetting},
		{"http-snippet", "deny all;", report.ReasonUnsupportedSetting},
		{"location-snippet", "auth_basic on;", report.ReasonUnsupportedSetting},
		{"whitelist-source-range", "office", report.ReasonUnsupportedSetting},
		{"block-cidrs", "office", report.ReasonUnsupportedSetting},
		{"block-user-agents", "~a(?=b)", report.ReasonUnsupportedSetting},
		{"proxy-set-headers", "edge/missing", report.ReasonUnsupportedSetting},
		{"global-auth-url", "https://$host/check", report.ReasonUnsupportedSetting},
	} {
		s, got := readConfigKey(c[0], c[1]), ""
		for _, p := range s.Findings {
			if got += p.Reason; p.Field != "data["+c[0]+"]" {
				t.Errorf("%s: the finding is at %s", c[0], p.Field)
			}
		}
		if closed := strings.HasPrefix(s.Ingress.CommonSnippet, "return 503;"); got != c[2] || closed != (got == report.ReasonUnsupportedSetting) {
			t.Errorf("%s: %s: got %+v and the snippet %q, want the reason %q", c[0], c[1], s.Findings, s.Ingress.CommonSnippet, c[2])
		}
	}
}

func TestBlockedUserAgentsKeepTheirMeaning(t *testing.T) {
	snippet := readConfigKey("block-user-agents", `~*bot, ~^Scan\d, a"; b.c`).Ingress.CommonSnippet
	b := newReader(&networkingv1.Ingress{}, &expansion.Class{}).snippet("configuration-snippet", snippet, false)
	if b.unsupported || len(b.statements) != 1 {
		t.Fatalf("got the snippet %q, want one condition", snippet)
	}
	for agent, want := range map[string]bool{"a BOT/1": true, "Scan1": true, "scan1": false, "a Scan1": false, `A"; b.c`: true, `a"; bxc`: false} {
		if got := (patterns{}).match(b.statements[0].pattern, agent) != nil; got != want {
			t.Errorf("%q is blocked: got %t, want %t", agent, got, want)
		}
	}
}

func TestControllerConfigMapIsRecognized(t *testing.T) {
	labels := map[string]string{"app.kubernetes.io/name": "ingress-nginx", "app.kubernetes.io/component": "controller"}
	for name, want := range map[string][2]bool{ // without and with the labels
		"ingress-nginx-controller": {true, true}, "edge-controller": {false, true}, "ingress-nginx-tcp": {false, false},
	} {
		got := [2]bool{
			IsControllerConfigMap(&corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Name: name}}),
			IsControllerConfigMap(&corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Name: name, Labels: labels}}),
		}
		if got != want {
			t.Errorf("%s: got %v, want %v", name, got, want)
		}
	}
}

func TestEditsOfResponsesBecomeDefaults(t *testing.T) {
	data := map[string]string{
		"proxy-cookie-path": "/app /", "proxy-cookie-domain": "app.internal example.com", "proxy-redirect-from": "http://app/", "proxy-redirect-to": "/",
	}
	if s := ReadConfigMap(data, nil); len(s.Findings) > 0 || !maps.Equal(s.Ingress.DefaultAnnotations, data) {
		t.Errorf("got the defaults %v and the findings %v", s.Ingress.DefaultAnnotations, s.Findings)
	}
}

func TestEveryKeyThatIsNotConvertedHasAReason(t *testing.T) {
	for name, other := range otherKeys {
		if other[1] == "" {
			t.Errorf("%s has no reason", name)
		}
	}
}
