package envoygateway

import (
	"cmp"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/envoy"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/slice"
	"aether.io/aether/internal/routing/key"
)

type externalAuth struct {
	GRPC *backendCluster `json:"grpc"`
	HTTP *struct {
		backendCluster `json:",inline"`

		Path             configv1.AuthPath `json:"path"`
		PathOverride     configv1.AuthPath `json:"pathOverride"`
		HeadersToBackend []string          `json:"headersToBackend"`
	} `json:"http"`
	HeadersToExtAuth  []string         `json:"headersToExtAuth"`
	Timeout           *metav1.Duration `json:"timeout"`
	FailOpen          bool             `json:"failOpen"`
	RecomputeRoute    bool             `json:"recomputeRoute"`
	StatusOnError     int              `json:"statusOnError"`
	ContextExtensions []struct {
		Name  string                    `json:"name"`
		Type  string                    `json:"type"`
		Value configv1.ContextExtension `json:"value"`
	} `json:"contextExtensions"`
	BodyToExtAuth raw `json:"bodyToExtAuth" unsupported:"a check never includes the request body"`
}

// backendCluster names a service that a policy calls.
type backendCluster struct {
	BackendRef      *clusterRef  `json:"backendRef"`
	BackendRefs     []clusterRef `json:"backendRefs"`
	BackendSettings raw          `json:"backendSettings" differs:"the Gateway's settings for backends apply instead"`
}

type clusterRef struct {
	reference `json:",inline"`

	Port   *gatewayv1.PortNumber `json:"port"`
	Weight int32                 `json:"weight"`
}

func (b *authBuilder) convertExternal(in *externalAuth) {
	const field = "spec.extAuth"
	out := &configv1.ExternalAuth{TimeoutMilliseconds: cmp.Or(b.milliseconds(field+".timeout", in.Timeout, bounds{1, 60000}), new(int32(10000)))}
	b.out.External = out
	switch {
	case in.HTTP != nil:
		out.Protocol = configv1.ExternalAuthHTTP
		out.BackendRef = b.endpoint(field+".http", in.HTTP.backendCluster, envoy.HTTP1)
		out.PathPrefix = in.HTTP.Path
		out.Path = in.HTTP.PathOverride
		out.RequestHeaders = headerNames[configv1.AuthHeaderName](b, field+".headersToExtAuth", in.HeadersToExtAuth)
		out.IdentityHeaders = headerNames[configv1.AuthIdentityHeader](b, field+".http.headersToBackend", in.HTTP.HeadersToBackend)
		b.Differs(field+".http", "a check always has Cookie and X-Forwarded-* headers, and the service's cookies reach the client")
		b.reportRemovedHeaders(field+".http.headersToBackend", out.IdentityHeaders)
	case in.GRPC != nil:
		out.Protocol = configv1.ExternalAuthGRPC
		out.BackendRef = b.endpoint(field+".grpc", *in.GRPC, envoy.HTTP2)
		out.ContextExtensions = map[string]configv1.ContextExtension{}
		for _, extension := range in.ContextExtensions {
			out.ContextExtensions[extension.Name] = extension.Value
		}
		b.Unsupported(field+".grpc", "clients could forge the headers that the service sets, so the targets deny all requests; list those headers in external.identityHeaders, and then leave the denying AuthPolicy out")
		deny(b.effective, b.at)
	default:
		b.fail(field, "has neither http nor grpc")
	}
	if in.RecomputeRoute {
		b.checkRecomputation(field+".recomputeRoute", in)
	}
	if in.FailOpen {
		b.Differs(field+".failOpen", "requests get 503 while the service fails")
	} else if in.StatusOnError != 503 {
		b.Differs(field, "requests get 503 instead of %d while the service fails", cmp.Or(in.StatusOnError, 403))
	}
}

// reportRemovedHeaders names the headers that a client can no longer send. Aether keeps Authorization for the service.
func (b *authBuilder) reportRemovedHeaders(field string, headers []configv1.AuthIdentityHeader) {
	var removed []string
	for _, name := range headers {
		if name != "authorization" {
			removed = append(removed, string(name))
		}
	}
	if len(removed) > 0 {
		b.Differs(field, "a client's own values of %s are removed, even if the service sets none", strings.Join(removed, ", "))
	}
}

// checkRecomputation accepts recomputeRoute if the second match must select the same rule as the first. An HTTP service
// changes only headers, but it can remove any of them with x-envoy-auth-headers-to-remove. The validation of the result
// rejects Host and pseudo-headers in headersToBackend. A gRPC service can also change the query.
func (b *authBuilder) checkRecomputation(field string, in *externalAuth) {
	const lack = "the service's headers cannot select the route"
	if in.HTTP == nil {
		b.fail(field, lack)
		return
	}
	if len(b.at.gateways) == 0 {
		b.fail(field, "%s; add the Gateway and its routes to the input, to show that no rule matches headers", lack)
		return
	}
	for _, k := range key.Sorted(b.c.Objects, object.Key.Compare) {
		r := asRoute(b.c.Objects[k])
		if r != nil && b.c.attachesTo(r, b.at.gateways) && b.c.matchesHeaders(r) {
			b.fail(field, "%s, and %s on the same Gateway may match headers", lack, k)
			return
		}
	}
	b.Differs(field, "is dropped, because no rule of the Gateway in the input matches headers; such a rule would match before the service is called")
}

func headerNames[T ~string](b *authBuilder, field string, names []string) (out []T) {
	for _, name := range names {
		if strings.Contains(name, "*") {
			b.Info(field, "%s is dropped; Envoy Gateway compares whole names, so it never matched", name)
			continue
		}
		out = slice.AppendNew(out, T(strings.ToLower(name)))
	}
	return out
}

// endpoint returns the Service for a call. Without one, proxies connect to the host of the call's URL.
func (b *authBuilder) endpoint(field string, in backendCluster, least envoy.Protocol) (out gatewayv1.BackendObjectReference) {
	refs := in.BackendRefs
	if len(refs) == 0 && in.BackendRef != nil {
		refs = []clusterRef{*in.BackendRef}
	}
	if len(refs) == 0 {
		b.allowExternalNames(field)
		return out
	}
	if len(refs) > 1 {
		b.Differs(field+".backendRefs", "only the first backend is called")
	}
	ref := refs[0]
	old := ref.name().Object(cmp.Or(ref.Kind, object.Service))
	to := &service{name: ref.name(), port: ref.Port}
	if old.Kind != object.Service {
		to = b.c.service(old)
	}
	if to == nil || to.unverifiedTLS != nil {
		b.fail(field, "%s is missing, cannot be converted, or skips the verification of TLS", old)
		return out
	}
	b.c.compareProtocols(b.Subject, field, backendCall{to: old, port: ref.Port, grpc: least == envoy.HTTP2})
	if to.external {
		b.allowExternalNames(field)
	}
	if b.c.granted(object.Key{Kind: b.Key.Kind, Namespace: ref.From}, old) {
		b.Grant(b.kind, b.at.Namespace, to.name.Object(object.Service))
	} else {
		b.Differs(field, "the input has no ReferenceGrant for %s; requests get 500 until one allows the %s", old, b.kind)
	}
	return to.ref(b.at.Namespace)
}

func (b *authBuilder) allowExternalNames(field string) {
	if len(b.at.gateways) == 0 {
		b.Differs(field, "needs backends.allowExternalNames in the Gateway's parameters")
	}
	for _, g := range b.at.gateways {
		g.allowExternalNames()
	}
}
