package authserver

import (
	"fmt"
	"net/http"
	"time"

	"github.com/oauth2-proxy/mockoidc"
)

// The only client of a [Provider].
const (
	ClientID     = "shop"
	ClientSecret = "example-client-secret"
)

// Provider is the OpenID Connect provider of the oauth2-proxy project. It logs in every browser as
// jane.doe@example.com, a member of the groups engineering and design, without asking.
type Provider struct {
	*mockoidc.MockOIDC
	http.Handler
}

// NewProvider returns a provider with the issuer http://<authority>/oidc.
func NewProvider(authority string) (*Provider, error) {
	m, err := mockoidc.NewServer(nil)
	if err != nil {
		return nil, fmt.Errorf("create the OIDC provider: %w", err)
	}
	m.ClientID, m.ClientSecret = ClientID, ClientSecret
	m.Server = &http.Server{Addr: authority, ReadHeaderTimeout: time.Minute} // never started; it only names the issuer
	mux := http.NewServeMux()
	mux.HandleFunc(mockoidc.AuthorizationEndpoint, m.Authorize)
	mux.HandleFunc(mockoidc.TokenEndpoint, m.Token)
	mux.HandleFunc(mockoidc.JWKSEndpoint, m.JWKS)
	mux.HandleFunc(mockoidc.DiscoveryEndpoint, m.Discovery)
	return &Provider{MockOIDC: m, Handler: mux}, nil
}
