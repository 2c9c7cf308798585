package ingress

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"aether.io/aether/test/framework/must"
)

var seeds = flag.Int("seeds", 4, "the number of random hosts to convert")

// randomHost returns three Ingresses for one host.
func randomHost(r *rand.Rand) (text string) {
	paths := []string{"/", "/a", "/a/", "/a/b", "/ab", "/a/b/c", "/b"}
	settings := [][2]string{
		{"use-regex", "true"},
		{"rewrite-target", "/t"},
		{"allowlist-source-range", "10.0.0.0/8"},
		{"denylist-source-range", "10.1.0.0/16"},
		{"force-ssl-redirect", "true"},
		{"app-root", "/a"},
		{"server-snippet", "location ~ /b$ { return 403; } location /a/b { return 200; }"},
	}
	directives := []string{
		`if ($uri ~ \.php$) { return 403; }`,
		`if ($uri ~ ^/a/b) { return 401; }`,
		`if ($http_user_agent ~* bot) { return 403; }`,
		`if ($http_x_token = "") { return 401; }`,
		`if ($request_method !~ ^(GET|HEAD)$) { return 405; }`,
		`if ($request_method = OPTIONS) { return 204; }`,
		`rewrite ^/a/(.*)$ /n/$1 break;`,
		`rewrite ^/a/b(.*)$ /m$1 permanent;`,
		`limit_except GET { allow 10.2.0.0/16; deny all; }`,
	}
	r.Shuffle(len(paths), func(i, j int) { paths[i], paths[j] = paths[j], paths[i] })
	for i := range 3 {
		annotations := map[string]string{}
		for range r.IntN(3) {
			s := settings[r.IntN(len(settings))]
			annotations[s[0]] = s[1]
		}
		for _, n := range r.Perm(len(directives))[:r.IntN(3)] {
			annotations["configuration-snippet"] += directives[n]
		}
		text += oneIngress(fmt.Sprint("in", i), annotations, paths[2*i:2*i+1+r.IntN(2)]...)
	}
	return text
}

// A result without an error never widens access, and one without such notes changes no request.
func TestRandomHosts(t *testing.T) {
	for seed := range uint64(*seeds) {
		input := randomHost(rand.New(rand.NewPCG(seed, 1)))
		x := newComparison(t, config(t), load(t, input, 1000))
		for _, selection := range [][]string{nil, {"in0"}} {
			t.Run(fmt.Sprint(seed, selection), func(t *testing.T) {
				result, documents := x.move(t, x.documents, only(selection...), 3000)
				text := string(must.Get(result.YAML())(t))
				if !strings.Contains(text, "error: Ingress/shop/in0: deleting the Ingress") { // the user must not delete such an Ingress alone
					x.check(t, x.translate(t, documents), !announces(result))
				}
				if t.Failed() {
					t.Log(input, text)
				}
			})
		}
	}
}
