package authservice

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"golang.org/x/oauth2"

	"aether.io/aether/internal/proxy/authservice/session"
)

const (
	// defaultLifetime applies if the provider does not say when its tokens expire.
	defaultLifetime = time.Hour
	// maxMargin is how much earlier than its tokens a session expires, so that they are valid at the backend.
	maxMargin = 10 * time.Second
)

// grant is a verified response of the token endpoint.
type grant struct {
	session.Session
	claims      claims // of the ID token, if there is one
	accessToken string // even if the session omits it
}

// redeem exchanges an authorization code (OpenID Connect Core 1.0, 3.1.3).
func (v visit) redeem(ctx context.Context, code string, flow session.Flow) (*grant, error) {
	tokens, err := v.requestTokens(ctx, func(ctx context.Context, c *oauth2.Config) (*oauth2.Token, error) {
		c.RedirectURL = v.absolute(v.RedirectPath)
		return c.Exchange(ctx, code, oauth2.VerifierOption(flow.Verifier))
	})
	if err != nil {
		return nil, err
	}
	g, err := v.verify(ctx, tokens)
	switch {
	case err != nil:
		return nil, err
	case g.IDToken == "":
		return nil, errors.New("the provider issued no ID token")
	case g.claims.text("nonce") != flow.Nonce:
		return nil, errors.New("the ID token lacks the nonce of this login")
	}
	return g, nil
}

// refresh exchanges a session for its successor (OpenID Connect Core 1.0, 12).
func (l *login) refresh(ctx context.Context, old session.Session) (session.Session, error) {
	before, err := readClaims(old.IDToken)
	if err != nil {
		return session.Session{}, err
	}
	tokens, err := l.requestTokens(ctx, func(ctx context.Context, c *oauth2.Config) (*oauth2.Token, error) {
		return c.TokenSource(ctx, &oauth2.Token{RefreshToken: old.RefreshToken}).Token() // keeps the refresh token if there is no new one
	})
	if err != nil {
		return session.Session{}, err
	}
	if tokens.Extra("id_token") == old.IDToken { // some providers repeat it, even if it has expired
		tokens = tokens.WithExtra(nil)
	}
	g, err := l.verify(ctx, tokens)
	switch {
	case err != nil:
		return session.Session{}, err
	case g.IDToken == "":
		g.IDToken, g.claims = old.IDToken, before
	case g.claims.text("sub") != before.text("sub"):
		return session.Session{}, errors.New("the refreshed ID token has another subject")
	}
	// The old refresh token may be spent, so the new one must be kept in any case.
	if g.UserInfo, err = l.userInfo(ctx, g.claims, g.accessToken); errors.Is(err, errUnavailable) {
		g.UserInfo = old.UserInfo
	}
	// Some providers send fewer claims than at a login. Such a session would get 403 for as long as it is refreshed.
	if err := l.checkComplete(g.Session, err); err != nil {
		return session.Session{}, err
	}
	return g.Session, nil
}

func (l *login) verify(ctx context.Context, tokens *oauth2.Token) (*grant, error) {
	if strings.ContainsFunc(tokens.AccessToken, func(r rune) bool { return r < ' ' || r > '~' }) { // RFC 6749, A.12
		return nil, errors.New("the access token has invalid characters")
	}
	g := &grant{Session: session.Session{RefreshToken: tokens.RefreshToken}, accessToken: tokens.AccessToken}
	if l.needsAccessToken() {
		g.AccessToken = tokens.AccessToken
	}
	lifetime := defaultLifetime
	if !tokens.Expiry.IsZero() {
		lifetime = time.Until(tokens.Expiry)
	}
	if g.IDToken, _ = tokens.Extra("id_token").(string); g.IDToken != "" {
		id, err := l.verifier.Verify(ctx, g.IDToken)
		if err == nil {
			g.claims, err = readClaims(g.IDToken)
		}
		switch party := g.claims.text("azp"); {
		case err != nil:
			return nil, fmt.Errorf("verify the ID token: %w", err)
		case id.Subject == "", party != "" && party != l.ClientID:
			return nil, errors.New("the ID token has no subject, or was issued to another client")
		}
		left := time.Until(id.Expiry)
		if left <= 0 { // the clocks differ, and a session that has already expired would start a loop
			left += clockSkew
		}
		lifetime = min(lifetime, left)
	}
	g.Expiry = time.Now().Add(lifetime - min(lifetime/10, maxMargin))
	return g, nil
}
