//go:build component

package ingress_test

import (
	"fmt"
	"maps"
	"net/http"
	"strconv"
	"strings"
	"testing"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/test/framework/echo"
)

const (
	behindProxy = "clients: {trustedHops: 1}"
	officeRange = "192.0.2.0/24"
	deciderURL  = "http://decider/"
)

func TestAccessChecks(t *testing.T) {
	r := newRig(t, behindProxy)
	r.apply(t, r.service(t, echo.Config{Name: "decider", Handler: http.HandlerFunc(decider)}), secret("users", "auth", "ann:"+passwordHash))
	for _, c := range []struct {
		name string
		run  func(*testing.T, *rig)
	}{
		{"any one check is enough", anyCheck},
		{"a check reaches a Service on its own host", checkOnOwnHost},
		{"a check has further headers", checkHeaders},
		{"a check replaces and sets cookies", checkCookies},
		{"a user without a hash cannot log in", lockedUsers},
		{"listed paths are exempt", exemptPaths},
		{"other policies still apply", alternativesAndPolicies},
		{"a conversion keeps the checks", convertedAlternatives}, // it deletes the class
	} {
		t.Run(c.name, func(t *testing.T) { c.run(t, r) })
	}
}

// decider responds with the status in X-Answer, or else 401. It repeats each request header with the prefix Got-, and
// those with the prefix Give- without it.
func decider(w http.ResponseWriter, req *http.Request) {
	for name, list := range req.Header {
		w.Header()["Got-"+name] = list
		if short, has := strings.CutPrefix(name, "Give-"); has {
			w.Header()[short] = list
		}
	}
	status, err := strconv.Atoi(req.Header.Get("X-Answer"))
	if err != nil {
		status = http.StatusUnauthorized
	}
	w.WriteHeader(status)
}

func unite(list ...values) values {
	all := values{}
	for _, v := range list {
		maps.Copy(all, v)
	}
	return all
}

func fromOffice() values { return values{"x-forwarded-for": "192.0.2.1"} }

func decided(status int) values { return values{"x-answer": strconv.Itoa(status)} }

func needsPassword() values { return values{"auth-type": "basic", "auth-secret": "users"} }

// visit requests the root of <name>.test.
func (r *rig) visit(t *testing.T, name, want string, headers ...values) response {
	t.Helper()
	return r.expect(t, request{url: "http://" + name + ".test/", headers: unite(headers...)}, want)
}

// protectGateway gives the Gateway an AuthPolicy, and returns the change that deletes it.
func (r *rig) protectGateway(t *testing.T, spec string) object.Change {
	t.Helper()
	r.apply(t, `{apiVersion: config.aether.io/v1, kind: AuthPolicy, metadata: {name: web, namespace: edge},
  spec: {targetRefs: [{group: gateway.networking.k8s.io, kind: Gateway, name: web}], `+spec+`}}`, serviceAt("edge", "decider", r.ports["decider"]))
	return object.Change{Key: object.Key{Kind: object.AuthPolicy, Namespace: "edge", Name: "web"}}
}

const gatewayCheck = "external: {protocol: HTTP, backendRef: {name: decider, port: 80}, allRequestHeaders: true}"

func anyCheck(t *testing.T, r *rig) {
	office := values{"satisfy": "any", "allowlist-source-range": officeRange, "denylist-source-range": "192.0.2.9"}
	check := values{"auth-url": deciderURL, "auth-response-headers": "X-User,Authorization,Cookie"}
	r.apply(t, annotated("password", unite(office, needsPassword())), annotated("service", unite(office, check)),
		annotated("three", unite(office, needsPassword(), check)), annotated("list", office),
		annotated("sign-in", unite(office, needsPassword(), check, values{"auth-signin": "/start"})),
		annotated("deny", unite(needsPassword(), values{"satisfy": "any", "denylist-source-range": officeRange})),
		annotated("balancer", unite(needsPassword(), values{"satisfy": "any", "allowlist-source-range": "127.0.0.1"})),
		annotated("spelling", unite(office, needsPassword(), values{"satisfy": "ANY"})))
	right, wrong := password("ann", "secret"), password("ann", "wrong")
	forged := values{"x-user": "root", "cookie": "user=root", "authorization": "Bearer root"}
	anonymous := values{"x-user": "", "cookie": "", "authorization": ""}

	r.visit(t, "password", "a /", right)
	expectHeaders(t, r.visit(t, "password", "a /", fromOffice(), wrong).seen.Headers, anonymous)
	r.visit(t, "password", "401", wrong)
	r.visit(t, "password", "401", values{"x-forwarded-for": "192.0.2.9"})
	r.visit(t, "password", "401", values{"x-forwarded-for": "192.0.2.1, 198.51.100.1", "x-real-ip": "192.0.2.1"})
	r.visit(t, "balancer", "401", fromOffice())
	r.visit(t, "service", "401")
	r.visit(t, "service", "403", decided(403))
	expectHeaders(t, r.visit(t, "service", "a /", forged, fromOffice(), decided(500)).seen.Headers, anonymous)
	expectHeaders(t, r.visit(t, "three", "a /", right, values{"x-user": "root", "cookie": "user=root"}, decided(500)).seen.Headers, anonymous)
	got := r.visit(t, "three", "a /", forged, decided(200), values{"give-x-user": "bob", "give-authorization": "Bearer bob"})
	expectHeaders(t, got.seen.Headers, values{"x-user": "bob", "authorization": "Bearer bob", "cookie": ""})
	expectHeaders(t, r.visit(t, "three", "401", decided(403)).header, values{"www-authenticate": `Basic realm="Restricted"`})
	expectHeaders(t, r.visit(t, "three", "401", values{"give-www-authenticate": "Bearer"}).header, values{"www-authenticate": `Basic realm="Restricted",Bearer`})
	r.visit(t, "three", "500", decided(502))
	r.visit(t, "sign-in", "302 /start?rd=http://sign-in.test%2F", decided(403))
	r.visit(t, "deny", "401")
	r.visit(t, "deny", "a /", fromOffice(), right)
	r.visit(t, "list", "403")
	r.visit(t, "spelling", "403", right)
	r.expectIdentical(t, "password", "service", "three", "deny")
}

