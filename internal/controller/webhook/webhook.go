// Package webhook implements the validating admission webhook for MeshConfigs. It denies invalid
// objects, naming each bad field, and warns about settings that have no effect. It does not read
// MeshConfigs from the API server; [Config] supplies the effective configuration.
//
// The serving certificate comes from [Files], the discovery CA or SPIRE. For the last two, a [Bundle]
// maintains the caBundle in the ValidatingWebhookConfiguration.
//
// The webhook fails open (failurePolicy: Ignore). While no replica is running, the CRD schema rejects
// the worst mistakes, and the controller catches the rest when it reads the object.
package webhook

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/model/meshconfig"
	"aether.io/aether/internal/process/connlimit"
	"aether.io/aether/internal/process/logkey"
)

// Listener limits. An API server opens one HTTP/1.1 connection per in-flight write, and allows 200
// such writes by default.
const (
	maxConnections = 1024
	maxPerAddress  = 256
	maxHeader      = 16 << 10
	// deadline limits reading and answering a request. It is at least the webhook configuration's
	// timeoutSeconds.
	deadline = 5 * time.Second
	// idleTimeout exceeds the API server's 90s idle timeout, so that the API server never sends a
	// review on a connection that the webhook is closing.
	idleTimeout = 2 * time.Minute
	// linger is how long the webhook keeps serving after shutdown starts, while API servers switch to
	// other replicas.
	linger = 3 * time.Second
)

// Certificates supplies the webhook's serving certificate.
type Certificates interface {
	// Certificate returns the current certificate, with Leaf set. It is called concurrently on every
	// handshake and must not block.
	Certificate() (*tls.Certificate, error)
}

// Config configures a Server.
type Config struct {
	Address      string       // required: host:port to bind
	Certificates Certificates // required
	// Trusts reports whether API servers trust a certificate yet. Until they do, the previous
	// certificate is served while it is valid. Nil trusts every certificate.
	Trusts func(*tls.Certificate) bool
	// TrustsSince returns when the caBundle behind Trusts last changed. Optional. Without it, a new
	// certificate is held back from its first handshake on, however long it has been trusted.
	TrustsSince      func() time.Time
	System           meshconfig.System
	ReleaseNamespace string // required
	// Release returns the release namespace's effective MeshConfig, or nil. Optional.
	Release    func() *configv1.MeshConfig
	Wrap       func(http.Handler) http.Handler // optional middleware
	Log        *slog.Logger                    // optional
	Registerer prometheus.Registerer           // optional
}

// Server answers reviews.
type Server struct {
	c         Config
	log       *slog.Logger
	validator validator
	metrics   metrics
	chooser   chooser
	open      atomic.Bool
	stopping  atomic.Bool
	linger    time.Duration
}

// New validates c. It does not open the listener.
func New(c Config) (*Server, error) {
	if c.Address == "" || c.Certificates == nil || c.ReleaseNamespace == "" {
		return nil, errors.New("a webhook needs an address, certificates and the release namespace")
	}
	if c.Log == nil {
		c.Log = slog.New(slog.DiscardHandler)
	}
	if c.Release == nil {
		c.Release = func() *configv1.MeshConfig { return nil }
	}
	s := &Server{
		c: c, log: c.Log, linger: linger,
		validator: validator{system: c.System, namespace: c.ReleaseNamespace, release: c.Release},
		chooser:   chooser{from: c.Certificates, trusts: c.Trusts, since: c.TrustsSince, now: time.Now, log: c.Log},
	}
	var err error
	s.metrics, err = newMetrics(c.Registerer, s.notAfter)
	return s, err
}

// Run serves reviews until a few seconds after ctx is done. It listens even without a certificate.
// Handshakes then fail, and the API server applies its failurePolicy.
func (s *Server) Run(ctx context.Context) error {
	var lc net.ListenConfig
	l, err := lc.Listen(ctx, "tcp", s.c.Address)
	if err != nil {
		return fmt.Errorf("listen on %s: %w", s.c.Address, err)
	}
	return s.serve(ctx, l)
}

func (s *Server) serve(ctx context.Context, l net.Listener) error {
	h := &handler{Server: s, large: make(chan struct{}, maxLarge), active: make(chan struct{}, maxConcurrent)}
	var answers http.Handler = h
	if s.c.Wrap != nil {
		answers = s.c.Wrap(h)
	}
	protocols := &http.Protocols{}
	protocols.SetHTTP1(true)
	srv := &http.Server{
		Handler: answers, Protocols: protocols, MaxHeaderBytes: maxHeader,
		ReadHeaderTimeout: deadline, ReadTimeout: deadline, WriteTimeout: 2 * deadline, IdleTimeout: idleTimeout,
		TLSConfig: &tls.Config{
			MinVersion:             tls.VersionTLS13,
			GetCertificate:         func(*tls.ClientHelloInfo) (*tls.Certificate, error) { return s.chooser.choose() },
			SessionTicketsDisabled: true, // a resumed session would outlive its certificate
		},
		BaseContext: func(net.Listener) context.Context { return context.WithoutCancel(ctx) }, // let in-flight requests finish
		ErrorLog:    slog.NewLogLogger(s.log.Handler(), slog.LevelDebug),                      // callers must not be able to flood the log
	}
	served := make(chan error, 1)
	go func() { served <- srv.ServeTLS(connlimit.New(l, maxConnections, maxPerAddress), "", "") }()
	s.open.Store(true)
	defer s.open.Store(false)
	s.log.Debug("listening", logkey.Addr, l.Addr().String())
	select {
	case err := <-served:
		return fmt.Errorf("serve %s: %w", l.Addr(), err)
	case <-ctx.Done():
	}
	s.stopping.Store(true)
	timer := time.NewTimer(s.linger)
	defer timer.Stop()
	select {
	case err := <-served:
		return fmt.Errorf("serve %s: %w", l.Addr(), err)
	case <-timer.C:
	}
	stopping, cancel := context.WithTimeout(context.WithoutCancel(ctx), deadline)
	defer cancel()
	if err := srv.Shutdown(stopping); err != nil {
		_ = srv.Close()
	}
	if err := <-served; !errors.Is(err, http.ErrServerClosed) {
		return fmt.Errorf("serve %s: %w", l.Addr(), err)
	}
	return ctx.Err()
}

// CheckListening returns an error unless the listener is open. It ignores the certificate, because
// failing readiness would also stop this replica from serving proxies.
func (s *Server) CheckListening() error {
	if s.open.Load() {
		return nil
	}
	return errors.New("not listening yet")
}

// notAfter returns the serving certificate's expiry as a Unix timestamp, or 0 if there is none.
func (s *Server) notAfter() float64 {
	cert, err := s.chooser.choose()
	if err != nil {
		return 0
	}
	return float64(cert.Leaf.NotAfter.Unix())
}
