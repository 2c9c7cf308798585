package authserver

import (
	"cmp"
	"crypto/ed25519"
	"crypto/rand"
	"encoding/json"
	"io"
	"maps"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"time"

	"github.com/go-jose/go-jose/v4"
	"github.com/go-jose/go-jose/v4/jwt"
	"golang.org/x/oauth2"
)

// Claims holds the JSON members of a token.
type Claims = map[string]any

// Behavior is what an [Issuer] does next.
type Behavior struct {
	Claims         Claims            // added to each token, or replacing its own
	Metadata       map[string]string // replaces members of the discovery document
	Lifetime       time.Duration     // of access tokens; 0 means an hour
	UserInfo       Claims            // added to the response of /userinfo
	Failures       map[string]int    // statuses by path
	Secret         string            // the client secret as it must appear in Authorization; "" means ClientSecret
	Refresh        Response          // replaces the response to a refresh, and leaves the refresh token valid
	SignedUserInfo string            // a JWT that replaces the response of /userinfo
	NoIDToken      bool
	Down           bool // every response is 503
}

// Response is a fixed response. The zero value means none.
type Response struct {
	Status int
	Body   string
}

// Issuer is an OpenID Connect provider that, unlike a [Provider], can misbehave. It logs in every browser
// without asking. Each code and each refresh token is valid once.
type Issuer struct {
	URL string

	mu       sync.Mutex
	behavior Behavior
	key      jose.JSONWebKey
	grants   map[string]url.Values // the authorization request of each code, and nil for each refresh token
	calls    map[string]int        // by path
}

// NewIssuer returns a provider whose endpoints are /authorize, /token, /keys, /userinfo and /logout of a URL without a path.
func NewIssuer(at string) *Issuer {
	i := &Issuer{URL: at, grants: map[string]url.Values{}, calls: map[string]int{}}
	i.Rotate()
	return i
}

// Set replaces the behavior.
func (i *Issuer) Set(b Behavior) {
	i.mu.Lock()
	defer i.mu.Unlock()
	i.behavior = b
}

// Rotate replaces the signing key.
func (i *Issuer) Rotate() {
	i.mu.Lock()
	defer i.mu.Unlock()
	i.key = jose.JSONWebKey{Key: ed25519.NewKeyFromSeed([]byte(rand.Text() + rand.Text())[:ed25519.SeedSize]), KeyID: rand.Text()}
}

// Calls returns the number of requests for a path.
func (i *Issuer) Calls(path string) int {
	i.mu.Lock()
	defer i.mu.Unlock()
	return i.calls[path]
}

// Token returns a new signed token.
func (i *Issuer) Token() string {
	i.mu.Lock()
	defer i.mu.Unlock()
	return i.sign("")
}

func (i *Issuer) sign(nonce string) string {
	claims := Claims{"iss": i.URL, "sub": "user", "aud": ClientID, "exp": time.Now().Add(time.Hour).Unix(), "jti": rand.Text(), "nonce": nonce}
	maps.Copy(claims, i.behavior.Claims)
	signer, _ := jose.NewSigner(jose.SigningKey{Algorithm: jose.EdDSA, Key: i.key}, nil) // the key is valid
	token, _ := jwt.Signed(signer).Claims(claims).Serialize()                            // an empty token fails the test
	return token
}

func (i *Issuer) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	i.mu.Lock()
	defer i.mu.Unlock()
	if i.calls[r.URL.Path]++; i.behavior.Down {
		w.WriteHeader(http.StatusServiceUnavailable)
		return
	}
	if status := i.behavior.Failures[r.URL.Path]; status != 0 {
		w.WriteHeader(status)
		return
	}
	w.Header().Set("Content-Type", "application/json")
	switch query := r.URL.Query(); r.URL.Path {
	case "/.well-known/openid-configuration":
		document := map[string]string{
			"issuer": i.URL, "authorization_endpoint": i.URL + "/authorize", "token_endpoint": i.URL + "/token",
			"jwks_uri": i.URL + "/keys", "end_session_endpoint": i.URL + "/logout", "userinfo_endpoint": i.URL + "/userinfo",
		}
		maps.Copy(document, i.behavior.Metadata)
		_ = json.NewEncoder(w).Encode(document)
	case "/keys":
		_ = json.NewEncoder(w).Encode(jose.JSONWebKeySet{Keys: []jose.JSONWebKey{i.key.Public()}})
	case "/userinfo":
		if !strings.HasPrefix(r.Header.Get("Authorization"), "Bearer ey") {
			w.WriteHeader(http.StatusUnauthorized)
		}
		if i.behavior.SignedUserInfo != "" {
			w.Header().Set("Content-Type", "application/jwt; charset=utf-8")
			_, _ = io.WriteString(w, i.behavior.SignedUserInfo)
			return
		}
		claims := Claims{"sub": "user"}
		maps.Copy(claims, i.behavior.UserInfo)
		_ = json.NewEncoder(w).Encode(claims)
	case "/authorize":
		code := rand.Text()
		i.grants[code] = query
		http.Redirect(w, r, query.Get("redirect_uri")+"?"+url.Values{"code": {code}, "state": query["state"]}.Encode(), http.StatusFound)
	case "/token":
		i.serveTokens(w, r)
	default:
		http.NotFound(w, r)
	}
}

func (i *Issuer) serveTokens(w http.ResponseWriter, r *http.Request) {
	type response struct {
		Error     string `json:"error,omitempty"`
		Access    string `json:"access_token,omitempty"`
		Type      string `json:"token_type,omitempty"`
		ID        string `json:"id_token,omitempty"`
		Refresh   string `json:"refresh_token,omitempty"`
		ExpiresIn int    `json:"expires_in,omitempty"`
	}
	if id, secret, _ := r.BasicAuth(); id != ClientID || secret != cmp.Or(i.behavior.Secret, ClientSecret) {
		w.WriteHeader(http.StatusUnauthorized)
		_ = json.NewEncoder(w).Encode(response{Error: "invalid_client"})
		return
	}
	if fixed := i.behavior.Refresh; fixed.Status != 0 && r.PostFormValue("refresh_token") != "" {
		w.WriteHeader(fixed.Status)
		_, _ = io.WriteString(w, fixed.Body)
		return
	}
	grant := cmp.Or(r.PostFormValue("code"), r.PostFormValue("refresh_token"))
	asked, valid := i.grants[grant]
	delete(i.grants, grant)
	if asked != nil {
		valid = asked.Get("redirect_uri") == r.PostFormValue("redirect_uri") &&
			asked.Get("code_challenge") == oauth2.S256ChallengeFromVerifier(r.PostFormValue("code_verifier"))
	}
	if !valid {
		w.WriteHeader(http.StatusBadRequest)
		_ = json.NewEncoder(w).Encode(response{Error: "invalid_grant"})
		return
	}
	out := response{Access: i.sign(""), Type: "Bearer", Refresh: rand.Text(), ExpiresIn: int(cmp.Or(i.behavior.Lifetime, time.Hour).Seconds())}
	if i.grants[out.Refresh] = nil; !i.behavior.NoIDToken {
		out.ID = i.sign(asked.Get("nonce"))
	}
	_ = json.NewEncoder(w).Encode(out)
}
