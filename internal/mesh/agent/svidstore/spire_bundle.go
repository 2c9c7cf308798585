package svidstore

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"slices"

	delegatedv1 "github.com/spiffe/spire-api-sdk/proto/spire/api/agent/delegatedidentity/v1"

	"aether.io/aether/internal/identity/svid"
	"aether.io/aether/internal/process/atomicfile"
	"aether.io/aether/internal/process/logkey"
)

// Roots implements Source. The mesh does not trust the built-in CA while it uses SPIRE.
func (s *SPIRE) Roots(svid.Bundle) (svid.Bundle, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.roots.IsZero() {
		return s.roots, fmt.Errorf("SPIRE has not sent the trust bundle: %w", s.rootsError)
	}
	return s.roots, nil
}

// Err returns why the agent gets no updates from SPIRE, or nil.
func (s *SPIRE) Err() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.rootsError
}

func (s *SPIRE) rootsFile() string { return fileOf(s.c.Dir, s.c.TrustDomain.Name()) }

func (s *SPIRE) restoreRoots() {
	text, err := os.ReadFile(s.rootsFile())
	if err == nil {
		s.roots, err = svid.ParseBundle(text)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		s.c.Log.Warn("ignored a damaged trust bundle file", logkey.Path, s.rootsFile(), logkey.Error, err)
	}
}

func (s *SPIRE) watchRoots(ctx context.Context, client delegatedv1.DelegatedIdentityClient) {
	subscribe(ctx, func(ctx context.Context) (receiver[*delegatedv1.SubscribeToX509BundlesResponse], error) {
		return client.SubscribeToX509Bundles(ctx, &delegatedv1.SubscribeToX509BundlesRequest{})
	}, func(m *delegatedv1.SubscribeToX509BundlesResponse) bool {
		s.setRoots(bundleOf(m.GetCaCertificates(), s.c.TrustDomain))
		return true
	}, func(err error) { s.setRoots(svid.Bundle{}, err) })
}

// bundleOf returns the roots of one trust domain. Federated bundles are left out, because Envoy would let
// their CAs sign for every trust domain.
func bundleOf(bundles map[string][]byte, domain svid.TrustDomain) (svid.Bundle, error) {
	der := bundles[domain.IDString()]
	if len(der) == 0 {
		return svid.Bundle{}, fmt.Errorf("SPIRE has no bundle for the trust domain %s; set spire.trustDomain to one of %v", domain, slices.Sorted(maps.Keys(bundles)))
	}
	roots, err := x509.ParseCertificates(der)
	if err != nil {
		return svid.Bundle{}, fmt.Errorf("SPIRE sent an invalid bundle for the trust domain %s: %w", domain, err)
	}
	return svid.NewBundle(roots...), nil
}

// setRoots records a bundle. After an error, the last bundle stays in effect.
func (s *SPIRE) setRoots(roots svid.Bundle, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	defer s.c.Wake()
	if err != nil && (s.rootsError == nil || s.rootsError.Error() != err.Error()) {
		s.c.Log.Warn("no new trust bundle from SPIRE; retrying", logkey.Error, err)
	}
	if s.rootsError = err; err != nil || roots.Equal(s.roots) {
		return
	}
	s.roots = roots
	s.c.Log.Info("trust bundle from SPIRE", logkey.Count, len(roots.Certificates()))
	if err := atomicfile.Write(s.rootsFile(), roots.PEM(), 0o600); err != nil {
		s.c.Log.Error("cannot persist SPIRE's trust bundle", logkey.Error, err)
	}
}
