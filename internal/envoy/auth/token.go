package auth

import (
	"strconv"
	"time"

	corev3 "github.com/envoyproxy/go-control-plane/envoy/config/core/v3"
	rbacconfigv3 "github.com/envoyproxy/go-control-plane/envoy/config/rbac/v3"
	routev3 "github.com/envoyproxy/go-control-plane/envoy/config/route/v3"
	jwtv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/http/jwt_authn/v3"
	rbacv3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/http/rbac/v3"
	matcherv3 "github.com/envoyproxy/go-control-plane/envoy/type/matcher/v3"
	"google.golang.org/protobuf/types/known/durationpb"

	"aether.io/aether/internal/envoy/wire"
)

const (
	// The token's filter stores the verified claims under this namespace and key of the dynamic metadata.
	claimsNamespace = "envoy.filters.http.jwt_authn"
	claimsKey       = "claims"

	endpointTimeout = 5 * time.Second
	// keyLifetime is how long Envoy uses remote keys. It does not fetch earlier for an unknown key ID.
	keyLifetime = 5 * time.Minute
)

func (e Endpoint) encode(timeout time.Duration) *corev3.HttpUri {
	return &corev3.HttpUri{Uri: e.URL, HttpUpstreamType: &corev3.HttpUri_Cluster{Cluster: e.Cluster}, Timeout: durationpb.New(timeout)}
}

func (c Claims) headerNames() []string {
	names := make([]string, len(c.Headers))
	for i, h := range c.Headers {
		names[i] = h.Header
	}
	return names
}

func (t Token) filter() *jwtv3.JwtAuthentication {
	config := &jwtv3.JwtAuthentication{Providers: map[string]*jwtv3.JwtProvider{}}
	var list []*jwtv3.JwtRequirement
	for i, p := range t.Providers {
		name := strconv.Itoa(i)
		config.Providers[name] = t.provider(p)
		list = append(list, &jwtv3.JwtRequirement{RequiresType: &jwtv3.JwtRequirement_ProviderName{ProviderName: name}})
	}
	requirement := &jwtv3.JwtRequirement{RequiresType: &jwtv3.JwtRequirement_RequiresAny{RequiresAny: &jwtv3.JwtRequirementOrList{Requirements: list}}}
	if len(list) == 1 {
		requirement = list[0]
	}
	// The filter passes a request that matches no rule. The empty prefix matches every path.
	config.Rules = []*jwtv3.RequirementRule{{
		Match:           &routev3.RouteMatch{PathSpecifier: &routev3.RouteMatch_Prefix{Prefix: ""}},
		RequirementType: &jwtv3.RequirementRule_Requires{Requires: requirement},
	}}
	return config
}

func (t Token) provider(p Provider) *jwtv3.JwtProvider {
	m := &jwtv3.JwtProvider{
		Issuer: p.Issuer, Audiences: p.Audiences,
		Forward:                    t.Header != idTokenHeader,
		PayloadInMetadata:          claimsKey,
		NormalizePayloadInMetadata: &jwtv3.JwtProvider_NormalizePayload{SpaceDelimitedClaims: []string{"scope", "scp"}},
		JwtCacheConfig:             &jwtv3.JwtCacheConfig{},
	}
	switch { // Envoy's default would also accept a query parameter, which ends up in access logs
	case t.Cookie != "":
		m.FromCookies = []string{t.Cookie}
	case t.Header != "":
		m.FromHeaders = []*jwtv3.JwtHeader{{Name: t.Header}}
	default:
		m.FromHeaders = []*jwtv3.JwtHeader{{Name: Authorization, ValuePrefix: "Bearer "}}
	}
	if p.Keys.Local != "" {
		m.JwksSourceSpecifier = &jwtv3.JwtProvider_LocalJwks{LocalJwks: wire.Text(p.Keys.Local)}
	} else { // fetched on demand, so that thousands of idle route scopes do not poll the issuer
		m.JwksSourceSpecifier = &jwtv3.JwtProvider_RemoteJwks{RemoteJwks: &jwtv3.RemoteJwks{
			HttpUri: p.Keys.Remote.encode(endpointTimeout), CacheDuration: durationpb.New(keyLifetime),
		}}
	}
	for _, h := range t.Headers {
		to := &jwtv3.JwtClaimToHeader{HeaderName: h.Header}
		for _, key := range h.Path {
			to.ClaimPath = append(to.ClaimPath, &jwtv3.JwtClaimToHeader_PathSegment{Key: key})
		}
		m.ClaimToHeaders = append(m.ClaimToHeaders, to)
	}
	return m
}

// claimFilter responds with 403 unless the verified token has all required claims.
func (c Claims) claimFilter() *rbacv3.RBAC {
	var conditions []*rbacconfigv3.Principal
	for _, claim := range c.Required {
		value := &matcherv3.ValueMatcher{MatchPattern: &matcherv3.ValueMatcher_OrMatch{OrMatch: &matcherv3.OrMatcher{ValueMatchers: claimValues(claim.Values)}}}
		matcher := &matcherv3.MetadataMatcher{Filter: claimsNamespace, Value: value}
		for _, key := range append([]string{claimsKey}, claim.Path...) {
			matcher.Path = append(matcher.Path, &matcherv3.MetadataMatcher_PathSegment{Segment: &matcherv3.MetadataMatcher_PathSegment_Key{Key: key}})
		}
		conditions = append(conditions, &rbacconfigv3.Principal{Identifier: &rbacconfigv3.Principal_SourcedMetadata{
			SourcedMetadata: &rbacconfigv3.SourcedMetadata{MetadataMatcher: matcher},
		}})
	}
	return requireAll("required-claims", conditions)
}

// claimValues matches each value as a string and as a member of a list. "true" and "false" also match
// booleans.
func claimValues(values []string) (list []*matcherv3.ValueMatcher) {
	for _, v := range values {
		text := &matcherv3.ValueMatcher{MatchPattern: &matcherv3.ValueMatcher_StringMatch{StringMatch: wire.String(v, false)}}
		list = append(list, text, &matcherv3.ValueMatcher{MatchPattern: &matcherv3.ValueMatcher_ListMatch{
			ListMatch: &matcherv3.ListMatcher{MatchPattern: &matcherv3.ListMatcher_OneOf{OneOf: text}},
		}})
		if v == "true" || v == "false" {
			list = append(list, &matcherv3.ValueMatcher{MatchPattern: &matcherv3.ValueMatcher_BoolMatch{BoolMatch: v == "true"}})
		}
	}
	return list
}
