package httprule

import (
	"testing"

	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/envoy"
)

func TestSessionCookieCoversAllMatches(t *testing.T) {
	for name, tt := range map[string]struct {
		prefixes    []string
		given, path string
		renamed     bool
	}{
		"one match":         {prefixes: []string{"/app/"}, path: "/app"},
		"equal paths":       {prefixes: []string{"/app", "/app/"}, path: "/app"},
		"common letters":    {prefixes: []string{"/app", "/api"}, path: "/", renamed: true},
		"common segment":    {prefixes: []string{"/shop/cart", "/shop", "/shop/api"}, path: "/shop", renamed: true},
		"special character": {prefixes: []string{"/a;Domain=example"}, path: "/"},
		"explicit path":     {prefixes: []string{"/shop/cart"}, given: CookiePathSeparator + "/shop", path: "/shop", renamed: true},
	} {
		rule := &Rule{Session: &gatewayv1.SessionPersistence{SessionName: &tt.given}}
		for _, prefix := range tt.prefixes {
			rule.Matchers = append(rule.Matchers, Matcher{Path: envoy.PathMatch{Kind: envoy.PathPrefix, Value: prefix}})
		}
		if cookie, path := sessionCookie(rule, "r"); path != tt.path || (cookie != defaultSessionName("r")) != tt.renamed {
			t.Errorf("%s: got cookie %s for %s, want path %s and a new name: %t", name, cookie, path, tt.path, tt.renamed)
		}
	}
}