func checkOnOwnHost(t *testing.T, r *rig) {
	server := func(text string) values { return values{"server-snippet": text} }
	office := values{"allowlist-source-range": officeRange}
	cases := map[string]struct {
		application, service values
		want                 string
	}{
		"rewrite":   {server("rewrite ^/old /new permanent;"), nil, "a /"},
		"location":  {server("location /old { return 301 /new; }"), nil, "a /"},
		"condition": {server("if ($request_uri ~ ^/old) { return 301 /new; }"), nil, "a /"},
		"agent":     {server("if ($http_user_agent ~ bot) { return 403; }"), nil, "a /"},
		"same-list": {office, office, "a /"},
		"own-list":  {nil, office, "503"},
		"own-rule":  {nil, values{"configuration-snippet": "if ($http_x_key != a) { return 403; }"}, "503"},
		"moved":     {server("rewrite ^/oauth2/auth$ /oauth2/strict;"), nil, "503"},
		"answered":  {server("if ($uri ~ ^/oauth2) { return 403; }"), nil, "503"},
	}
	var manifests []string
	for name, c := range cases {
		manifests = append(manifests, annotated(name, unite(c.application, values{"auth-url": "https://$host/oauth2/auth"})),
			ingress{name: name + "-check", host: name + ".test", annotations: c.service, paths: to("/oauth2", "decider")}.String())
	}
	r.apply(t, manifests...)
	for name, c := range cases {
		r.visit(t, name, c.want, fromOffice(), decided(200))
	}
	r.visit(t, "rewrite", "401")
	r.expectIdentical(t, "rewrite", "location", "condition", "same-list")
	r.expectCause(t, "agent", "not again to its check")
	r.expectCause(t, "moved", "allowExternalNames")
}

func checkHeaders(t *testing.T, r *rig) {
	r.apply(t, annotated("headers", values{
		"auth-url": deciderURL, "auth-request-redirect": "$escaped_request_uri",
		"auth-response-headers": "Got-X-Team,Got-X-Mixed,Got-X-Hidden,Got-X-Real-IP,Got-X-Auth-Request-Redirect",
		"auth-snippet": `proxy_set_header X-Team blue; proxy_set_header X-Hidden "";
			proxy_set_header X-Mixed "100% $best_http_host $remote_addr $http_x_team $cookie_ID";`,
	}))
	sent := unite(fromOffice(), decided(200), values{"x-team": "$host", "x-hidden": "1", "cookie": "a=b; id=7"})
	expectHeaders(t, r.expect(t, request{url: "http://headers.test/x", headers: sent}, "a /x").seen.Headers, values{
		"got-x-team": "blue", "got-x-hidden": "", "got-x-mixed": "100% headers.test 192.0.2.1 $host 7", "got-x-auth-request-redirect": "%2Fx",
		"x-team": "$host", "x-mixed": "", "got-x-real-ip": "192.0.2.1",
	})
	r.expectIdentical(t, "headers")
}

