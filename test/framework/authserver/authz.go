// Package authserver has the counterparts of an AuthPolicy for the feature examples and tests: an
// authorization service and an OpenID Connect provider. No program of the product links it.
package authserver

import (
	"context"
	"net/http"
	"strings"

	corev3 "github.com/envoyproxy/go-control-plane/envoy/config/core/v3"
	authv3 "github.com/envoyproxy/go-control-plane/envoy/service/auth/v3"
	typev3 "github.com/envoyproxy/go-control-plane/envoy/type/v3"
	rpcstatus "google.golang.org/genproto/googleapis/rpc/status"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
)

// Authorizer returns an authorization service that speaks both HTTP and gRPC.
//
// It allows requests with the header "Authorization: Key <user>", except that only the user ann may use
// paths under /admin. It returns the user in x-user, and also sets x-extra.
func Authorizer() http.Handler {
	server := grpc.NewServer()
	authv3.RegisterAuthorizationServer(server, authorization{})
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == authv3.Authorization_Check_FullMethodName {
			server.ServeHTTP(w, r)
			return
		}
		d := decide(r.Header.Get("authorization"), r.Header.Get("x-forwarded-uri"))
		for name, value := range d.headers {
			w.Header().Set(name, value)
		}
		w.WriteHeader(d.status)
	})
}

type decision struct {
	status  int
	headers map[string]string // for the backend if the status is 200, and otherwise for the client
}

func decide(credential, path string) decision {
	user, known := strings.CutPrefix(credential, "Key ")
	switch {
	case !known:
		return decision{http.StatusUnauthorized, map[string]string{"www-authenticate": "Key"}}
	case strings.HasPrefix(path, "/admin") && user != "ann":
		return decision{status: http.StatusForbidden}
	}
	return decision{http.StatusOK, map[string]string{"x-user": user, "x-extra": "1"}}
}

type authorization struct {
	authv3.UnimplementedAuthorizationServer
}

func (authorization) Check(_ context.Context, r *authv3.CheckRequest) (*authv3.CheckResponse, error) {
	request := r.GetAttributes().GetRequest().GetHttp()
	d := decide(request.GetHeaders()["authorization"], request.GetPath())
	var headers []*corev3.HeaderValueOption
	for name, value := range d.headers {
		headers = append(headers, &corev3.HeaderValueOption{Header: &corev3.HeaderValue{Key: name, Value: value}})
	}
	if d.status == http.StatusOK {
		return &authv3.CheckResponse{Status: &rpcstatus.Status{}, HttpResponse: &authv3.CheckResponse_OkResponse{OkResponse: &authv3.OkHttpResponse{Headers: headers}}}, nil
	}
	return &authv3.CheckResponse{
		Status: &rpcstatus.Status{Code: int32(codes.PermissionDenied)},
		HttpResponse: &authv3.CheckResponse_DeniedResponse{DeniedResponse: &authv3.DeniedHttpResponse{
			Status: &typev3.HttpStatus{Code: typev3.StatusCode(d.status)}, Headers: headers,
		}},
	}, nil
}
