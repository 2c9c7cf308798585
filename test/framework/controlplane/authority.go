package controlplane

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"sync"
	"testing"
	"time"

	"github.com/spiffe/go-spiffe/v2/spiffeid"

	"aether.io/aether/internal/identity/ca"
	"aether.io/aether/internal/identity/svid"
	"aether.io/aether/test/framework/must"
)

// NewCA returns a CA whose SVIDs last for ttl.
func NewCA(t testing.TB, ttl time.Duration) *ca.Authority {
	dir := t.TempDir()
	a := must.OrPanic(ca.New(ca.Config{
		Store: ca.FileStore{Dir: dir + "/ca"}, Publisher: ca.BundleFile{Path: dir + "/ca.crt"},
		TrustDomain: spiffeid.RequireTrustDomainFromString(TrustDomain), SVIDTTL: ttl,
	}))
	Start(t, a.Run)
	<-a.Ready()
	return a
}

// RootsOf returns the roots of all the CAs.
func RootsOf(cas ...*ca.Authority) (roots svid.Bundle) {
	for _, a := range cas {
		roots = roots.With(a.Roots().Certificates()...)
	}
	return roots
}

// Authority combines CAs, so that a test can choose the step of a rotation.
type Authority struct {
	mu             sync.Mutex // guards the fields below
	signer, server *ca.Authority
	roots          svid.Bundle
}

// Set chooses the CA of SVIDs, the CA of the controller's listeners, and the trusted CAs.
func (a *Authority) Set(signer, server *ca.Authority, trusted ...*ca.Authority) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.signer, a.server, a.roots = signer, server, RootsOf(trusted...)
}

func (a *Authority) Current() (signer, server *ca.Authority) {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.signer, a.server
}

func (a *Authority) Roots() svid.Bundle {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.roots
}

func (a *Authority) Sign(ctx context.Context, req svid.Request) (svid.Issued, error) {
	signer, _ := a.Current()
	return signer.Sign(ctx, req)
}

// listenerTLS returns the configuration of a listener. The registrar presents an SVID, so it changes its
// CA before the controller does.
func (a *Authority) listenerTLS(id spiffeid.ID, clients tls.ClientAuthType) *tls.Config {
	return &tls.Config{
		MinVersion: tls.VersionTLS13, ClientAuth: clients, ClientCAs: x509.NewCertPool(), SessionTicketsDisabled: true,
		GetConfigForClient: func(*tls.ClientHelloInfo) (*tls.Config, error) {
			signer, server := a.Current()
			if id == Identity(Namespace, svid.RegistrarAccount) {
				server = signer
			}
			c := server.ServerTLS(id)
			c.ClientAuth, c.ClientCAs = clients, a.Roots().Pool()
			return c, nil
		},
	}
}
