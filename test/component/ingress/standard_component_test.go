//go:build component

package ingress_test

import (
	"fmt"
	"testing"
)

// standard returns an Ingress of the class standard.
func standard(name, spec string) string {
	return fmt.Sprintf(`{apiVersion: networking.k8s.io/v1, kind: Ingress, metadata: {name: %s, annotations: {kubernetes.io/ingress.class: standard}}, spec: {%s}}`, name, spec)
}

func rule(host, pathType, path, service string) string {
	return fmt.Sprintf(`{host: %q, http: {paths: [{path: %q, pathType: %s, backend: {service: {name: %s, port: {number: 80}}}}]}}`, host, path, pathType, service)
}

// TestStandard follows the examples of the Ingress specification.
func TestStandard(t *testing.T) {
	r := newRig(t, "")
	r.apply(t,
		standard("paths", "rules: ["+rule("exact.test", "Exact", "/foo", "a")+","+rule("exact.test", "Exact", "/bar/", "b")+","+
			rule("prefix.test", "Prefix", "/aaa/bbb/", "a")+","+rule("prefix.test", "Prefix", "/aaa", "b")+","+rule("prefix.test", "Exact", "/aaa", "c")+"]"),
		standard("wildcard", "rules: ["+rule("*.foo.test", "Prefix", "/", "a")+"]"),
		standard("secure", "tls: [{hosts: [secure.test], secretName: secure}], rules: ["+rule("secure.test", "ImplementationSpecific", "/", "a")+"]"),
		certificate(t, "default", "secure", "secure.test"),
		standard("missing", "rules: ["+rule("missing.test", "Prefix", "/", "nothing")+"]"),
	)
	r.expectAll(t, values{
		"http://exact.test/foo": "a /foo", "http://exact.test/foo/": "404", "http://exact.test/FOO": "404", "http://exact.test/bar": "404", "http://exact.test/bar/": "b /bar/",
		"http://prefix.test/aaa/bbb": "a /aaa/bbb", "http://prefix.test/aaa/bbb/c": "a /aaa/bbb/c", "http://prefix.test/aaa/bbbx": "b /aaa/bbbx",
		"http://prefix.test/aaa": "c /aaa", "http://prefix.test/aaa/": "b /aaa/", "http://prefix.test/aaax": "404",
		"http://bar.foo.test/": "a /", "http://BAR.foo.test:80/": "a /", "http://baz.bar.foo.test/": "404", "http://foo.test/": "404",
		"http://secure.test/": "a /", "http://missing.test/": "503",
	})
	r.expectCause(t, "missing", "BackendNotFound spec.rules[0].http.paths[0].backend.service: Service default/nothing does not exist")
	got := r.expect(t, request{url: "https://secure.test/"}, "a /")
	if got.certificate != "secure" {
		t.Errorf("certificate %q, want that of the Ingress", got.certificate)
	}
	expectHeaders(t, got.header, values{"strict-transport-security": ""})

	t.Run("rules without a host and default backends take what is left", func(t *testing.T) {
		r.apply(t, standard("any", "rules: ["+rule("", "Prefix", "/any", "b")+"]"), standard("rest", "defaultBackend: {service: {name: c, port: {name: web}}}"))
		r.expectAll(t, values{"http://exact.test/any": "b /any", "http://exact.test/foo": "a /foo", "http://exact.test/x": "c /x", "http://baz.bar.foo.test/": "c /"})
	})
	t.Run("an annotation that restricts access is not ignored", func(t *testing.T) {
		r.apply(t,
			ingress{name: "closed", class: "standard", annotations: values{"whitelist-source-range": "10.0.0.0/8"}}.String(),
			ingress{name: "solver", class: "standard", annotations: values{"whitelist-source-range": "0.0.0.0/0,::/0", "rewrite-target": "/x"}}.String())
		r.expectAll(t, values{"http://closed.test/": "503", "http://solver.test/a": "a /a"})
		r.expectCause(t, "closed", "set dialect: IngressNginx")
	})
}
