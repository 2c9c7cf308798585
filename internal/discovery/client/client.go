// Package client maintains a proxy's discovery stream to the controller. It subscribes to one scope,
// verifies each snapshot, passes it to the local xDS server, and returns Envoy's result as an ACK or
// NACK. Package identity supplies the SVID.
//
// The goroutine in Client.Run owns all decisions. Each connection (a session) and at most one Apply
// call run in other goroutines and report back over channels.
package client

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/spiffe/go-spiffe/v2/spiffeid"
	"google.golang.org/grpc/stats"

	"aether.io/aether/internal/discovery"
	"aether.io/aether/internal/discovery/dial"
	"aether.io/aether/internal/discovery/health"
	"aether.io/aether/internal/discovery/identity"
	"aether.io/aether/internal/model/fleet"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/model/scope"
)

// Applier is the local xDS server.
type Applier interface {
	// Apply applies u on top of the previous updates. It blocks until Envoy has responded for the
	// resulting resource set and returns the outcome, even if u is empty. Calls never overlap, and ctx
	// is canceled only when the client stops. After an error, u may not have been stored.
	Apply(ctx context.Context, u resource.Update) (resource.Outcome, error)
	// Held returns the resources received from the controller or restored from the last known good
	// snapshot.
	Held() resource.Received
	// Observe returns a channel that is signaled when the result of Observed may have changed. It
	// always returns the same channel, which has capacity 1.
	Observe() <-chan struct{}
	// Observed returns Envoy's actual state.
	Observed() resource.Observed
}

// CheckSource provides health checks from another proxy component, which the client reports along with
// its own.
type CheckSource interface {
	Checks() []fleet.Check
	// Observe returns a channel that is signaled when the checks may have changed. It always returns
	// the same channel, which has capacity 1.
	Observe() <-chan struct{}
}

// Liveness reports whether Envoy answers probes.
type Liveness interface {
	Unresponsive() bool
	// Observe is like CheckSource.Observe.
	Observe() <-chan struct{}
}

// Config configures a Client. Endpoint, Identity, Applier, Scope and NodeID are required.
type Config struct {
	Endpoint string           // the stream listener, https://host:port
	Identity *identity.Source // the caller must run it
	Applier  Applier
	Scope    scope.Scope
	NodeID   string // pod name; must match the pod that the token is bound to

	// ServerID is the server's SPIFFE ID, if the server is not the controller.
	ServerID spiffeid.ID
	// IgnoreTrust leaves the Identity's pushed CA certificates alone. Of the clients that share an
	// Identity, all but one must set it.
	IgnoreTrust bool
	// QuietState logs changes of State at debug level, for a caller that combines several clients.
	QuietState bool

	BuildVersion  string // shown in the controller's proxy list
	BuildRevision string
	WireVersion   uint32 // default discovery.WireVersion

	FirstMessage time.Duration // time from dialing to the controller's first message; default 30s
	SkewRenew    time.Duration // SVID renewal interval during a wire version mismatch; default 10m
	HealthyAfter time.Duration // time a stream must stay healthy to reset the backoff; default 1m

	ExtraChecks CheckSource // optional additional health checks
	Liveness    Liveness    // optional

	Calls      stats.Handler        // optional gRPC instrumentation
	LocalAddr  net.Addr             // optional source address of connections
	OnState    func(health.State)   // called by Run for each new state; must not block
	OnLive     func(version string) // called by Run when a version is live in Envoy; must not block
	Now        func() time.Time     // clock for SVID expiry and state timestamps; default time.Now
	Log        *slog.Logger         // default: none
	Registerer prometheus.Registerer
}

// Client maintains the stream to the controller. State is safe for concurrent use.
type Client struct {
	cfg      Config
	endpoint dial.Endpoint
	metrics  *metrics

	mu    sync.Mutex // guards state
	state health.State
}

// New validates cfg and returns a Client. Call Run to start it.
func New(cfg Config) (*Client, error) {
	endpoint, err := dial.ParseEndpoint(cfg.Endpoint)
	if err != nil {
		return nil, err
	}
	switch {
	case cfg.Identity == nil || cfg.Applier == nil:
		return nil, errors.New("discovery client: identity and applier are required")
	case cfg.Scope.IsZero():
		return nil, scope.ErrInvalid
	case cfg.NodeID == "":
		return nil, errors.New("discovery client: a node id is required")
	}
	if cfg.WireVersion == 0 {
		cfg.WireVersion = discovery.WireVersion
	}
	orDefault(&cfg.FirstMessage, 30*time.Second)
	orDefault(&cfg.SkewRenew, 10*time.Minute)
	orDefault(&cfg.HealthyAfter, time.Minute)
	if cfg.Now == nil {
		cfg.Now = time.Now
	}
	if cfg.Log == nil {
		cfg.Log = slog.New(slog.DiscardHandler)
	}
	c := &Client{cfg: cfg, endpoint: endpoint.From(cfg.LocalAddr), metrics: newMetrics(cfg.Now)}
	c.state = health.State{State: health.NotReady, Reason: health.NoIdentity, Since: cfg.Now()}
	c.metrics.state(health.NotReady)
	if cfg.Registerer != nil {
		if err := c.metrics.register(cfg.Registerer); err != nil {
			return nil, err
		}
	}
	return c, nil
}

// Run maintains the stream until ctx is done, then returns nil. Controller and network failures do not
// stop it.
func (c *Client) Run(ctx context.Context) error {
	ctx, cancel := context.WithCancel(ctx)
	v := newSupervisor(c)
	defer v.running.Wait()
	defer cancel()
	timer := time.NewTimer(0)
	defer timer.Stop()
	var watched, probed <-chan struct{} // nil blocks forever
	if c.cfg.Liveness != nil {
		probed = c.cfg.Liveness.Observe()
	}
	if c.cfg.ExtraChecks != nil {
		watched = c.cfg.ExtraChecks.Observe()
	}

	identityChanged := c.cfg.Identity.Changed() // always before the identity is read, so that no change is missed
	for {
		v.step(ctx)
		timer.Reset(v.nextWakeup())
		select {
		case <-ctx.Done():
			return nil
		case e := <-v.events:
			v.handle(e)
		case r := <-v.results:
			v.finishApply(r)
		case <-c.cfg.Applier.Observe():
			v.observe()
		case <-watched: // the next step publishes the new checks
		case <-probed:
		case <-identityChanged:
			identityChanged = c.cfg.Identity.Changed()
			v.observe()
		case <-timer.C:
		}
	}
}

// State returns the health state served on /readyz.
func (c *Client) State() health.State {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.state
}

func (c *Client) setState(s health.State) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.state = s
}

func orDefault(d *time.Duration, value time.Duration) {
	if *d <= 0 {
		*d = value
	}
}
