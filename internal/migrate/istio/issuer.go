package istio

import (
	"cmp"
	"encoding/json"
	"net/url"
	"slices"
	"strings"

	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/envoy/auth"
	"aether.io/aether/internal/model/slice"
)

const (
	authorizationHeader = "authorization"
	cookieHeader        = "cookie"
)

type authenticationSpec struct {
	attachment
	Rules []jwtRule `json:"jwtRules"`
}

type jwtRule struct {
	Issuer      configv1.JWTValue   `json:"issuer"`
	Audiences   []configv1.JWTValue `json:"audiences"`
	KeysURL     configv1.AuthURL    `json:"jwksUri"`
	Keys        string              `json:"jwks"`
	FromHeaders []struct {
		Name   string `json:"name"`
		Prefix string `json:"prefix"`
	} `json:"fromHeaders"`
	FromCookies          []string `json:"fromCookies"`
	ForwardOriginalToken bool     `json:"forwardOriginalToken"`
	ClaimHeaders         []struct {
		Header string `json:"header"`
		Claim  string `json:"claim"`
	} `json:"outputClaimToHeaders"`

	Timeout    json.RawMessage `json:"timeout" differs:"the time to fetch keys is not configurable"`
	FromParams json.RawMessage `json:"fromParams" unsupported:"tokens in the query are not verified; send them in a header or a cookie"`
	Payload    json.RawMessage `json:"outputPayloadToHeader" unsupported:"Aether does not set this header, so callers could forge it; use outputClaimToHeaders"`
}

// readsQuery reports whether the rule has Istio's default locations, which include the query.
func (r jwtRule) readsQuery() bool { return len(r.FromHeaders)+len(r.FromCookies) == 0 }

// location is the header or the cookie with a token. The zero value means a bearer token.
type location struct{ header, cookie string }

// locations returns false if a header has a prefix that Aether does not remove.
func (r jwtRule) locations() (list []location, supported bool) {
	for _, h := range r.FromHeaders {
		switch name := strings.ToLower(h.Name); {
		case name == authorizationHeader && h.Prefix == "Bearer ":
			list = append(list, location{})
		case name != authorizationHeader && h.Prefix == "":
			list = append(list, location{header: name})
		default:
			return nil, false
		}
	}
	for _, name := range r.FromCookies {
		list = append(list, location{cookie: name})
	}
	return orZero(list), true
}

// invalidToken returns a clause for the requests with an invalid token, which Istio rejects without any rule.
func (l location) invalidToken() clause {
	name, value := l.header, "*"
	switch {
	case l.cookie != "":
		name, value = cookieHeader, l.cookie+"=*"
	case l.header == "":
		name, value = authorizationHeader, "Bearer *"
	}
	return l.lacksToken(headerAttribute, name, value)
}

// lacksToken returns a clause for the requests that have a value, but no valid token in the location.
func (l location) lacksToken(a attribute, name, value string) clause {
	return clause{field: "spec.jwtRules", location: &l}.with(a, name, []string{value}, nil).with(claimAttribute, "iss", nil, []string{"*"})
}

func (c *converter) readTokenPolicies() {
	for _, s := range c.Subjects("RequestAuthentication") {
		var spec authenticationSpec
		valid := s.Decode(&spec)
		p := &policy{Subject: s, action: deny, tokens: spec.Rules}
		for i, r := range spec.Rules {
			if _, supported := r.locations(); !supported {
				valid = false
				s.Close(indexed("spec.jwtRules", i)+".fromHeaders", "Authorization must have the prefix \"Bearer \", and other headers none")
			}
			if !r.ForwardOriginalToken {
				s.Differs(indexed("spec.jwtRules", i), "the application also receives the token")
			}
		}
		for _, v := range verifiersOf([]*policy{p}) {
			p.clauses = append(p.clauses, v.invalidToken())
		}
		if slices.ContainsFunc(spec.Rules, jwtRule.readsQuery) {
			p.clauses = append(p.clauses, location{}.lacksToken(queryAttribute, auth.TokenParameter, "*"))
		}
		if !valid {
			p.denyAll()
		}
		c.attach(p, spec.attachment)
	}
}

// verifier holds the issuers whose tokens are in one location.
type verifier struct {
	location
	rules []jwtRule
}

