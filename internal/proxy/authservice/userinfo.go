package authservice

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"slices"
	"strings"

	"google.golang.org/protobuf/types/known/structpb"

	"aether.io/aether/internal/proxy/authservice/provider"
	"aether.io/aether/internal/proxy/authservice/session"
)

// claimNames lists the claims that a provider keeps elsewhere (OpenID Connect Core 1.0, 5.6.2).
const claimNames = "_claim_names"

// sessionClaims returns the claims of a session's ID token, together with those from the UserInfo endpoint.
func sessionClaims(s session.Session) (claims, error) {
	c, err := readClaims(s.IDToken)
	if err != nil || s.UserInfo == "" {
		return c, err
	}
	var all structpb.Struct
	if all.UnmarshalJSON([]byte(s.UserInfo)) != nil || len(all.GetFields()) == 0 {
		return claims{}, errors.New("the claims from the UserInfo endpoint are malformed")
	}
	maps.Copy(all.GetFields(), c.GetFields())
	return claims{&all}, nil
}

// absent returns the names of the top-level claims that the rules require or forward, and that c lacks.
func (r claimRules) absent(c claims) (required, forwarded []string) {
	for _, claim := range r.Required {
		required = append(required, claim.Path[0])
	}
	for _, h := range r.Headers {
		forwarded = append(forwarded, h.Path[0])
	}
	present := func(name string) bool { return c.at(name) != nil }
	return slices.DeleteFunc(required, present), slices.DeleteFunc(forwarded, present)
}

// userInfo returns, as a JSON object, the claims that the policy uses and that only the provider's UserInfo endpoint
// has (OpenID Connect Core 1.0, 5.3 and 5.4). It returns "" if there are none.
func (l *login) userInfo(ctx context.Context, id claims, accessToken string) (string, error) {
	wanted := slices.Concat(l.rules.absent(id))
	metadata, err := l.client.Metadata(ctx, l.Provider)
	if err != nil || len(wanted) == 0 || metadata.UserInfo == "" {
		return "", err
	}
	all, err := l.requestUserInfo(ctx, metadata.UserInfo, accessToken)
	if err != nil {
		return "", fmt.Errorf("ask the UserInfo endpoint: %w", err)
	}
	var subject string
	if json.Unmarshal(all["sub"], &subject) != nil || subject != id.text("sub") {
		return "", errors.New("the UserInfo endpoint describes another subject")
	}
	wanted = append(wanted, claimNames)
	if maps.DeleteFunc(all, func(name string, _ json.RawMessage) bool { return !slices.Contains(wanted, name) }); len(all) == 0 {
		return "", nil
	}
	text, err := json.Marshal(all)
	return string(text), err
}

func (l *login) requestUserInfo(ctx context.Context, url, accessToken string) (all map[string]json.RawMessage, err error) {
	endpoint, err := provider.Locate(l.Provider, "userinfo_endpoint", url)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, provider.Timeout)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, endpoint.URL, http.NoBody)
	if err != nil {
		return nil, err
	}
	req.Header.Set("Authorization", "Bearer "+accessToken)
	resp, err := l.client.HTTP(endpoint).Do(req)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", errUnavailable, err)
	}
	defer resp.Body.Close()
	switch {
	case temporary(resp.StatusCode):
		return nil, fmt.Errorf("%w: status %d", errUnavailable, resp.StatusCode)
	case resp.StatusCode == http.StatusOK && strings.HasPrefix(strings.ToLower(resp.Header.Get("Content-Type")), "application/jwt"):
		return l.readSignedUserInfo(ctx, resp.Body)
	case resp.StatusCode != http.StatusOK, json.NewDecoder(resp.Body).Decode(&all) != nil:
		return nil, fmt.Errorf("status %d without claims in JSON", resp.StatusCode)
	}
	return all, nil
}

// readSignedUserInfo verifies a response that is a JWT (OpenID Connect Core 1.0, 5.3.2).
func (l *login) readSignedUserInfo(ctx context.Context, body io.Reader) (all map[string]json.RawMessage, err error) {
	text, err := io.ReadAll(body)
	if err != nil {
		return nil, err
	}
	token := strings.TrimSpace(string(text))
	c, err := readClaims(token)
	if err != nil {
		return nil, fmt.Errorf("%w; encrypted responses are not supported", err)
	}
	if c.at("iss") != nil && c.text("iss") != l.Issuer || c.at("aud") != nil && !slices.Contains(c.texts("aud"), l.ClientID) {
		return nil, errors.New("the signed response has another issuer or audience")
	}
	payload, err := l.keys.VerifySignature(ctx, token)
	if err != nil {
		return nil, err
	}
	err = json.Unmarshal(payload, &all)
	return all, err
}

// completeClaims adds the claims of the UserInfo endpoint to a new session. It returns an error if a claim that the
// policy requires is still absent.
func (l *login) completeClaims(ctx context.Context, g *grant) error {
	var cause error
	g.UserInfo, cause = l.userInfo(ctx, g.claims, g.accessToken)
	return l.checkComplete(g.Session, cause)
}

// checkComplete returns an error if a session lacks a claim that the policy requires. cause is the failure of the
// UserInfo endpoint, if any.
func (l *login) checkComplete(s session.Session, cause error) error {
	c, err := sessionClaims(s)
	required, _ := l.rules.absent(c)
	switch distributed := slices.IndexFunc(required, func(name string) bool { return c.at(claimNames, name) != nil }); {
	case len(required) == 0:
		return nil
	case distributed >= 0:
		return errors.Join(fmt.Errorf("the provider sent the required claim %q as a distributed or aggregated claim, which is not supported; "+
			"make the provider send fewer groups, or require a role instead", required[distributed]), cause)
	case cause != nil, err != nil:
		return fmt.Errorf("the ID token lacks the required claims %q: %w", required, errors.Join(cause, err))
	}
	return fmt.Errorf("the provider did not send the required claims %q; check scopes", required)
}
