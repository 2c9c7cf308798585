// Package registrar wires together the components of aether-registrar, which tells the mesh's agents
// where Services and enrolled pods are:
//
//	backend ──records──► snapshot cache ──► discovery server ══ mutual TLS ══► agents
//	controller ══ SVID, roots, denial list ───────┘
//
// The package does not read flags, environment variables or MeshConfig.
package registrar

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"go.opentelemetry.io/otel/trace"

	"aether.io/aether/internal/discovery/cache"
	"aether.io/aether/internal/discovery/client"
	"aether.io/aether/internal/discovery/identity"
	"aether.io/aether/internal/discovery/server"
	"aether.io/aether/internal/identity/deny"
	"aether.io/aether/internal/identity/svid"
	"aether.io/aether/internal/model/fleet"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/model/scope"
	"aether.io/aether/internal/model/snapshot"
	"aether.io/aether/internal/process/journal"
	"aether.io/aether/internal/process/logkey"
	"aether.io/aether/internal/process/run"
	"aether.io/aether/internal/process/telemetry"
	"aether.io/aether/internal/process/version"
)

const (
	// grace is how long the components may take to stop.
	grace = 5 * time.Second

	// An agent is asked to reconnect after about streamAge, which moves it from an unready replica to a
	// ready one. Its stream stays open until it has another, so it is not cut off if no replica is ready.
	streamAge    = 5 * time.Minute
	goodbyeGrace = 24 * time.Hour

	// maxDelay bounds the batching of continuous changes. It is part of the time that an endpoint change
	// takes to reach Envoy.
	maxDelay = 25 * time.Millisecond
)

// Backend is a source of Service and Peer records.
type Backend interface {
	// Run calls publish with the changed records until ctx is done. Calls never overlap, and the first
	// holds all records.
	Run(ctx context.Context, publish func(resource.Delta)) error
	// Check returns why agents should prefer another replica, or nil. It must not block.
	Check() error
}

// MultiCluster is a Backend that also reads the records of other clusters.
type MultiCluster interface {
	// Status returns the state of each cluster. It must not block.
	Status() fleet.Registry
}

// Config configures a registrar. Fields are required unless their comment says otherwise.
type Config struct {
	Backend Backend

	PodName           string           // must match the token
	DiscoveryEndpoint string           // https://host:port of the controller's stream listener
	BootstrapEndpoint string           // https://host:port of the controller's service that issues SVIDs
	TokenPath         string           // file with the token that authenticates this pod
	BundlePath        string           // file with the CA certificates that verify the controller
	TrustDomain       svid.TrustDomain // must match the controller's
	ServerID          svid.ID          // the controller's SPIFFE ID; its namespace is the release namespace

	GRPCAddress    string // host:port that agents connect to
	InspectPort    uint16 // loopback port of the inspection API
	MetricsAddress string // host:port for /metrics; optional
	HealthAddress  string // host:port for the kubelet's probes; optional

	Log       *slog.Logger
	Metrics   *prometheus.Registry
	Telemetry *telemetry.Telemetry
}

// registrar holds the components of a running registrar.
type registrar struct {
	c        Config
	journal  *journal.Journal
	identity *identity.Source
	cache    *cache.Cache
	streams  *server.Server
	trust    *client.Client

	denialsLoaded chan struct{} // closed once the first denial list is in effect
	firstDenials  sync.Once
}

// Run serves agents until ctx is done or a component fails. It then asks them to reconnect, and returns
// nil after a clean shutdown.
func Run(ctx context.Context, c Config) error {
	r, err := newRegistrar(c)
	if err != nil {
		return err
	}
	// Listen before serving the probes, so that a ready replica always accepts connections.
	listener, err := new(net.ListenConfig).Listen(ctx, "tcp", c.GRPCAddress)
	if err != nil {
		return fmt.Errorf("listen for agents: %w", err)
	}
	return run.All(ctx, c.Log, grace, append([]run.Part{
		{Name: "identity", Run: r.identity.Run},
		{Name: "Trust stream", Run: r.trust.Run},
		{Name: "backend", Run: func(ctx context.Context) error { return c.Backend.Run(ctx, r.publish) }},
		{Name: "snapshot cache", Run: r.cache.Run},
		{Name: "discovery server", Run: func(ctx context.Context) error { return r.serveAgents(ctx, listener) }},
	}, r.servers()...)...)
}

