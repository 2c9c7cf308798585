//go:build component

package auth_test

import (
	"context"
	"fmt"
	"io"
	"maps"
	"net/http"
	"strings"
	"testing"
	"time"

	corev3 "github.com/envoyproxy/go-control-plane/envoy/config/core/v3"
	authv3 "github.com/envoyproxy/go-control-plane/envoy/service/auth/v3"
	"google.golang.org/grpc"

	"aether.io/aether/test/framework/authserver"
	"aether.io/aether/test/framework/must"
)

// The password "example", as hashed by htpasswd without options and with -B.
const (
	md5Hash    = "$apr1$eJzmqm5F$lUzqj.p4rqzLevvyvq25J0"
	bcryptHash = "$2y$05$JoVvtrLZFALfy/1URQT3qe7Z0N.REyBaUVBEQ3MXUr3x6CsVzLnuu"
)

func TestCredentials(t *testing.T) {
	runCases(t, map[string]func(*testing.T, *rig){
		"password files":              testPasswordFiles,
		"key rotation and outages":    testKeyRotationAndOutages,
		"the same results as Envoy":   testSameResultsAsEnvoy,
		"spellings of a scheme":       testSchemeSpellings,
		"preflights":                  testAllowedPreflights,
		"lists in headers":            testListsInHeaders,
		"claims for a gRPC service":   testClaimsForGRPC,
		"API keys":                    testAPIKeys,
		"an external processor":       testProcessor,
		"an address or a credential":  testAddressOrCredential,
		"context extensions":          testContextExtensions,
		"a query in the prefix":       testQueryInPrefix,
		"the status of an error page": testErrorPageStatus,
	})
}

func testPasswordFiles(t *testing.T, r *rig) {
	const page = "http://files.test/"
	r.apply(t, secret("files", "auth", "\ufeffann:"+md5Hash+"\r\nbob:"+bcryptHash+"\r\n"),
		protected("files", `basic: {secretRef: {name: files}, realm: Shop, userHeader: X-User, removeAuthorization: true}`))
	for _, user := range []string{"ann", "bob", "ann", "bob"} {
		got := r.expect(t, 200, page, basic(user+":example"))
		got.expectReceived(t, "x-user", user)
		got.expectReceived(t, "authorization", "")
		r.expect(t, 401, page, basic(user+":wrong"))
	}
	if got := r.expect(t, 401, page, basic("nobody:example")).header.Get("WWW-Authenticate"); got != `Basic realm="Shop"` {
		t.Errorf("the challenge is %q", got)
	}
	r.apply(t, secret("files", "auth", "bob:"+bcryptHash))
	r.expect(t, 401, page, basic("ann:example"))

	upload := must.Get(http.NewRequestWithContext(t.Context(), http.MethodPost, page, strings.NewReader(strings.Repeat("x", 2<<20))))(t)
	upload.SetBasicAuth("bob", "example")
	if got := r.do(t, upload); got.status != 200 {
		t.Errorf("an upload that waits for the check gets %d", got.status)
	}
}

// Only requests that need the service fail without it.
func TestAuthServiceIsDown(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	r.apply(t, secret("down", "auth", "ann:"+md5Hash+"\nbob:"+md5Hash), protected("down", `basic: {secretRef: {name: down}}`))
	s := r.site(t, "session", "")
	s.expect(t, 200, s.page, nil)
	r.expect(t, 200, "http://down.test/", basic("ann:example"))
	r.apply(t, route("open", "/"))
	r.plane.StopServer()
	s.expect(t, 200, s.page, nil)
	r.expect(t, 200, "http://down.test/", basic("ann:example"))
	r.expect(t, 200, "http://open.test/", nil)
	r.expect(t, 503, "http://down.test/", basic("bob:example"))
	r.expect(t, 503, "http://down.test/", nil)
	r.expect(t, 503, "http://session.test/", nil)
}

func remoteJWT(name, issuer, fields string) string {
	return fmt.Sprintf(`jwt: {providers: [{issuer: %q, keys: {remote: {url: "http://login.test/keys", backendRef: {name: %s, port: 80}}}}], %s}`, issuer, name, fields)
}

func testKeyRotationAndOutages(t *testing.T, r *rig) {
	s := r.site(t, "keys", "")
	r.apply(t, protected("rotation", remoteJWT("keys", s.URL, "")))
	expect := func(status int, token string) {
		t.Helper()
		r.expect(t, status, "http://rotation.test/", headers{"Authorization": "Bearer " + token})
	}
	retired := s.Token()
	expect(200, s.Token())
	s.Rotate()
	expect(200, s.Token())
	s.expect(t, 200, s.page, nil)

	s.Set(authserver.Behavior{Down: true})
	expect(401, retired)
	r.apply(t, route("unrelated", "/"), protected("rotation", remoteJWT("keys", s.URL, "claimHeaders: [{claim: sub, header: X-User}]")),
		protected("keys", discovered("keys", "scopes: [email]")))
	expect(200, s.Token())
	s.expect(t, 200, s.page, nil)
}

