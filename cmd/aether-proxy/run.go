package main

import (
	"bytes"
	"context"
	"fmt"
	"log/slog"
	"net/http"
	"os"
	"path/filepath"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	gospiffeid "github.com/spiffe/go-spiffe/v2/spiffeid"
	"go.opentelemetry.io/otel/trace"

	"aether.io/aether/internal/discovery/client"
	"aether.io/aether/internal/discovery/health"
	"aether.io/aether/internal/discovery/identity"
	"aether.io/aether/internal/envoy"
	"aether.io/aether/internal/envoy/bootstrap"
	"aether.io/aether/internal/identity/svid"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/model/scope"
	"aether.io/aether/internal/process/atomicfile"
	"aether.io/aether/internal/process/healthz"
	"aether.io/aether/internal/process/inspect"
	"aether.io/aether/internal/process/journal"
	"aether.io/aether/internal/process/run"
	"aether.io/aether/internal/process/telemetry"
	"aether.io/aether/internal/process/version"
	"aether.io/aether/internal/proxy/drain"
	"aether.io/aether/internal/proxy/envoyadmin"
	"aether.io/aether/internal/proxy/exporthealth"
	"aether.io/aether/internal/proxy/metrics"
	"aether.io/aether/internal/proxy/xds"
)

// grace is how long the components may take to stop.
const grace = 5 * time.Second

// proxy holds the components of a running proxy.
type proxy struct {
	f         flags
	log       *slog.Logger
	metrics   *prometheus.Registry
	telemetry *telemetry.Telemetry
	journal   *journal.Journal

	admin        *envoyadmin.Client
	exportHealth *exporthealth.Watch
	xds          *xds.Server
	identity     *identity.Source
	stream       *client.Client
	drain        *drain.Drain
}

// serve wires the proxy:
//
//	controller ══ identity (SVID) ══► client ──updates──► xds ──► Envoy
//	                                  client ◄──answers── xds ◄── Envoy
//	                                  client ◄─checks── delivery, drain ──► Envoy's admin
//
// and tells journal, inspection, kubelet and scrapers what happens.
func serve(ctx context.Context, f flags, log *slog.Logger, metrics *prometheus.Registry, own *telemetry.Telemetry) error {
	subscription, err := f.subscription()
	if err != nil {
		return err
	}
	if err := writeBootstrap(f); err != nil {
		return err
	}
	p := &proxy{f: f, log: log, metrics: metrics, telemetry: own, journal: &journal.Journal{}, admin: envoyadmin.New(f.adminSocket)}
	defer p.admin.Close()
	if p.xds, err = xds.New(xds.Config{Socket: f.xdsSocket, AdminSocket: f.adminSocket, StateDir: f.lastGoodDir, Log: log, Registerer: p.metrics}); err != nil {
		return err
	}
	if p.identity, err = p.newIdentity(); err != nil {
		return err
	}
	if p.exportHealth, err = exporthealth.New(exporthealth.Config{Envoy: p.admin, Exporting: p.exports, Log: log, Registerer: p.metrics}); err != nil {
		return err
	}
	if err := p.setupStream(subscription); err != nil {
		return err
	}
	if p.drain, err = drain.New(drain.Config{
		Envoy: p.admin, Absent: envoyadmin.ErrAbsent, Timing: f.drain, Log: log, Registerer: p.metrics,
		OnChange: func(s drain.State) {
			p.journal.Add(time.Now(), journal.State, "drain: "+s.Phase.String(), s)
		},
	}); err != nil {
		return err
	}
	p.telemetry.TrustTo(p.collectorCAs)
	ports, err := p.servers()
	if err != nil {
		return err
	}
	return run.All(ctx, log, grace, append([]run.Part{
		{Name: "local xDS server", Run: p.xds.Run},
		{Name: "identity", Run: p.identity.Run},
		{Name: "discovery stream", Run: p.stream.Run},
		{Name: "delivery of telemetry", Run: p.exportHealth.Run},
		{Name: "drain", Run: p.drain.Run},
	}, ports...)...)
}

// exports reports whether Envoy has a collector, configured by either its bootstrap or the controller.
func (p *proxy) exports() bool {
	return p.f.collector() != nil || p.xds.Holds(resource.Name{TypeURL: envoy.ClusterType, Name: envoy.CollectorName})
}

