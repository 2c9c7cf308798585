//go:build component

package ingress_test

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"

	"aether.io/aether/test/framework/must"
)

var (
	seed      = flag.Uint64("seed", 1, "seed of the generated Ingresses and requests")
	hostCount = flag.Int("hosts", 40, "number of generated hosts")
)

const (
	requestsPerHost = 30
	tracesPerHost   = 10 // a trace takes longer than a request
	deniedAddress   = "RBAC: access denied"
)

// The parts from which Ingresses are generated. Prefixes with and without a trailing slash differ, because nginx
// refuses to start with both.
var (
	plainPaths = []string{"/", "/", "/a", "/a/b", "/ab", "/b/", "/api", "/api/v1/", "/A", "/a.js", "/x+y"}
	regexPaths = []string{
		"/api(/|$)(.*)", "/a/(.*)", "/(.*)", "/b/([0-9]+)/?(.*)", `/.*[.]js$`, "/(a|b)/b", "/a?b", "/api/(v[0-9])/(.+)", "/(?!api)(.*)", "/ab(.*)", "/(a)$|/b$",
	}
	targets          = []string{"/", "/$1", "/$2", "/v/$1/$2", "/new?p=$1", "/new/$2?", "https://other.test/$1", "/fixed/path", "$scheme://other.test/go"}
	locationSnippets = []string{
		`add_header X-A one;`,
		`add_header X-A "100% 'two' \"q\"" always; add_header X-A three;`,
		`more_set_headers "X-A: set" "X-B: $request_method $host";`,
		`more_clear_headers X-Backend; more_set_headers -s "404 500" "X-B: error";`,
		`proxy_hide_header X-Backend;`,
		`proxy_set_header X-In "fixed"; proxy_set_header X-Client "";`,
		`proxy_set_header X-In $request_uri;`,
		`proxy_set_header X-In "$http_x_client-$scheme";`,
		`more_set_input_headers "X-In: $remote_addr"; more_clear_input_headers X-Client;`,
		`if ($request_method = POST) { return 405; }`,
		`if ($request_method !~ ^(GET|HEAD)$) { return 403 "read only"; }`,
		`if ($request_method = DELETE) { add_header X-B deleted always; }`,
		`if ($uri ~* "/v1/") { return 302 /moved; }`,
		`if ($uri !~ ^/a) { more_set_headers "X-B: other"; }`,
		`if ($request_uri ~ ^/a/(.*)) { return 301 https://other.test/from/$1; }`,
		`if ($request_uri = /ab?q=1) { return 200 "exactly"; }`,
		`if ($http_x_client) { return 418; }`,
		`if ($host ~ ^(?<label>h\d+)\.test$) { add_header X-B $label always; }`,
		`set $f ""; if ($request_method = POST) { set $f P; } if ($uri ~ b$) { set $f "${f}B"; } if ($f = PB) { return 409; }`,
		`rewrite ^/a/(.*)$ /inner/$1 break;`,
		`rewrite ^(/a)$ $1/ redirect;`,
		`rewrite ^/api/(?<rest>.*)$ /b/$rest last;`,
		`rewrite ^/ab$ /a/b?x=1 last;`,
		`rewrite \.js$ /script.js? break;`,
		`rewrite ^/api/v1/(.*) /$1;`,
		`rewrite ^ https://other.test$request_uri? permanent;`,
		`rewrite ^/b/(.*) http://other.test:8080/$1 permanent;`,
		`return 301 https://www.$host$request_uri;`,
		`return 307 $scheme://other.test/fixed;`,
		`deny all;`,
		`allow 127.0.0.0/8; deny all;`,
		`allow 10.0.0.0/8; deny 127.0.0.0/24; allow all;`,
		`deny 127.0.0.2; allow 127.0.0.0/30; deny 127.0.0.0/8;`,
		`limit_except GET { deny all; }`,
		`location ~ \.js$ { return 410; }`,
		`chunked_transfer_encoding off;`,
	}
	serverSnippets = []string{
		`location /metrics { deny all; }`,
		`location = /a/b/c { return 200 "exact"; }`,
		`location ~* ^/API/v1 { deny all; return 403; }`,
		`location ~ \.js$ { return 301 /assets$request_uri; }`,
		`location ^~ /b/1 { allow 127.0.0.1; deny all; }`,
		`location ~ ^/ab/(.+)$ { rewrite ^/ab/(.+)$ /a/$1 last; }`,
		`add_header X-A server always; more_set_headers "X-B: server";`,
		`if ($request_method = DELETE) { return 405; }`,
		`if ($uri = /ab) { rewrite ^ /api/v1/ab last; }`,
		`rewrite ^/metrics/(.*)$ /api/$1;`,
		`rewrite ^/a/b$ /b/1 permanent;`,
		`deny 127.0.0.1;`,
	}
	segments = []string{"a", "a", "b", "b", "ab", "api", "api", "v1", "1", "c", "a.js", "metrics", "x+y"}
)

