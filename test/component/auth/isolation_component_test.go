//go:build component

package auth_test

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"

	corev3 "github.com/envoyproxy/go-control-plane/envoy/config/core/v3"
	authv3 "github.com/envoyproxy/go-control-plane/envoy/service/auth/v3"
	rpcstatus "google.golang.org/genproto/googleapis/rpc/status"
	"google.golang.org/grpc"

	"aether.io/aether/test/framework/must"
)

const failHealth = "X-Envoy-Immediate-Health-Check-Fail"

// The cases share one Envoy, and each uses its own hosts.
func TestUntrustedInput(t *testing.T) {
	r := newRig(t)
	for name, run := range map[string]func(*testing.T, *rig){
		"control headers": testControlHeaders,
		"large responses": testLargeResponses,
		"several tokens":  testSeveralTokens,
	} {
		t.Run(name, func(t *testing.T) { run(t, r) })
	}
}

// allowAll is a gRPC authorization service that always gives the same answer.
type allowAll struct {
	authv3.UnimplementedAuthorizationServer
	answer *authv3.OkHttpResponse
}

func (a allowAll) Check(context.Context, *authv3.CheckRequest) (*authv3.CheckResponse, error) {
	return &authv3.CheckResponse{Status: &rpcstatus.Status{}, HttpResponse: &authv3.CheckResponse_OkResponse{OkResponse: a.answer}}, nil
}

func allowWith(answer *authv3.OkHttpResponse) http.Handler {
	server := grpc.NewServer()
	authv3.RegisterAuthorizationServer(server, allowAll{answer: answer})
	return server
}

func option(name, value string) *corev3.HeaderValueOption {
	return &corev3.HeaderValueOption{Header: &corev3.HeaderValue{Key: name, Value: value}}
}

func external(name, protocol string) string {
	return protected(name, fmt.Sprintf(`external: {protocol: %s, backendRef: {name: %s, port: 80}}`, protocol, name))
}

func testControlHeaders(t *testing.T, r *rig) {
	var attempts atomic.Int32
	failing := service(t, "failing", http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		attempts.Add(1)
		w.Header().Set(failHealth, "true")
		w.WriteHeader(http.StatusTeapot)
	}))
	const filters = `filters: [{type: RequestHeaderModifier, requestHeaderModifier: {
  set: [{name: X-Envoy-Retry-On, value: retriable-status-codes}, {name: X-Envoy-Max-Retries, value: "30"}],
  add: [{name: X-Envoy-Retriable-Status-Codes, value: "418"}]}}]`
	to := func(manifest, backendRefs string) string {
		return strings.Replace(manifest, "backendRefs: [{name: shop, port: 80}]", backendRefs, 1)
	}
	const plain = "backendRefs: [{name: failing, port: 80}]"
	r.apply(t, failing,
		to(route("by-rule", "/"), filters+", "+plain),
		to(route("by-backend", "/"), "backendRefs: [{name: failing, port: 80, "+filters+"}]"),
		to(external("by-grpc", "GRPC"), plain),
		service(t, "by-grpc", allowWith(&authv3.OkHttpResponse{
			Headers:              []*corev3.HeaderValueOption{option("x-envoy-retry-on", "retriable-status-codes"), option("x-envoy-retriable-status-codes", "418")},
			ResponseHeadersToAdd: []*corev3.HeaderValueOption{option(strings.ToLower(failHealth), "true")},
		})),
		to(external("by-http", "HTTP"), plain),
		service(t, "by-http", http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("X-Envoy-Retry-On", "retriable-status-codes")
			w.Header().Set("X-Envoy-Retriable-Status-Codes", "418")
		})))
	for _, host := range []string{"by-rule", "by-backend", "by-grpc", "by-http"} {
		attempts.Store(0)
		got := r.expect(t, http.StatusTeapot, "http://"+host+".test/", nil)
		if n := attempts.Load(); n != 1 || got.header.Get(failHealth) != "" {
			t.Errorf("%s: the backend received %d attempts, and the client the headers %v", host, n, got.header)
		}
	}
}

func testLargeResponses(t *testing.T, r *rig) {
	login := newIssuer(t, "login")
	keys := login.keys(t)
	for name, c := range map[string]struct{ size, check, token int }{"fits": {200 << 10, 200, 200}, "exceeds": {300 << 10, 503, 401}} {
		padding := strings.Repeat(" ", c.size)
		padded := http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, keys+padding) })
		r.apply(t, service(t, name+"-http", padded), external(name+"-http", "HTTP"),
			service(t, name+"-grpc", allowWith(&authv3.OkHttpResponse{HeadersToRemove: []string{strings.Repeat("x", c.size)}})), external(name+"-grpc", "GRPC"),
			protected(name+"-keys", fmt.Sprintf(
				`jwt: {providers: [{issuer: login, keys: {remote: {url: "http://login.test/keys", backendRef: {name: %s-http, port: 80}}}}]}`, name)))
		r.expect(t, c.check, "http://"+name+"-http.test/", nil)
		r.expect(t, c.check, "http://"+name+"-grpc.test/", nil)
		r.expect(t, c.token, "http://"+name+"-keys.test/", login.bearer(t, nil))
	}
}

func testSeveralTokens(t *testing.T, r *rig) {
	login := newIssuer(t, "login")
	providers := fmt.Sprintf(`providers: [{issuer: login, keys: {inline: '%s'}}]`, login.keys(t))
	r.apply(t, protected("bearer", `jwt: {`+providers+`}`), protected("cookie", `jwt: {fromCookie: token, `+providers+`}`))
	valid, other := login.token(t, nil), newIssuer(t, "login").token(t, claims{"sub": "root"})
	for name, c := range map[string]struct {
		header string
		lines  []string
		want   int
	}{
		"one token":                {"Authorization", []string{"Bearer " + valid}, 200},
		"another scheme":           {"Authorization", []string{"Basic YTpi"}, 401},
		"a token in front":         {"Authorization", []string{"bearer " + other + " Bearer " + valid}, 403},
		"a token behind":           {"Authorization", []string{"Bearer " + valid + " " + other}, 403},
		"two headers":              {"Authorization", []string{"Bearer " + valid, "Bearer " + other}, 403},
		"cookies of similar names": {"Cookie", []string{"my-token=1; token=" + valid + "; token2=3"}, 200},
		"a repeated cookie":        {"Cookie", []string{"token=" + valid + "; a=\xff; token=" + other}, 403},
		"two cookie headers":       {"Cookie", []string{"token=" + valid, "token=" + other}, 403},
	} {
		host := map[string]string{"Authorization": "bearer", "Cookie": "cookie"}[c.header]
		req := must.Get(http.NewRequestWithContext(t.Context(), http.MethodGet, "http://"+host+".test/", http.NoBody))(t)
		req.Header[c.header] = c.lines
		if got := r.do(t, req); got.status != c.want {
			t.Errorf("%s: status %d, want %d", name, got.status, c.want)
		}
	}
}
