package nginx

import (
	"encoding/json"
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
		{"proxy-body-size", "512k", ""},
		{"proxy-body-size", "8m", report.ReasonBehaviorDiffers},
		{"enable-modsecurity", "false", ""},
		{"http-redirect-code", "308", ""},
		{"location-snippet", "add_header A b;", ""},
		{"worker-processes", "4", report.ReasonSettingIgnored},
		{"http-redirect-code", "301", report.ReasonBehaviorDiffers},
		{"proxy-buffering", "off", ""},
		{"proxy-buffering", "on", report.ReasonBehaviorDiffers},
		{"use-proxy-protocol", "true", ""},
		{"client-header-timeout", "120", report.ReasonBehaviorDiffers},
		{"proxy-connect-timeout", "600", report.ReasonBehaviorDiffers},
		{"upstream-keepalive-timeout", "0", report.ReasonBehaviorDiffers},
		{"use-gzip", "true", report.ReasonBehaviorDiffers},
		{"worker-colour", "red", report.ReasonBehaviorDiffers},
		{"hsts", "maybe", report.ReasonBehaviorDiffers},
		{"keep-alive", "long", report.ReasonBehaviorDiffers},
		{"add-headers", "edge/missing", report.ReasonBehaviorDiffers},
		{"no-such-key", "1", report.ReasonBehaviorDiffers},
		{"enable-modsecurity", "true", report.ReasonBehaviorDiffers},
		{"server-snippet", `more_set_headers "X-Site: eu";`, report.ReasonBehaviorDiffers},
		{"server-snippet", `more_set_headers "X-Site: eu"; deny all;`, report.ReasonUnsupportedSetting},
		{"server-snippet", `add_header X-Site eu always;`, report.ReasonBehaviorDiffers},
		{"server-snippet", "large_client_header_buffers 4 8k;", report.ReasonSettingIgnored},
		{"global-allowed-response-headers", "a b", report.ReasonBehaviorDiffers},
		{"server-snippet", "}", report.ReasonUnsupportedSetting},
		{"http-snippet", "deny all;", report.ReasonUnsupportedSetting},
		{"location-snippet", "auth_basic on;", report.ReasonUnsupportedSetting},
		{"whitelist-source-range", "office", report.ReasonUnsupportedSetting},
		{"block-cidrs", "office", report.ReasonUnsupportedSetting},
		{"block-user-agents", "~a(?=b)", report.ReasonUnsupportedSetting},
		{"proxy-set-headers", "edge/missing", report.ReasonUnsupportedSetting},
		{"no-auth-locations", "", report.ReasonBehaviorDiffers},
		{"no-auth-locations", "/ping/", report.ReasonBehaviorDiffers},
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

func TestKeysForLoadBalancersReportDifferences(t *testing.T) {
	for name, data := range map[string]map[string]string{
		"proxy-real-ip-cidr":         {"use-proxy-protocol": "true"},
		"compute-full-forwarded-for": {"use-forwarded-headers": "true", "compute-full-forwarded-for": "true"},
	} {
		data["proxy-real-ip-cidr"] = "10.0.0.0/8"
		if got := ReadConfigMap(data, nil).Findings; len(got) != 1 || got[0].Field != "data["+name+"]" {
			t.Errorf("got %v, want one finding for %s", got, name)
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

// settingsJSON converts keys. Any ConfigMap that they name has one header.
func settingsJSON(t *testing.T, data map[string]string) string {
	t.Helper()
	s := ReadConfigMap(data, func(key.Name) (*corev1.ConfigMap, error) {
		return &corev1.ConfigMap{Data: map[string]string{"X-A": "b"}}, nil
	})
	s.Findings = nil
	text, err := json.Marshal(s)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func TestEachConvertedKeyHasAnEffect(t *testing.T) {
	type keys = map[string]string
	forwarded, check := keys{"use-forwarded-headers": "true"}, keys{"global-auth-url": "http://sso.auth.svc/", "global-auth-signin": "/login"}
	compressed := keys{"use-gzip": "true", "enable-brotli": "true"}
	for name, c := range map[string]struct {
		value, want string
		beside      keys
	}{
		"allowlist-source-range":  {"10.0.0.0/8", `"allowlist-source-range":"10.0.0.0/8"`, nil},
		"whitelist-source-range":  {"10.0.0.0/8", `"whitelist-source-range":"10.0.0.0/8"`, nil},
		"denylist-source-range":   {"10.0.0.0/8", `"denylist-source-range":"10.0.0.0/8"`, nil},
		"custom-http-errors":      {"404", `"custom-http-errors":"404"`, nil},
		"force-ssl-redirect":      {"true", `"force-ssl-redirect":"true"`, nil},
		"ssl-redirect":            {"false", `"ssl-redirect":"false"`, nil},
		"preserve-trailing-slash": {"true", `"preserve-trailing-slash":"true"`, nil},
		"load-balance":            {"round_robin", `"load-balance":"round_robin"`, nil},
		"upstream-hash-by":        {"$host", `"upstream-hash-by":"$host"`, nil},
		"proxy-request-buffering": {"off", `"proxy-request-buffering":"off"`, nil},
		"proxy-body-size":         {"8k", `"proxy-body-size":"8k"`, nil},
		"proxy-cookie-domain":     {"a b", `"proxy-cookie-domain":"a b"`, nil},
		"proxy-cookie-path":       {"/a /", `"proxy-cookie-path":"/a /"`, nil},
		"proxy-next-upstream":     {"off", `"proxy-next-upstream":"off"`, nil},
		"proxy-read-timeout":      {"5", `"proxy-read-timeout":"5"`, nil},
		"proxy-send-timeout":      {"5", `"proxy-send-timeout":"5"`, nil},
		"proxy-redirect-from":     {"/a", `"proxy-redirect-from":"/a"`, nil},
		"proxy-redirect-to":       {"/b", `"proxy-redirect-to":"/b"`, nil},

		"disable-proxy-intercept-errors":  {"true", `"disable-proxy-intercept-errors":"true"`, nil},
		"global-allowed-response-headers": {"X-A, X-B", `"allowedResponseHeaders":["X-A","X-B"]`, nil},

		"hsts":                          {"false", `"strictTransportSecurity":""`, nil},
		"hsts-include-subdomains":       {"false", `"max-age=31536000"`, nil},
		"hsts-max-age":                  {"5", "max-age=5;", nil},
		"hsts-preload":                  {"true", "; preload", nil},
		"add-headers":                   {"edge/headers", `more_set_headers \"X-A: b\"`, nil},
		"proxy-set-headers":             {"edge/headers", `proxy_set_header \"X-A\" \"b\"`, nil},
		"hide-headers":                  {"Server", `proxy_hide_header \"Server\"`, nil},
		"block-referers":                {"~spam", `$http_referer ~ \"(?:spam)\") { return 403`, nil},
		"block-user-agents":             {"~bot", `$http_user_agent ~ \"(?:bot)\") { return 403`, nil},
		"block-cidrs":                   {"192.0.2.1", `"Blocked":["192.0.2.1/32"]`, nil},
		"location-snippet":              {"deny all;", `"commonSnippet":"deny all;`, nil},
		"server-snippet":                {"more_clear_headers A;", `"commonSnippet":"server {\n  more_clear_headers \"A\";`, nil},
		"proxy-add-original-uri-header": {"true", "X-Original-URI $request_uri", nil},
		"compute-full-forwarded-for":    {"true", "X-Forwarded-For $full_x_forwarded_for", forwarded},
		"use-forwarded-headers":         {"true", `"cidrs":["0.0.0.0/0"]`, nil},
		"enable-real-ip":                {"true", `"cidrs":["0.0.0.0/0"]`, nil},
		"proxy-real-ip-cidr":            {"10.0.0.0/8", `"cidrs":["10.0.0.0/8"]`, forwarded},
		"forwarded-for-header":          {"X-Client", `"addressHeader":"X-Client"`, forwarded},
		"use-proxy-protocol":            {"true", `"proxyProtocol":{"mode":"Require"`, nil},
		"enable-underscores-in-headers": {"true", `"headersWithUnderscores":"Allow"`, nil},
		"keep-alive":                    {"5", `"clients":{"allowAnyUpgrade":true,"idleTimeoutSeconds":5}`, nil},
		"large-client-header-buffers":   {"4 32k", `"maxHeadersKiB":128`, nil},
		"proxy-buffer-size":             {"64k", `"maxHeadersKiB":64`, nil},
		"disable-access-log":            {"true", `"enable-access-log":"false"`, nil},
		"disable-http-access-log":       {"true", `"enable-access-log":"false"`, nil},
		"ssl-ciphers":                   {"AES128-SHA", `"cipherSuites":["AES128-SHA"]`, nil},
		"ssl-protocols":                 {"TLSv1.3", `"minVersion":"1.3"`, nil},
		"proxy-connect-timeout":         {"7", `"connectTimeoutMilliseconds":7000`, nil},
		"upstream-keepalive-timeout":    {"5", `"backends":{"idleTimeoutSeconds":5}`, nil},
		"enable-brotli":                 {"true", `["Brotli"]`, nil},
		"use-gzip":                      {"true", `["Gzip"],"contentTypes":["application/atom+xml",`, nil},
		"brotli-min-length":             {"50", `"minBytes":50`, compressed},
		"gzip-min-length":               {"50", `"minBytes":50`, compressed},
		"brotli-types":                  {"text/css", `["text/css","text/html"]`, keys{"enable-brotli": "true"}},
		"gzip-types":                    {"text/css", `["text/css","text/html"]`, keys{"use-gzip": "true"}},

		"proxy-next-upstream-tries": {"2", `"proxy-next-upstream-tries":"2"`, nil},
		"retry-non-idempotent":      {"true", `"error timeout non_idempotent"`, nil},
		"service-upstream":          {"true", `"service-upstream":"true"`, nil},

		"global-auth-url":                   {"http://sso.auth.svc/", `"name":"sso","namespace":"auth"`, nil},
		"global-auth-method":                {"POST", `"method":"POST"`, check},
		"global-auth-response-headers":      {"X-User", `"identityHeaders":["x-user"]`, check},
		"global-auth-signin":                {"/start", `"signInURL":"/start?rd=`, check},
		"global-auth-signin-redirect-param": {"back", "/login?back=", check},
		"global-auth-request-redirect":      {"/back", `"name":"x-auth-request-redirect","value":"/back"`, check},
		"no-auth-locations":                 {"/ping, x, /up", `"noAuthPaths":["/ping","/up"]`, nil},
		"no-tls-redirect-locations":         {"/ping", `"noTLSRedirectPaths":["/ping"]`, nil},
		"global-auth-snippet":               {"deny all;", ClosingDirective, check},
	} {
		before, after := settingsJSON(t, c.beside), settingsJSON(t, put(maps.Clone(c.beside), name, c.value))
		if strings.Contains(before, c.want) || !strings.Contains(after, c.want) {
			t.Errorf("%s: got %s, and %s without the key; want %s only with it", name, after, before, c.want)
		}
	}
}
