// Package controller wires together Aether's control plane:
//
//	source ──changes──► pipeline (routing graph) ──resources──► cache ──► streams ══► proxies
//	                      ▲    └──statuses──► status engine ──► status sink
//	                      └──────────ACKs and NACKs──────────── cache ◄── streams ◄══ proxies
//	attester ──► issuer ◄── CA ──root certificates──► trust bundle, cache
//
// The source, attester, status sink and storage depend on the platform: see cluster.go and
// standalone.go. Each component is a package of its own that declares small interfaces for what
// it needs. Only this package connects them.
package controller

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"aether.io/aether/internal/controller/events"
	"aether.io/aether/internal/controller/ha"
	"aether.io/aether/internal/controller/pipeline"
	"aether.io/aether/internal/controller/podowner"
	"aether.io/aether/internal/controller/problem"
	"aether.io/aether/internal/controller/propagation"
	"aether.io/aether/internal/controller/roster"
	"aether.io/aether/internal/controller/rotation"
	"aether.io/aether/internal/controller/status"
	"aether.io/aether/internal/controller/status/exporthealth"
	"aether.io/aether/internal/controller/trustbundle"
	"aether.io/aether/internal/controller/webhook"
	"aether.io/aether/internal/discovery/bootstrap"
	"aether.io/aether/internal/discovery/cache"
	"aether.io/aether/internal/discovery/server"
	"aether.io/aether/internal/identity/ca"
	"aether.io/aether/internal/identity/svid"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/process/journal"
	"aether.io/aether/internal/process/logkey"
	"aether.io/aether/internal/process/run"
	"aether.io/aether/internal/source"
)

const (
	// controllerName is the spec.controllerName of the GatewayClasses that Aether implements.
	controllerName = "config.aether.io/gateway-controller"
	// discoveryService is the Service in the release namespace that proxies connect to.
	discoveryService = "coxswain-controller-discovery"
	// shutdownGrace is how long components may take to stop.
	shutdownGrace = 10 * time.Second
)

// controller holds the components shared by both platforms. They are all created before any of
// them runs, so a callback may use a field that a later setup step assigns.
type controller struct {
	cfg      Config
	platform platform

	// Routing.
	pipeline     *pipeline.Pipeline
	cache        *cache.Cache
	statuses     *status.Engine
	propagation  *propagation.Log
	exportHealth *exporthealth.Engine

	// Identity and discovery.
	id        svid.ID
	ca        *ca.Authority
	rotator   *rotation.Rotator
	accounts  podowner.Accounts
	bundles   *trustbundle.Tracker
	denials   denials
	issuer    *bootstrap.Server
	streams   *server.Server
	revisions *server.RevisionMonitor
	replicas  *ha.Replicas
	roster    *roster.Roster

	// Validation and reporting.
	release  *webhook.ReleaseConfig
	journal  *journal.Journal
	problems *problem.Tracker
	events   *events.Reporter

	// Readiness.
	synced, bootstrapOpen, streamOpen atomic.Bool
}

// Run runs a controller until ctx is done or a component fails.
func Run(ctx context.Context, cfg Config) error {
	if (cfg.Cluster == nil) == (cfg.Standalone == nil) {
		return errors.New("controller needs either a cluster or a standalone configuration")
	}
	c := &controller{
		cfg:      cfg,
		journal:  &journal.Journal{},
		replicas: ha.NewReplicas(cfg.ReleaseNamespace, discoveryService, cfg.Hostname),
		release:  webhook.NewReleaseConfig(cfg.ReleaseNamespace),
	}
	if err := inOrder(c.setupPlatform, c.setupCA, c.setupRouting, c.setupLimitHealth, c.setupRoster, c.setupDiscovery, c.setupWebhook, c.setupRotation); err != nil {
		return err
	}
	cfg.Telemetry.SetCASource(c.collectorRoots)
	c.statuses.SetLeader(cfg.Standalone != nil) // a cluster replica must win the election first
	return run.All(ctx, cfg.Log, shutdownGrace, append([]run.Part{
		{Name: "snapshot cache", Run: c.cache.Run},
		{Name: "certificate authority", Run: c.ca.Run},
		{Name: "CA rotation", Run: c.rotator.Run},
		{Name: "trust bundle", Run: c.shareRoots},
		{Name: "source", Run: c.runSource},
		{Name: "pipeline", Run: c.pipeline.Run},
		{Name: "propagation log", Run: c.propagation.Run},
		{Name: "status", Run: c.statuses.Run},
		{Name: "telemetry export health", Run: c.exportHealth.Run},
		{Name: "bootstrap listener", Run: c.serveBootstrap},
		{Name: "stream listener", Run: c.serveStreams},
		{Name: "roster", Run: c.runRoster},
		{Name: "revision monitor", Run: c.revisions.Run},
	}, c.platform.parts...)...)
}

// runSource restores the quarantine entries and then feeds the source's batches to apply.
func (c *controller) runSource(ctx context.Context) error {
	if err := c.pipeline.Restore(ctx); err != nil {
		c.cfg.Log.Warn("cannot restore quarantine entries", logkey.Error, err)
		c.journal.Add(time.Now(), journal.Problem, fmt.Sprintf("cannot restore quarantine entries, so routes that Envoy still rejects will not be served: %v", err), nil)
	}
	return c.platform.watch(ctx, c.apply)
}

// apply passes one batch from the source to every component that watches objects.
func (c *controller) apply(_ context.Context, b source.Batch) error {
	c.problems.SetManifests(b.Problems)
	c.bundles.Observe(b.Changes)
	if c.cfg.Cluster != nil && c.replicas.Observe(b.Changes) {
		c.roster.SetPeers(c.replicas.Peers())
	}
	c.pipeline.Apply(pipeline.Batch{Changes: b.Changes, Mark: b.Mark, Synced: b.Synced, Cause: b.Files, Noticed: b.Noticed})
	c.release.Observe(b.Changes)
	c.events.Observe(b.Changes)
	c.exportHealth.Observe(b.Changes, b.Synced)
	if b.Synced && !c.synced.Swap(true) && c.cfg.OnSynced != nil {
		c.cfg.OnSynced()
	}
	if slices.ContainsFunc(b.Changes, func(ch object.Change) bool { return ch.Key.Kind != object.Pod }) {
		c.streams.Recheck() // disconnect the proxies of Gateways that are no longer dedicated
	}
	return nil
}

// inOrder runs setup steps until one fails.
func inOrder(steps ...func() error) error {
	for _, step := range steps {
		if err := step(); err != nil {
			return err
		}
	}
	return nil
}
