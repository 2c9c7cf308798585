//go:build component && long

package envoygateway_test

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// exchange is a request with both answers. want starts as the answer of Envoy Gateway, and got is that of Aether.
type exchange struct {
	request
	want, got answer
}

// accept takes some observations from Aether's answer.
func (x *exchange) accept(names ...string) {
	for _, name := range names {
		x.want[name] = x.got[name]
	}
}

// acceptOwnResponse takes Aether's whole answer, if it has one of the statuses and no backend got the request.
func (x *exchange) acceptOwnResponse(statuses ...string) {
	if !x.got.reachedBackend() && slices.Contains(statuses, x.got["status"]) {
		x.want = maps.Clone(x.got)
	}
}

// acceptValue takes an observation from Aether's answer if it has the given value.
func (x *exchange) acceptValue(name, value string) {
	if x.got[name] == value {
		x.accept(name)
	}
}

func (x *exchange) isPreflight() bool {
	return x.method == "OPTIONS" && x.headers["Origin"] != "" && x.headers["Access-Control-Request-Method"] != ""
}

// answersUnroutedPreflight reports whether Aether itself answers a preflight for which Envoy Gateway has no rule.
func (x *exchange) answersUnroutedPreflight() bool {
	return x.isPreflight() && x.want["status"] == "404" && !x.got.reachedBackend()
}

// mismatches lists the observations that differ.
func (x *exchange) mismatches() (out []string) {
	all := maps.Clone(x.want)
	maps.Copy(all, x.got)
	for _, name := range slices.Sorted(maps.Keys(all)) {
		if x.want[name] != x.got[name] {
			out = append(out, fmt.Sprintf("%s: want %q, got %q", name, x.want[name], x.got[name]))
		}
	}
	return out
}

// difference is a note of the report, with the change that it permits in an answer.
type difference struct {
	note  string
	apply func(x *exchange)
}

var otherSpelling = regexp.MustCompile(`^(//admin|/ADMIN|/admin\d(;|%2F))`)

// generalDifferences holds the notes that apply to all requests.
var generalDifferences = []difference{
	{"other spellings of a protected path", func(x *exchange) {
		besideExactMatch := x.route == "matches" && strings.HasSuffix(x.path, "dmin0/")
		if besideExactMatch || x.rule == "" && otherSpelling.MatchString(x.path) {
			x.acceptOwnResponse("404")
		}
	}},
	{"X-Real-IP only from trusted proxies, and no x-envoy-*", func(x *exchange) {
		maps.DeleteFunc(x.want, func(name, _ string) bool { return strings.HasPrefix(name, "backend X-Envoy-") })
		if !x.trusted {
			x.acceptValue("backend X-Forwarded-For", x.source)
			x.acceptValue("backend X-Real-Ip", "")
			x.acceptValue("backend Forwarded", "")
		}
	}},
	{"backends always get X-Forwarded-Host", func(x *exchange) {
		x.acceptValue("backend X-Forwarded-Host", x.host())
		x.acceptValue("backend X-Forwarded-Port", strconv.Itoa(x.port))
		x.acceptValue("backend X-Request-Id", "a UUID")
		if x.trusted {
			x.acceptValue("backend X-Forwarded-Host", x.headers["X-Forwarded-Host"])
			x.acceptValue("backend X-Forwarded-For", strings.TrimPrefix(x.headers["X-Forwarded-For"]+","+x.source, ","))
		}
	}},
	{"repeats idempotent requests after a lost connection", func(x *exchange) {
		if x.headers["X-Behavior"] == "reset" && x.method != "POST" && x.want["attempts"] == "1" && x.got.reachedBackend() {
			x.accept("attempts")
		}
	}},
	{"bodies and headers of the proxy's own errors", func(x *exchange) {
		if !x.want.refused() && !strings.HasPrefix(x.want["body"], "upstream ") {
			return
		}
		x.accept("client Cache-Control", "client X-Content-Type-Options", "client X-Envoy-Upstream-Service-Time")
		if !strings.HasPrefix(x.want["body"], "page: ") && !strings.HasPrefix(x.got["body"], "page: ") {
			x.accept("body", "client Content-Type")
		}
		scheme, _, _ := strings.Cut(x.want["client Www-Authenticate"], " ")
		if x.want["status"] == "403" || strings.HasPrefix(x.got["client Www-Authenticate"], scheme+" ") {
			x.accept("client Www-Authenticate")
		}
	}},
}

