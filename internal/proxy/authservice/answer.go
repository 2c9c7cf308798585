package authservice

import (
	"maps"
	"net/http"
	"slices"
	"strings"
	"unicode/utf8"

	corev3 "github.com/envoyproxy/go-control-plane/envoy/config/core/v3"
	authv3 "github.com/envoyproxy/go-control-plane/envoy/service/auth/v3"
	typev3 "github.com/envoyproxy/go-control-plane/envoy/type/v3"
	rpcstatus "google.golang.org/genproto/googleapis/rpc/status"
	"google.golang.org/grpc/codes"

	"aether.io/aether/internal/envoy/auth"
)

// answer is the result of a check. The zero value denies the request.
type answer struct {
	allowed  bool
	decision *auth.Decision // of an authentication
	claims   *claims        // It is nil unless a token was verified.
	identity http.Header    // from an authorization service, for the backend
	removed  []string       // the request headers that the backend must not get
	header   http.Header    // for the client, also if the request is allowed
	status   int
	body     string
	err      error // for the operator; the client does not see it

	relayed *authv3.CheckResponse // If it is set, Envoy gets it in place of the other fields.
}

func allow(d auth.Decision) answer { return answer{allowed: true, decision: &d, header: http.Header{}} }

// deny responds with plain text.
func deny(status int, text string) answer {
	return answer{status: status, body: text + "\n", header: http.Header{}}.with("cache-control", "no-store").with("x-content-type-options", "nosniff")
}

// fail is like deny for a cause that the operator should know about.
func fail(status int, text string, err error) answer {
	a := deny(status, text)
	a.err = err
	return a
}

func overloaded(err error) answer {
	return fail(http.StatusServiceUnavailable, "Too many requests are waiting for authentication.", err).with("retry-after", "1")
}

func redirect(status int, location string) answer {
	return answer{status: status, header: http.Header{}}.with("cache-control", "no-store").with("location", location)
}

// with adds a header for the client.
func (a answer) with(name string, values ...string) answer {
	for _, value := range values {
		a.header.Add(name, value)
	}
	return a
}

func (a answer) result() string {
	switch {
	case a.allowed:
		return "allowed"
	case a.err != nil:
		return "failed"
	}
	return "denied"
}

func (a answer) encode(check string) *authv3.CheckResponse {
	if a.relayed != nil {
		return a.relayed
	}
	if !a.allowed {
		return &authv3.CheckResponse{
			Status: &rpcstatus.Status{Code: int32(codes.PermissionDenied)},
			HttpResponse: &authv3.CheckResponse_DeniedResponse{DeniedResponse: &authv3.DeniedHttpResponse{
				Status: &typev3.HttpStatus{Code: typev3.StatusCode(a.status)}, Headers: options(a.header), Body: strings.ToValidUTF8(a.body, "\ufffd"),
			}},
		}
	}
	out := &authv3.CheckResponse{Status: &rpcstatus.Status{}, HttpResponse: &authv3.CheckResponse_OkResponse{
		OkResponse: &authv3.OkHttpResponse{Headers: options(a.identity), HeadersToRemove: a.removed, ResponseHeadersToAdd: options(a.header)},
	}}
	if a.decision != nil {
		out.DynamicMetadata = a.decision.Metadata(check)
	}
	return out
}

func options(header http.Header) (list []*corev3.HeaderValueOption) {
	for _, name := range slices.Sorted(maps.Keys(header)) {
		for _, value := range header[name] {
			list = append(list, &corev3.HeaderValueOption{Header: &corev3.HeaderValue{Key: strings.ToLower(name), Value: asUTF8(value)}})
		}
	}
	return list
}

// asUTF8 converts a header value from ISO 8859-1 unless it is UTF-8, which is all that the protocol can carry.
func asUTF8(value string) string {
	if utf8.ValidString(value) {
		return value
	}
	var out strings.Builder
	for _, c := range []byte(value) {
		out.WriteRune(rune(c))
	}
	return out.String()
}
