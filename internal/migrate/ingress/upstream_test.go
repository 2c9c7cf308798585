package ingress

import (
	"strings"
	"testing"
)

func TestBackendSettingsAreKeptOrReported(t *testing.T) {
	const secure = "backend-protocol=HTTPS,proxy-ssl-secret=ca"
	const shadow = "\n---\n{apiVersion: v1, kind: Service, metadata: {name: shadow, namespace: shop}, spec: {ports: [{port: 80}]}}\n"
	for settings, want := range map[string][]string{
		"proxy-next-upstream=error timeout http_503":     {"codesOnlyIfIdempotent: true", "attempts: 2"},
		"proxy-connect-timeout=7":                        {"7000"},
		"mirror-target=http://a.example.org$request_uri": {"requests are not mirrored"},
		"service-upstream=true":                          {"cluster IP"},
		"mirror-target=http://shadow$request_uri":        {"type: RequestMirror", "name: shadow"},
		"mirror-target=https://shadow$request_uri":       {"requests are not mirrored"},

		secure: {"insecureSkipVerify: true", "presents no client"},
		secure + ",proxy-ssl-verify=on,proxy-ssl-name=inner.test": {"statusCode: 503", "BackendTLSPolicy"},
	} {
		values := map[string]string{}
		for setting := range strings.SplitSeq(settings, ",") {
			name, value, _ := strings.Cut(setting, "=")
			values[name] = value
		}
		_, got := convert(t, config(t), oneIngress("web", values, "/")+shadow)
		for _, text := range want {
			if !strings.Contains(got, text) {
				t.Errorf("%s: want %q in:\n%s", settings, text, got)
			}
		}
		if strings.Contains(got, "TLS to Service") {
			t.Errorf("%s: a Secret that is not in the input counts as unusable:\n%s", settings, got)
		}
	}
}

func TestGRPCBackendNeedsItsAppProtocol(t *testing.T) {
	input := oneIngress("web", map[string]string{"backend-protocol": "GRPC"}, "/")
	for port, want := range map[string]int{"": 1, ", appProtocol: http": 1, ", appProtocol: grpc": 0, ", appProtocol: " + h2c: 0} {
		service := "---\n{apiVersion: v1, kind: Service, metadata: {name: web-0, namespace: shop}, spec: {ports: [{port: 80" + port + "}]}}\n"
		result, got := convert(t, config(t), input+service)
		if result.Errors() != want || strings.Count(got, "needs HTTP/2") != want {
			t.Errorf("%q: want %d errors:\n%s", port, want, got)
		}
	}
	_, got := convert(t, config(t), input)
	expect(t, got, []string{"needs HTTP/2"}, []string{"error:"})
}
