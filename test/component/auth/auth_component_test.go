//go:build component

package auth_test

import (
	"encoding/base64"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/test/framework/authserver"
	"aether.io/aether/test/framework/must"
)

// annHash is the hash of the password "example".
const annHash = "w0mcJylzCn+AfvuGdqkty2+KP48="

func basic(credentials string) headers {
	return headers{"Authorization": "Basic " + base64.StdEncoding.EncodeToString([]byte(credentials))}
}

// The cases share one Envoy, and each uses its own hosts.
func TestAuthPolicy(t *testing.T) {
	r := newRig(t)
	for _, c := range []struct {
		name string
		run  func(*testing.T, *rig)
	}{
		{"mapped addresses", testMappedAddresses},
		{"required claims", testRequiredClaims},
		{"several issuers", testSeveralIssuers},
		{"checks after a key fetch", testChecksAfterAKeyFetch},
		{"identity headers", testIdentityHeaders},
		{"upgrades and preflights", testUpgradesAndPreflights},
		{"changes", testChanges},
		{"login", testLogin},
		{"login under changes", testLoginUnderChanges},
		{"configuration dump", testConfigurationDump},
		{"client settings", testClientSettings},
	} {
		t.Run(c.name, func(t *testing.T) { c.run(t, r) })
	}
}

func testMappedAddresses(t *testing.T, r *rig) {
	r.apply(t, protected("ip", `clientIP: {deny: [192.0.2.0/24, "::ffff:198.51.100.0/120"]}`))
	for address, want := range map[string]int{"192.0.2.1": 403, "::ffff:192.0.2.1": 403, "198.51.100.1": 403, "203.0.113.1": 200, "2001:db8::1": 200} {
		r.expect(t, want, "http://ip.test/", headers{"X-Forwarded-For": address})
	}
}

func testRequiredClaims(t *testing.T, r *rig) {
	login := newIssuer(t, "login")
	for name, c := range map[string]struct {
		required string
		has      claims
		want     int
	}{
		"one of the values":      {`{claim: team, values: [red, blue]}`, claims{"team": "blue"}, 200},
		"a longer value":         {`{claim: team, values: [red]}`, claims{"team": "redder"}, 403},
		"a value is no pattern":  {`{claim: team, values: [".*"]}`, claims{"team": "red"}, 403},
		"a missing claim":        {`{claim: team, values: [red]}`, nil, 403},
		"only one of two claims": {`{claim: team, values: [red]}, {claim: sub, values: [ann]}`, claims{"team": "red", "sub": "bob"}, 403},
		"a scope":                {`{claim: scope, values: [write]}`, claims{"scope": "read write"}, 200},
		"a boolean":              {`{claim: verified, values: ["true"]}`, claims{"verified": true}, 200},
		"the other boolean":      {`{claim: verified, values: ["true"]}`, claims{"verified": false}, 403},
		"a literal asterisk":     {`{claim: team, values: ["r*"]}`, claims{"team": "red"}, 403},
		"a suffix in a list":     {`{claim: mail, values: ["*@a.test"], match: Text}`, claims{"mail": []string{"b@b.test", "a@a.test"}}, 200},
		"an empty text":          {`{claim: team, values: ["*"], match: Text}`, claims{"team": ""}, 403},
		"a boolean is no text":   {`{claim: verified, values: ["true"], match: Text}`, claims{"verified": true}, 403},
		"a scope as one text":    {`{claim: scope, values: [write], match: Text}`, claims{"scope": "read write"}, 403},
		"the prefix of a word":   {`{claim: may, values: ["wr*"], match: Words}`, claims{"may": "read write"}, 200},
		"a nested list":          {`{claim: /realm/a~1b, values: [admin]}`, claims{"realm": claims{"a/b": []string{"user", "admin"}}}, 200},
		"a name that is a URL":   {`{claim: "https://example.com/role", values: [admin]}`, claims{"https://example.com/role": "admin"}, 200},
	} {
		t.Run(name, func(t *testing.T) {
			r.apply(t, protected("claims", fmt.Sprintf(`jwt: {providers: [{issuer: login, keys: {inline: '%s'}}], requiredClaims: [%s]}`, login.keys(t), c.required)))
			r.expect(t, c.want, "http://claims.test/", login.bearer(t, c.has))
		})
	}
}

