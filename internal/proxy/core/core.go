// Package core wires together the components that run next to an Envoy in both aether-proxy and
// aether-agent: Envoy's bootstrap, the pod's SVID, the local xDS server, the liveness and export
// checks, the lingering close, the search for lost peers, and the probe, metrics and inspection servers. It also defines their
// flags. Each program adds the source of Envoy's configuration.
package core

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"go.opentelemetry.io/otel/trace"

	"aether.io/aether/internal/discovery/client"
	"aether.io/aether/internal/discovery/identity"
	"aether.io/aether/internal/envoy/bootstrap"
	"aether.io/aether/internal/model/scope"
	"aether.io/aether/internal/process/atomicfile"
	"aether.io/aether/internal/process/journal"
	"aether.io/aether/internal/process/run"
	"aether.io/aether/internal/process/version"
	"aether.io/aether/internal/proxy/calllog"
	"aether.io/aether/internal/proxy/envoyadmin"
	"aether.io/aether/internal/proxy/exporthealth"
	"aether.io/aether/internal/proxy/linger"
	"aether.io/aether/internal/proxy/liveness"
	"aether.io/aether/internal/proxy/livestats"
	"aether.io/aether/internal/proxy/lostpeer"
	"aether.io/aether/internal/proxy/requesttap"
	"aether.io/aether/internal/proxy/xds"
)

// Grace is how long the components may take to stop.
const Grace = 5 * time.Second

// Core holds the shared components. Run its Parts, and call Close afterwards.
type Core struct {
	c         Config
	lostPeers *lostpeer.Closer

	Journal      *journal.Journal
	Admin        *envoyadmin.Client
	Liveness     *liveness.Monitor
	ExportHealth *exporthealth.Watch
	LiveStats    *livestats.Recorder
	CallLog      *calllog.Server
	Taps         *requesttap.Hub
	Linger       *linger.Closer
	XDS          *xds.Server
	Identity     *identity.Source
}

// New creates the components. It does no I/O.
func New(c Config) (*Core, error) {
	if c.Log == nil || c.Metrics == nil || c.Telemetry == nil {
		return nil, errors.New("proxy: Log, Metrics and Telemetry are required")
	}
	p := &Core{c: c, Journal: &journal.Journal{}, Admin: envoyadmin.New(c.AdminSocket), Liveness: liveness.New(liveness.Socket(c.AdminSocket))}
	p.LiveStats, p.CallLog = livestats.New(p.Admin, c.Log), calllog.New(p.Admin)
	p.Taps = requesttap.New(requesttap.Config{Envoy: p.Admin, Losses: p.CallLog.Losses, Log: c.Log})
	p.CallLog.SubscribeTap(p.Taps.Record)
	p.Linger = linger.New(linger.Config{AdminSocket: c.AdminSocket, Mesh: c.Mesh, Log: c.Log})
	config := xds.Config{
		Socket: c.XDSSocket, AdminSocket: c.AdminSocket, StateDir: c.LastGoodDir, DualStack: c.DualStack, LimitBuffers: !c.Mesh,
		CompressState: c.Mesh, OnListeners: p.Linger.ExpectDrain,
		DeferRequests: c.Mesh, ExternalMeshCA: !c.SPIRETrustDomain.IsZero(), Register: p.CallLog.Register, Log: c.Log, Registerer: c.Metrics,
	}
	if !c.Mesh {
		config.OnPort = p.Linger.NotePort
		// In the mesh, a new filter chain can be a new restriction, which must not wait.
		config.MemoryLimit = c.MemoryLimit
		config.HeapLimit = bootstrap.Config{MemoryLimit: c.MemoryLimit}.Limits().Heap
	}
	var err error
	p.XDS, err = xds.New(config)
	if err != nil {
		return nil, err
	}
	p.lostPeers, err = lostpeer.New(lostpeer.Config{AdminSocket: c.AdminSocket, Mesh: c.Mesh, Log: c.Log, Registerer: c.Metrics})
	if err != nil {
		return nil, err
	}
	if p.Identity, err = p.newIdentity(); err != nil {
		return nil, err
	}
	if p.ExportHealth, err = exporthealth.New(exporthealth.Config{Envoy: p.Admin, Exporting: p.exports, Log: c.Log, Registerer: c.Metrics}); err != nil {
		return nil, err
	}
	c.Telemetry.SetCASource(p.collectorCAs)
	return p, nil
}