// objectDifferences holds the notes that apply only to the requests that their object serves.
var objectDifferences = []difference{
	{"backends get Accept-Encoding", func(x *exchange) {
		x.acceptValue("backend Accept-Encoding", x.headers["Accept-Encoding"])
		x.acceptValue("client Etag", `W/"1"`)
		if x.got["client Etag"] == "" || x.want.refused() {
			x.accept("client Vary")
		}
	}},
	{"responses have Vary: Origin", acceptCORSHeaders},
	{"a preflight from another origin gets 403", func(x *exchange) {
		if x.isPreflight() && x.want["client Access-Control-Allow-Origin"] == "" {
			x.acceptOwnResponse("403")
		}
	}},
	{"also answers the preflights for that method", func(x *exchange) {
		if x.answersUnroutedPreflight() {
			x.acceptOwnResponse("200", "204")
		}
	}},
	{"a page keeps the other headers", func(x *exchange) {
		if x.want["client Server"] == "" && x.got["client Etag"] == "" {
			x.acceptValue("client Server", "shop")
			x.acceptValue("client X-Frame-Options", "DENY")
			x.accept("client X-Checked", "client X-Sso-Name")
		}
	}},
	{"the response keeps its status", func(x *exchange) {
		if x.want["status"] == "200" && x.headers["X-Behavior"] != "" {
			x.acceptValue("status", "404")
			x.acceptValue("status", "503")
		}
	}},
	{"the cookies have other names", func(x *exchange) {
		if strings.HasPrefix(x.want["client Location"], issuerURL) {
			x.accept("client Set-Cookie", "client Cache-Control")
		}
	}},
	{"removes a client's X-User on all routes", func(x *exchange) { x.acceptForged("X-User") }},
	{"removes a client's X-Groups on all routes", func(x *exchange) { x.acceptForged("X-Groups") }},
	{"after & instead of a second ?", func(x *exchange) {
		x.acceptValue("backend path", strings.Replace(x.want["backend path"], "page=1?", "page=1&", 1))
	}},
	{"spec.rules[8]: can take requests that also match spec.rules[7]", func(x *exchange) {
		if x.method == "POST" && x.want["backend X-Rule"] == "r4" {
			x.acceptValue("backend X-Rule", "r5")
		}
	}},
	{"responds with 404, after the listener's checks", func(x *exchange) {
		if x.want.refused() && x.want["status"] == "404" {
			x.acceptOwnResponse("401", "403", "503")
		}
	}},
	{"every larger body gets 413", func(x *exchange) {
		if x.size > 1024 {
			x.acceptOwnResponse("413")
		}
	}},
	{"503 instead of 403 while the service fails", func(x *exchange) {
		if x.headers["X-Badge"] == "broken" && x.want["status"] == "403" {
			x.acceptOwnResponse("503")
		}
	}},
	{"may get another denial", func(x *exchange) {
		if x.denied() {
			x.acceptOwnResponse("401", "403")
		}
	}},
	{"other methods get their denial from a separate rule", func(x *exchange) {
		if x.method != "POST" && (x.denied() || x.isPreflight()) {
			x.acceptOwnResponse("401", "403", "503")
		}
	}},
	{"denies access in place of", func(x *exchange) { x.acceptOwnResponse("403") }},
	{"would admit an invalid token", func(x *exchange) { x.acceptOwnResponse("403") }},
	{"a path with %2F or %5C is routed as it is", func(x *exchange) {
		if strings.Contains(x.path, "%2F") && x.want["status"] == "307" {
			x.want = maps.Clone(x.got)
		}
	}},
}

// denied reports whether a check of Envoy Gateway has stopped the request.
func (x *exchange) denied() bool {
	return x.want.refused() && slices.Contains([]string{"401", "403", "503"}, x.want["status"])
}

func (x *exchange) acceptForged(header string) {
	if x.want["backend "+header] == "" && x.want["backend X-User"] != "user" {
		x.acceptValue("backend "+header, "forged")
	}
}

func acceptCORSHeaders(x *exchange) {
	const prefix = "client Access-Control-"
	x.acceptValue("client Vary", strings.TrimSuffix("Origin, "+x.want["client Vary"], ", "))
	if x.isPreflight() && x.want[prefix+"Max-Age"] == "" {
		x.acceptValue(prefix+"Max-Age", "5")
	}
	for allowed, requested := range map[string]string{"Allow-Methods": "Method", "Allow-Headers": "Headers"} {
		if x.isPreflight() && x.want[prefix+allowed] == x.headers["Access-Control-Request-"+requested] {
			x.acceptValue(prefix+allowed, "*")
		}
	}
	isError := x.got["client Etag"] == "" && x.got["status"] >= "400"
	if isError && x.want[prefix+"Allow-Origin"] == "" {
		x.accept(prefix+"Allow-Origin", prefix+"Allow-Credentials", prefix+"Expose-Headers")
	}
}
