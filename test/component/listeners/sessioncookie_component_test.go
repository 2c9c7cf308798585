//go:build component

package listeners_test

import (
	"bufio"
	"net/http"
	"strconv"
	"testing"

	"aether.io/aether/test/framework/must"
)

func TestRulesWithOtherBackendsGetTheirOwnCookie(t *testing.T) {
	t.Parallel()
	w := start(t, 80)
	w.apply(class, parameters("Auto", ""), gateway("", "  - {name: http, port: 80, protocol: HTTP}\n"), serve(t, "a"), serve(t, "b"), `
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: shop, namespace: infra}
spec:
  parentRefs: [{name: web}]
  rules:
  - {backendRefs: [{name: a, port: 80}]}
  - {matches: [{path: {value: /api}}], backendRefs: [{name: b, port: 80}]}
  - {matches: [{path: {value: /cart}}], backendRefs: [{name: a, port: 80}]}
  - {matches: [{path: {type: RegularExpression, value: '/v[0-9]'}}], backendRefs: [{name: b, port: 80}]}
`, `
apiVersion: config.aether.io/v1
kind: TrafficPolicy
metadata: {name: shop, namespace: infra}
spec:
  targetRefs: [{group: gateway.networking.k8s.io, kind: HTTPRoute, name: shop}]
  sessionCookie: {name: __Host-route}
`)
	jar := map[string]*http.Cookie{}
	// visit returns the number of cookies that the response sets.
	visit := func(path string) (string, error) {
		req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "http://a.example"+path, http.NoBody)
		must.NoError(t, err)
		for _, c := range jar {
			req.AddCookie(c)
		}
		conn := w.connect(otherPeer, 80)
		defer conn.Close()
		must.NoError(t, req.Write(conn))
		resp, err := http.ReadResponse(bufio.NewReader(conn), req)
		if err != nil {
			return "", err
		}
		defer resp.Body.Close()
		if resp.StatusCode != http.StatusOK {
			return resp.Status, nil
		}
		for _, c := range resp.Cookies() {
			if jar[c.Name] = c; !c.Secure || c.Path != "/" {
				t.Errorf("browsers reject %s", c)
			}
		}
		return strconv.Itoa(len(resp.Cookies())), nil
	}
	for _, path := range []string{"/", "/api"} {
		w.eventually(path, "2", func() (string, error) { return visit(path) })
	}
	for _, path := range []string{"/", "/api", "/cart", "/v1"} {
		if got, err := visit(path); got != "0" {
			t.Errorf("%s: got %s new cookies and error %v, want the session to stay", path, got, err)
		}
	}
	if jar["__Host-route"] == nil {
		t.Errorf("got %v, want a cookie with the plain name", jar)
	}
}
