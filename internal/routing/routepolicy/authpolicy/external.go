package authpolicy

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"k8s.io/utils/ptr"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/envoy"
	"aether.io/aether/internal/envoy/auth"
	"aether.io/aether/internal/routing/condition"
)

func (c *compiler) external(spec *configv1.ExternalAuth) *auth.External {
	if spec == nil {
		return nil
	}
	out := &auth.External{
		Authority: c.env.Authority(spec.BackendRef),
		GRPC:      spec.Protocol == configv1.ExternalAuthGRPC, Path: string(spec.Path), PathPrefix: string(spec.PathPrefix), Method: spec.Method,
		RequestHeaders: lower(spec.RequestHeaders), AllHeaders: spec.AllRequestHeaders, IdentityHeaders: lower(spec.IdentityHeaders),
		StatusOnly: c.env.Options().StatusOnly, Any2xx: spec.AllowAny2xx, SignInURL: spec.SignInURL, AllowPreflights: spec.AllowPreflights,
		SetHeaders: c.checkHeaders(spec.SetHeaders), SignInParameter: spec.SignInParameter, ReplaceCookies: spec.ReplaceCookies,
		DenialCookies: c.env.Options().DenialCookies,
		Timeout:       time.Duration(ptr.Deref(spec.TimeoutMilliseconds, defaultTimeoutMilliseconds)) * time.Millisecond,
	}
	out.ContextExtensions = c.contextExtensions(spec.ContextExtensions)
	out.ClearAuthorization = c.env.Options().ClearAuthorization && slices.Contains(out.IdentityHeaders, auth.Authorization)
	if i := slices.Index(out.IdentityHeaders, c.tokenHeader()); i >= 0 && c.tokenHeader() != auth.Authorization {
		c.identityHeader(fmt.Sprintf("spec.external.identityHeaders[%d]", i), spec.IdentityHeaders[i])
	}
	if _, err := auth.SignInURL(spec.SignInURL, spec.SignInParameter, auth.Target{}); spec.SignInURL != "" && err != nil {
		c.reject("spec.external.signInURL", "%v", err)
	}
	if spec.URL != "" {
		out.Endpoint = c.endpoint("spec.external", "url", configv1.AuthEndpoint{URL: spec.URL, BackendRef: spec.BackendRef})
		return out
	}
	protocol := envoy.HTTP1
	if out.GRPC {
		protocol = envoy.HTTP2
	}
	var problem condition.Problem
	out.Cluster, problem = c.env.Backend(spec.BackendRef, protocol)
	c.unresolved("spec.external.backendRef", problem)
	return out
}

const maxExtensionName = 256

func (c *compiler) contextExtensions(spec map[string]configv1.ContextExtension) map[string]string {
	out := map[string]string{}
	for name, value := range spec {
		if name == "" || len(name) > maxExtensionName {
			c.reject("spec.external.contextExtensions", "a name must have 1 to %d characters", maxExtensionName)
			return nil
		}
		out[name] = string(value)
	}
	return out
}

// checkHeaders returns the templates of a check's own headers, by name.
func (c *compiler) checkHeaders(list []configv1.ExternalAuthHeader) map[string]string {
	headers := map[string]string{}
	for i, h := range list {
		path, name := fmt.Sprintf("spec.external.setHeaders[%d]", i), strings.ToLower(string(h.Name))
		if _, repeated := headers[name]; repeated {
			c.reject(path, "the header %s is already listed", name)
		}
		if err := auth.ValidateHeader(name, h.Value); err != nil {
			c.reject(path, "%v", err)
		}
		headers[name] = h.Value
	}
	return headers
}
