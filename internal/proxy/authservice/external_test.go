package authservice

import (
	"context"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	authv3 "github.com/envoyproxy/go-control-plane/envoy/service/auth/v3"

	"aether.io/aether/internal/envoy/auth"
)

// externalWith returns a check whose authorization service gives one response. The status 0 drops the connection.
func externalWith(t *testing.T, status int, header map[string]string, body string) external {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		if status == 0 {
			panic(http.ErrAbortHandler)
		}
		for name, value := range header {
			w.Header().Set(name, value)
		}
		w.WriteHeader(status)
		io.WriteString(w, body)
	}))
	t.Cleanup(server.Close)
	settings := &auth.External{Timeout: time.Minute}
	settings.URL = server.URL + "/?key=Canary"
	return external{settings, server.Client()}
}

func requestFor(uri string) *request {
	return &request{Target: auth.Target{Method: "GET", Scheme: "http", Authority: "shop.test", URI: uri}, header: http.Header{}, original: &authv3.CheckRequest{}}
}

// An empty CheckResponse allows a request, so a damaged response must never be read as one.
func TestOnlyAWholeGRPCResponseAllows(t *testing.T) {
	const empty = "\x00\x00\x00\x00\x00"
	ok := map[string]string{"grpc-status": "0"}
	for name, c := range map[string]struct {
		status  int
		header  map[string]string
		body    string
		allowed bool
	}{
		"whole":            {200, ok, empty, true},
		"no response":      {0, nil, "", false},
		"an HTTP error":    {502, ok, empty, false},
		"no gRPC status":   {200, nil, empty, false},
		"a gRPC error":     {200, map[string]string{"grpc-status": "13"}, empty, false},
		"no message":       {200, ok, "", false},
		"two messages":     {200, ok, empty + empty, false},
		"compressed":       {200, ok, "\x01\x00\x00\x00\x00", false},
		"a cut message":    {200, ok, "\x00\x00\x00\x00\x04", false},
		"a cut body":       {200, map[string]string{"grpc-status": "0", "content-length": "9"}, empty, false},
		"invalid protobuf": {200, ok, "\x00\x00\x00\x00\x01\xff", false},
	} {
		a := relay{service: externalWith(t, c.status, c.header, c.body)}.check(t.Context(), requestFor("/"))
		if a.allowed != c.allowed || !c.allowed && a.status != http.StatusServiceUnavailable {
			t.Errorf("%s: got allowed=%t and %d", name, a.allowed, a.status)
		}
	}
}

func TestAFailedServiceDeniesAndLogsNoQuery(t *testing.T) {
	a := externalWith(t, 0, nil, "").check(t.Context(), requestFor("/"))
	if a.allowed || a.err == nil || strings.Contains(a.err.Error(), "Canary") {
		t.Errorf("got allowed=%t and the error %v", a.allowed, a.err)
	}
}

func TestAlternativesPassOnOnlyWhatWasVerified(t *testing.T) {
	wrong := func() answer { return deny(http.StatusUnauthorized, "wrong") }
	for name, c := range map[string]struct {
		own     answer
		service int
		status  int // 0 stands for an allowed request
		removed []string
	}{
		"the credentials pass":       {allow(auth.Decision{}), 403, 0, []string{"cookie"}},
		"the service passes":         {wrong(), 200, 0, []string{auth.Authorization}},
		"neither passes":             {wrong(), 403, 401, nil},
		"the service fails":          {wrong(), 500, 503, nil},
		"the credentials are unread": {overloaded(errBudget), 200, 503, nil},
	} {
		service := externalWith(t, c.service, map[string]string{"cookie": "session=1"}, "")
		service.ReplaceCookies = true
		a := alternatives{
			Alternatives: &auth.Alternatives{}, header: auth.Authorization, external: &service,
			credentials: func(context.Context, *request) answer { return c.own },
		}.check(t.Context(), requestFor("/"))
		if a.allowed != (c.status == 0) || a.status != c.status || !slices.Equal(a.removed, c.removed) {
			t.Errorf("%s: got allowed=%t and %d without %v, want %d without %v", name, a.allowed, a.status, a.removed, c.status, c.removed)
		}
	}
}
