package authservice

import (
	"cmp"
	"context"
	"net/http"
	"net/url"
	"strings"
	"sync/atomic"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"

	"aether.io/aether/internal/envoy/auth"
	"aether.io/aether/internal/proxy/authservice/provider"
	"aether.io/aether/internal/proxy/authservice/session"
)

// login is a relying party of OpenID Connect.
type login struct {
	*auth.Login
	rules      claimRules
	bearer     *bearer // nil unless a token can replace a session
	client     *provider.Client
	keys       *provider.Keys
	verifier   *oidc.IDTokenVerifier
	codec      *session.Codec
	refreshes  *refreshes
	unescaped  atomic.Bool  // the token endpoint last accepted [unescapedCredentials]
	lastIssued atomic.Int64 // when the token endpoint last issued tokens, in Unix seconds
}

func (s *Service) newLogin(spec auth.Check, tokens *bearer) (*login, error) {
	l := &login{Login: spec.Login, rules: claimRules{spec.Login.Claims, spec.PublishClaims}, bearer: tokens, client: s.client, refreshes: s.refreshes}
	var err error
	if l.keys, err = s.client.Keys(l.Provider); err != nil {
		return nil, err
	}
	l.verifier = oidc.NewVerifier(l.Issuer, l.keys, &oidc.Config{
		ClientID: l.ClientID, SupportedSigningAlgs: provider.Algorithms(), Now: func() time.Time { return time.Now().Add(-clockSkew) },
	})
	l.codec, err = session.NewCodec(l.Login)
	return l, err
}

// visit is one request to a login.
type visit struct {
	*login
	request *request
	jar     *session.Jar
}

func (l *login) check(ctx context.Context, r *request) answer {
	r.Scheme = cmp.Or(l.Scheme, r.Scheme)
	v := visit{l, r, l.codec.Jar(r.Host(), r.header.Values("cookie"))}
	a := v.dispatch(ctx)
	if a.allowed && len(v.jar.Changes()) > 0 {
		// Every request with the old session must get the new one, and no shared cache may store it.
		a.decision.Expiry = time.Time{}
		a = a.with("cache-control", "private")
	}
	return a.with("set-cookie", v.jar.Changes()...)
}

func (v visit) dispatch(ctx context.Context) answer {
	switch path, query, _ := strings.Cut(v.request.URI, "?"); path {
	case v.LogoutPath:
		return v.logOut(ctx)
	case v.RedirectPath:
		params, _ := url.ParseQuery(query) // malformed parameters count as missing
		// Under a binding policy, the callback of a second login passes the first like any other request.
		if state := params.Get("state"); strings.HasPrefix(state, v.CookiePrefix) || !strings.HasPrefix(state, "aether-") {
			return v.finish(ctx, params)
		}
	}
	anonymous := v.begin
	if v.bearer != nil {
		if v.bearer.find(v.request).text != "" {
			byToken := v.bearer.check(ctx, v.request)
			if byToken.allowed {
				return byToken
			}
			anonymous = func(context.Context) answer { return byToken }
		}
	}
	switch s, exists := v.jar.Session(); {
	case exists && v.current(s):
		return v.admit(s)
	case exists && s.RefreshToken != "":
		return v.renew(ctx, s, anonymous)
	}
	return anonymous(ctx)
}

func (l *login) needsAccessToken() bool { return l.ForwardAccessToken || !l.HideTokens }

// current reports whether a session can be used as it is. An earlier version of the policy may have stored less.
func (l *login) current(s session.Session) bool {
	return time.Now().Before(s.Expiry) && (s.AccessToken != "" || !l.needsAccessToken())
}

// admit decides about a request with a current session. The policy's claims may have changed since the login.
func (v visit) admit(s session.Session) answer {
	c, err := sessionClaims(s)
	if err != nil {
		return loginFailed(err)
	}
	a := v.rules.decide(c, s.Expiry)
	if !a.allowed {
		return a
	}
	switch d := a.decision; {
	case v.PreserveAuthorization && v.request.value(auth.Authorization) != "":
	case v.ForwardAccessToken:
		d.Set[auth.Authorization] = "Bearer " + s.AccessToken
	default:
		d.Remove = append(d.Remove, auth.Authorization)
	}
	if v.bearer != nil && v.bearer.Header != "" && v.bearer.Header != auth.Authorization { // it has no valid token
		a.decision.Remove = append(a.decision.Remove, v.bearer.Header)
	}
	if !v.HideTokens {
		a.decision.Cookies = v.CookiePrefix + "id=" + s.IDToken + "; " + v.CookiePrefix + "access=" + s.AccessToken
	}
	return a
}

func loginFailed(err error) answer {
	return fail(http.StatusUnauthorized, "The login failed. The log of the gateway has the reason.", err)
}

func providerFailed(err error) answer {
	return fail(http.StatusServiceUnavailable, "The identity provider is unavailable. The log of the gateway has the reason.", err)
}
