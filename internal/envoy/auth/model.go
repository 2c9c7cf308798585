package auth

import (
	"crypto/sha256"
	"encoding/hex"
	"net/netip"
	"slices"
	"strings"
	"time"
)

// Proxies receive and store the types of this file as JSON, within a [Check]. A proxy refuses a check with a
// field that it does not know, so a new field must be omitted while it is unused. Header names are in lower case.

// Authentication holds the ways in which a client may identify itself. Basic and APIKey each exclude the others.
// With both Token and Login, either is enough.
type Authentication struct {
	Basic  *Basic  `json:"basic,omitempty"`
	APIKey *APIKey `json:"apiKey,omitempty"`
	Token  *Token  `json:"token,omitempty"`
	Login  *Login  `json:"login,omitempty"`
}

// Basic requires HTTP basic authentication.
type Basic struct {
	Users               map[string]string `json:"users"` // password hashes by user name
	Realm               string            `json:"realm"`
	UserHeader          string            `json:"userHeader,omitempty"`
	RemoveAuthorization bool              `json:"removeAuthorization,omitempty"`
	AllowPreflights     bool              `json:"allowPreflights,omitempty"`
}

// APIKey requires a known key in a header.
type APIKey struct {
	Clients         map[string]string `json:"clients"` // names by [KeyDigest]
	Header          string            `json:"header"`
	ClientHeader    string            `json:"clientHeader,omitempty"`
	AllowPreflights bool              `json:"allowPreflights,omitempty"`
}

// KeyDigest returns the form in which proxies know an API key. The time to look up a digest reveals nothing about a key.
func KeyDigest(key string) string {
	sum := sha256.Sum256([]byte(key))
	return hex.EncodeToString(sum[:])
}

// Token requires a JSON Web Token. It is read from Header or Cookie or, if both are empty, from the
// Authorization header.
type Token struct {
	Providers       []Provider `json:"providers"` // a token of one of them is enough
	Header          string     `json:"header,omitempty"`
	Cookie          string     `json:"cookie,omitempty"`
	AllowPreflights bool       `json:"allowPreflights,omitempty"`
	Claims
}

// TokenParameter is the query parameter for a token (RFC 6750, 2.3).
const TokenParameter = "access_token"

// Provider is an issuer of tokens.
type Provider struct {
	Issuer    string    `json:"issuer"`
	Audiences []string  `json:"audiences,omitempty"` // empty accepts every audience
	Keys      Keys      `json:"keys,omitzero"`       // zero if they are discovered
	Discovery Discovery `json:"discovery,omitzero"`  // zero if nothing is discovered
	InQuery   bool      `json:"inQuery,omitempty"`   // also read [TokenParameter]; only for pods, which cache no decisions
}

// Discovery locates the metadata of an issuer.
type Discovery struct {
	Endpoint
	// OtherHosts lets the metadata name endpoints on further hosts, to which the proxy connects directly.
	OtherHosts bool `json:"otherHosts,omitempty"`
}

// DiscoveryURL returns the default URL of an issuer's metadata (OpenID Connect Discovery 1.0, 4).
func DiscoveryURL(issuer string) string {
	return strings.TrimSuffix(issuer, "/") + "/.well-known/openid-configuration"
}

// Keys is a key set. At most one field is set.
type Keys struct {
	Local  string   `json:"local,omitempty"` // from [ParseKeys]
	Remote Endpoint `json:"remote,omitzero"`
}

// Endpoint is a URL, and the cluster to request it from. Without a cluster, the auth service connects to the
// URL's host. Redirects are never followed.
type Endpoint struct {
	URL     string `json:"url,omitempty"`
	Cluster string `json:"cluster,omitempty"`
}

// Claims checks and forwards the claims of a verified token.
type Claims struct {
	Required []RequiredClaim `json:"requiredClaims,omitempty"`
	Headers  []ClaimHeader   `json:"claimHeaders,omitempty"`
}

// RequiredClaim requires that a claim equals one of the values, or is a list that contains one.
type RequiredClaim struct {
	Path   []string   `json:"path"` // keys of nested objects
	Values []string   `json:"values"`
	Match  ClaimMatch `json:"match,omitempty"`
}

// ClaimMatch is the field match of the API. If it is set, values can start or end with "*", and match only strings.
type ClaimMatch string

// MatchWords makes a string count as the list of its words.
const MatchWords ClaimMatch = "Words"

// Accepts reports whether one text of the claim satisfies the condition.
func (r RequiredClaim) Accepts(text string) bool {
	return slices.ContainsFunc(r.Values, func(value string) bool {
		switch {
		case r.Match == "":
		case strings.HasPrefix(value, "*"):
			return text != "" && strings.HasSuffix(text, value[1:])
		case strings.HasSuffix(value, "*"):
			return strings.HasPrefix(text, value[:len(value)-1])
		}
		return text == value
	})
}

