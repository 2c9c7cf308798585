package analyze_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/diagnose/analyze"
	"aether.io/aether/internal/diagnose/analyze/code"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/condition"
)

// anIngress returns an Ingress for shop.example.com. Its annotations have no prefix, and start in line 7.
func anIngress(name, class string, annotations ...string) string {
	text := "---\napiVersion: networking.k8s.io/v1\nkind: Ingress\nmetadata:\n  name: " + name + "\n  annotations:\n"
	for _, line := range annotations {
		text += "    nginx.ingress.kubernetes.io/" + line + "\n"
	}
	return text + `    example.com/team: shop
spec:
  ingressClassName: ` + class + `
  tls: [{hosts: [shop.example.com], secretName: shop}]
  rules:
  - host: shop.example.com
    http: {paths: [{path: /, pathType: Prefix, backend: {service: {name: shop, port: {name: http}}}}]}
`
}

// anIngressClass returns the class aether with its Gateway.
func anIngressClass(dialect string) string {
	return `---
{apiVersion: networking.k8s.io/v1, kind: IngressClass, metadata: {name: aether}, spec: {controller: config.aether.io/ingress-controller,
  parameters: {apiGroup: config.aether.io, kind: IngressParameters, scope: Namespace, namespace: default, name: aether}}}
---
{apiVersion: config.aether.io/v1, kind: IngressParameters, metadata: {name: aether}, spec: {gatewayRef: {name: web}, dialect: ` + dialect + `}}
---
{apiVersion: gateway.networking.k8s.io/v1, kind: Gateway, metadata: {name: web}, spec: {gatewayClassName: coxswain, listeners: [
  {name: http, protocol: HTTP, port: 80}, {name: https, protocol: HTTPS, port: 443, tls: {certificateRefs: [{name: web}]}}]}}
`
}

func translate(t *testing.T, c analyze.Config, manifests string) *analyze.Translation {
	t.Helper()
	result, err := analyze.Translate(c, read(t, manifests))
	if err != nil {
		t.Fatal(err)
	}
	return result
}

func theVerdicts(t *testing.T) []analyze.Finding {
	t.Helper()
	return translate(t, config(code.Anywhere), anIngress("shop", "nginx")).Verdicts
}

func TestIngressVerdicts(t *testing.T) {
	const (
		external = "---\n{apiVersion: v1, kind: Service, metadata: {name: shop}, spec: {type: ExternalName, externalName: shop.example.org, ports: [{name: http, port: 80}]}}\n"
		idle     = `---
{apiVersion: v1, kind: Service, metadata: {name: login}, spec: {ports: [{port: 4180}]}}
---
{apiVersion: discovery.k8s.io/v1, kind: EndpointSlice, metadata: {name: login, labels: {kubernetes.io/service-name: login}}, addressType: IPv4, endpoints: []}
`
		class = "---\n{apiVersion: networking.k8s.io/v1, kind: IngressClass, metadata: {name: public}, spec: {controller: %s}}\n"
		route = "---\n{apiVersion: gateway.networking.k8s.io/v1, kind: HTTPRoute, metadata: {name: new}, spec: {parentRefs: [{name: web}], hostnames: [shop.example.com], rules: [{backendRefs: [{name: shop, port: 80}]}]}}\n"
	)
	nginx := func(annotations ...string) string { return anIngress("shop", "nginx", annotations...) }
	for name, c := range map[string]struct{ in, verdicts, codes string }{
		"a named port and a certificate": {nginx(), "identical", ""},
		"a password file":                {nginx("auth-type: basic", "auth-secret: users"), "identical", ""},
		"a password for each entry":      {nginx("auth-type: basic", "auth-secret: users", "auth-secret-type: auth-map"), "identical", ""},
		"a CA":                           {nginx("auth-tls-secret: default/ca"), "identical", ""},
		"a CA beside the certificate":    {nginx("auth-tls-secret: shop"), "identical", ""},
		"error pages":                    {nginx("default-backend: pages", `custom-http-errors: "404"`), "identical", ""},
		"a check in the namespace":       {nginx("auth-url: http://login:4180/auth"), "identical", ""},
		"a check in another namespace":   {nginx("auth-url: http://login.auth.svc/auth"), "identical", ""},
		"a check outside":                {nginx("auth-url: https://login.example.org/auth"), "different", "AET2307"},
		"a check without endpoints":      {nginx("auth-url: http://login:4180/auth") + idle, "identical", "AET2106"},
		"a firewall without a score":     {nginx(`enable-modsecurity: "true"`, `enable-owasp-core-rules: "true"`, "modsecurity-snippet: SecRuleRemoveById 949110"), "different", "AET2302 AET3352"},
		"an external name":               {nginx() + external, "different", "AET2307"},
		"an external name is refused":    {anIngress("shop", "aether") + anIngressClass("IngressNginx") + external, "unsupported", "AET2306"},
		"an expired certificate":         {nginx() + aTLSSecret(t, "shop.example.com", -day), "identical", "AET1213"},
		"an expiring opaque Secret":      {nginx() + strings.Replace(aTLSSecret(t, "shop.example.com", day), "kubernetes.io/tls", "Opaque", 1), "identical", "AET1212"},
		"a certificate for another host": {nginx() + aTLSSecret(t, "blog.example.com", 90*day), "identical", "AET2305"},
		"a canary":                       {nginx() + anIngress("next", "nginx", `canary: "true"`, `canary-weight: "5"`), "identical identical", ""},
		"an unknown annotation":          {nginx("colour: red"), "identical", "AET2303"},
		"a difference":                   {nginx(`limit-rate: "5"`), "different", "AET2302"},
		"a firewall and a difference":    {nginx(`limit-rate: "5"`, `modsecurity-snippet: "SecRule ARGS x deny"`), "unsupported", "AET2301 AET2302"},
		"an invalid manifest":            {strings.Replace(nginx(), "Prefix", "Suffix", 1), "unsupported", "AET0002"},
		"a class of ingress-nginx":       {anIngress("shop", "public") + fmt.Sprintf(class, "k8s.io/ingress-nginx"), "identical", ""},
		"a class of another controller":  {anIngress("shop", "public") + fmt.Sprintf(class, "example.com/other"), "", "AET2310"},
		"the dialect Standard":           {anIngress("shop", "aether", "rewrite-target: /") + anIngressClass("Standard"), "different", "AET2302"},
		"two classes":                    {anIngress("new", "aether") + anIngressClass("Standard") + nginx("rewrite-target: /"), "identical identical", ""},
		"a path that a route has":        {anIngress("shop", "aether") + anIngressClass("IngressNginx") + route, "identical", "AET2009"},
		"a path that an Ingress has":     {anIngress("a", "aether") + anIngress("b", "aether") + anIngressClass("Standard"), "identical identical", "AET2009"},
	} {
		t.Run(name, func(t *testing.T) {
			result := translate(t, config(code.Anywhere), c.in)
			var verdicts, found []string
			for _, f := range result.Verdicts {
				verdicts = append(verdicts, string(f.Verdict))
			}
			for _, id := range codes(result.Findings) {
				if id != code.Absent && id != code.IngressClassAssumed {
					found = append(found, string(id))
				}
			}
			if strings.TrimSpace(strings.Join(verdicts, " ")) != c.verdicts || strings.Join(found, " ") != c.codes {
				t.Errorf("got %q with %v, want %q with %q", verdicts, result.Findings, c.verdicts, c.codes)
			}
		})
	}
}