func pick[T any](r *rand.Rand, list ...T) T { return list[r.IntN(len(list))] }

// generateHost returns the Ingresses of a host, from the oldest.
func generateHost(r *rand.Rand, n int) (members []ingress) {
	for i := range 1 + r.IntN(3) {
		in := ingress{name: fmt.Sprintf("h%d-%d", n, i), host: fmt.Sprintf("h%d.test", n), annotations: values{}}
		sometimes := func(oneIn int, name string, from ...string) {
			if r.IntN(oneIn) == 0 {
				in.annotations[name] = pick(r, from...)
			}
		}
		from := plainPaths
		if n%3 == 0 && r.IntN(3) > 0 {
			from, in.annotations["use-regex"] = slices.Concat(regexPaths, plainPaths[:5]), "true"
			sometimes(2, "x-forwarded-prefix", "/prefix")
			if sometimes(1, "rewrite-target", targets...); r.IntN(4) == 0 {
				delete(in.annotations, "rewrite-target")
			}
		}
		for range 1 + r.IntN(3) {
			text := pick(r, from...)
			in.paths = append(in.paths, path{text: text, service: pick(r, "a", "b", "c"), exact: slices.Contains(plainPaths, text) && r.IntN(4) == 0})
		}
		sometimes(2, "configuration-snippet", pick(r, locationSnippets...), pick(r, locationSnippets[:19]...)+"\n"+pick(r, locationSnippets[9:]...))
		if strings.Contains(in.annotations["configuration-snippet"], "location") { // nginx refuses it within an exact location
			in.paths = []path{{text: "/", service: "a"}}
		}
		first := 0
		if n%3 == 0 { // in nginx, the regular expression of the path / hides a prefix location
			first = 1
		}
		sometimes(4, "server-snippet", pick(r, serverSnippets[first:]...), pick(r, serverSnippets[first:6]...)+"\n"+pick(r, serverSnippets[6:]...))
		sometimes(12, "whitelist-source-range", "127.0.0.1", "10.0.0.0/8")
		sometimes(25, "denylist-source-range", "127.0.0.0/8")
		sometimes(25, "permanent-redirect", "https://other.test", "https://other.test$request_uri")
		sometimes(25, "app-root", "/app")
		members = append(members, in)
	}
	return members
}

// generateRequest returns a request, and whether its path is spelled unusually.
func generateRequest(r *rand.Rand, host string) (req request, unusual bool) {
	var target string
	for range r.IntN(4) {
		target += "/" + pick(r, segments...)
	}
	if target == "" || r.IntN(4) == 0 {
		target += "/"
	}
	if unusual = r.IntN(5) == 0; unusual {
		last := strings.LastIndex(target, "/")
		target = pick(r, "/"+target, strings.ToUpper(target), "/c/.."+target, strings.Replace(target, "a", "%61", 1),
			target[:last]+"//"+target[last+1:], target[:last]+"/%2F"+target[last+1:], target+";x=1")
	}
	req = request{
		method: pick(r, "GET", "GET", "GET", "POST", "DELETE"), url: "http://" + host + target + pick(r, "", "", "?q=1"),
		headers: values{"echo-header": "x-backend: own", "echo-status": pick(r, "200", "200", "500"), "x-in": "client"},
	}
	if r.IntN(4) == 0 {
		req.headers["x-client"] = "yes"
	}
	return req, unusual
}

var repeatedSlashes = regexp.MustCompile(`/+`)

// canonical removes the differences of spelling that the reference lists: nginx forwards a path as it was sent or
// else fully normalized, and escapes a group that moves into the query.
func canonical(text string, unusual bool) string {
	text = strings.NewReplacer("%2B", "+", "%3B", ";", "%3D", "=").Replace(text)
	if unusual {
		text = strings.NewReplacer("%2F", "/", "%61", "a", "/c/..", "").Replace(text)
		text = strings.ReplaceAll(repeatedSlashes.ReplaceAllString(text, "/"), ":/", "://")
		text = strings.ReplaceAll(text, "=/", "=")
	}
	return text
}

