package ingress

import "testing"

func TestLockedUsersAreReported(t *testing.T) {
	input := oneIngress("web", map[string]string{"auth-type": "basic", "auth-secret": "users"}, "/") + `---
{apiVersion: v1, kind: Secret, metadata: {name: users, namespace: shop}, stringData: {auth: "ann:"}}`
	_, got := convert(t, config(t), input)
	expect(t, got, []string{"rejects the password file in Secret users (line 1"}, nil)
}

func TestGlobalCheckWithExemptionsAndAlternatives(t *testing.T) {
	input := oneIngress("web", map[string]string{"satisfy": "any", "allowlist-source-range": "192.0.2.0/24"}, "/shop") + oneIngress("ping", nil, "/ping") + `---
apiVersion: v1
kind: ConfigMap
metadata: {name: ingress-nginx-controller, namespace: ingress-nginx}
data: {global-auth-url: "http://sso.auth.svc/", no-auth-locations: /ping, no-tls-redirect-locations: /ping}`
	_, got := convert(t, config(t), input)
	expect(t, got, []string{"noAuthPaths:", "noTLSRedirectPaths:", "public: true", "must pass global-auth-url as well"}, []string{"satisfy: Any"})
}

func TestModSecurityBecomesAnInspectionPolicy(t *testing.T) {
	annotations := map[string]string{"enable-modsecurity": "true", "enable-owasp-core-rules": "true", "modsecurity-snippet": "SecRuleEngine On\nSecRuleRemoveById 942100"}
	_, got := convert(t, config(t), oneIngress("web", annotations, "/"))
	expect(t, got, []string{"kind: InspectionPolicy", "mode: Enforce", "id: 942100", "inspects no responses"}, []string{"# error"})
}

func TestCopiedAddressListIsNoAlternative(t *testing.T) {
	annotations := map[string]string{"satisfy": "any", "enable-global-auth": "false", "auth-type": "basic", "auth-secret": "users"}
	input := oneIngress("web", annotations, "/") + `---
apiVersion: config.aether.io/v1
kind: AuthPolicy
metadata: {name: staff, namespace: aether-system}
spec:
  targetRefs: [{group: gateway.networking.k8s.io, kind: Gateway, name: web}]
  clientIP: {allow: [192.0.2.0/24]}
  basic: {secretRef: {name: staff}}
---
apiVersion: networking.k8s.io/v1
kind: IngressClass
metadata: {name: nginx}
spec:
  controller: config.aether.io/ingress-controller
  parameters: {apiGroup: config.aether.io, kind: IngressParameters, scope: Namespace, namespace: aether-system, name: web}
---
apiVersion: config.aether.io/v1
kind: IngressParameters
metadata: {name: web, namespace: aether-system}
spec: {gatewayRef: {name: web}, dialect: IngressNginx}`
	_, got := convert(t, config(t), input)
	expect(t, got, []string{"192.0.2.0/24"}, []string{"satisfy: Any"})
}

func TestGlobalCheckWithResponsesOfTheProxy(t *testing.T) {
	const checked, public = "must pass global-auth-url before a return", "public: true"
	const settings = `---
apiVersion: v1
kind: ConfigMap
metadata: {name: ingress-nginx-controller, namespace: ingress-nginx}
data: {global-auth-url: "http://sso.auth.svc/", allow-snippet-annotations: "true", annotations-risk-level: Critical}`
	for snippet, c := range map[string]struct{ want, not string }{
		"return 200 text;": {checked, public}, "return 403;": {checked, public}, "return 204;": {public, checked}, "return 301 https://new.test/;": {public, checked},
	} {
		_, got := convert(t, config(t), oneIngress("web", map[string]string{"configuration-snippet": snippet}, "/")+settings)
		expect(t, got, []string{c.want, "x-sent-from"}, []string{c.not})
	}
	_, got := convert(t, config(t), oneIngress("web", map[string]string{"auth-tls-secret": "shop/ca", "auth-tls-verify-client": "off"}, "/")+settings)
	expect(t, got, []string{"the client's own ssl-client-* headers"}, nil)
}