func testSeveralIssuers(t *testing.T, r *rig) {
	a, b := newIssuer(t, "a"), newIssuer(t, "b")
	providers := fmt.Sprintf(`providers: [{issuer: a, keys: {inline: '%s'}}, {issuer: b, keys: {inline: '%s'}}]`, a.keys(t), b.keys(t))
	r.apply(t, protected("issuers", `jwt: {`+providers+`}`),
		protected("header", `jwt: {fromHeader: X-Token, `+providers+`}`), protected("cookie", `jwt: {fromCookie: token, `+providers+`}`))
	r.expect(t, 200, "http://issuers.test/", a.bearer(t, nil))
	r.expect(t, 200, "http://issuers.test/", b.bearer(t, nil))
	r.expect(t, 401, "http://issuers.test/", a.bearer(t, claims{"iss": "b"}))
	r.expect(t, 401, "http://issuers.test/", a.bearer(t, claims{"iss": "c"}))
	r.expect(t, 401, "http://issuers.test/?access_token="+a.token(t, nil), nil)
	r.expect(t, 200, "http://header.test/", headers{"X-Token": b.token(t, nil)})
	r.expect(t, 401, "http://header.test/", b.bearer(t, nil))
	r.expect(t, 200, "http://cookie.test/", headers{"Cookie": "token=" + b.token(t, nil)})
}

// The first request to each host pauses while Envoy fetches the keys. All later checks must still run.
func testChecksAfterAKeyFetch(t *testing.T, r *rig) {
	login := newIssuer(t, "login")
	var available atomic.Bool
	keys := login.keys(t)
	remote := `jwt: {fromHeader: X-Token, requiredClaims: [{claim: sub, values: [ann]}],
  providers: [{issuer: login, keys: {remote: {url: "http://login.test/keys", backendRef: {name: keys, port: 80}}}}]}`
	r.apply(t, service(t, "authz", authserver.Authorizer()), service(t, "keys", http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		if !available.Load() || req.Host != "login.test" || req.URL.Path != "/keys" {
			http.NotFound(w, req)
			return
		}
		_, _ = io.WriteString(w, keys)
	})), protected("fetch", remote), protected("both", remote+`, external: {protocol: GRPC, backendRef: {name: authz, port: 80}}`))
	ann, bob := login.token(t, claims{"sub": "ann"}), login.token(t, claims{"sub": "bob"})
	r.expect(t, 401, "http://fetch.test/", headers{"X-Token": ann})
	available.Store(true)
	r.expect(t, 403, "http://FETCH.test/", headers{"X-Token": bob})
	r.expect(t, 200, "http://FETCH.test/", headers{"X-Token": ann})
	r.expect(t, 403, "http://both.test/admin", headers{"X-Token": ann, "Authorization": "Key bob"})
	r.expect(t, 403, "http://both.test/admin", headers{"X-Token": bob, "Authorization": "Key ann"})
	r.expect(t, 200, "http://both.test/admin", headers{"X-Token": ann, "Authorization": "Key ann"})
}

// No method sets X-Role here, so the backend must not see it in any form.
func testIdentityHeaders(t *testing.T, r *rig) {
	login := newIssuer(t, "login")
	external := `external: {protocol: %s, backendRef: {name: roles, port: 80}, identityHeaders: [X-Role, X-User]}`
	r.apply(t, service(t, "roles", authserver.Authorizer()), protected("http", fmt.Sprintf(external, "HTTP")), protected("grpc", fmt.Sprintf(external, "GRPC")),
		protected("jwt", fmt.Sprintf(`jwt: {providers: [{issuer: login, keys: {inline: '%s'}}],
  claimHeaders: [{claim: role, header: X-Role}, {claim: sub, header: X-User}]}`, login.keys(t))))
	for host, authorization := range map[string]string{"http": "Key ann", "GRPC": "Key ann", "jwt": "Bearer " + login.token(t, claims{"sub": "ann"})} {
		req := must.Get(http.NewRequestWithContext(t.Context(), http.MethodPost, "http://"+host+".test/", io.MultiReader(strings.NewReader("body"))))(t)
		req.Header = http.Header{"Authorization": {authorization}, "X-Role": {"a", "b"}, "X_role": {"c"}, "X-User": {"root"}, "Connection": {"x-user"}}
		req.Trailer = http.Header{"X-Role": {"d"}, "Checksum": {"e"}}
		got := r.do(t, req)
		if got.status != 200 || len(got.received("x-role"))+len(got.received("x_role")) > 0 || !slices.Equal(got.received("x-user"), []string{"ann"}) ||
			len(got.seen.Trailers["x-role"]) > 0 || len(got.seen.Trailers["checksum"]) != 1 || got.seen.Body != "body" {
			t.Errorf("%s: status %d, the backend saw %+v", host, got.status, got.seen)
		}
	}
}

