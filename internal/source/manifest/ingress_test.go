package manifest

import (
	"strings"
	"testing"

	networkingv1 "k8s.io/api/networking/v1"
)

const (
	ingress = `apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: shop
  annotations:
    example.com/a: b
spec:
  ingressClassName: aether
  tls: [{hosts: ["*.example.com"], secretName: shop}, {}]
  rules:
  - host: shop.example.com
    http:
      paths:
      - {path: /a, pathType: Prefix, backend: {service: {name: web, port: {number: 80}}}}
`
	ingressClass = `apiVersion: networking.k8s.io/v1
kind: IngressClass
metadata: {name: aether}
spec:
  controller: config.aether.io/ingress-controller
  parameters: {apiGroup: config.aether.io, kind: IngressParameters, name: aether, scope: Namespace, namespace: edge}
`
)

func TestIngressValidation(t *testing.T) {
	const path, service = "Refused spec.rules[0].http.paths[0].", "{service: {name: web, port: {number: 80}}}"
	d := decoder(t)
	for name, c := range map[string]struct{ text, from, to, want string }{
		"a valid Ingress":             {ingress, "", "", ""},
		"a regular expression":        {ingress, "/a, pathType: Prefix", "'/a(/|$)//(.*)', pathType: ImplementationSpecific", ""},
		"no path":                     {ingress, "path: /a, pathType: Prefix", "pathType: ImplementationSpecific", ""},
		"a resource backend":          {ingress, service, "{resource: {kind: Bucket, name: b}}", ""},
		"saved from a cluster":        {ingress + "status: {loadBalancer: {ingress: [{ip: 192.0.2.1}]}}\n", "  name: shop", "  name: shop\n  uid: u\n  managedFields: [{manager: m}]\n  finalizers: [a.io/b]", ""},
		"the group extensions":        {ingress, "networking.k8s.io/v1", "extensions/v1beta1", `Refused apiVersion: "extensions/v1beta1" is not served since Kubernetes 1.22; use networking.k8s.io/v1`},
		"the beta version":            {ingress, "/v1", "/v1beta1", `Refused apiVersion: "networking.k8s.io/v1beta1" is not served since`},
		"a boolean annotation":        {ingress, "a: b", "a: true", "Refused metadata.annotations.example.com/a: want string, got bool: put quotes around it"},
		"a misplaced annotation":      {ingress, "    example.com/a", "  example.com/a", "Refused metadata.example.com/a: is not a known field"},
		"two classes":                 {ingress, "example.com/a", "kubernetes.io/ingress.class", "Warning metadata.annotations[kubernetes.io/ingress.class]: has no effect"},
		"no rules":                    {strings.Split(ingress, "  rules")[0], "", "", "Refused spec: Required value"},
		"an address as the host":      {ingress, "shop.example.com", "192.0.2.1", "Refused spec.rules[0].host: Invalid value"},
		"a wildcard in the middle":    {ingress, "*.example", "a.*", "Refused spec.tls[0].hosts[0]: Invalid value"},
		"an invalid Secret name":      {ingress, "secretName: shop", "secretName: a/b", "Refused spec.tls[0].secretName"},
		"no path type":                {ingress, "pathType: Prefix, ", "", path + "pathType: Required value"},
		"an unknown path type":        {ingress, "Prefix", "Regex", path + "pathType: Unsupported value"},
		"a relative path":             {ingress, "path: /a", "path: a", path + `path: Invalid value: "a": must start with /`},
		"two slashes":                 {ingress, "path: /a", "path: /a//b", path + `path: Invalid value: "/a//b": must not contain //`},
		"a final dot segment":         {ingress, "path: /a", "path: /a/..", path + `path: Invalid value: "/a/..": must not end with /..`},
		"no backend":                  {ingress, service, "{}", path + "backend: Required value"},
		"no port":                     {ingress, "{number: 80}", "{}", path + "backend.service.port: Required value"},
		"a port name and number":      {ingress, "{number: 80}", "{number: 80, name: http}", path + "backend.service.port: Invalid value"},
		"a valid class":               {ingressClass, "", "", ""},
		"a controller without path":   {ingressClass, "config.aether.io/ingress-controller", "aether", "Refused spec.controller: Invalid value"},
		"a namespace without scope":   {ingressClass, "scope: Namespace, ", "", "Refused spec.parameters.namespace: Forbidden"},
		"a scope without namespace":   {ingressClass, ", namespace: edge", "", "Refused spec.parameters.namespace: Required value"},
		"parameters without a kind":   {ingressClass, "kind: IngressParameters, ", "", "Refused spec.parameters.kind: Required value"},
		"a typo in IngressParameters": {"{apiVersion: config.aether.io/v1, kind: IngressParameters, metadata: {name: a}, spec: {gatewayRef: {name: a}, dialekt: IngressNginx}}", "", "", "Refused spec.dialekt"},
	} {
		t.Run(name, func(t *testing.T) {
			a := decode(t, d, strings.Replace(c.text, c.from, c.to, 1))
			got := findings(a.Findings)
			if len(got) != min(len(c.want), 1) || !strings.HasPrefix(strings.Join(got, ""), c.want) || (a.Object == nil) != strings.HasPrefix(c.want, "Refused") {
				t.Errorf("object %v with findings %q, want %q", a.Object, got, c.want)
			}
		})
	}
}

func TestIngressClassParametersAreClusterScopedByDefault(t *testing.T) {
	a := decode(t, decoder(t), strings.Replace(ingressClass, ", scope: Namespace, namespace: edge", "", 1))
	if scope := *a.Object.(*networkingv1.IngressClass).Spec.Parameters.Scope; scope != "Cluster" {
		t.Errorf("scope = %q", scope)
	}
}
