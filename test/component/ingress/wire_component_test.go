//go:build component

package ingress_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"aether.io/aether/test/framework/echo"
	"aether.io/aether/test/framework/must"
)

// wireRig serves the same Ingresses with Envoy and with nginx.
type wireRig struct {
	*rig
	proxies map[string]int // the HTTP port of each
}

// checkedHosts have an external check. Envoy makes the first, and the proxy's auth service the others.
var checkedHosts = []string{"native.test", "service.test", "checked.test"}

// TestWire checks what backends and external checks receive.
func TestWire(t *testing.T) {
	r := newRig(t, "routeScopes: PerHost")
	r.apply(t, r.service(t, echo.Config{Name: "check", Handler: http.HandlerFunc(describeCheck)}),
		checkedRoute("native", ""), checkedRoute("service", "allowPreflights: true"),
		annotated("checked", values{"auth-url": "http://check.default.svc.cluster.local/", "auth-response-headers": "X-Checked"}))
	r.apply(t, r.rawService(t))
	var hosts [][]ingress
	var manifests []string
	for name, c := range map[string]struct{ service, snippet string }{
		"open":      {"a", ""},
		"raw":       {"raw", ""},
		"read-only": {"a", "limit_except GET { deny all; }"},
		"no-delete": {"a", "if ($request_method = DELETE) { return 405; }"},
	} {
		in := ingress{name: name, host: name + ".test", paths: []path{{text: "/", service: c.service}}, annotations: values{"configuration-snippet": c.snippet}}
		hosts = append(hosts, []ingress{in})
		manifests = append(manifests, in.String())
	}
	r.apply(t, manifests...)
	w := wireRig{r, map[string]int{"Envoy": r.offset + 80, "nginx": startNginx(t, hosts, r.ports)}}
	t.Run("any method passes, but no restriction", w.methods)
	t.Run("many headers and cookies pass", w.manyHeaders)
	t.Run("header names keep their case", w.headerCase)
}

// describeCheck refuses the method DESTROY. It reports the method and the number of cookies of other requests.
func describeCheck(w http.ResponseWriter, r *http.Request) {
	method := r.Header.Get("X-Original-Method")
	w.Header().Set("X-Checked", fmt.Sprint(method, " ", len(r.Cookies())))
	if method == "DESTROY" {
		w.WriteHeader(http.StatusUnauthorized)
	}
}

// checkedRoute returns an HTTPRoute for <name>.test with an external check that has further fields.
func checkedRoute(name, fields string) string {
	return httpRoute(name, name+".test", "/", "a") + fmt.Sprintf(`
---
apiVersion: config.aether.io/v1
kind: AuthPolicy
metadata: {name: %[1]s}
spec:
  targetRefs: [{group: gateway.networking.k8s.io, kind: HTTPRoute, name: %[1]s}]
  external: {protocol: HTTP, backendRef: {name: check, port: 80}, identityHeaders: [X-Checked], %[2]s}`, name, fields)
}

func (w wireRig) methods(t *testing.T) {
	for _, c := range []struct{ method, host, want string }{
		{"LIST", "open", "200 LIST"},
		{"VERSION-CONTROL", "open", "200 VERSION-CONTROL"},
		{"LIST", "read-only", "403 "},
		{"GETX", "read-only", "403 "},
		{"DELETE", "no-delete", "405 "},
		{"Delete", "no-delete", "400 "},
	} {
		for proxy, port := range w.proxies {
			resp := must.Get(send(t, port, request{method: c.method, url: "http://" + c.host + ".test/"}))(t)
			if got := fmt.Sprint(resp.status, " ", resp.seen.Method); got != c.want {
				t.Errorf("%s, %s to %s: got %q, want %q", proxy, c.method, c.host, got, c.want)
			}
		}
	}
	for _, host := range checkedHosts {
		w.expect(t, request{method: "QUERY", url: "http://" + host + "/", headers: values{"content-type": "text/plain"}}, "a /")
		got := w.expect(t, request{method: "LIST", url: "http://" + host + "/"}, "a /")
		expectHeaders(t, got.seen.Headers, values{"x-checked": "LIST 0"})
		w.expect(t, request{method: "DESTROY", url: "http://" + host + "/"}, "401")
	}
}

func (w wireRig) manyHeaders(t *testing.T) {
	headers := values{"cookie": strings.Repeat("a=1; ", 179) + "z=1"}
	for i := range 300 {
		headers[fmt.Sprint("x-meta-", i)] = "1"
	}
	for _, port := range w.proxies {
		got := must.Get(send(t, port, request{url: "http://open.test/", headers: headers}))(t)
		expectHeaders(t, got.seen.Headers, headers)
	}
	for _, host := range checkedHosts {
		got := w.expect(t, request{url: "http://" + host + "/", headers: headers}, "a /")
		expectHeaders(t, got.seen.Headers, values{"x-checked": "GET 180", "x-meta-299": "1"})
	}
}

func (w wireRig) headerCase(t *testing.T) {
	const lines = "SOAPAction: a\r\nx-API-key: b\r\n"
	for proxy, port := range w.proxies {
		got := sendRaw(t, port, "GET / HTTP/1.1\r\nHost: raw.test\r\n"+lines+"\r\n")
		if !strings.Contains(got.body, lines) {
			t.Errorf("%s: the backend saw\n%s", proxy, got.body)
		}
	}
}