// ClaimPath returns the keys that lead to a claim. A name that starts with a slash is a JSON Pointer.
func ClaimPath(name string) []string {
	pointer, nested := strings.CutPrefix(name, "/")
	if !nested {
		return []string{name}
	}
	keys, unescape := strings.Split(pointer, "/"), strings.NewReplacer("~1", "/", "~0", "~")
	for i := range keys {
		keys[i] = unescape.Replace(keys[i])
	}
	return keys
}

// ClaimHeader copies a claim to a request header.
type ClaimHeader struct {
	Path   []string `json:"path"`
	Header string   `json:"header"`
	Join   bool     `json:"join,omitempty"` // join the items of a list with commas
}

// Login requires a session that began with the authorization code flow of OpenID Connect. Empty endpoints are
// discovered, if the provider has a Discovery.
type Login struct {
	Provider
	AuthorizationEndpoint string            `json:"authorizationEndpoint,omitempty"`
	TokenEndpoint         Endpoint          `json:"tokenEndpoint,omitzero"`
	EndSessionEndpoint    string            `json:"endSessionEndpoint,omitempty"`
	ClientID              string            `json:"clientID"`
	ClientSecret          []byte            `json:"clientSecret"`
	SecretInBody          bool              `json:"secretInBody,omitempty"` // client_secret_post instead of client_secret_basic
	Scopes                []string          `json:"scopes"`
	Parameters            map[string]string `json:"parameters,omitempty"` // for the authorization endpoint
	RedirectPath          string            `json:"redirectPath"`
	LogoutPath            string            `json:"logoutPath"`
	ForwardAccessToken    bool              `json:"forwardAccessToken,omitempty"`
	CookieKey             []byte            `json:"cookieKey"`
	// CookiePrefix has the form aether-<8 characters>-, and differs between policies. It starts the names of the
	// login's cookies, and its parameter state.
	CookiePrefix string `json:"cookiePrefix"`
	LoginOptions
	Claims
}

// SessionCookie follows [Login.CookiePrefix] in the names of the cookies that hold a session.
const SessionCookie = "session"

// LoginOptions holds the settings of a login that only the auth service implements.
type LoginOptions struct {
	Scheme                string `json:"scheme,omitempty"` // replaces the request's scheme in redirects
	PostLogoutURL         string `json:"postLogoutURL,omitempty"`
	CookieDomain          string `json:"cookieDomain,omitempty"`
	HideTokens            bool   `json:"hideTokens,omitempty"` // the backend gets no cookies with the tokens
	PreserveAuthorization bool   `json:"preserveAuthorization,omitempty"`
	AllowPreflights       bool   `json:"allowPreflights,omitempty"`
}

// External asks an authorization service about each request. Without a URL, an HTTP check has the client's host.
type External struct {
	Endpoint
	GRPC            bool          `json:"-"`
	Authority       string        `json:"-"`                         // host and port of the Service
	IdentityHeaders []string      `json:"identityHeaders,omitempty"` // the only headers that the service may change
	Timeout         time.Duration `json:"timeout"`

	ContextExtensions map[string]string `json:"-"` // for gRPC only

	// The other fields are for HTTP only.
	Path            string   `json:"path,omitempty"`       // replaces the request's path and query
	PathPrefix      string   `json:"pathPrefix,omitempty"` // precedes the request's path
	Method          string   `json:"method,omitempty"`     // replaces the request's method
	RequestHeaders  []string `json:"requestHeaders,omitempty"`
	AllHeaders      bool     `json:"allHeaders,omitempty"`
	Any2xx          bool     `json:"any2xx,omitempty"`
	SignInURL       string   `json:"signInURL,omitempty"` // see [SignInURL]
	AllowPreflights bool     `json:"allowPreflights,omitempty"`
	// StatusOnly passes on nothing but the statuses 401 and 403 and a challenge. The check also gets
	// X-Scheme and X-Sent-From, as in ingress-nginx. It requires URL.
	StatusOnly bool `json:"statusOnly,omitempty"`
	// ClearAuthorization removes the client's Authorization header unless the service replaces it. It requires URL.
	ClearAuthorization bool `json:"clearAuthorization,omitempty"`
	// DenialCookies also passes on the service's cookies when StatusOnly hides its response.
	DenialCookies bool `json:"denialCookies,omitempty"`

	SetHeaders      map[string]string `json:"setHeaders,omitempty"`      // see [Variables.Expand]
	SignInParameter string            `json:"signInParameter,omitempty"` // replaces rd
	ReplaceCookies  bool              `json:"replaceCookies,omitempty"`  // the backend gets only the service's Cookie header
}

// Relay passes Envoy's request on to a gRPC authorization service, and adds context extensions. Envoy reads those only
// from a route's settings for the filter, which a filter within a stage cannot have.
type Relay struct {
	Endpoint
	Timeout           time.Duration     `json:"timeout"`
	ContextExtensions map[string]string `json:"contextExtensions"`
}

// Alternatives makes one check enough: the client's address, its credentials or External, in that order.
type Alternatives struct {
	Allow []netip.Prefix `json:"allow,omitempty"` // empty admits no client by its address
	Deny  []netip.Prefix `json:"deny,omitempty"`
}
