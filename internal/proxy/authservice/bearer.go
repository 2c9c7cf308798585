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

// foundToken is the result of a search for a request's token.
type foundToken struct {
	text      string
	sent      bool // the backend might find a token, even if text is empty
	ambiguous bool // the backend might read another token than this one
	inQuery   bool
}

func (b *bearer) find(r *request) foundToken {
	found := b.findInHeaders(r)
	if !slices.ContainsFunc(b.Providers, func(p auth.Provider) bool { return p.InQuery }) {
		return found
	}
	for _, text := range r.parameters(auth.TokenParameter) {
		found = foundToken{text: text, sent: true, ambiguous: found.sent || found.ambiguous, inQuery: true}
	}
	return found
}

func (b *bearer) findInHeaders(r *request) foundToken {
	switch {
	case b.Header != "":
		return foundToken{text: r.value(b.Header), sent: len(r.header.Values(b.Header)) > 0}
	case b.Cookie != "":
		count := len(b.cookie.FindAllStringIndex(r.value("cookie"), 2))
		c, err := (&http.Request{Header: r.header}).Cookie(b.Cookie)
		if err != nil {
			return foundToken{sent: count > 0, ambiguous: count > 1}
		}
		return foundToken{text: c.Value, sent: c.Value != "", ambiguous: count > 1} // a logout often leaves an empty cookie
	}
	text, isBearer := r.credentials("Bearer")
	if !isBearer {
		return foundToken{ambiguous: strings.Contains(strings.ToLower(r.value(auth.Authorization)), "bearer ")}
	}
	return foundToken{text: text, sent: text != "", ambiguous: strings.ContainsAny(text, " \t,;")}
}

func (b *bearer) check(ctx context.Context, r *request) answer {
	found := b.find(r)
	token := found.text
	switch {
	case found.ambiguous:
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
	case found.inQuery && !b.Providers[i].InQuery:
		return invalid("A token of this issuer cannot be in the query.", nil)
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
	if a.allowed && !found.inQuery && b.Header == "" && b.Cookie == "" {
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
