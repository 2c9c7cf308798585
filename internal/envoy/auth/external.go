package auth

import (
	"slices"
	"strings"

	mutationv3 "github.com/envoyproxy/go-control-plane/envoy/config/common/mutation_rules/v3"
	corev3 "github.com/envoyproxy/go-control-plane/envoy/config/core/v3"
	extauthzv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/http/ext_authz/v3"
	typev3 "github.com/envoyproxy/go-control-plane/envoy/type/v3"
	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"aether.io/aether/internal/envoy/hcm"
	"aether.io/aether/internal/envoy/wire"
)

// checkFilter returns the settings that all authorization filters share. Only the listed request headers can change.
func checkFilter(mutable []string) *extauthzv3.ExtAuthz {
	config := &extauthzv3.ExtAuthz{
		TransportApiVersion:            corev3.ApiVersion_V3,
		StatusOnError:                  &typev3.HttpStatus{Code: typev3.StatusCode_ServiceUnavailable},
		ValidateMutations:              true,
		EnforceResponseHeaderLimits:    true,
		EnableDynamicMetadataIngestion: wrapperspb.Bool(false),
		DecoderHeaderMutationRules:     &mutationv3.HeaderMutationRules{DisallowAll: wrapperspb.Bool(true)},
		DisallowedHeaders:              headerList(hcm.ScopeHeader, hcm.PolicyHeader),
	}
	if len(mutable) > 0 {
		config.DecoderHeaderMutationRules.AllowExpression = wire.Regex("(?i)" + alternatives(mutable))
	}
	return config
}

// builtIn reports whether Envoy's own filter can make the check.
func (e External) builtIn() bool {
	return e.URL == "" && e.Method == "" && e.SignInURL == "" && !e.AllHeaders && !e.Any2xx && !e.AllowPreflights &&
		len(e.SetHeaders) == 0 && !e.ReplaceCookies
}

// MutableHeaders returns the names of the request headers that the service may change.
func (e External) MutableHeaders() []string {
	if e.ReplaceCookies {
		return append(slices.Clip(e.IdentityHeaders), "cookie")
	}
	return e.IdentityHeaders
}

// ClientHeaders returns the names of the client's headers that an HTTP check includes, unless AllHeaders is set.
func (e External) ClientHeaders() []string {
	return slices.Concat(e.RequestHeaders, []string{
		"accept", Authorization, "cookie", "x-forwarded-for", "x-forwarded-host", "x-forwarded-proto", "x-request-id",
	})
}

// filter treats the service as untrusted, because a tenant of shared proxies runs it. The service cannot
// change the route, Envoy's own headers or the metadata that other filters read.
func (e External) filter() *extauthzv3.ExtAuthz {
	config := checkFilter(e.IdentityHeaders)
	if e.GRPC {
		config.MetadataContextNamespaces = []string{claimsNamespace}
		config.Services = &extauthzv3.ExtAuthz_GrpcService{GrpcService: &corev3.GrpcService{
			TargetSpecifier: &corev3.GrpcService_EnvoyGrpc_{EnvoyGrpc: &corev3.GrpcService_EnvoyGrpc{
				ClusterName: e.Cluster, Authority: e.Authority, MaxReceiveMessageLength: wrapperspb.UInt32(wire.MaxCallResponse),
			}},
			Timeout: durationpb.New(e.Timeout),
		}}
		return config
	}
	config.AllowedHeaders = headerList(e.ClientHeaders()...)
	config.Services = &extauthzv3.ExtAuthz_HttpService{HttpService: &extauthzv3.HttpService{
		ServerUri:    Endpoint{URL: "http://" + e.Authority, Cluster: e.Cluster}.encode(e.Timeout),
		PathOverride: e.Path,
		PathPrefix:   strings.TrimRight(e.PathPrefix, "/"),
		// Forward authentication servers read the original request from these headers.
		AuthorizationRequest: &extauthzv3.AuthorizationRequest{HeadersToAdd: []*corev3.HeaderValue{
			{Key: "x-forwarded-method", Value: "%REQ(:METHOD)%"},
			{Key: "x-forwarded-uri", Value: "%REQ(:PATH)%"},
			{Key: "x-original-method", Value: "%REQ(:METHOD)%"},
			{Key: "x-original-url", Value: "%REQ(X-FORWARDED-PROTO)%://%REQ(:AUTHORITY)%%REQ(:PATH)%"},
		}},
		AuthorizationResponse: &extauthzv3.AuthorizationResponse{
			AllowedUpstreamHeaders:        headerList(e.IdentityHeaders...),
			AllowedClientHeadersOnSuccess: headerList("set-cookie"), // lets the service renew a session
		},
	}}
	return config
}