func verifiersOf(policies []*policy) (list []verifier) {
	for _, p := range policies {
		for _, r := range p.tokens {
			locations, _ := r.locations()
			for _, l := range locations {
				i := slices.IndexFunc(list, func(v verifier) bool { return v.location == l })
				if i < 0 {
					i = len(list)
					list = append(list, verifier{location: l})
				}
				list[i].add(r)
			}
		}
	}
	return list
}

// add merges the rules that differ only in their audiences, and in whether they read the query.
func (v *verifier) add(r jwtRule) {
	i := slices.IndexFunc(v.rules, func(o jwtRule) bool {
		return o.Issuer == r.Issuer && o.Keys == r.Keys && o.KeysURL == r.KeysURL && slices.Equal(o.ClaimHeaders, r.ClaimHeaders)
	})
	if i < 0 {
		v.rules = append(v.rules, r)
		return
	}
	audiences := distinct(v.rules[i].Audiences, r.Audiences)
	if len(r.Audiences) == 0 || len(v.rules[i].Audiences) == 0 {
		audiences = nil
	}
	if r.readsQuery() {
		v.rules[i] = r
	}
	v.rules[i].Audiences = audiences
}

func (v verifier) claimHeaders() (list []configv1.JWTClaimHeader) {
	for _, r := range v.rules {
		for _, h := range r.ClaimHeaders {
			own := configv1.JWTClaimHeader{Claim: configv1.JWTClaimName(claimName(strings.Split(h.Claim, "."))), Header: configv1.AuthIdentityHeader(strings.ToLower(h.Header))}
			if !slices.Contains(list, own) {
				list = append(list, own)
			}
		}
	}
	return list
}

// hasUniformHeaders reports whether all issuers set the same headers. Otherwise one could set the header of another.
func (v verifier) hasUniformHeaders() bool {
	return !slices.ContainsFunc(v.rules, func(r jwtRule) bool { return len(r.ClaimHeaders) != len(v.claimHeaders()) })
}

const mixedHeaders = "issuers whose tokens are in the same place must have the same outputClaimToHeaders"

func (v verifier) forPods() *configv1.AccessJWT {
	out := &configv1.AccessJWT{FromHeader: configv1.AuthHeaderName(v.header), FromCookie: v.cookie, ClaimHeaders: v.claimHeaders()}
	for _, r := range v.rules {
		keys := configv1.AccessJWTKeys{Inline: r.Keys, Remote: configv1.AccessEndpoint{URL: r.KeysURL}}
		out.Providers = append(out.Providers, configv1.AccessJWTProvider{Issuer: r.Issuer, Audiences: r.Audiences, Keys: keys, AllowInQuery: r.readsQuery()})
	}
	return out
}

// forGateways returns the check that requires a matching token.
func (v verifier) forGateways(m *configv1.JWTMatch) *configv1.JWTAuth {
	out := &configv1.JWTAuth{FromHeader: configv1.AuthHeaderName(v.header), FromCookie: v.cookie}
	out.RequiredClaims, out.ClaimHeaders = m.RequiredClaims, v.claimHeaders()
	for _, r := range slice.Where(v.rules, func(r jwtRule) bool { return m.Issuers == nil || slices.Contains(m.Issuers, r.Issuer) }) {
		p := configv1.JWTProvider{Issuer: r.Issuer, Audiences: r.Audiences}
		switch {
		case r.Keys != "":
			p.Keys.Inline = r.Keys
		case r.KeysURL != "":
			p.Keys.Remote = &configv1.AuthEndpoint{URL: r.KeysURL, BackendRef: serviceIn(string(r.KeysURL))}
		default:
			p.BackendRef = serviceIn(string(r.Issuer))
		}
		out.Providers = append(out.Providers, p)
	}
	return out
}

// serviceIn returns the Service of an http URL, or the zero value.
func serviceIn(text string) gatewayv1.BackendObjectReference {
	if u, err := url.Parse(text); err == nil && u.Scheme == "http" {
		if name, isService := serviceOf(u.Hostname(), ""); isService {
			return serviceRef(name, cmp.Or(parsePort(u.Port()), 80))
		}
	}
	return gatewayv1.BackendObjectReference{}
}
