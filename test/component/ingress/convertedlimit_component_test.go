//go:build component

package ingress_test

import (
	"strings"
	"testing"

	"aether.io/aether/test/framework/must"
)

func TestConvertedPathsShareTheirRateLimit(t *testing.T) {
	r := newRig(t, "")
	in := ingress{
		name:        "web",
		annotations: values{"rewrite-target": "/$2", "limit-rpm": "1", "limit-burst-multiplier": "1"},
		paths:       []path{{text: "/a(/|$)(.*)", service: "a"}, {text: "/b(/|$)(.*)", service: "a"}},
	}
	r.apply(t, in.String())
	r.convert(t, in, "")
	r.expect(t, request{url: "http://web.test/a/1"}, "a /1")
	r.expect(t, request{url: "http://web.test/b/2"}, "a /2")
	got := must.Get(r.send(t, request{url: "http://web.test/b/3"}))(t).summary()
	if !strings.HasPrefix(got, "429") {
		t.Errorf("the third request got %q, want 429", got)
	}
}