// Envoy's own filter verifies tokens with local keys, and the auth service those with remote keys.
func testSameResultsAsEnvoy(t *testing.T, r *rig) {
	login, forger := newIssuer(t, "login"), newIssuer(t, "login")
	keys, now := login.keys(t), time.Now().Unix()
	keys = strings.Replace(keys, "[", `[{"kty":"EC","crv":"secp256k1","x":"AQ","y":"AQ"},{"kty":"RSA","n":"AQAB","e":"AQAB"},`, 1)
	r.apply(t, service(t, "same", http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, keys) })))
	var tokens []string
	for _, changed := range []claims{
		{},
		{"iss": "other"},
		{"aud": "other"},
		{"aud": []string{"other", "shop"}},
		{"aud": "https://shop/"},
		{"aud": []string{}},
		{"exp": now - 3600},
		{"exp": now + 3600},
		{"exp": float64(now) + 3600.5},
		{"exp": "never"},
		{"exp": -1},
		{"nbf": now + 3600},
		{"nbf": now + 30},
		{"scope": "read"},
		{"scope": []string{"write"}},
		{"scope": "writer"},
		{"scope": true},
		{"scope": 1},
		{"v": "é <b>"},
		{"v": ""},
		{"v": 1234567890123},
		{"v": 1.5},
		{"v": false},
		{"v": nil},
		{"v": []string{"a", "b"}},
		{"v": claims{"a": 1}},
	} {
		all := claims{"aud": "shop", "scope": "read write"}
		maps.Copy(all, changed)
		tokens = append(tokens, login.token(t, all))
	}
	valid := tokens[0]
	unsigned := "eyJhbGciOiJub25lIn0." + strings.Split(valid, ".")[1] + "."
	padded := login.paddedToken(`{"iss":"login","aud":"shop","scope":"write"}`)
	tokens = append(tokens, padded, forger.token(t, claims{"aud": "shop", "scope": "write"}), unsigned, "a.b.c", valid+"; token="+valid)
	for _, from := range []struct{ field, header, prefix string }{
		{"", "Authorization", "Bearer "},
		{"", "Authorization", "bearer "},
		{"", "Authorization", "BEARER "},
		{"fromHeader: X-Token", "X-Token", ""},
		{"fromCookie: token", "Cookie", "a=1; token="},
	} {
		const policy = `jwt: {providers: [{issuer: login, audiences: [shop], keys: %s}], requiredClaims: [{claim: scope, values: [write, "true", "1"]}],
  claimHeaders: [{claim: v, header: X-V}, {claim: scope, header: X-Scope}], %s}`
		r.apply(t, protected("local", fmt.Sprintf(policy, `{inline: '`+keys+`'}`, from.field)),
			protected("remote", fmt.Sprintf(policy, `{remote: {url: "http://login.test/", backendRef: {name: same, port: 80}}}`, from.field)))
		r.expect(t, 200, "http://local.test/", headers{from.header: from.prefix + valid})
		r.expect(t, 200, "http://remote.test/", headers{from.header: from.prefix + padded})
		for i, token := range tokens {
			result := func(host string) string {
				got := r.get(t, "http://"+host+".test/", headers{from.header: from.prefix + token})
				return fmt.Sprint(got.status, got.received("x-v"), got.received("x-scope"), len(got.received(from.header)))
			}
			if want, first, cached := result("local"), result("remote"), result("remote"); first != want || cached != want {
				t.Errorf("token %d in %s: %s and then %s, but Envoy's filter gives %s", i, from.header, first, cached, want)
			}
		}
	}
}