func checkCookies(t *testing.T, r *rig) {
	r.apply(t, annotated("cookies", values{"auth-url": deciderURL, "auth-response-headers": "Authorization,Cookie,Got-Cookie"}),
		annotated("always", values{"auth-url": deciderURL, "auth-always-set-cookie": "true"}))
	own, state := values{"cookie": "session=1; a=b"}, values{"give-set-cookie": "state=1"}
	got := r.visit(t, "cookies", "a /", own, decided(200), values{"give-cookie": "a=b"})
	expectHeaders(t, got.seen.Headers, values{"cookie": "a=b", "got-cookie": own["cookie"]})
	expectHeaders(t, r.visit(t, "cookies", "a /", own, decided(200)).seen.Headers, values{"cookie": ""})
	expectHeaders(t, r.visit(t, "always", "a /", own, decided(200), values{"give-cookie": "a=b"}).seen.Headers, own)
	expectHeaders(t, r.visit(t, "cookies", "401", state).header, values{"set-cookie": ""})
	expectHeaders(t, r.visit(t, "always", "401", state).header, values{"set-cookie": "state=1"})
	r.visit(t, "always", "500", values{"give-content-length": "5"}) // the response ends early
	r.expectIdentical(t, "cookies", "always")
}

func lockedUsers(t *testing.T, r *rig) {
	for name, file := range (values{"nobody": "ann:", "others": "ann:\nbob:" + passwordHash}) {
		r.apply(t, secret(name, "auth", file), annotated(name, values{"auth-type": "basic", "auth-secret": name}))
		r.visit(t, name, "401", password("ann", ""))
		r.visit(t, name, "401", password("ann", "secret"))
	}
	r.visit(t, "others", "a /", password("bob", "secret"))
}

func exemptPaths(t *testing.T, r *rig) {
	paths := []path{{text: "/", service: "a"}, {text: "/ping", service: "b"}, {text: "/.well-known/acme-challenge", service: "c"}}
	manifests := []string{
		class("exempt", "dialect: IngressNginx, noAuthPaths: [/ping], noTLSRedirectPaths: [/pi]"), ingress{name: "root", class: "exempt"}.String(),
	}
	for name, annotations := range map[string]values{
		"global": nil, "own": needsPassword(), "secure": {"force-ssl-redirect": "true"},
		"listed": unite(needsPassword(), values{"satisfy": "any", "allowlist-source-range": officeRange}),
	} {
		manifests = append(manifests, ingress{name: name, class: "exempt", annotations: annotations, paths: paths}.String())
	}
	r.apply(t, manifests...)
	deletion := r.protectGateway(t, gatewayCheck)
	r.expectAll(t, values{
		"http://global.test/ping": "b /ping", "http://global.test/": "401", "http://global.test/ping/../x": "401", "http://root.test/ping": "401",
		"http://own.test/ping": "b /ping", "http://own.test/.well-known/acme-challenge/t": "401", "http://listed.test/ping": "403",
		"http://secure.test/ping": "b /ping", "http://secure.test/x": "308 https://secure.test/x",
	})
	r.protectGateway(t, "binding: true, "+gatewayCheck)
	r.expectAll(t, values{"http://global.test/ping": "401"})
	r.update(t, deletion)
}

func alternativesAndPolicies(t *testing.T, r *rig) {
	r.apply(t, annotated("bound", unite(needsPassword(), values{"satisfy": "any", "allowlist-source-range": officeRange})),
		annotated("redirected", values{"force-ssl-redirect": "true"}), annotated("inner", needsPassword()))
	for _, binding := range []bool{true, false} {
		r.protectGateway(t, fmt.Sprintf("binding: %t, %s", binding, gatewayCheck))
		r.visit(t, "bound", "401", fromOffice(), password("ann", "secret"))
		r.visit(t, "bound", "401", decided(200))
		r.visit(t, "bound", "a /", fromOffice(), decided(200))
	}
	deletion := r.protectGateway(t, "binding: true, satisfy: Any, clientIP: {allow: ["+officeRange+"]}, "+gatewayCheck)
	r.visit(t, "redirected", "308 https://redirected.test/")
	r.visit(t, "bound", "401", password("ann", "secret"))
	r.visit(t, "inner", "401", fromOffice())
	r.visit(t, "inner", "a /", fromOffice(), password("ann", "secret"))
	r.update(t, deletion)
}

func convertedAlternatives(t *testing.T, r *rig) {
	in := ingress{name: "converted", annotations: unite(needsPassword(), values{
		"satisfy": "any", "allowlist-source-range": officeRange, "auth-url": deciderURL, "auth-response-headers": "Cookie,Got-X-Team",
		"auth-snippet": "proxy_set_header X-Team blue;", "auth-signin": "/start", "auth-signin-redirect-param": "back",
	})}
	r.convert(t, in, behindProxy, serviceAt("default", "decider", r.ports["decider"]))
	r.visit(t, "converted", "a /", fromOffice())
	r.visit(t, "converted", "a /", password("ann", "secret"))
	r.visit(t, "converted", "302 /start?back=http://converted.test%2F")
	got := r.visit(t, "converted", "a /", decided(200), values{"give-cookie": "a=b"})
	expectHeaders(t, got.seen.Headers, values{"cookie": "a=b", "got-x-team": "blue"})
}
