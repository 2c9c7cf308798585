//go:build component

package ingress_test

import (
	"fmt"
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"
	"testing"

	"aether.io/aether/test/framework/echo"
	"aether.io/aether/test/framework/must"
)

// TestTraceAgreesWithEnvoy adds the features that TestSameAsNginx cannot express in nginx to its generated Ingresses.
func TestTraceAgreesWithEnvoy(t *testing.T) {
	random := rand.New(rand.NewPCG(*seed, 1))
	r := newRig(t, "")
	var hosts []ingress
	manifests := []string{r.service(t, echo.Config{Name: "canary"})}
	for n := range *hostCount {
		members := varyHost(random, n)
		hosts = append(hosts, members[0])
		for _, in := range members {
			manifests = append(manifests, in.String())
		}
	}
	r.apply(t, manifests...)

	covered := map[string]int{}
	for _, in := range hosts {
		for range requestsPerHost / 2 {
			req := varyRequest(random, in.host)
			got := must.Get(r.send(t, req))(t)
			result := r.expectTrace(t, req, got)
			first, forwarded := result.Outcomes[0], got.backend != "" && result.Rule != nil
			for what, is := range map[string]bool{
				"plain Ingress":      forwarded && in.class == "standard",
				"regular expression": forwarded && strings.Contains(result.Rule.Match, "regular expression"),
				"default backend":    forwarded && result.Rule.Path == "spec.defaultBackend",
				"rewrite":            forwarded && strings.Split(first.Path, "?")[0] != result.Request.Path,
				"canary by request":  forwarded && len(result.Outcomes) == 1 && strings.Contains(first.Message, "canary"),
				"canary by weight":   forwarded && len(result.Outcomes) > 1,
				"redirect":           got.header.Get("Location") != "",
			} {
				count := covered[what]
				if is {
					count++
				}
				covered[what] = count
			}
		}
	}
	t.Log(covered)
	for what, count := range covered {
		if count == 0 {
			t.Errorf("no request covers: %s", what)
		}
	}
}

// varyHost returns the Ingresses of generateHost with other classes, wildcards, TLS, default backends and canaries.
func varyHost(r *rand.Rand, n int) []ingress {
	members := generateHost(r, n)
	host := pick(r, "", "", "*.") + members[0].host
	for i := range members {
		in := &members[i]
		in.host = host
		in.spec = pick(r, "", "", "defaultBackend: {service: {name: c, port: {name: web}}}", fmt.Sprintf("tls: [{hosts: [%q]}]", host))
		if n%3 == 1 {
			in.class, in.annotations = "standard", nil
		}
	}
	if n%3 == 1 {
		return members
	}
	canary := ingress{name: fmt.Sprintf("h%d-canary", n), host: host, paths: slices.Clone(members[0].paths), annotations: values{
		"canary": "true", "canary-weight": pick(r, "0", "30", "50"), "canary-by-header": "X-Canary", "canary-by-cookie": "beta",
	}}
	for i := range canary.paths {
		canary.paths[i].service = "canary"
	}
	return append(members, canary)
}

// varyRequest returns a request of generateRequest with either scheme, other spellings of the host, and canary headers.
func varyRequest(r *rand.Rand, host string) request {
	host = strings.Replace(host, "*", pick(r, "x", "x", "x", "y.x"), 1)
	req, _ := generateRequest(r, pick(r, host, host, host+":80", host+":443", host+":8080", strings.ToUpper(host)))
	req.url = strings.Replace(req.url, "http", pick(r, "http", "https"), 1)
	req.headers["x-canary"] = pick(r, "always", "never", "other", "other")
	req.headers["cookie"] = pick(r, "a=b; beta=always", "beta=never", "a=b", "a=b")
	return req
}

// TestTraceOfComputedRedirects covers the variables that a Location header can depend on.
func TestTraceOfComputedRedirects(t *testing.T) {
	snippets := []string{
		`return 302 /login?path=$uri&query=$args&from=$remote_addr&method=$request_method;`,
		`return 302 $scheme://$http_host/$server_port/$http_x_client/$http_x_absent;`,
		`return 302 https://$host$uri$is_args$args;`,
		`return 302 http://$host$request_uri;`,
		`return 302 https://other.test/$http_x_forwarded_for/$http_x_forwarded_proto;`,
		`return 302 $http_x_absent;`,
		`return 302 /from/$upstream_http_x_backend;`,
		`rewrite ^/a/(.*) /b?p=$1 redirect;`,
		`rewrite ^/a/(.*) /b/$1? redirect;`,
		`rewrite ^/a/(.*) https://$host:8443/$1 redirect;`,
		`more_set_headers "Location: /created$uri"; return 201;`,
		`more_clear_headers Location; add_header Location /added; return 302 https://other.test$request_uri;`,
		`more_set_headers "Location: /other$request_uri"; rewrite ^/a/(.*) /b?p=$1 redirect;`,
		`more_set_headers "Location: /other$request_uri"; rewrite ^/a/(.*) /b/$1? redirect;`,
		`more_clear_headers Location; return 302 https://other.test$request_uri;`,
	}
	r := newRig(t, "")
	var manifests []string
	for i, snippet := range snippets {
		manifests = append(manifests, annotated(fmt.Sprint("r", i), values{"configuration-snippet": snippet}))
	}
	r.apply(t, manifests...)
	for i, snippet := range snippets {
		t.Run(snippet, func(t *testing.T) {
			for _, url := range []string{"http://r%d.test/a/x", "http://r%d.test:80/a/x?", "https://r%d.test:8443/a/x%%20y?q=1?2&r"} {
				req := request{url: fmt.Sprintf(url, i), headers: values{"x-client": "yes"}}
				got := must.Get(r.send(t, req))(t)
				if got.status == http.StatusServiceUnavailable {
					t.Fatalf("the snippet is not supported: %q", r.causes(fmt.Sprint("r", i)))
				}
				r.expectTrace(t, req, got)
			}
		})
	}
}
