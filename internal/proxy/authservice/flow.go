package authservice

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strings"

	"golang.org/x/oauth2"

	"aether.io/aether/internal/proxy/authservice/provider"
	"aether.io/aether/internal/proxy/authservice/session"
)

// absolute returns a URL on the request's host. A redirect to a bare path that starts with // would name another.
func (v visit) absolute(uri string) string {
	return v.request.Scheme + "://" + v.request.Authority + uri
}

// begin sends a browser to the provider (OpenID Connect Core 1.0, 3.1.2.1).
func (v visit) begin(ctx context.Context) answer {
	if !v.request.mayNavigate() {
		return deny(http.StatusUnauthorized, "A login is required.").with("www-authenticate", bearerChallenge(v.request))
	}
	metadata, err := v.client.Metadata(ctx, v.Provider)
	if err != nil {
		return providerFailed(err)
	}
	flow := v.jar.Begin(v.request.URI)
	return toProvider("authorization_endpoint", cmp.Or(v.AuthorizationEndpoint, metadata.Authorization), v.Parameters, map[string]string{
		"response_type": "code", "client_id": v.ClientID, "redirect_uri": v.absolute(v.RedirectPath), "scope": strings.Join(v.Scopes, " "),
		"state": flow.State, "nonce": flow.Nonce, "code_challenge": oauth2.S256ChallengeFromVerifier(flow.Verifier), "code_challenge_method": "S256",
	})
}

// toProvider redirects to an endpoint. Parameters that are not empty replace those in its query.
func toProvider(field, endpoint string, parameters ...map[string]string) answer {
	u, err := provider.ParseURL(field, endpoint)
	if err != nil {
		return providerFailed(err)
	}
	query := u.Query()
	for _, set := range parameters {
		for name, value := range set {
			if value != "" {
				query.Set(name, value)
			}
		}
	}
	u.RawQuery = query.Encode()
	return redirect(http.StatusFound, u.String())
}

// finish handles the browser's return from the provider.
func (v visit) finish(ctx context.Context, params url.Values) answer {
	flow, err := v.jar.Resume(params.Get("state"))
	back := redirect(http.StatusFound, v.absolute(flow.URI))
	s, exists := v.jar.Session()
	switch {
	case errors.Is(err, session.ErrExpired): // the page starts another login
		return back
	case err != nil:
		return deny(http.StatusUnauthorized, fmt.Sprintf("The login failed, because %v.", err))
	case params.Has("iss") && params.Get("iss") != v.Issuer: // RFC 9207
		return loginFailed(fmt.Errorf("the callback has the issuer %.300q, but the policy has %q", params.Get("iss"), v.Issuer))
	case exists && v.current(s) && (params.Has("error") || beganWith(s, flow)):
		// The user went back in the history, or logged in through another tab. A provider may revoke the tokens
		// of a code that it receives again (RFC 6749, 4.1.2).
		return back
	case params.Get("code") == "":
		return fail(http.StatusUnauthorized, fmt.Sprintf("The identity provider refused the login: %.64q", params.Get("error")),
			fmt.Errorf("the provider returned the error %.64q: %.300q", params.Get("error"), params.Get("error_description")))
	}
	fresh, err := v.redeem(ctx, params.Get("code"), flow)
	if err == nil {
		// A user who lacks a claim gets a session too, in order to log out and use another account.
		if back.err = v.completeClaims(ctx, fresh); errors.Is(back.err, errUnavailable) {
			return providerFailed(back.err)
		}
		err = v.jar.Save(fresh.Session)
	}
	switch {
	case err == nil, exists && v.current(s):
		return back
	case errors.Is(err, errUnavailable):
		return providerFailed(err)
	}
	return loginFailed(err)
}

func beganWith(s session.Session, flow session.Flow) bool {
	c, err := readClaims(s.IDToken)
	return err == nil && c.text("nonce") == flow.Nonce
}
