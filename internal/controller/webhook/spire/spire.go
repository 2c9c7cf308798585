// Package spire obtains the webhook's certificate and CA certificates from the SPIRE Workload API, and
// watches both for changes. If SPIRE is absent, slow or misconfigured, the source returns an error
// that says why. It never blocks the rest of the controller.
package spire

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"github.com/spiffe/go-spiffe/v2/workloadapi"

	"aether.io/aether/internal/identity/spireapi"
	"aether.io/aether/internal/identity/svid"
	"aether.io/aether/internal/process/logkey"
	"aether.io/aether/internal/process/run"
)

// ErrNone means that no valid certificate is available. The wrapping error gives the cause.
var ErrNone = errors.New("no certificate from SPIRE")

// Config configures a Source.
type Config struct {
	// Socket is the Workload API's address, as unix:///path. Required.
	Socket string
	// ServerName is the DNS name that clients call. The certificate must contain it. Required.
	ServerName string
	// Now is the clock used to check expiry. It defaults to time.Now.
	Now func() time.Time
	Log *slog.Logger
}

// Source holds the current certificate and roots. It is safe for concurrent use.
type Source struct {
	Config
	changed run.Signal // signals a new certificate or new roots

	mu      sync.Mutex // guards the fields below
	cert    *tls.Certificate
	roots   svid.Bundle
	lastErr error // nil if the last update succeeded
}

// New validates c. It does not connect to SPIRE.
func New(c Config) (*Source, error) {
	if c.ServerName == "" {
		return nil, errors.New("no server name")
	}
	if err := workloadapi.ValidateAddress(c.Socket); err != nil {
		return nil, fmt.Errorf("workload socket %q: %w", c.Socket, err)
	}
	if c.Now == nil {
		c.Now = time.Now
	}
	return &Source{Config: c, changed: run.NewSignal(), lastErr: errors.New("the agent has not responded yet")}, nil
}

// Certificate returns the newest certificate that has the server name. If there is none, or it has
// expired, the error wraps [ErrNone].
func (s *Source) Certificate() (*tls.Certificate, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case s.cert == nil:
		return nil, fmt.Errorf("%w: %w", ErrNone, s.lastErr)
	case !s.Now().After(s.cert.Leaf.NotAfter):
		return s.cert, nil
	}
	err := fmt.Errorf("%w: the last certificate expired at %s", ErrNone, s.cert.Leaf.NotAfter.UTC().Format(time.RFC3339))
	if s.lastErr != nil {
		err = fmt.Errorf("%w, and renewal failed: %w", err, s.lastErr)
	}
	return nil, err
}

// Roots returns the CA certificates of the SVID's trust domain. It is empty before the first SVID.
func (s *Source) Roots() svid.Bundle {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.roots
}

// Changed signals that the certificate or the roots changed. Signals are coalesced, and there must be
// only one receiver.
func (s *Source) Changed() <-chan struct{} { return s.changed }

// Run watches SPIRE until ctx is done, retrying after any failure.
func (s *Source) Run(ctx context.Context) error {
	return spireapi.Watch(ctx, s.Socket, watcher{s})
}

// watcher implements workloadapi.X509ContextWatcher.
type watcher struct{ *Source }

// OnX509ContextUpdate implements workloadapi.X509ContextWatcher.
func (w watcher) OnX509ContextUpdate(c *workloadapi.X509Context) {
	cert, err := choose(c, w.ServerName)
	if err != nil {
		w.fail(err)
		return
	}
	bundle, err := c.Bundles.GetX509BundleForTrustDomain(cert.domain)
	if err != nil {
		w.fail(err)
		return
	}
	roots := svid.NewBundle(bundle.X509Authorities()...)
	if roots.IsZero() {
		w.fail(fmt.Errorf("the trust bundle for %s is empty", cert.domain))
		return
	}
	w.mu.Lock()
	changed := w.cert == nil || !w.cert.Leaf.Equal(cert.Leaf) || !w.roots.Equal(roots)
	w.cert, w.roots, w.lastErr = &cert.Certificate, roots, nil
	w.mu.Unlock()
	if !changed {
		return
	}
	w.Log.Info("webhook certificate from SPIRE", logkey.Identity, cert.Leaf.URIs[0].String(), logkey.NotAfter, cert.Leaf.NotAfter, logkey.Count, len(roots.Certificates()))
	w.changed.Send()
}

// OnX509ContextWatchError implements workloadapi.X509ContextWatcher.
func (w watcher) OnX509ContextWatchError(err error) {
	if !errors.Is(err, context.Canceled) {
		w.fail(err)
	}
}

// fail records err and logs it unless it repeats the previous error.
func (w watcher) fail(err error) {
	w.mu.Lock()
	known := w.lastErr != nil && w.lastErr.Error() == err.Error()
	w.lastErr = err
	w.mu.Unlock()
	if !known {
		w.Log.Warn("no new webhook certificate from SPIRE", logkey.Error, err)
	}
}