func testUpgradesAndPreflights(t *testing.T, r *rig) {
	cors := strings.Replace(protected("cors", `basic: {secretRef: {name: cors}}`), "backendRefs:", `filters: [{type: CORS, cors: {allowOrigins: ["https://app.test"]}}], backendRefs:`, 1)
	r.apply(t, secret("cors", ".htpasswd", "ann:{SHA}"+annHash), cors, protected("plain", `basic: {secretRef: {name: cors}}`))
	r.expect(t, 401, "http://plain.test/", headers{"Connection": "Upgrade", "Upgrade": "websocket"})
	if got := r.expect(t, 401, "http://cors.test/", headers{"Origin": "https://app.test"}); got.header.Get("Access-Control-Allow-Origin") == "" {
		t.Error("a script cannot read the denial, because it has no CORS headers")
	}
	for host, want := range map[string]int{"cors": 200, "plain": 401} {
		req := must.Get(http.NewRequestWithContext(t.Context(), http.MethodOptions, "http://"+host+".test/", http.NoBody))(t)
		req.Header = http.Header{"Origin": {"https://app.test"}, "Access-Control-Request-Method": {"GET"}}
		if got := r.do(t, req); got.status != want || got.seen.Method != "" {
			t.Errorf("preflight to %s: status %d, want %d; the backend saw %+v", host, got.status, want, got.seen)
		}
	}
}

// A client without credentials keeps one connection busy while the policy passes through every state.
func testChanges(t *testing.T, r *rig) {
	password := protected("change", `basic: {secretRef: {name: change}}`)
	r.apply(t, password, route("open", "/"))
	stop := r.hammer(t, map[string][]int{"http://change.test/": {401, 403, 500, 503}, "http://CHANGE.test/": {401, 403, 500, 503}, "http://open.test/": {200}})
	defer stop()
	for range 3 {
		r.expect(t, 500, "http://change.test/", basic("ann:example"))
		r.apply(t, secret("change", ".htpasswd", "ann:{SHA}"+annHash))
		r.expect(t, 200, "http://change.test/", basic("ann:example"))
		r.apply(t, secret("change", ".htpasswd", "bob:{SHA}"+annHash))
		r.expect(t, 401, "http://change.test/", basic("ann:example"))
		r.apply(t, protected("change", `external: {protocol: HTTP, backendRef: {name: change, port: 80}}`))
		r.apply(t, service(t, "change", authserver.Authorizer()))
		r.expect(t, 200, "http://change.test/", headers{"Authorization": "Key ann"})
		r.apply(t, protected("change", `clientIP: {allow: [192.0.2.0/24]}`))
		r.apply(t, password)
		r.update(t, object.Change{Key: object.Key{Kind: object.Secret, Namespace: "default", Name: "change"}})
	}
}

// hammer requests the URLs in turn until stop is called, and reports the first unexpected status.
func (r *rig) hammer(t *testing.T, allowed map[string][]int) (stop func()) {
	var stopped atomic.Bool
	done := make(chan struct{})
	go func() {
		defer close(done)
		for !stopped.Load() {
			for url, statuses := range allowed {
				resp, err := r.client.Get(url)
				if err != nil {
					t.Error(err)
					return
				}
				_, _ = io.Copy(io.Discard, resp.Body)
				_ = resp.Body.Close()
				if !slices.Contains(statuses, resp.StatusCode) {
					t.Errorf("GET %s: status %d, want one of %v", url, resp.StatusCode, statuses)
					return
				}
			}
		}
	}()
	return func() { stopped.Store(true); <-done }
}

func testConfigurationDump(t *testing.T, r *rig) {
	r.apply(t, secret("dump", ".htpasswd", "carol:{SHA}"+annHash), protected("dump", `basic: {secretRef: {name: dump}, realm: Dumped}`))
	r.login(t, "dump-login", "")
	dump := must.Get(r.plane.Admin(t.Context(), "/config_dump"))(t)
	for _, visible := range []string{"Dumped", "authpolicy/default/dump-login/client-secret"} {
		if !strings.Contains(dump, visible) {
			t.Fatalf("the dump lacks %q, so it does not show the policies", visible)
		}
	}
	for _, hidden := range []string{"carol:{SHA}" + annHash[:12], authserver.ClientSecret} {
		if strings.Contains(dump, hidden) || strings.Contains(dump, base64.StdEncoding.EncodeToString([]byte(hidden))[:20]) {
			t.Errorf("the dump contains %q", hidden)
		}
	}
}
