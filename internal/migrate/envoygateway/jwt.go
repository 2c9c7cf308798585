package envoygateway

import (
	"cmp"
	"fmt"
	"strings"

	"k8s.io/utils/ptr"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/envoy"
)

type jwtAuth struct {
	Optional  bool          `json:"optional"`
	FailOpen  bool          `json:"failOpen"`
	Providers []jwtProvider `json:"providers"`
}

type jwtProvider struct {
	Name       string              `json:"name"`
	Issuer     configv1.JWTValue   `json:"issuer"`
	Audiences  []configv1.JWTValue `json:"audiences"`
	LocalJWKS  *content            `json:"localJWKS"`
	RemoteJWKS *struct {
		backendCluster `json:",inline"`

		URI           configv1.AuthURL `json:"uri"`
		CacheDuration raw              `json:"cacheDuration" ignored:"keys are fetched again after 5 minutes, and when none fits a token"`
	} `json:"remoteJWKS"`
	ClaimToHeaders []struct {
		Header configv1.AuthIdentityHeader `json:"header"`
		Claim  string                      `json:"claim"`
	} `json:"claimToHeaders"`
	RecomputeRoute bool        `json:"recomputeRoute"`
	ExtractFrom    tokenSource `json:"extractFrom"`
}

type tokenSource struct {
	Headers []struct {
		Name        string `json:"name"`
		ValuePrefix string `json:"valuePrefix"`
	} `json:"headers"`
	Cookies []string `json:"cookies"`
	Params  []string `json:"params"`
}

func (b *authBuilder) convertJWT(in *jwtAuth, required *jwtPrincipal) {
	out := &configv1.JWTAuth{}
	switch optional := in.Optional || in.FailOpen; {
	case optional && required == nil:
		b.fail("spec.jwt", "Aether always requires a valid token, and has neither optional nor failOpen")
	case required != nil && (optional || len(in.Providers) > 1):
		b.Differs("spec.jwt", "a request without a token of provider %s gets 401 instead of 403", required.Provider)
	}
	var first *jwtProvider
	for i, p := range in.Providers {
		field := fmt.Sprintf("spec.jwt.providers[%d]", i)
		switch {
		case required != nil && required.Provider != p.Name:
			if len(p.ClaimToHeaders) > 0 {
				b.fail(field, "no rule allows this provider, and without it clients could set its claimToHeaders; remove it")
			}
			continue
		case first == nil:
			first = &p
			b.convertTokenSource(field+".extractFrom", p.ExtractFrom, out)
		case !equal(p.ExtractFrom, first.ExtractFrom) || !equal(p.ClaimToHeaders, first.ClaimToHeaders):
			b.fail(field, "all providers of an AuthPolicy share extractFrom and claimToHeaders; make them equal")
		}
		out.Providers = append(out.Providers, b.provider(field, p))
	}
	if first == nil {
		b.fail("spec.jwt.providers", "lists no provider that the rules allow")
		return
	}
	for _, h := range first.ClaimToHeaders {
		out.ClaimHeaders = append(out.ClaimHeaders, configv1.JWTClaimHeader{Claim: claimName(h.Claim), Header: h.Header})
		for _, g := range b.at.gateways {
			g.Differs("", "Envoy Gateway removes a client's %s on all routes of a listener, and Aether only where a policy sets it; remove it with a RequestHeaderModifier on other routes whose backends trust it", h.Header)
		}
	}
	if required != nil {
		out.RequiredClaims = b.requiredClaims(required)
	}
	b.out.JWT = out
}

func (b *authBuilder) provider(field string, in jwtProvider) configv1.JWTProvider {
	out := configv1.JWTProvider{Issuer: in.Issuer, Audiences: in.Audiences}
	if in.Issuer == "" {
		b.fail(field+".issuer", "Aether needs the issuer; set it to the iss claim of the tokens")
	}
	if in.RecomputeRoute {
		b.fail(field+".recomputeRoute", "claims cannot select the route")
	}
	switch {
	case in.RemoteJWKS != nil:
		out.Keys.Remote = &configv1.AuthEndpoint{URL: in.RemoteJWKS.URI, BackendRef: b.endpoint(field+".remoteJWKS", in.RemoteJWKS.backendCluster, envoy.HTTP1)}
	case in.LocalJWKS == nil:
		b.fail(field, "has neither remoteJWKS nor localJWKS")
	case in.LocalJWKS.ValueRef == nil:
		out.Keys.Inline = ptr.Deref(in.LocalJWKS.Inline, "")
	case in.LocalJWKS.ValueRef.From != b.at.Namespace:
		b.fail(field+".localJWKS", "an AuthPolicy reads only ConfigMaps of its own namespace %s", b.at.Namespace)
	default:
		out.Keys.ConfigMapRef = &configv1.AuthObjectReference{Name: gatewayv1.ObjectName(in.LocalJWKS.ValueRef.Name)}
		b.Differs(field+".localJWKS", "the ConfigMap's entry must be named %s", configv1.JWKSKey)
	}
	return out
}

func (b *authBuilder) convertTokenSource(field string, in tokenSource, out *configv1.JWTAuth) {
	switch {
	case len(in.Headers) > 0:
		switch h := in.Headers[0]; {
		case strings.EqualFold(h.Name, "Authorization") && h.ValuePrefix == "Bearer ":
		case h.ValuePrefix == "":
			out.FromHeader = configv1.AuthHeaderName(h.Name)
		default:
			b.fail(field, "the only prefix of a token is Bearer, in Authorization")
		}
	case len(in.Cookies) > 0:
		out.FromCookie = in.Cookies[0]
	case len(in.Params) > 0:
		b.fail(field, "Aether reads no token from the query")
	default:
		b.Differs(field, "a token in the query parameter access_token is neither accepted nor verified")
	}
	if len(in.Headers)+len(in.Cookies)+len(in.Params) > 1 {
		b.Differs(field, "only the token in %s is accepted and verified", cmp.Or(string(out.FromHeader), out.FromCookie, "Authorization"))
	}
}

func (b *authBuilder) requiredClaims(in *jwtPrincipal) (out []configv1.JWTRequiredClaim) {
	for _, claim := range in.Claims {
		b.Differs("spec.authorization", "a claim matches both as a string and as a list, whatever its valueType")
		out = append(out, configv1.JWTRequiredClaim{Claim: claimName(claim.Name), Values: claim.Values})
	}
	for _, scope := range in.Scopes {
		b.Differs("spec.authorization", "scopes are read from the claim scope; change it in the result if your tokens have scp")
		out = append(out, configv1.JWTRequiredClaim{Claim: "scope", Values: []configv1.JWTValue{scope}})
	}
	return out
}

// claimName turns a path with dots into a JSON Pointer.
func claimName(path string) configv1.JWTClaimName {
	if strings.ContainsAny(path, "./") {
		path = "/" + strings.NewReplacer("~", "~0", "/", "~1", ".", "/").Replace(path)
	}
	return configv1.JWTClaimName(path)
}
