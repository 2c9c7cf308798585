package analyze_test

import (
	"strings"
	"testing"

	"aether.io/aether/internal/diagnose/analyze/code"
)

// trafficMessages returns the messages with the given code, or all if it is empty, for a TrafficPolicy with one setting.
func trafficMessages(t *testing.T, id code.ID, setting string) string {
	t.Helper()
	var list []string
	for _, f := range run(t, config(code.Complete), gatewayOfOne+routesWithSameName+`---
apiVersion: config.aether.io/v1
kind: TrafficPolicy
metadata: {name: shop}
spec:
  targetRefs: [{group: gateway.networking.k8s.io, kind: HTTPRoute, name: shop}]
  `+setting) {
		if id == "" || f.Code == id {
			list = append(list, f.Message)
		}
	}
	return strings.Join(list, "\n")
}

func TestRedirectOfOnlyTheScheme(t *testing.T) {
	for entry, want := range map[string]bool{
		`pattern: '/(.*)', path: /$1`:                      true,
		`pattern: '.*', path: $0`:                          true,
		`pattern: '(?i)^/app(/|$)(.*)$', path: /app$1$2`:   true,
		`pattern: '/App', path: /app`:                      false,
		`pattern: '/old/(.*)', path: /$1`:                  false,
		`pattern: '/(.*)', path: /$1, hostname: a.example`: false,
	} {
		if got := trafficMessages(t, code.SchemeRedirect, "redirects: [{scheme: https, "+entry+"}]"); (got != "") != want {
			t.Errorf("%s: got %q, want a warning: %t", entry, got, want)
		}
	}
}

func TestSessionCookiePrefixes(t *testing.T) {
	for cookie, want := range map[string]bool{
		"name: __Host-x, path: /a":                      true,
		"name: __host-x, domain: a.example":             true,
		"name: __Host-x":                                false,
		"name: __Secure-x, path: /a, domain: a.example": false,
	} {
		if got := trafficMessages(t, "", "sessionCookie: {"+cookie+"}"); strings.Contains(got, "browsers reject") != want {
			t.Errorf("%s: got %q, want an error: %t", cookie, got, want)
		}
	}
}