// serveAgents accepts connections once the first denial list is in effect, so that a restart does not
// admit denied agents.
func (r *registrar) serveAgents(ctx context.Context, listener net.Listener) error {
	select {
	case <-ctx.Done():
		return listener.Close()
	case <-r.denialsLoaded:
		return r.streams.Serve(ctx, listener, r.identity.ServerTLS())
	}
}

func (r *registrar) setDenials(list deny.List) {
	r.streams.SetDenials(list)
	r.firstDenials.Do(func() { close(r.denialsLoaded) })
}

func newRegistrar(c Config) (*registrar, error) {
	if c.Backend == nil || c.Log == nil || c.Metrics == nil || c.Telemetry == nil {
		return nil, errors.New("registrar: Backend, Log, Metrics and Telemetry are required")
	}
	namespace, _, err := svid.ParseServiceAccount(c.ServerID)
	if err != nil {
		return nil, fmt.Errorf("the controller's SPIFFE ID: %w", err)
	}
	agent, err := svid.ForServiceAccount(c.TrustDomain, namespace, svid.AgentAccount)
	if err != nil {
		return nil, err
	}
	r := &registrar{c: c, journal: &journal.Journal{}, cache: cache.New(cache.Config{MaxDelay: maxDelay, Log: c.Log}), denialsLoaded: make(chan struct{})}
	if r.identity, err = identity.New(identity.Config{
		Endpoint: c.BootstrapEndpoint, TokenPath: c.TokenPath, BundlePath: c.BundlePath, TrustDomain: c.TrustDomain, ServerID: c.ServerID,
		Calls: c.Telemetry.CallSpans(trace.SpanKindClient), Log: c.Log, Registerer: c.Metrics,
		OnSVID: func(s *identity.SVID) {
			r.journal.Add(time.Now(), journal.SVIDIssued, "SVID issued: "+s.ID().String(), s.Serial())
		},
	}); err != nil {
		return nil, err
	}
	if r.streams, err = server.New(server.Config{
		TrustDomain: c.TrustDomain, Authorizer: agentsOnly{agent}, Subscribe: r.subscribe, Proxies: r.cache.Proxies,
		MaxConnectionAge: streamAge, GoodbyeGrace: goodbyeGrace,
		Calls: c.Telemetry.StreamSetupSpans(trace.SpanKindServer), Log: c.Log, Registerer: c.Metrics,
	}); err != nil {
		return nil, err
	}
	build := version.Get()
	if r.trust, err = client.New(client.Config{
		Endpoint: c.DiscoveryEndpoint, Identity: r.identity, Scope: scope.Trust(), NodeID: c.PodName, QuietState: true,
		Applier:      &trustScope{identity: r.identity, setDenials: r.setDenials, log: c.Log},
		BuildVersion: build.Version, BuildRevision: build.Revision,
		Calls: c.Telemetry.StreamSetupSpans(trace.SpanKindClient), Log: c.Log, Registerer: c.Metrics,
	}); err != nil {
		return nil, err
	}
	return r, c.Metrics.Register(prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "aether_registrar_records", Help: "Service and Peer records that the registrar serves.",
	}, func() float64 { return float64(len(r.cache.Resources(scope.Registry()))) }))
}

// publish passes records to the agents as one snapshot. It sends no watermark: after an etcd restore,
// agents with a newer one would be refused by every replica (ADR 0050).
func (r *registrar) publish(d resource.Delta) {
	r.cache.Publish(map[scope.Scope]resource.Delta{scope.Registry(): d}, resource.Watermark{})
	if !r.cache.Synced() {
		r.cache.SetSynced()
		r.c.Log.Info("backend synced", logkey.Count, len(d.Changed))
	}
}

func (r *registrar) subscribe(ctx context.Context, s scope.Scope, p fleet.Peer, have snapshot.ClientState, superseded func()) (server.Subscription, error) {
	have.Mark = resource.Watermark{}
	return r.cache.Subscribe(ctx, s, p, have, superseded)
}

// agentsOnly authorizes the release's agents for the Registry scope. The server itself refuses an SVID
// that names no pod, which is the kind that workloads get.
type agentsOnly struct{ agent svid.ID }

// Authorize implements server.Authorizer.
func (a agentsOnly) Authorize(p fleet.Peer, s scope.Scope) error {
	switch {
	case s != scope.Registry():
		return fmt.Errorf("the registrar does not serve scope %s", s)
	case p.Identity != a.agent.String():
		return fmt.Errorf("scope %s requires identity %s", s, a.agent)
	}
	return nil
}
