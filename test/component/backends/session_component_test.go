//go:build component

package backends_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/cookiejar"
	"strings"
	"testing"

	"aether.io/aether/test/framework/wait"
)

// sessionRoutes returns routes with session persistence to the Services stable and canary.
func sessionRoutes(stable, canary int) string {
	const text = `---
apiVersion: gateway.networking.k8s.io/v1
kind: %s
metadata: {name: %s}
spec:
  parentRefs: [{name: web}]
  hostnames: [%[2]s.example.com]
  rules:
  - sessionPersistence: {%s}
    matches: %s
    backendRefs: [{name: stable, port: 80, weight: %d}, {name: canary, port: 80, weight: %d}]
`
	const paths, services = "[{path: {value: /shop.Cart}}, {path: {value: /shop.Stock}}]", "[{method: {service: shop.Cart}}, {method: {service: shop.Stock}}]"
	return fmt.Sprintf(text, "HTTPRoute", "cookie", "absoluteTimeout: 1h, cookieConfig: {lifetimeType: Permanent}", paths, stable, canary) +
		fmt.Sprintf(text, "HTTPRoute", "header", "type: Header, sessionName: X-Session", paths, stable, canary) +
		fmt.Sprintf(text, "GRPCRoute", "grpc", "type: Header, header: {name: X-Session}", services, stable, canary)
}

// pods returns a Service with an HTTP/2 endpoint for each name.
func pods(t *testing.T, name string, names ...string) string {
	t.Helper()
	text := service(name, "kubernetes.io/h2c", 1, "")
	for _, pod := range names {
		text += fmt.Sprintf(`---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata: {name: %s, labels: {kubernetes.io/service-name: %s}}
addressType: IPv4
ports: [{name: web, port: %d}]
endpoints: [%s]
`, pod, name, serve(t, pod, true, nil).port, ready)
	}
	return text
}

// session is a client that stores cookies as a browser does, and returns session headers.
type session struct {
	*rig
	host    string
	browser *http.Client
	headers http.Header
	visits  int
}

func (w *rig) newSession(host string) *session {
	jar, _ := cookiejar.New(nil) // cannot fail without options
	return &session{w, host, &http.Client{Jar: jar, Timeout: waitTimeout}, http.Header{}, 0}
}

// visit returns the endpoint that responded, and whether the response changed the session. Visits alternate
// between the matches of the rule.
func (s *session) visit() (pod string, changed bool) {
	s.t.Helper()
	s.visits++
	path := []string{"/shop.Cart/Get", "/shop.Stock/Get"}[s.visits%2]
	req, err := http.NewRequestWithContext(s.t.Context(), http.MethodGet, s.url(port)+path, http.NoBody)
	if err != nil {
		s.t.Fatal(err)
	}
	req.Host, req.Header = s.host+".example.com", s.headers.Clone()
	resp, err := s.browser.Do(req)
	if err != nil {
		s.t.Fatal(err)
	}
	defer resp.Body.Close()
	var got seen
	if err := json.NewDecoder(resp.Body).Decode(&got); err != nil {
		s.t.Fatalf("%s: status %d: %v", s.host, resp.StatusCode, err)
	}
	for _, cookie := range resp.Cookies() {
		if cookie.MaxAge != 3600 {
			s.t.Errorf("%s: the cookie does not last an hour: %s", s.host, cookie)
		}
	}
	for name, values := range resp.Header {
		if strings.HasPrefix(name, "X-Session") {
			s.headers[name], changed = values, true
		}
	}
	return got.Backend, changed || len(resp.Cookies()) > 0
}

func (s *session) expectToStay(on string) {
	s.t.Helper()
	for range 10 {
		if pod, changed := s.visit(); pod != on || changed {
			s.t.Fatalf("%s: the session of %s reached %s, and its tokens changed: %t", s.host, on, pod, changed)
		}
	}
}

func TestSessionsSurviveARollout(t *testing.T) {
	t.Parallel()
	w := start(t, map[string]string{
		"stable.yaml": pods(t, "stable", "stable-1", "stable-2"), "canary.yaml": pods(t, "canary", "canary-1", "canary-2"), "routes.yaml": sessionRoutes(1, 1),
	})
	apply := func(name, text string) {
		if _, err := w.Apply(t.Context(), name, text); err != nil {
			t.Fatal(err)
		}
	}
	sessions := map[*session]string{}
	for _, host := range []string{"cookie", "header", "grpc"} {
		reached := map[string]bool{}
		wait.For(w.t, "new sessions reach every endpoint", func() error {
			s := w.newSession(host)
			if pod, _ := s.visit(); !reached[pod] {
				reached[pod], sessions[s] = true, pod
				s.expectToStay(pod)
			}
			return wait.Expect(len(reached) == 4, "got %v %v", host, reached)
		})
	}

	apply("routes.yaml", sessionRoutes(0, 1))
	for s, pod := range sessions {
		s.expectToStay(pod)
		if fresh, _ := w.newSession(s.host).visit(); !strings.HasPrefix(fresh, "canary-") {
			t.Errorf("%s: a new session reached %s, which has weight 0", s.host, fresh)
		}
	}

	apply("stable.yaml", pods(t, "stable"))
	apply("canary.yaml", pods(t, "canary", "canary-3", "canary-4"))
	for s := range sessions {
		pod, changed := s.visit()
		if pod != "canary-3" && pod != "canary-4" || !changed {
			t.Fatalf("%s: after its endpoint was removed, a session reached %s, and its tokens changed: %t", s.host, pod, changed)
		}
		s.expectToStay(pod)
	}
}
