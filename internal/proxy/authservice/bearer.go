package authservice

import (
	"context"
	"errors"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"time"

	"aether.io/aether/internal/envoy/auth"
	"aether.io/aether/internal/proxy/authservice/provider"
)

// clockSkew is the tolerance for the times in a token.
const clockSkew = time.Minute

// bearer checks JSON Web Tokens, with the same results as Envoy's filters.
type bearer struct {
	*auth.Token
	rules  claimRules
	keys   []*provider.Keys // of each provider
	cookie *regexp.Regexp   // matches everything that a backend might take for the token's cookie
}

func newBearer(spec auth.Check, client *provider.Client) (b *bearer, err error) {
	b = &bearer{Token: spec.Token, rules: claimRules{spec.Token.Claims, spec.PublishClaims}}
	for _, p := range b.Providers {
		keys, err := client.Keys(p)
		if err != nil {
			return nil, err
		}
		b.keys = append(b.keys, keys)
	}
	b.cookie, err = regexp.Compile(`(?:^|[;,\s])` + regexp.QuoteMeta(b.Cookie) + `\s*=`)
	return b, err
}

// find returns the request's token, or "". alone is false if the backend might read another token than this one.
func (b *bearer) find(r *request) (token string, alone bool) {
	switch {
	case b.Header != "":
		return r.value(b.Header), true
	case b.Cookie != "":
		if c, err := (&http.Request{Header: r.header}).Cookie(b.Cookie); err == nil {
			token = c.Value
		}
		return token, len(b.cookie.FindAllStringIndex(r.value("cookie"), 2)) < 2
	}
	token, sent := r.credentials("Bearer")
	if !sent {
		return "", !strings.Contains(strings.ToLower(r.value(auth.Authorization)), "bearer ")
	}
	return token, !strings.ContainsAny(token, " \t,;")
}

func (b *bearer) check(ctx context.Context, r *request) answer {
	token, alone := b.find(r)
	switch {
	case !alone:
		return deny(http.StatusForbidden, "The request has more than one token.")
	case token == "":
		return deny(http.StatusUnauthorized, "A token is required.").with("www-authenticate", bearerChallenge(r))
	}
	invalid := func(text string, err error) answer {
		return fail(http.StatusUnauthorized, text, err).with("www-authenticate", bearerChallenge(r)+`, error="invalid_token"`)
	}
	c, err := readClaims(token)
	if err != nil {
		return invalid("The token is malformed.", nil)
	}
	i := slices.IndexFunc(b.Providers, func(p auth.Provider) bool { return p.Issuer == c.text("iss") })
	expiry, current := c.validity()
	switch {
	case i < 0:
		return invalid("The token has another issuer.", nil)
	case !current:
		return invalid("The token has expired or is not valid yet.", nil)
	}
	switch _, err := b.keys[i].VerifySignature(ctx, token); {
	case errors.Is(err, provider.ErrSignature):
		return invalid("The signature of the token is invalid.", nil)
	case err != nil:
		return invalid("The keys of the issuer are unavailable.", err)
	case !forAudience(c.texts("aud"), b.Providers[i].Audiences):
		return deny(http.StatusForbidden, "The token is for another audience.")
	}
	a := b.rules.decide(c, expiry)
	if a.allowed && b.Header == "" && b.Cookie == "" {
		r.normalizeScheme("Bearer", a.decision)
	}
	return a
}

func bearerChallenge(r *request) string {
	return `Bearer realm="` + r.Scheme + "://" + r.Authority + `/"`
}

// validity returns when a token stops being valid, or the zero time, and whether it is valid now.
func (c claims) validity() (end time.Time, current bool) {
	start, startOK := c.time("nbf")
	end, endOK := c.time("exp")
	if !end.IsZero() {
		end = end.Add(clockSkew)
	}
	return end, startOK && endOK && time.Until(start) <= clockSkew && (end.IsZero() || time.Until(end) > 0)
}

// forAudience compares audiences as Envoy does: without http:// or https:// and a final slash.
func forAudience(has, accepted []string) bool {
	bare := func(audience string) string {
		rest, plain := strings.CutPrefix(audience, "http://")
		if !plain {
			rest = strings.TrimPrefix(audience, "https://")
		}
		return strings.TrimSuffix(rest, "/")
	}
	return len(accepted) == 0 || slices.ContainsFunc(accepted, func(a string) bool {
		return slices.ContainsFunc(has, func(h string) bool { return bare(h) == bare(a) })
	})
}
