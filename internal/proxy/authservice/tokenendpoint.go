package authservice

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"time"

	"golang.org/x/oauth2"

	"aether.io/aether/internal/proxy/authservice/provider"
)

// An error wraps both if the response does not show which applies.
var (
	errUnavailable = errors.New("the provider is unavailable")
	errRefused     = errors.New("the token endpoint refused the grant")
)

// requestTokens presents a grant to the token endpoint.
func (l *login) requestTokens(ctx context.Context, call func(context.Context, *oauth2.Config) (*oauth2.Token, error)) (*oauth2.Token, error) {
	if err := l.keys.Load(ctx); err != nil { // before the call spends a code or a refresh token
		return nil, fmt.Errorf("%w: %w", errUnavailable, err)
	}
	endpoint := l.TokenEndpoint
	if endpoint.URL == "" {
		metadata, err := l.client.Metadata(ctx, l.Provider)
		if err == nil {
			endpoint, err = provider.Locate(l.Provider, "token_endpoint", metadata.Token)
		}
		if err != nil {
			return nil, fmt.Errorf("%w: %w", errUnavailable, err)
		}
	}
	config := &oauth2.Config{ClientID: l.ClientID, ClientSecret: string(l.ClientSecret), Endpoint: oauth2.Endpoint{TokenURL: endpoint.URL, AuthStyle: oauth2.AuthStyleInHeader}}
	if l.SecretInBody {
		config.Endpoint.AuthStyle = oauth2.AuthStyleInParams
	}
	ctx, cancel := context.WithTimeout(ctx, provider.Timeout)
	defer cancel()
	attempt := func(unescaped bool) (*oauth2.Token, error) {
		client := l.client.HTTP(endpoint)
		if unescaped {
			client.Transport = unescapedCredentials{client.Transport, config}
		}
		return call(context.WithValue(ctx, oauth2.HTTPClient, client), config)
	}
	unescaped := l.unescaped.Load()
	tokens, err := attempt(unescaped)
	if credentials := l.ClientID + config.ClientSecret; rejectsClient(err) && !l.SecretInBody && url.QueryEscape(credentials) != credentials {
		if tokens, err = attempt(!unescaped); err == nil {
			l.unescaped.Store(!unescaped)
		}
	}
	if err != nil {
		return nil, l.classify(err)
	}
	l.lastIssued.Store(time.Now().Unix())
	return tokens, nil
}

// unescapedCredentials sends the client's ID and secret as they are. RFC 6749, 2.3.1 escapes them within
// Authorization, but some providers do not reverse that.
type unescapedCredentials struct {
	next   http.RoundTripper
	config *oauth2.Config
}

func (u unescapedCredentials) RoundTrip(req *http.Request) (*http.Response, error) {
	req = req.Clone(req.Context())
	req.SetBasicAuth(u.config.ClientID, u.config.ClientSecret)
	return u.next.RoundTrip(req)
}

// rejectsClient reports whether the token endpoint did not accept the client's credentials.
func rejectsClient(err error) bool {
	failure, responded := errors.AsType[*oauth2.RetrieveError](err)
	return responded && (failure.ErrorCode == "invalid_client" || failure.ErrorCode == "unauthorized_client" ||
		failure.Response.StatusCode == http.StatusUnauthorized && failure.ErrorCode != "invalid_grant")
}

// classify describes the failure of a token request without the response's body, which may repeat credentials.
func (l *login) classify(err error) error {
	failure, responded := errors.AsType[*oauth2.RetrieveError](err)
	if !responded {
		return fmt.Errorf("%w: %w", errUnavailable, err)
	}
	blamesRequest := !slices.Contains([]string{"", "server_error", "temporarily_unavailable"}, failure.ErrorCode)
	switch status := failure.Response.StatusCode; {
	case status == http.StatusInternalServerError && blamesRequest: // Dex, both for a revoked upstream token and for a storage failure
		return fmt.Errorf("%w, or %w with status %d and the error %.64q (%.300q)",
			errUnavailable, errRefused, status, failure.ErrorCode, l.redact(failure.ErrorDescription))
	case temporary(status), failure.ErrorCode == "" && status != http.StatusBadRequest && status != http.StatusUnauthorized: // as from a load balancer
		return fmt.Errorf("%w: the token endpoint responded with status %d", errUnavailable, status)
	case failure.ErrorCode == "invalid_client", failure.ErrorCode == "unauthorized_client":
		return fmt.Errorf("the token endpoint returned %s (%.300q); check clientID, the client secret and clientAuthentication",
			failure.ErrorCode, l.redact(failure.ErrorDescription))
	default:
		return fmt.Errorf("%w with status %d and the error %.64q (%.300q)", errRefused, status, failure.ErrorCode, l.redact(failure.ErrorDescription))
	}
}

// longWord matches a word that could be a code or a token.
var longWord = regexp.MustCompile(`\S{20,}`)

// redact removes what could be a credential from a provider's message.
func (l *login) redact(message string) string {
	const redacted = "[redacted]"
	secret := string(l.ClientSecret)
	return longWord.ReplaceAllString(strings.NewReplacer(secret, redacted, url.QueryEscape(secret), redacted).Replace(message), redacted)
}

func temporary(status int) bool {
	return status >= http.StatusInternalServerError || status == http.StatusTooManyRequests || status == http.StatusRequestTimeout
}
