package ingress

import (
	"net/netip"
	"strings"
	"testing"

	"aether.io/aether/internal/diagnose/simulate"
	"aether.io/aether/internal/envoy/route"
)

func TestRewritesWorkBesideBlockedUserAgents(t *testing.T) {
	const snippet = "rewrite /api/(.*) /$1 break; rewrite /old/(.*) /new/$1 break;"
	input := configMap + "{block-user-agents: '~*bot', block-referers: spam}\n" + oneIngress("web", map[string]string{"configuration-snippet": snippet}, "/", "/api")
	x := newComparison(t, config(t), load(t, input, 1000))
	result, documents := x.move(t, x.documents, nil, 3000)
	if result.Errors() > 0 {
		t.Errorf("the result has errors: %+v", result)
	}
	after := x.translate(t, documents)
	for _, c := range []struct{ path, agent, want string }{
		{"/api/x", "curl", " /x]"},
		{"/old/x", "curl", " /new/x]"},
		{"/cart", "curl", " /cart]"},
		{"/api/x", "a bot", " 403 "},
		{"/old/x", "a bot", " 403 "},
		{"/cart", "a bot", " 403 "},
	} {
		r := simulate.Request{
			Client: netip.MustParseAddr("203.0.113.1"), Method: "GET", Authority: "shop.example.com", Path: c.path,
			Headers: []route.Header{{Name: "user-agent", Value: c.agent}},
		}
		if got := evaluate(t, after, x.gateway, []simulate.Request{r})[0].actions; !strings.Contains(got, c.want) {
			t.Errorf("%s from %s: got %s, want %q", c.path, c.agent, got, c.want)
		}
	}
}

func TestConditionsAndHeadersAreKeptOrReported(t *testing.T) {
	const headers = "\n---\n{apiVersion: v1, kind: ConfigMap, metadata: {name: headers, namespace: shop}, data: {X-Site: europe}}\n"
	for _, c := range []struct {
		annotation, value, want string
		fails                   bool
	}{
		{"configuration-snippet", "if ($arg_debug = 1) { return 403; }", "cannot test the whole query", true},
		{"configuration-snippet", "if ($remote_addr != 10.0.0.1) { return 403; }", "cannot test $remote_addr", true},
		{"configuration-snippet", "if ($cookie_debug) { return 403; }", "name: cookie", false},
		{"configuration-snippet", "proxy_set_header X-Start $msec;", "only fixed values", false},
		{"custom-headers", "shop/headers", "value: europe", false},
		{"custom-headers", "shop/absent", "is not in the input", false},
	} {
		result, err := Convert(config(t), load(t, oneIngress("web", map[string]string{c.annotation: c.value}, "/")+headers, 1000))
		if err != nil {
			t.Fatal(err)
		}
		text, err := result.YAML()
		if err != nil || !strings.Contains(string(text), c.want) || (result.Errors() > 0) != c.fails {
			t.Errorf("%s: want %q, got %v and\n%s", c.value, c.want, err, text)
		}
	}
}
