package istio

import (
	"cmp"
	"encoding/json"
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/intstr"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/migrate"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/slice"
	"aether.io/aether/internal/routing/key"
)

type extensionProvider struct {
	Name                                 string
	EnvoyExtAuthzHTTP, EnvoyExtAuthzGRPC json.RawMessage
}

type authorizer struct {
	Service         string             `json:"service"`
	Port            intstr.IntOrString `json:"port"`
	Timeout         metav1.Duration    `json:"timeout"`
	FailOpen        bool               `json:"failOpen"`
	PathPrefix      configv1.AuthPath  `json:"pathPrefix"`
	Headers         []string           `json:"includeRequestHeadersInCheck"`
	OlderHeaders    []string           `json:"includeHeadersInCheck"`
	IdentityHeaders []string           `json:"headersToUpstreamOnAllow"`

	StatusOnError json.RawMessage `json:"statusOnError" differs:"a failed check gives 503"`
	OnDeny        json.RawMessage `json:"headersToDownstreamOnDeny" differs:"the client gets all headers of a denial"`
	OnAllow       json.RawMessage `json:"headersToDownstreamOnAllow" differs:"the client gets only the Set-Cookie headers of an approval"`
	Additional    json.RawMessage `json:"includeAdditionalHeadersInCheck" unsupported:"the service may decide by these headers; on a Gateway, write them as external.setHeaders"`
	Body          json.RawMessage `json:"includeRequestBodyInCheck" unsupported:"checks never include the body"`
}

// external converts the provider of a CUSTOM policy, or returns nil.
func (c *converter) external(s *migrate.Subject, name string) *configv1.AccessExternalAuth {
	const field, maxTimeout = "spec.provider", 30 * time.Second
	found := slice.Where(c.settings.ExtensionProviders, func(p extensionProvider) bool { return p.Name == name })
	if len(found) == 0 {
		s.Unsupported(field, "no extension provider has the name %q; add the ConfigMap istio to the input", name)
		return nil
	}
	out, raw := &configv1.AccessExternalAuth{Protocol: configv1.ExternalAuthHTTP}, found[0].EnvoyExtAuthzHTTP
	if raw == nil {
		out.Protocol, raw = configv1.ExternalAuthGRPC, found[0].EnvoyExtAuthzGRPC
		s.Differs(field, "a gRPC service can set only the headers in external.identityHeaders; list them there, or callers can forge them")
	}
	var a authorizer
	decoded := s.DecodeAt("meshConfig.extensionProviders["+name+"]", raw, &a)
	_, host := splitHost(a.Service, "")
	service, isService := serviceOf(host, "")
	switch {
	case !decoded:
		return nil
	case !isService:
		s.Unsupported(field, "the authorization service %q is not a Kubernetes Service", a.Service)
		return nil
	case slices.ContainsFunc(a.IdentityHeaders, hasWildcard):
		s.Unsupported(field, "headersToUpstreamOnAllow has a wildcard; list each header")
		return nil
	case a.FailOpen:
		s.Differs(field, "failOpen is ignored, so requests get 503 while the service is down")
	}
	s.Differs(field, "a check also has the cookies and X-Forwarded headers, and gives 503 if it fails or takes more than 30 s")
	out.BackendRef = configv1.AccessBackend{Name: service.Name, Namespace: gatewayv1.Namespace(service.Namespace), Port: int32(a.Port.IntValue())}
	out.PathPrefix = a.PathPrefix
	out.TimeoutMilliseconds = new(int32(min(cmp.Or(a.Timeout.Duration, maxTimeout), maxTimeout).Milliseconds()))
	out.IdentityHeaders = mesh.Strings[configv1.AuthIdentityHeader](distinct(a.IdentityHeaders))
	headers := distinct(a.Headers, a.OlderHeaders)
	out.AllRequestHeaders = slices.ContainsFunc(headers, hasWildcard)
	if !out.AllRequestHeaders {
		out.RequestHeaders = mesh.Strings[configv1.AuthHeaderName](headers)
	}
	return out
}

func gatewayExternal(e *configv1.AccessExternalAuth) *configv1.ExternalAuth {
	return &configv1.ExternalAuth{
		Protocol: e.Protocol, PathPrefix: e.PathPrefix, TimeoutMilliseconds: e.TimeoutMilliseconds,
		RequestHeaders: e.RequestHeaders, AllRequestHeaders: e.AllRequestHeaders, IdentityHeaders: e.IdentityHeaders,
		BackendRef: serviceRef(key.Name{Namespace: string(e.BackendRef.Namespace), Name: e.BackendRef.Name}, e.BackendRef.Port),
	}
}

func serviceRef(n key.Name, port int32) gatewayv1.BackendObjectReference {
	return gatewayv1.BackendObjectReference{Name: gatewayv1.ObjectName(n.Name), Namespace: new(gatewayv1.Namespace(n.Namespace)), Port: &port}
}
