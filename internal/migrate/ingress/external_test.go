package ingress

import "testing"

func TestClassAllowsTheExternalNamesOfOtherNamespaces(t *testing.T) {
	const note, setting = "error pages: shop/nginx", "allowExternalNames: true"
	const chart = `---
{apiVersion: config.aether.io/v1, kind: GatewayParameters, metadata: {name: aether-ingress, namespace: aether-system}, spec: {}}
---
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {name: aether-ingress, namespace: aether-system}
spec:
  gatewayClassName: coxswain
  infrastructure: {parametersRef: {group: config.aether.io, kind: GatewayParameters, name: aether-ingress}}
  listeners:
  - {name: http, port: 80, protocol: HTTP, allowedRoutes: {namespaces: {from: All}}}
  - {name: https, port: 443, protocol: HTTPS, allowedRoutes: {namespaces: {from: All}}, tls: {certificateRefs: [{name: default}]}}
`
	check := annotated("nginx.ingress.kubernetes.io/auth-url: 'https://id.example.org/check'")
	mirror := annotated("nginx.ingress.kubernetes.io/mirror-target: 'https://copy.example.org$request_uri'")
	service := with("{apiVersion: v1, kind: Service, metadata: {name: web, namespace: shop}, spec: {type: ExternalName, externalName: example.org}}")
	for name, c := range map[string]struct {
		edits     []edit
		want, not []string
	}{
		"no external name":     {not: []string{"allowExternalNames"}},
		"external check":       {edits: []edit{check}, want: []string{note, setting}},
		"external mirror":      {edits: []edit{mirror}, want: []string{note, setting}},
		"ExternalName Service": {edits: []edit{service}, want: []string{note, setting}},
		"forbidden by a flag":  {[]edit{check, flags("--disable-svc-external-name")}, []string{note}, []string{setting}},
	} {
		t.Run(name, func(t *testing.T) {
			options := config(t)
			options.Namespace = "nginx"
			for _, gateway := range []string{"", chart} {
				expect(t, convertFiles(t, options, installation(t, "nginx", c.edits...)+gateway), c.want, c.not)
			}
		})
	}
}
