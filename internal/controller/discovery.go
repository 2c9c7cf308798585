package controller

import (
	"context"
	"fmt"
	"net"
	"os"
	"strconv"
	"time"

	"go.opentelemetry.io/otel/trace"

	"aether.io/aether/internal/controller/enrollment"
	"aether.io/aether/internal/controller/podowner"
	"aether.io/aether/internal/controller/trustbundle"
	"aether.io/aether/internal/discovery/bootstrap"
	"aether.io/aether/internal/discovery/server"
	"aether.io/aether/internal/model/fleet"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/scope"
	"aether.io/aether/internal/model/snapshot"
)

// standaloneSubscribeWait is how long a stream waits for the manifests to load. The proxy has no other replica
// to try, so a rejection would only add its backoff to the start. The proxy itself gives up after 30 s.
const standaloneSubscribeWait = 20 * time.Second

// setupDiscovery creates the servers that proxies connect to: the issuer, which exchanges a token
// for an SVID, and the configuration stream server.
func (c *controller) setupDiscovery() (err error) {
	domain, namespace := c.id.TrustDomain(), c.cfg.ReleaseNamespace
	c.bundles = trustbundle.New(namespace, c.pipeline)
	c.accounts = podowner.Accounts{Gateways: c.pipeline, Checker: c.platform.owners}
	allow := bootstrap.AllowList{ReleaseNamespace: namespace, Gateways: c.accounts, Mesh: c.cfg.mesh()}
	if c.platform.owners != nil {
		allow.Owners = c.accounts
	}
	c.issuer, err = bootstrap.New(bootstrap.Config{
		Attester: c.platform.attester, Allow: allow, CA: c.ca, TrustDomain: domain, Denials: c.denials.list, Events: c.events,
		Pods: c.platform.podAddresses, Calls: c.cfg.Telemetry.CallSpans(trace.SpanKindServer), Log: c.cfg.Log, Registerer: c.cfg.Metrics,
	})
	if err != nil {
		return err
	}
	c.revisions, err = server.NewRevisionMonitor(server.RevisionMonitorConfig{
		OnChange: c.problems.SetNewerProxies, Help: c.problems.NewerProxiesHint(), Log: c.cfg.Log, Registerer: c.cfg.Metrics,
	})
	if err != nil {
		return err
	}
	var workloads server.Workloads
	if c.cfg.mesh() {
		service, err := enrollment.New(enrollment.Config{
			TrustDomain: domain, Policy: mesh.Policy{ReleaseNamespace: namespace, Watched: c.cfg.namespaces(), ExcludedRuntimeClasses: c.cfg.MeshExcludedRuntimeClasses},
			Objects: c.pipeline, Gateways: c.accounts, CA: c.ca, Conditions: c.platform.conditions, Denials: c.denials.list,
			Successors: c.platform.successors, SPIRE: c.cfg.spireMesh(), Warn: c.events.Warn, Log: c.cfg.Log, Registerer: c.cfg.Metrics,
		})
		if err != nil {
			return err
		}
		workloads = service
		c.platform.addLeader("pods without an agent", func(ctx context.Context) error { return service.Sweep(ctx, c.platform.agentNodes) })
	}
	var subscribeWait time.Duration // zero selects the default
	if c.cfg.Standalone != nil {
		subscribeWait = standaloneSubscribeWait
	}
	c.streams, err = server.New(server.Config{
		SubscribeWait: subscribeWait, TrustDomain: domain, Workloads: workloads, Roster: c.roster,
		Authorizer: server.Rule{TrustDomain: domain, ReleaseNamespace: namespace, Gateways: c.pipeline, Mesh: c.cfg.mesh()},
		Subscribe: func(ctx context.Context, s scope.Scope, p fleet.Peer, have snapshot.ClientState, superseded func()) (server.Subscription, error) {
			sub, err := c.cache.Subscribe(ctx, s, p, have, superseded)
			c.revisions.Record(p.ID, err)
			return sub, err
		},
		Calls: c.cfg.Telemetry.StreamSetupSpans(trace.SpanKindServer), Tracer: c.cfg.Telemetry.Tracer(discoveryTracer),
		Proxies: c.cache.Proxies, Log: c.cfg.Log, Registerer: c.cfg.Metrics,
	})
	return err
}

// awaitServable blocks until the CA can sign and the denial list is in effect, or until ctx is done.
func (c *controller) awaitServable(ctx context.Context) error {
	if err := c.awaitCA(ctx); err != nil {
		return err
	}
	return c.denials.await(ctx)
}

func (c *controller) serveBootstrap(ctx context.Context) error {
	if err := c.awaitServable(ctx); err != nil {
		return err
	}
	l, err := c.platform.listenBootstrap(ctx)
	if err != nil {
		return err
	}
	c.bootstrapOpen.Store(true)
	return c.issuer.Serve(ctx, l, c.ca.ServerTLS(c.id))
}

func (c *controller) serveStreams(ctx context.Context) error {
	if err := c.awaitServable(ctx); err != nil {
		return err
	}
	l, err := c.platform.listenStream(ctx)
	if err != nil {
		return err
	}
	c.streamOpen.Store(true)
	return c.streams.Serve(ctx, l, c.ca.MutualTLS(c.id))
}

// listenFunc opens a discovery listener. It is called only after awaitServable.
type listenFunc func(context.Context) (net.Listener, error)

func listenTCP(address string, port uint16) listenFunc {
	return func(ctx context.Context) (net.Listener, error) {
		var lc net.ListenConfig
		return lc.Listen(ctx, "tcp", net.JoinHostPort(address, strconv.Itoa(int(port))))
	}
}

// listenInherited uses a listening socket that the standalone supervisor opened.
func listenInherited(fd int, name string) listenFunc {
	return func(context.Context) (net.Listener, error) {
		f := os.NewFile(uintptr(fd), name)
		if f == nil {
			return nil, fmt.Errorf("--%s-fd %d is not a valid file descriptor", name, fd)
		}
		defer f.Close()
		l, err := net.FileListener(f)
		if err != nil {
			return nil, fmt.Errorf("--%s-fd %d: %w", name, fd, err)
		}
		return l, nil
	}
}