func (p *proxy) setupStream(subscription scope.Scope) error {
	build, started, live := version.Get(), time.Now(), false
	var err error
	p.stream, err = client.New(client.Config{
		Endpoint: p.f.endpoint, Identity: p.identity, Applier: p.xds, Scope: subscription, NodeID: p.f.proxyID,
		BuildVersion: build.Version, BuildRevision: build.Revision, Watch: p.exportHealth, Calls: p.telemetry.Openings(trace.SpanKindClient), Log: p.log, Registerer: p.metrics,
		OnState: func(s health.State) {
			p.journal.Add(time.Now(), journal.State, fmt.Sprintf("proxy %s %s", s.State, s.Reason), s)
		},
		OnLive: func(v string) { // always called from the same goroutine
			if !live {
				live = true
				o := p.xds.Observed()
				p.journal.Add(time.Now(), journal.EnvoyConnected, "Envoy is up: "+o.EnvoyVersion, nil)
				p.journal.Add(time.Now(), journal.SnapshotLive, fmt.Sprintf("first snapshot is live in Envoy, %s after the proxy's start", time.Since(started).Round(time.Millisecond)), v)
			}
		},
	})
	return err
}

// servers returns the servers for inspection, drain requests, probes and metrics.
func (p *proxy) servers() ([]run.Part, error) {
	page, err := metrics.New(p.metrics, p.admin, p.log)
	if err != nil {
		return nil, err
	}
	pages := map[string]inspect.Page{
		inspect.ResourcesPath: func(*http.Request) (any, error) { return inspect.Resources("", p.xds.Held().Resources), nil },
	}
	handler := inspect.Handler(p.log, p.journal, pages, map[string]http.Handler{
		inspect.ReadyPath: health.Handler(p.state), inspect.MetricsPath: inspect.Metrics(p.metrics),
	})
	parts := []run.Part{{Name: "inspection", Run: func(ctx context.Context) error {
		if p.f.inspectSocket == "" {
			return inspect.ServeLoopback(ctx, p.f.inspectPort, handler)
		}
		return inspect.Serve(ctx, p.log, p.f.inspectSocket, handler)
	}}}
	if p.f.drainSocket != "" {
		parts = append(parts, run.Part{Name: "drain socket", Run: func(ctx context.Context) error {
			return inspect.Serve(ctx, p.log, p.f.drainSocket, p.drain.Handler())
		}})
	}
	if p.f.healthBind != "" {
		parts = append(parts, run.Part{Name: "health port", Run: func(ctx context.Context) error {
			return healthz.Serve(ctx, p.log, p.f.healthBind, p.health())
		}})
	}
	if p.f.metricsBind != "" {
		mux := http.NewServeMux()
		mux.Handle("GET "+inspect.MetricsPath, page)
		parts = append(parts, run.Part{Name: "metrics port", Run: func(ctx context.Context) error {
			return healthz.Serve(ctx, p.log, p.f.metricsBind, mux)
		}})
	}
	return parts, nil
}

// writeBootstrap writes Envoy's bootstrap file. It skips the write if the file is up to date, so that
// a restart succeeds on a full disk.
func writeBootstrap(f flags) error {
	text, err := bootstrap.New(bootstrap.Config{NodeID: f.proxyID, Cluster: f.clusterName, XDSSocket: f.xdsSocket, AdminSocket: f.adminSocket, Collector: f.collector()})
	if err != nil {
		return fmt.Errorf("build Envoy's bootstrap: %w", err)
	}
	if now, err := os.ReadFile(f.bootstrapPath); err == nil && bytes.Equal(now, text) {
		return nil
	}
	if err := os.MkdirAll(filepath.Dir(f.bootstrapPath), 0o700); err != nil {
		return fmt.Errorf("write Envoy's bootstrap: %w", err)
	}
	if err := atomicfile.Write(f.bootstrapPath, text, 0o600); err != nil {
		return fmt.Errorf("write Envoy's bootstrap: %w", err)
	}
	return nil
}

func (p *proxy) newIdentity() (*identity.Source, error) {
	f := p.f
	domain, err := svid.ParseTrustDomain(f.trustDomain)
	if err != nil {
		return nil, fmt.Errorf("--discovery-trust-domain: %w", err)
	}
	server, err := gospiffeid.FromString(f.serverID)
	if err != nil {
		return nil, fmt.Errorf("--discovery-server-id: %w", err)
	}
	return identity.New(identity.Config{
		Endpoint: f.bootstrapEndpoint, TokenPath: f.tokenPath, BundlePath: f.bundlePath, TrustDomain: domain, ServerID: server,
		Calls: p.telemetry.Calls(trace.SpanKindClient), Log: p.log, Registerer: p.metrics,
		OnSVID: func(s *identity.SVID) {
			p.journal.Add(time.Now(), journal.SVIDIssued, fmt.Sprintf("SVID issued: %s until %s", s.ID(), s.NotAfter().Local().Format("Jan 2 15:04")), s.Serial())
		},
	})
}
