package provider

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net/url"
	"strings"

	"aether.io/aether/internal/envoy/auth"
)

// maxURLs limits the total length of the URLs that are kept for an issuer.
const maxURLs = 8 << 10

// Metadata describes an issuer (OpenID Connect Discovery 1.0, 3).
type Metadata struct {
	Issuer        string `json:"issuer"`
	Authorization string `json:"authorization_endpoint"`
	Token         string `json:"token_endpoint"`
	Keys          string `json:"jwks_uri"`
	UserInfo      string `json:"userinfo_endpoint"`
	EndSession    string `json:"end_session_endpoint"`
}

// Metadata returns the metadata of a provider, which is empty if the provider has no Discovery.
func (c *Client) Metadata(ctx context.Context, p auth.Provider) (*Metadata, error) {
	if p.Discovery.URL == "" {
		return &Metadata{}, nil
	}
	type source struct {
		auth.Endpoint
		issuer string
	}
	from := source{p.Discovery.Endpoint, p.Issuer}
	return documentFor(c, from, func(ctx context.Context) (*Metadata, error) {
		body, err := c.get(ctx, from.Endpoint)
		if err != nil {
			return nil, err
		}
		var m Metadata
		switch err := json.Unmarshal(body, &m); {
		case err != nil:
			return nil, fmt.Errorf("read %s: %w", from.URL, err)
		case m.Issuer != from.issuer:
			return nil, fmt.Errorf("%s has the issuer %.300q, but the policy has %q", from.URL, m.Issuer, from.issuer)
		case len(m.Authorization)+len(m.Token)+len(m.Keys)+len(m.UserInfo)+len(m.EndSession) > maxURLs:
			return nil, fmt.Errorf("the URLs in %s are longer than %d bytes", from.URL, maxURLs)
		}
		return &m, nil
	}).get(ctx, nil)
}

// ParseURL parses the URL in the named field of an issuer's metadata.
func ParseURL(field, text string) (*url.URL, error) {
	u, err := url.Parse(text)
	if err != nil || u.Hostname() == "" || u.Scheme != "http" && u.Scheme != "https" {
		return nil, fmt.Errorf("the provider's %s %q is not an http or https URL", field, text)
	}
	return u, nil
}

// Locate returns the way to a URL in the named field of a provider's metadata. The provider cannot make the proxy
// call anything that the policy's author could not.
func Locate(p auth.Provider, field, text string) (auth.Endpoint, error) {
	u, err := ParseURL(field, text)
	if err != nil {
		return auth.Endpoint{}, err
	}
	base, err := url.Parse(p.Discovery.URL)
	if err != nil {
		return auth.Endpoint{}, err
	}
	switch issuer, err := url.Parse(p.Issuer); {
	case origin(u) == origin(base), err == nil && origin(u) == origin(issuer):
		u.Scheme, u.Host = base.Scheme, base.Host
		return auth.Endpoint{URL: u.String(), Cluster: p.Discovery.Cluster}, nil
	case !p.Discovery.OtherHosts:
		return auth.Endpoint{}, fmt.Errorf("the provider's %s %s is on another host; set it in the policy with a backendRef, or allow external names for the Gateway", field, text)
	case u.Scheme != "https" && base.Scheme == "https":
		return auth.Endpoint{}, fmt.Errorf("the provider's %s %s does not use https", field, text)
	}
	return auth.Endpoint{URL: text}, nil
}

func origin(u *url.URL) string {
	implied := "80"
	if u.Scheme == "https" {
		implied = "443"
	}
	return u.Scheme + "://" + strings.ToLower(u.Hostname()) + ":" + cmp.Or(u.Port(), implied)
}
