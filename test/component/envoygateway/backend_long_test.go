//go:build component && long

package envoygateway_test

import (
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	corev3 "github.com/envoyproxy/go-control-plane/envoy/config/core/v3"
	authv3 "github.com/envoyproxy/go-control-plane/envoy/service/auth/v3"
	rpcstatus "google.golang.org/genproto/googleapis/rpc/status"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/netns"
)

// probeHeader identifies a request, so that its arrival is known even if a proxy replaces the response.
const probeHeader = "X-Probe"

// backends is the application, the issuer and both authorization services.
type backends struct {
	authv3.UnimplementedAuthorizationServer
	issuer http.Handler
	grpc   *grpc.Server

	mu   sync.Mutex
	seen map[string][]answer // It holds the attempts for each value of probeHeader.
}

func startBackends(t *testing.T, issuer http.Handler, certificate *tls.Certificate) *backends {
	b := &backends{issuer: issuer, grpc: grpc.NewServer(), seen: map[string][]answer{}}
	authv3.RegisterAuthorizationServer(b.grpc, b)
	server := &http.Server{Handler: b, Protocols: &http.Protocols{}}
	server.Protocols.SetHTTP1(true)
	server.Protocols.SetUnencryptedHTTP2(true)
	ip := netns.NodeIP().String()
	go server.Serve(must.Get(net.Listen("tcp", ip+":9000"))(t))
	go server.Serve(must.Get(tls.Listen("tcp", ip+":9443", &tls.Config{Certificates: []tls.Certificate{*certificate}}))(t))
	t.Cleanup(func() { _ = server.Close() })
	return b
}

// record stores an attempt, and returns its number.
func (b *backends) record(req *http.Request) int {
	size, _ := io.Copy(io.Discard, req.Body)
	a := answer{"backend path": req.RequestURI, "backend request": fmt.Sprintf("%s %s %s tls=%t body=%d", req.Method, req.Host, req.Proto, req.TLS != nil, size)}
	a.addHeaders("backend", req.Header)
	b.mu.Lock()
	defer b.mu.Unlock()
	id := req.Header.Get(probeHeader)
	b.seen[id] = append(b.seen[id], a)
	return len(b.seen[id])
}

// take returns the application's observations of a request, and deletes them.
func (b *backends) take(id string) answer {
	b.mu.Lock()
	defer b.mu.Unlock()
	a := answer{}
	for i, attempt := range b.seen[id] {
		maps.Copy(a, attempt)
		a["attempts"] = strconv.Itoa(i + 1)
	}
	delete(b.seen, id)
	return a
}

func (b *backends) ServeHTTP(w http.ResponseWriter, req *http.Request) {
	switch path := req.URL.Path; {
	case path == "/keys", path == "/token":
		b.issuer.ServeHTTP(w, req)
	case path == authv3.Authorization_Check_FullMethodName:
		b.grpc.ServeHTTP(w, req)
	case path == "/error.html":
		w.Header().Set("Content-Type", "text/html")
		fmt.Fprint(w, "page: fetched")
	case strings.HasPrefix(path, "/check"):
		serveCheck(w, req)
	default:
		b.serveApplication(w, req)
	}
}

// serveCheck describes the check in a header, which reaches the backend or the denied client.
func serveCheck(w http.ResponseWriter, req *http.Request) {
	w.Header().Set("X-Checked", fmt.Sprintf("%s %s %s credentials=%d", req.Method, req.Host, req.RequestURI, len(req.Header.Get("Authorization"))))
	w.Header().Set("X-Sso-Name", "ann")
	switch req.Header.Get("X-Badge") {
	case "staff":
	case "broken":
		w.WriteHeader(http.StatusInternalServerError)
	case "guest":
		w.WriteHeader(http.StatusForbidden)
	default:
		w.Header().Set("WWW-Authenticate", "Badge")
		http.Error(w, "page: show your badge", http.StatusUnauthorized)
	}
}

// Check is the counterpart of serveCheck for gRPC.
func (*backends) Check(_ context.Context, check *authv3.CheckRequest) (*authv3.CheckResponse, error) {
	req := check.GetAttributes().GetRequest().GetHttp()
	switch req.GetHeaders()["x-badge"] {
	case "staff":
		header := &corev3.HeaderValue{Key: "x-checked", Value: fmt.Sprintf("%s %s %s %v", req.GetMethod(), req.GetHost(), req.GetPath(), check.GetAttributes().GetContextExtensions())}
		allowed := &authv3.OkHttpResponse{Headers: []*corev3.HeaderValueOption{{Header: header}}}
		return &authv3.CheckResponse{Status: &rpcstatus.Status{}, HttpResponse: &authv3.CheckResponse_OkResponse{OkResponse: allowed}}, nil
	case "broken":
		return nil, status.Error(codes.Internal, "broken")
	}
	return &authv3.CheckResponse{Status: &rpcstatus.Status{Code: int32(codes.PermissionDenied)}}, nil
}

func (b *backends) serveApplication(w http.ResponseWriter, req *http.Request) {
	attempt := b.record(req)
	w.Header().Set("Content-Type", "text/html")
	w.Header().Set("Server", "shop")
	w.Header().Set("ETag", `"1"`)
	behavior := req.Header.Get("X-Behavior")
	delay, _ := time.ParseDuration(behavior)
	switch {
	case behavior == "missing":
		w.WriteHeader(http.StatusNotFound)
	case behavior == "unavailable", behavior == "flaky" && attempt == 1:
		w.WriteHeader(http.StatusServiceUnavailable)
	case behavior == "reset":
		panic(http.ErrAbortHandler)
	case delay > 0:
		ctx, cancel := context.WithTimeout(req.Context(), delay)
		defer cancel()
		<-ctx.Done()
	}
	fmt.Fprint(w, "page: a text that is long enough to be compressed")
}
