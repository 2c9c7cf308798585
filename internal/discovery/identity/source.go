// Package identity obtains a proxy's SVID from the controller's bootstrap listener and renews it.
//
// A Source provides the current SVID, a matching TLS configuration and the trusted CA certificates to
// the discovery client. It rereads the pod's token and the mounted trust bundle each time it needs
// them. Private keys are generated in the process, and this package never stores or sends them.
package identity

import (
	"context"
	"crypto/tls"
	"errors"
	"log/slog"
	"math"
	"net"
	"slices"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/spiffe/go-spiffe/v2/spiffeid"
	"github.com/spiffe/go-spiffe/v2/spiffetls/tlsconfig"
	"google.golang.org/grpc/stats"

	"aether.io/aether/internal/discovery"
	"aether.io/aether/internal/discovery/dial"
	"aether.io/aether/internal/identity/clientconn"
	"aether.io/aether/internal/identity/svid"
	"aether.io/aether/internal/process/backoff"
	"aether.io/aether/internal/process/logkey"
	"aether.io/aether/internal/process/run"
)

// Config configures a Source. Endpoint, TokenPath, BundlePath, TrustDomain and ServerID are required.
type Config struct {
	Endpoint    string // the bootstrap listener, https://host:port
	TokenPath   string // file with the pod's token, read on each attempt
	BundlePath  string // PEM file of CA certificates, polled and also read on each handshake
	TrustDomain spiffeid.TrustDomain
	ServerID    spiffeid.ID // the controller's SPIFFE ID; DNS names and addresses are not verified
	WireVersion uint32      // sent to the controller; default discovery.WireVersion

	Timeout time.Duration // timeout per attempt; default 15s
	Poll    time.Duration // interval for checking the trust bundle and the renewal time; default 2s

	Calls      stats.Handler         // optional gRPC instrumentation
	LocalAddr  net.Addr              // optional source address of connections
	OnSVID     func(*SVID)           // called by Run for each new SVID; must not block
	Now        func() time.Time      // clock for certificate validity; default time.Now
	Log        *slog.Logger          // default: none
	Registerer prometheus.Registerer // default: none
}

// Source provides the proxy's current SVID. Its methods are safe for concurrent use.
type Source struct {
	cfg      Config
	endpoint dial.Endpoint
	trust    *trust
	clients  clientconn.Tracker // connections accepted with ServerTLS
	renew    run.Signal         // Renew sends, Run receives
	changed  run.Broadcast

	mu      sync.Mutex // guards the fields below
	current *SVID
	issued  uint64 // number of SVIDs obtained
	failure error  // error from the last attempt
}

// New validates cfg and returns a Source. Call Run to start it.
func New(cfg Config) (*Source, error) {
	endpoint, err := dial.ParseEndpoint(cfg.Endpoint)
	if err != nil {
		return nil, err
	}
	switch {
	case cfg.TokenPath == "" || cfg.BundlePath == "":
		return nil, errors.New("identity: the token path and the trust bundle path are required")
	case cfg.TrustDomain.IsZero() || !cfg.ServerID.MemberOf(cfg.TrustDomain):
		return nil, errors.New("identity: the controller's SPIFFE ID must belong to the configured trust domain")
	}
	if cfg.WireVersion == 0 {
		cfg.WireVersion = discovery.WireVersion
	}
	if cfg.Timeout <= 0 {
		cfg.Timeout = 15 * time.Second
	}
	if cfg.Poll <= 0 {
		cfg.Poll = 2 * time.Second
	}
	if cfg.Now == nil {
		cfg.Now = time.Now
	}
	if cfg.Log == nil {
		cfg.Log = slog.New(slog.DiscardHandler)
	}
	s := &Source{cfg: cfg, endpoint: endpoint.From(cfg.LocalAddr), renew: run.NewSignal()}
	s.trust = &trust{path: cfg.BundlePath, domain: cfg.TrustDomain, now: cfg.Now, changed: s.changed.Send}
	if cfg.Registerer != nil {
		err = cfg.Registerer.Register(prometheus.NewGaugeFunc(prometheus.GaugeOpts{
			Name: "coxswain_discovery_client_svid_remaining_seconds",
			Help: "Seconds until the proxy's SVID expires. Negative after expiry, and NaN before the first SVID is issued.",
		}, s.remaining))
		if err != nil {
			return nil, err
		}
	}
	return s, nil
}

