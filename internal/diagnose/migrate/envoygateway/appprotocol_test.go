package envoygateway

import (
	"strings"
	"testing"
)

func TestAppProtocol(t *testing.T) {
	service := func(protocol string) string {
		return "---\napiVersion: v1\nkind: Service\nmetadata: {namespace: shop, name: app}\nspec: {selector: {app: shop}, ports: [" +
			"{name: web, port: 80, appProtocol: " + protocol + "}, {name: admin, port: 81, appProtocol: kubernetes.io/wss}]}\n"
	}
	policy := func(port string) string {
		return "---\napiVersion: gateway.networking.k8s.io/v1\nkind: BackendTLSPolicy\nmetadata: {namespace: shop, name: tls}\n" +
			"spec: {targetRefs: [{group: '', kind: Service, name: app, sectionName: " + port + "}], validation: {hostname: app.example.com, wellKnownCACertificates: System}}\n"
	}
	for name, c := range map[string]struct {
		input  string
		edited string // The port gets this appProtocol. If it is empty, the Service is not printed.
		fails  bool
	}{
		"wss without a policy":      {input: service("kubernetes.io/wss"), edited: "kubernetes.io/ws"},
		"wss of Envoy Gateway":      {input: service(group + "/wss"), edited: group + "/ws"},
		"a policy for another port": {input: service("kubernetes.io/wss") + policy("admin"), edited: "kubernetes.io/ws"},
		"wss with a policy":         {input: service("kubernetes.io/wss") + policy("web")},
		"ws":                        {input: service("kubernetes.io/ws")},
		"https without a policy":    {input: service("https"), fails: true},
	} {
		t.Run(name, func(t *testing.T) {
			got := convert(t, shop+c.input)
			if strings.Contains(got, "error: ") != c.fails || strings.Contains(got, "selector:{app:shop}") != (c.edited != "") {
				t.Fatalf("want fails=%t and edited=%q in:\n%s", c.fails, c.edited, got)
			}
			if c.edited == "" {
				return
			}
			for _, want := range []string{"appProtocol:" + c.edited + ",port:80", "appProtocol:kubernetes.io/wss,port:81", "Service/shop/app: different"} {
				if !strings.Contains(got, want) {
					t.Errorf("want %s in:\n%s", want, got)
				}
			}
		})
	}
}