// allowPreflights moves a check from Envoy to the auth service.
func testSchemeSpellings(t *testing.T, r *rig) {
	login := newIssuer(t, "login")
	keys := login.keys(t)
	for normal, policy := range map[string]string{
		basic("ann:example")["Authorization"]: `basic: {secretRef: {name: spelling}, allowPreflights: %t}`,
		"Bearer " + login.token(t, nil):       `jwt: {providers: [{issuer: login, keys: {inline: '` + keys + `'}}], allowPreflights: %t}`,
	} {
		r.apply(t, secret("spelling", "auth", "ann:{SHA}"+annHash),
			protected("envoy", fmt.Sprintf(policy, false)), protected("service", fmt.Sprintf(policy, true)))
		scheme, value, _ := strings.Cut(normal, " ")
		lower, upper := strings.ToLower(scheme), strings.ToUpper(scheme)
		for _, page := range []string{"http://envoy.test/", "http://service.test/"} {
			for _, spelling := range []string{scheme, lower, upper, lower[:2] + upper[2:], scheme + "  ", lower} {
				r.expect(t, 200, page, headers{"Authorization": spelling + " " + value}).expectReceived(t, "authorization", normal)
				r.expect(t, 401, page, headers{"Authorization": spelling + " YW5uOndyb25n"})
			}
			r.expect(t, 200, page, headers{"Authorization": strings.TrimRight(normal, "=")})
			for _, malformed := range []string{scheme, value, scheme + value, scheme + "\t" + value, "Other " + value} {
				r.expect(t, 401, page, headers{"Authorization": malformed})
			}
			twoLines := headers{"Authorization": normal, "authorization": scheme + " YW5uOndyb25n"}
			r.expect(t, map[string]int{"Basic": 401, "Bearer": 403}[scheme], page, twoLines)
		}
	}
}

func testAllowedPreflights(t *testing.T, r *rig) {
	r.site(t, "cors", "")
	r.apply(t, secret("users", "auth", "ann:{SHA}"+annHash), service(t, "authz", authserver.Authorizer()))
	for _, fields := range []string{
		`jwt: {providers: [{issuer: login, keys: {inline: '` + newIssuer(t, "login").keys(t) + `'}}], allowPreflights: true}`,
		`basic: {secretRef: {name: users}, allowPreflights: true}`,
		`external: {protocol: HTTP, backendRef: {name: authz, port: 80}, allowPreflights: true}`,
		discovered("cors", "allowPreflights: true"),
	} {
		r.apply(t, protected("cors", fields))
		for _, c := range []struct {
			method, asks string
			want         int
		}{{"OPTIONS", "PUT", 200}, {"OPTIONS", "", 401}, {"GET", "PUT", 401}} {
			req := must.Get(http.NewRequestWithContext(t.Context(), c.method, "http://cors.test/", http.NoBody))(t)
			req.Header = http.Header{"Origin": {"https://app.test"}, "Access-Control-Request-Method": {c.asks}, "Sec-Fetch-Mode": {"cors"}}
			if got := r.do(t, req); got.status != c.want || (got.seen.Method != "") != (c.want == 200) {
				t.Errorf("%s: %+v gets %d", fields, c, got.status)
			}
		}
	}
}

func testListsInHeaders(t *testing.T, r *rig) {
	login := newIssuer(t, "login")
	r.apply(t, protected("lists", `jwt: {providers: [{issuer: login, keys: {inline: '`+login.keys(t)+`'}}],
  claimHeaders: [{claim: groups, header: X-Groups, listFormat: CommaSeparated}]}`))
	for want, groups := range map[string]any{"ops,dev,7": []any{"ops", "dev", 7}, "ops": "ops", "x%2Cadmin": []string{"x,admin"}, "": []string{"a\r\nX-Admin: 1"}} {
		r.expect(t, 200, "http://lists.test/", login.bearer(t, claims{"groups": groups})).expectReceived(t, "x-groups", want)
	}
}

// subjectEcho is a gRPC authorization service that returns the verified subject in x-user.
type subjectEcho struct {
	authv3.UnimplementedAuthorizationServer
}

func (subjectEcho) Check(ctx context.Context, r *authv3.CheckRequest) (*authv3.CheckResponse, error) {
	verified := r.GetAttributes().GetMetadataContext().GetFilterMetadata()["envoy.filters.http.jwt_authn"].GetFields()["claims"].GetStructValue()
	user := option("x-user", fmt.Sprint(verified.AsMap()["sub"], verified.AsMap()["groups"]))
	return allowAll{answer: &authv3.OkHttpResponse{Headers: []*corev3.HeaderValueOption{user}}}.Check(ctx, r)
}

func testClaimsForGRPC(t *testing.T, r *rig) {
	server := grpc.NewServer()
	authv3.RegisterAuthorizationServer(server, subjectEcho{})
	s := r.site(t, "metadata", "")
	s.Set(authserver.Behavior{Claims: claims{"groups": []string{"a", "b"}, "none": nil, "empty": []string{}, "gaps": []any{1, nil, 2}}})
	r.apply(t, service(t, "subjects", server),
		protected("metadata", discovered("metadata", "")+`, external: {protocol: GRPC, backendRef: {name: subjects, port: 80}, identityHeaders: [X-User]}`))
	for range 2 {
		s.expect(t, 200, s.page, nil).expectReceived(t, "x-user", "user[a b]")
	}
}