func TestIngressFindingHasTheLineOfItsAnnotation(t *testing.T) {
	list := run(t, config(code.Anywhere), anIngress("shop", "nginx", `limit-rate: "5"`, `limit-rate-after: "5"`))
	var lines []int
	for _, f := range list {
		if f.Code == "AET2302" {
			lines = append(lines, f.Line)
		}
	}
	if !slices.Equal(lines, []int{7, 8}) {
		t.Errorf("lines = %v, want 7 and 8: %v", lines, list)
	}
}

func TestAssumedSettingsApply(t *testing.T) {
	c := config(code.Anywhere)
	c.Assumed = analyze.Assumption{
		Namespace: "edge",
		Ingress: configv1.IngressParametersSpec{
			GatewayRef: configv1.IngressGatewayReference{Name: "web"}, DefaultAnnotations: map[string]string{"auth-url": "https://login.example.org/"},
		},
		Gateway: configv1.GatewayParametersSpec{Backends: &configv1.BackendPolicy{AllowExternalNames: new(false)}},
	}
	result := translate(t, c, anIngress("shop", "nginx"))
	if !result.Stubs[object.Key{Kind: object.Gateway, Namespace: "edge", Name: "web"}] || result.Verdicts[1].Verdict != analyze.Unsupported {
		t.Errorf("got %v with the stubs %v, want an unsupported Ingress on edge/web", result.Verdicts, result.Stubs)
	}
}

func TestIngressUsesItsListeners(t *testing.T) {
	const class = "---\n{apiVersion: gateway.networking.k8s.io/v1, kind: GatewayClass, metadata: {name: coxswain}, spec: {controllerName: config.aether.io/gateway-controller}}\n"
	for in, unused := range map[string]bool{"": true, anIngress("shop", "aether"): false} {
		if list := run(t, config(code.Complete), class+anIngressClass("Standard")+in); slices.Contains(codes(list), code.NoRoutes) != unused {
			t.Errorf("want a finding for an unused listener: %t, got %v", unused, list)
		}
	}
}

func TestOnlyTheDialectIngressNginxHasGeneralDifferences(t *testing.T) {
	for dialect, want := range map[string]bool{"IngressNginx": true, "Standard": false} {
		verdicts := translate(t, config(code.Anywhere), anIngress("shop", "aether")+anIngressClass(dialect)).Verdicts
		if got := len(verdicts[len(verdicts)-1].GeneralDifferences) > 0; got != want {
			t.Errorf("%s has general differences: got %t, want %t", dialect, got, want)
		}
	}
}

func TestARejectedMirrorNamesItsFault(t *testing.T) {
	c := config(code.Anywhere)
	c.Assumed.Gateway.Backends = &configv1.BackendPolicy{AllowExternalNames: new(false)}
	external := document("v1", "Service", "copy", "type: ExternalName, externalName: copy.example.com")
	for host, want := range map[string]bool{"copy.example.com": true, "copy.default.svc.cluster.local": true, "localhost": false} {
		list := run(t, c, anIngress("a", "nginx", "mirror-target: 'http://"+host+"$request_uri'")+external)
		denied := slices.ContainsFunc(list, func(f analyze.Finding) bool { return f.Fault == condition.ExternalNamesDenied })
		if denied != want {
			t.Errorf("%s: got %v", host, list)
		}
	}
}
