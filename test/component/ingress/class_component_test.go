//go:build component

package ingress_test

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	networkingv1 "k8s.io/api/networking/v1"
	"sigs.k8s.io/yaml"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/report"
	"aether.io/aether/test/framework/keypair"
	"aether.io/aether/test/framework/must"
)

func labeledNamespace(name, labels string) string {
	return fmt.Sprintf("{apiVersion: v1, kind: Namespace, metadata: {name: %s, labels: {%s}}}", name, labels)
}

func nginxClassWith(spec string) string { return class("nginx", "dialect: IngressNginx, "+spec) }

func TestClassParameters(t *testing.T) {
	r := newRig(t, "")
	t.Run("forbidden annotations", r.forbiddenAnnotations)
	t.Run("selected namespaces", r.selectedNamespaces)
	t.Run("published addresses", r.publishedAddresses)
	t.Run("Secrets of another namespace", r.foreignSecrets)
	t.Run("the default backend", r.classDefaultBackend)
}

func (r *rig) forbiddenAnnotations(t *testing.T) {
	const snippet = "add_header X-Own yes;"
	r.apply(t, nginxClassWith("allowSnippets: false, commonSnippet: 'add_header X-Common yes;'"),
		annotated("snippet", values{"configuration-snippet": snippet}), annotated("server", values{"server-snippet": "return 418;"}), ingress{name: "open"}.String(),
		ingress{
			name: "guarded", host: "open.test", paths: []path{{text: "/admin", service: "a"}},
			annotations: values{"configuration-snippet": snippet, "allowlist-source-range": "10.0.0.0/8"},
		}.String())
	expectHeaders(t, r.expect(t, request{url: "http://snippet.test/"}, "a /").header, values{"x-own": "", "x-common": "yes"})
	r.expectAll(t, values{"http://server.test/": "a /", "http://open.test/admin": "403"})
	r.expectCause(t, "snippet", "allowSnippets is false")

	r.apply(t, nginxClassWith("maxAnnotationRisk: High"))
	r.expectAll(t, values{"http://snippet.test/": "404", "http://open.test/admin": "503", "http://open.test/": "a /"})
	r.expectCause(t, "snippet", "exceeds maxAnnotationRisk")
}

func (r *rig) selectedNamespaces(t *testing.T) {
	const url = "http://team.test/"
	r.apply(t, nginxClassWith("namespaceSelector: {matchExpressions: [{key: zone, operator: NotIn, values: [private]}]}"),
		serviceAt("team", "a", r.ports["a"]), ingress{name: "team", namespace: "team"}.String())
	r.expectAll(t, values{url: "404"}) // the labels are unknown
	r.apply(t, labeledNamespace("team", "zone: public"))
	r.expectAll(t, values{url: "a /"})
	r.apply(t, labeledNamespace("team", "zone: private"))
	r.expectAll(t, values{url: "404"})
	r.apply(t, nginxClassWith("namespaceSelector: {matchExpressions: [{key: zone, operator: Near}]}"), ingress{name: "open"}.String())
	r.expectAll(t, values{url: "404"})
	r.expectCause(t, "open", "IngressParameters edge/nginx: spec.namespaceSelector")
}

func (r *rig) publishedAddresses(t *testing.T) {
	r.apply(t, nginxClassWith("publishAddresses: [192.0.2.1, '2001:db8:0::1', edge.example.net]"), ingress{name: "open"}.String())
	got := r.statuses[object.Key{Kind: object.Ingress, Namespace: "default", Name: "open"}].Value.(*report.IngressStatus)
	want := []networkingv1.IngressLoadBalancerIngress{{IP: "192.0.2.1"}, {IP: "2001:db8::1"}, {Hostname: "edge.example.net"}}
	if diff := cmp.Diff(want, got.LoadBalancer.Ingress); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
	for _, address := range []string{"", "192.0.2.256", "192.0.2.0/24", "edge:80", "1::2::3"} {
		_, manifest, _ := strings.Cut(nginxClassWith("publishAddresses: ['"+address+"']"), "---\n")
		_, err := r.server.JSON(t.Context(), must.Get(yaml.YAMLToJSON([]byte(manifest)))(t))
		if err == nil || !strings.Contains(err.Error(), "publishAddresses") {
			t.Errorf("%q: got %v, want an error for the field", address, err)
		}
	}
}

func (r *rig) foreignSecrets(t *testing.T) {
	ca := keypair.Authority(t, "ca", nil)
	client := keypair.New(t, &x509.Certificate{ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}}, ca).TLS()
	withCertificate := request{url: "https://clients.test/", tls: &tls.Config{Certificates: []tls.Certificate{*client}}}
	withPassword := request{url: "https://users.test/", headers: values{"Authorization": "Basic YW5uOnBhc3N3b3Jk"}} // ann:password
	r.apply(t, nginxClassWith(""),
		secret("ca, namespace: vault", "ca.crt", string(ca.CertPEM())), secret("users, namespace: vault", "auth", "ann:{SHA}W6ph5Mm5Pz8GgiULbPgzG37mj9g="),
		annotated("clients", values{"auth-tls-secret": "vault/ca"}), annotated("users", values{"auth-type": "basic", "auth-secret": "vault/users"}))
	r.expect(t, withCertificate, "503")
	r.expect(t, withPassword, "503")
	r.apply(t, nginxClassWith("allowCrossNamespaceResources: true"))
	r.expect(t, withCertificate, "a /")
	r.expect(t, withPassword, "a /")
	r.expectAll(t, values{withCertificate.url: "400", withPassword.url: "401"})
}

func (r *rig) classDefaultBackend(t *testing.T) {
	r.apply(t, nginxClassWith("defaultBackend: {name: c, namespace: default}"), httpRoute("routed", "routed.test", "/route", "b"),
		httpRoute("wide", "*.wide.test", "/route", "b"), httpRoute("narrow", "a.wide.test", "/own", "a"),
		ingress{name: "part", paths: []path{{text: "/part", service: "a"}}}.String(), ingress{name: "star", host: "*.star.test"}.String())
	r.expectAll(t, values{"http://unknown.test/": "503", "http://part.test/": "503", "http://part.test/part": "a /part"})
	r.expectCause(t, "part", "needs a ReferenceGrant")
	r.apply(t, `{apiVersion: gateway.networking.k8s.io/v1, kind: ReferenceGrant, metadata: {name: pages},
  spec: {from: [{group: config.aether.io, kind: IngressParameters, namespace: edge}], to: [{group: "", kind: Service}]}}`)
	for _, layout := range []string{"Single", "PerHost"} {
		r.apply(t, parameters("routeScopes: "+layout))
		r.expectAll(t, values{
			"http://unknown.test/x": "c /x", "https://unknown.test/x": "c /x", "http://part.test/": "c /", "http://a.b.star.test/": "c /",
			"http://routed.test/route": "b /route", "http://routed.test/": "404", "http://a.wide.test/route": "b /route", "http://a.wide.test/": "404",
		})
	}
	r.apply(t, `{apiVersion: config.aether.io/v1, kind: AuthPolicy, metadata: {name: office, namespace: edge},
  spec: {clientIP: {allow: [10.0.0.0/8]}, targetRefs: [{group: gateway.networking.k8s.io, kind: Gateway, name: web, sectionName: http}]}}`)
	r.expectAll(t, values{"http://unknown.test/": "403"})
	r.apply(t, strings.Replace(httpRoute("all", "", "/route", "b"), `hostnames: [""], `, "", 1))
	r.expectAll(t, values{"https://unknown.test/route": "b /route", "https://unknown.test/": "404"})
}