// observe lists what a client and a backend see.
func observe(r response, unusual bool) string {
	text := fmt.Sprintf("%d %s", r.status, canonical(r.summary(), unusual))
	for _, name := range []string{"X-A", "X-B", "X-Backend"} {
		text += fmt.Sprintf(" %s=%q", name, strings.Join(r.header[name], ","))
	}
	for _, name := range []string{"x-in", "x-client", "x-real-ip", "x-scheme", "x-forwarded-prefix"} {
		text += fmt.Sprintf(" %s=%q", name, canonical(strings.Join(r.seen.Headers[name], ","), unusual))
	}
	if r.seen.Backend == "" && r.body != "" && !strings.Contains(r.body, "<html>") && r.body != deniedAddress {
		text += " " + r.body
	}
	return text
}

// TestSameAsNginx sends generated requests to generated Ingresses, and to the configuration of nginx that they stand for.
func TestSameAsNginx(t *testing.T) { compareWithNginx(t, *hostCount) }

func compareWithNginx(t *testing.T, count int) {
	random := rand.New(rand.NewPCG(*seed, 0))
	r := newRig(t, "")
	var hosts [][]ingress
	var manifests []string
	for n := range count {
		hosts = append(hosts, generateHost(random, n))
		for _, in := range hosts[n] {
			manifests = append(manifests, in.String())
		}
	}
	r.apply(t, manifests...)
	port := startNginx(t, hosts, r.ports)

	counts := map[string]int{}
	for _, members := range hosts {
		var findings []string
		for _, in := range members {
			findings = append(findings, r.causes(in.name)...)
		}
		unsupported := slices.ContainsFunc(findings, func(f string) bool { return strings.HasPrefix(f, "UnsupportedSetting") })
		var differences []string
		for i := range requestsPerHost {
			req, unusual := generateRequest(random, members[0].host)
			want, got := must.Get(send(t, port, req))(t), must.Get(r.send(t, req))(t)
			if i < tracesPerHost {
				r.expectTrace(t, req, got)
			}
			if want.status == http.StatusMethodNotAllowed && got.status == http.StatusNotFound { // nginx's answer in place of a backend
				want.status, want.header = got.status, got.header
			}
			if want.status == http.StatusForbidden && got.body == deniedAddress && !hasRoot(members) { // a path without a backend
				want.header = got.header
			}
			switch {
			case observe(got, unusual) == observe(want, unusual):
				counts["same"]++
			case got.status == http.StatusServiceUnavailable && unsupported:
				counts["reported as unsupported"]++
			case got.status == http.StatusNotFound && got.seen.Backend == "" && isGuarded(members, req, unusual):
				counts["another spelling of a protected path"]++
			case unusual && strings.Contains(fmt.Sprint(members), "if ($request_uri"):
				counts["a condition on the normalized target"]++
			default:
				differences = append(differences, fmt.Sprintf("%s %s x-client=%s\n   nginx: %s\n  Aether: %s", req.method, req.url, req.headers["x-client"], observe(want, unusual), observe(got, unusual)))
			}
		}
		if len(differences) > 0 {
			t.Errorf("%d differences, such as\n%s\n%s%q", len(differences), differences[0], server(0, members, nil), findings)
		}
	}
	t.Log(counts)
	if total := count * requestsPerHost; counts["same"] < total*95/100 {
		t.Errorf("only %d of %d requests had the same result", counts["same"], total)
	}
}

func hasRoot(members []ingress) bool {
	return slices.ContainsFunc(locations(members), func(l nginxLocation) bool { return l.text == "/" && !l.exact && l.service != "" })
}

var protects = regexp.MustCompile(`deny|return [45]|source-range`)

// isGuarded reports whether a host has a protected path that a backend could mistake the request's path for.
func isGuarded(members []ingress, req request, unusual bool) bool {
	target, _, _ := strings.Cut(req.url, "?")
	hasCase := slices.ContainsFunc(members, func(in ingress) bool {
		return slices.ContainsFunc(in.paths, func(p path) bool { return p.text == "/A" || strings.HasSuffix(target+"/", p.text) })
	})
	return protects.MatchString(fmt.Sprint(members)) && (unusual || hasCase || strings.HasSuffix(target, "/"))
}