// Close closes the connections to Envoy's admin API.
func (p *Core) Close() { p.Admin.Close() }

// Parts returns the long-running components, except for the Servers.
func (p *Core) Parts() []run.Part {
	return []run.Part{
		{Name: "local xDS server", Run: p.XDS.Run},
		{Name: "identity", Run: p.Identity.Run},
		{Name: "telemetry export health", Run: p.ExportHealth.Run},
		{Name: "live statistics", Run: p.LiveStats.Run},
		{Name: "request taps", Run: p.Taps.Run},
		{Name: "Envoy liveness", Run: p.Liveness.Run},
		{Name: "lingering close", Run: p.Linger.Run},
		{Name: "lost peers", Run: p.lostPeers.Run},
	}
}

// Stream returns the configuration of a discovery client that subscribes to a scope at the controller.
func (p *Core) Stream(s scope.Scope, applier client.Applier) client.Config {
	build := version.Get()
	return client.Config{
		Endpoint: p.c.DiscoveryEndpoint, Identity: p.Identity, Applier: applier, Scope: s, NodeID: p.c.PodName,
		BuildVersion: build.Version, BuildRevision: build.Revision,
		Calls: p.c.Telemetry.StreamSetupSpans(trace.SpanKindClient), Log: p.c.Log, Registerer: p.c.Metrics,
	}
}

// WriteBootstrap writes Envoy's bootstrap file. Call it before running the Servers. It skips the write
// if the file is up to date, so that a restart succeeds on a full disk.
func (p *Core) WriteBootstrap() error {
	c := p.c
	text, err := bootstrap.New(bootstrap.Config{
		NodeID: c.NodeID, Cluster: c.ClusterName, XDSSocket: c.XDSSocket, AdminSocket: c.AdminSocket, Collector: c.collector(),
		MemoryLimit: c.MemoryLimit, MaxConnections: c.MaxConnections, ProbeSocket: liveness.Socket(c.AdminSocket), ProbeAddress: c.ProbeAddress, Mesh: c.Mesh,
	})
	if err != nil {
		return fmt.Errorf("build Envoy's bootstrap: %w", err)
	}
	if now, err := os.ReadFile(c.EnvoyBootstrapPath); err == nil && bytes.Equal(now, text) {
		return nil
	}
	if err := os.MkdirAll(filepath.Dir(c.EnvoyBootstrapPath), 0o700); err != nil {
		return fmt.Errorf("write Envoy's bootstrap: %w", err)
	}
	if err := atomicfile.Write(c.EnvoyBootstrapPath, text, 0o600); err != nil {
		return fmt.Errorf("write Envoy's bootstrap: %w", err)
	}
	return nil
}

func (p *Core) newIdentity() (*identity.Source, error) {
	c := p.c
	return identity.New(identity.Config{
		Endpoint: c.BootstrapEndpoint, TokenPath: c.TokenPath, BundlePath: c.BundlePath, TrustDomain: c.TrustDomain, ServerID: c.ServerID,
		Calls: c.Telemetry.CallSpans(trace.SpanKindClient), Log: c.Log, Registerer: c.Metrics,
		OnSVID: func(s *identity.SVID) {
			p.Journal.Add(time.Now(), journal.SVIDIssued, fmt.Sprintf("SVID issued: %s until %s", s.ID(), s.NotAfter().Local().Format("Jan 2 15:04")), s.Serial())
		},
	})
}