// Run obtains and renews the SVID until ctx is done, then returns nil. It retries after controller,
// network and file errors.
func (s *Source) Run(ctx context.Context) error {
	var try retry
	poll := time.NewTimer(run.UntilTick(s.cfg.Poll))
	defer poll.Stop()
	timer := time.NewTimer(0) // fires when the next attempt is due
	defer timer.Stop()
	var obtained, due time.Time // polled, because timers ignore a clock step and pause during a suspend
	var roots []string          // the pushed roots as of the last poll
	waiting := false            // the last attempt succeeded, so the next one is a scheduled renewal
	var tried Credentials       // as of the last attempt

	for {
		select {
		case <-ctx.Done():
			return nil
		case <-poll.C:
			poll.Reset(run.UntilTick(s.cfg.Poll))
			s.trust.reload()
			s.clients.CloseUntrusted(s.PeerRoots(), s.cfg.Log)
			if _, pushed := s.Roots(); !slices.Equal(pushed, roots) { // a root may have become valid
				roots = pushed
				s.changed.Send()
			}
			newRoots := s.Credentials() != tried && errors.Is(s.Failure(), dial.ErrHandshake)
			if !newRoots && (!waiting || !svid.RenewalDue(obtained, due, s.cfg.Now())) {
				continue
			}
		case <-s.renew:
			if !waiting { // an attempt is already scheduled; keep its backoff
				continue
			}
			waiting = false
			timer.Reset(try.onDemand(time.Now()))
			continue
		case <-timer.C:
		}
		s.trust.reload()
		tried = s.Credentials()
		got, err := s.issue(ctx)
		if ctx.Err() != nil {
			return nil
		}
		obtained = s.cfg.Now()
		s.recordAttempt(got, err)
		var wait time.Duration
		if waiting = err == nil; waiting {
			try.succeeded(time.Now())
			wait = renewIn(obtained, got.NotAfter())
		} else {
			wait = try.failed(err, s.untilExpiry())
		}
		due = obtained.Add(wait)
		timer.Reset(wait)
	}
}

// recordAttempt stores and logs the result of a bootstrap attempt, and notifies watchers.
func (s *Source) recordAttempt(got *SVID, err error) {
	s.mu.Lock()
	before := s.failure
	s.failure = err
	if err == nil {
		s.issued++
		got.sequence = s.issued
		s.current = got
	}
	s.mu.Unlock()
	switch {
	case err == nil:
		s.cfg.Log.Info("SVID issued", logkey.Identity, got.ID().String(), logkey.Serial, got.Serial(),
			logkey.KeyID, got.IssuerKeyID(), logkey.NotAfter, got.NotAfter())
		if s.cfg.OnSVID != nil {
			s.cfg.OnSVID(got)
		}
	case before == nil || dial.Kind(before) != dial.Kind(err):
		s.cfg.Log.Warn("could not obtain an SVID; retrying", logkey.Endpoint, s.endpoint.String(), logkey.Error, err)
	default: // the same failure was already logged
		s.cfg.Log.Debug("could not obtain an SVID; retrying", logkey.Endpoint, s.endpoint.String(), logkey.Error, err)
	}
	s.changed.Send()
}

// Changed returns a channel that is closed when the SVID, the last error or the trusted CA
// certificates next change. Call it before reading those values, so that no change is missed.
func (s *Source) Changed() <-chan struct{} { return s.changed.Next() }

// Current returns the newest SVID, which may have expired, or nil before the first.
func (s *Source) Current() *SVID {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.current
}

// Failure returns the error from the last bootstrap attempt, or nil if it succeeded.
func (s *Source) Failure() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.failure
}

// Renew requests a new SVID without blocking. Repeated requests are rate-limited, and do not shorten
// the backoff after a failure.
func (s *Source) Renew() { s.renew.Send() }

// ClientTLS returns a mutual TLS configuration that presents the given SVID and accepts only the
// controller's SPIFFE ID.
func (s *Source) ClientTLS(own *SVID) *tls.Config { return s.ClientTLSFor(own, s.cfg.ServerID) }

// ClientTLSFor is like ClientTLS for another server that the controller's CA certifies.
func (s *Source) ClientTLSFor(own *SVID, server spiffeid.ID) *tls.Config {
	c := tlsconfig.MTLSClientConfig(own.svid, s.trust, tlsconfig.AuthorizeID(server))
	c.MinVersion = tls.VersionTLS13
	return c
}

// untilExpiry returns the remaining lifetime of the SVID. It is not positive without a valid SVID.
func (s *Source) untilExpiry() time.Duration {
	if c := s.Current(); c != nil {
		return c.NotAfter().Sub(s.cfg.Now())
	}
	return 0
}

func (s *Source) remaining() float64 {
	if c := s.Current(); c != nil {
		return c.NotAfter().Sub(s.cfg.Now()).Seconds()
	}
	return math.NaN()
}

// renewIn returns the time until renewal: half of the remaining lifetime, with 10% jitter. The minimum
// is one second, because a CA that is about to expire issues very short-lived SVIDs.
func renewIn(now, notAfter time.Time) time.Duration {
	return max(backoff.Spread(notAfter.Sub(now)/2, 0.1), time.Second)
}
