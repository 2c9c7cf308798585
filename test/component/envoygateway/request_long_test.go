//go:build component && long

package envoygateway_test

import (
	"encoding/base64"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"

	"aether.io/aether/test/framework/authserver"
)

// Clients connect from these addresses. Envoy would replace a loopback address in X-Forwarded-For.
const officeAddress, proxyAddress = "10.1.1.9", "192.0.2.9"

type request struct {
	route, rule  string // Envoy Gateway selects this rule, if the route has it.
	method, path string
	hostSuffix   string
	source       string
	client       string // It names a peculiarity of the connection.
	trusted      bool   // The listener takes the source for a proxy.
	port, size   int
	headers      map[string]string
}

func member(group, scope string) authserver.Claims {
	return authserver.Claims{"realm": map[string][]string{"groups": {group}}, "scope": scope}
}

func (r *rig) token(claims authserver.Claims) string {
	r.issuer.Set(authserver.Behavior{Claims: claims})
	return r.issuer.Token()
}

func encode(text string) string { return base64.StdEncoding.EncodeToString([]byte(text)) }

func (r *rig) generateRequests(random *rand.Rand, count int) (out []request) {
	valid := []string{r.token(member("admins", "read")), r.token(member("users", "read write"))}
	tokens := append(slices.Repeat(valid, 4), "forged", authserver.NewIssuer(issuerURL).Token(), r.token(nil))
	for _, fault := range []authserver.Claims{{"aud": "other"}, {"iss": "https://example.org"}, {"exp": 1}} {
		maps.Copy(fault, member("admins", "write"))
		tokens = append(tokens, r.token(fault))
	}
	for range count {
		q := request{
			route:   fmt.Sprint("r", random.IntN(routeCount)),
			rule:    fmt.Sprint("admin", random.IntN(ruleCount+1)),
			port:    pick(random, r.listeners...).port,
			method:  pick(random, "GET", "GET", "GET", "HEAD", "POST", "POST", "POST", "DELETE", "OPTIONS"),
			source:  pick(random, proxyAddress, proxyAddress, officeAddress),
			client:  pick(random, "", "", "HTTP/2"),
			headers: generateHeaders(random, pick(random, tokens...)),
		}
		if random.IntN(5) == 0 {
			q.route = pick(random, "matches", "matches", "matches", "grpc-check", "portal", "plain", "unknown")
		}
		if q.route == "plain" {
			q.rule = "admin0"
		}
		q.path = "/" + q.rule + pick(random, "", "/", "/users", "/users/7", "/users?q=1", "?q=%20&r")
		switch q.method {
		case "POST":
			q.size = pick(random, 0, 10, 1024, 1025)
		case "OPTIONS":
			q.headers["Access-Control-Request-Method"] = pick(random, "", "POST", "POST", "PUT")
			q.headers["Access-Control-Request-Headers"] = pick(random, "", "x-key")
		}
		q.trusted = q.port != directPort && q.port != proxiedPort && (!r.merged || q.source == proxyAddress)
		q.distort(random, !r.merged)
		maps.DeleteFunc(q.headers, func(_, value string) bool { return value == "" })
		out = append(out, q)
	}
	return out
}

func generateHeaders(random *rand.Rand, token string) map[string]string {
	password := "Basic " + encode(pick(random, "ann:secret", "ann:secret", "ann:secret", "ann:wrong", "bob:secret"))
	return map[string]string{
		"X-Forwarded-For": pick(random, "10.1.1.1", "10.1.2.1", "10.2.0.1", "198.51.100.1,10.1.1.1", "10.1.1.1,192.0.2.1", "10.1.1.1,198.51.100.1", ""),
		"X-Client":        pick(random, "10.1.1.1", "10.1.2.1", "198.51.100.1", "unknown", ""),
		"Authorization":   pick(random, "", password, password, "Bearer "+token, "Bearer "+token, "Bearer "+token),
		"X-Token":         pick(random, "", token, token),
		"Cookie":          pick(random, "", "a=b; token="+token, "token="+token),
		"X-Key":           pick(random, "", "wrong", apiKey, apiKey, "Bearer "+apiKey),
		"X-Badge":         pick(random, "", "guest", "broken", "staff", "staff", "staff", "staff", "staff", "staff"),
		"X-Behavior":      pick(random, "", "", "", "", "missing", "flaky", "unavailable", "reset"),
		"X-Tier":          pick(random, "", "gold", "green"),
		"Origin":          pick(random, "", "https://app.example.com", "https://example.org"),
		"Accept-Encoding": pick(random, "", "gzip", "gzip, br"),
	}
}

// distort gives some requests an unusual path, header or connection.
func (q *request) distort(random *rand.Rand, mergesSlashes bool) {
	switch random.IntN(25) {
	case 0:
		q.path = pick(random, "/x/..", "/.", "/x/%2e%2e", "/..") + q.path
	case 1:
		q.path = "/" + q.path
		if !mergesSlashes {
			q.rule = ""
		}
	case 2:
		q.path = pick(random, "/"+q.rule+"%2Fusers", "/"+strings.ToUpper(q.rule), "/"+q.rule+"x", "/"+q.rule+";b")
		q.rule = ""
	case 3:
		q.path = pick(random, "/%61"+q.path[2:], "/"+q.rule+"/a%20b/%c3%a9", "/"+q.rule+"/a;b")
	case 4:
		q.headers[pick(random, "X_tier", "X-User", "X-Login", "X-Groups", "X-Checked", "X-Request-Id")] = "forged"
	case 5:
		q.headers[pick(random, "X-Forwarded-Host", "X-Real-Ip", "Forwarded", "X-Envoy-Note", "X-Forwarded-Client-Cert")] = "forged"
	case 6:
		q.hostSuffix = ":8000"
	case 7, 8:
		q.client = pick(random, "anonymous", "stranger", "TLS 1.1", "TLS 1.2", "TLS 1.3", "AES-128", "P-384", "no PROXY header")
	}
}
