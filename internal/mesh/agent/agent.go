// Package agent wires together the components of aether-agent, which puts the pods of one node into the
// mesh:
//
//	controller ══ Mesh, Node ══► feed ─┐              ┌─► delivery ─► xds ─► Envoy
//	registrar  ══ Registry ════► feed ─┼─► reconcile ─┼─► podnet ──────────► each pod's nftables table
//	CNI plugin ──────────────────► cni ─┘              └─► svidstore, condition ─► rpc ══► controller
//
// Package core supplies the components that aether-proxy also uses. The agent does not start Envoy, read
// flags or environment variables, or use the Kubernetes API.
package agent

import (
	"context"
	"errors"
	"net/http"
	"path/filepath"
	"slices"

	"go.opentelemetry.io/otel/trace"

	envoymesh "aether.io/aether/internal/envoy/mesh"
	"aether.io/aether/internal/envoy/wire"
	"aether.io/aether/internal/mesh/agent/audit"
	"aether.io/aether/internal/mesh/agent/budget"
	"aether.io/aether/internal/mesh/agent/condition"
	"aether.io/aether/internal/mesh/agent/handover"
	"aether.io/aether/internal/mesh/agent/meshfile"
	"aether.io/aether/internal/mesh/agent/reconcile"
	"aether.io/aether/internal/mesh/agent/rpc"
	"aether.io/aether/internal/mesh/agent/svidstore"
	"aether.io/aether/internal/mesh/agent/warning"
	"aether.io/aether/internal/mesh/agent/watch"
	"aether.io/aether/internal/mesh/cni"
	"aether.io/aether/internal/mesh/install"
	"aether.io/aether/internal/mesh/netns"
	"aether.io/aether/internal/mesh/observe"
	"aether.io/aether/internal/mesh/plan"
	"aether.io/aether/internal/mesh/sandbox"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/meshconfig"
	"aether.io/aether/internal/process/inspect"
	"aether.io/aether/internal/process/logkey"
	"aether.io/aether/internal/process/run"
	"aether.io/aether/internal/proxy/authservice"
	"aether.io/aether/internal/proxy/core"
	"aether.io/aether/internal/proxy/drain"
	"aether.io/aether/internal/proxy/livestats"
)

// Paths of the inspection API that only the agent serves.
const (
	PodsPath         = "/v1/pods"         // []reconcile.Pod
	DestinationsPath = "/v1/destinations" // mesh.Sets
	RecordsPath      = "/v1/records"      // []inspect.Resource, of the three discovery scopes
)

// agent holds the components of a running agent.
type agent struct {
	*core.Core
	c    Config
	wake run.Signal // starts a step of the reconciler

	registryWake run.Signal // see reconcile.Config

	mesh, node, registry stream
	controller           *rpc.Client
	svids                svidstore.Source
	svidParts            []run.Part       // the long-running components of svids
	spire                *svidstore.SPIRE // nil with the built-in CA
	conditions           *condition.Writer
	warnings             *warning.Sender
	budget               *budget.Enforcer
	watcher              *watch.Watcher
	auditor              *audit.Auditor
	meshFile             *meshfile.Source
	reconciler           *reconcile.Reconciler
	auth                 *authservice.Mesh
	plugin               *cni.Server
	installer            *install.Installer
	handover             *handover.Coordinator
	monitor              *monitor
	kernel               kernel
}

// Run writes Envoy's bootstrap file and runs the agent until ctx is done or a component fails. It returns
// nil after a clean shutdown. The node's pods stay in the mesh afterwards, unless the controller has
// confirmed that no agent will replace this one.
func Run(ctx context.Context, c Config) (err error) {
	// Another release's agent may be restarting. Its socket and sandbox files must stay untouched.
	if err := install.CheckOwner(c.CNIConfDir, c.ReleaseNamespace()); errors.Is(err, install.ErrOtherRelease) {
		return err
	}
	c.Mesh = true
	shared, err := core.New(c.Config)
	if err != nil {
		return err
	}
	a := &agent{Core: shared, c: c, wake: run.NewSignal(), registryWake: run.NewSignal()}
	a.monitor = newMonitor(a)
	defer func() { err = errors.Join(err, a.close(), a.cleanIfRetiring(ctx)) }()
	if err := a.setupHandover(ctx); err != nil {
		return err
	}
	for _, setup := range []func() error{a.WriteBootstrap, a.setupKernel, a.setupStreams, a.setupController, a.setupSVIDs, a.setupReconciler, a.setupRefusals, a.setupBudget, a.setupWatch, a.setupDirect, a.setupAuth, a.setupPlugin} {
		if err := setup(); err != nil {
			return err
		}
	}
	servers, err := a.Servers(core.Endpoints{State: a.monitor.state, Pages: a.pages(), Probes: map[string]http.Handler{drain.DonePath: drain.DoneHandler(a.handover)}})
	if err != nil {
		return err
	}
	c.Log.Info("starting", logkey.Node, c.NodeName, logkey.Domain, c.MeshDomain)
	return run.All(ctx, c.Log, core.Grace, slices.Concat(a.Parts(), servers, a.svidParts, a.handoverParts(), []run.Part{
		{Name: "Mesh stream", Run: a.afterRestore(a.mesh.client.Run)},
		{Name: "Node stream", Run: a.afterRestore(a.node.client.Run)},
		{Name: "Registry stream", Run: a.afterRestore(a.registry.client.Run)},
		{Name: "pod conditions", Run: a.conditions.Run},
		{Name: "pod warnings", Run: a.warnings.Run},
		{Name: "pod budgets", Run: a.budget.Run},
		{Name: "traffic watches", Run: a.watcher.Run},
		{Name: "policy audit", Run: a.auditor.Run},
		{Name: "MeshConfig files", Run: a.meshFile.Run},
		{Name: "reconciler", Run: a.reconciler.Run},
		{Name: "auth service", Run: a.auth.Run},
		{Name: "kernel check", Run: a.kernel.retry},
		{Name: "health", Run: a.monitor.Run},
	})...)
}

func (a *agent) close() error {
	a.Close()
	if a.controller != nil {
		a.controller.Close()
	}
	errs := []error{a.kernel.close()}
	if a.handover != nil {
		errs = append(errs, a.handover.Close())
	}
	for _, s := range a.streams() {
		if s.feed != nil {
			errs = append(errs, s.feed.Close())
		}
	}
	return errors.Join(errs...)
}

// statePath returns a path next to Envoy's last known good configuration. That volume is in memory, and
// has the lifetime of Envoy's pod.
func (a *agent) statePath(name string) string { return filepath.Join(a.c.LastGoodDir, name) }

// setupController creates the components that call the controller.
func (a *agent) setupController() (err error) {
	c := a.c
	if a.controller, err = rpc.New(rpc.Config{Endpoint: c.DiscoveryEndpoint, Identity: a.Identity, Calls: c.Telemetry.CallSpans(trace.SpanKindClient)}); err != nil {
		return err
	}
	a.conditions = condition.New(condition.Config{Reporter: a.controller, Wake: a.wake.Send, Log: c.Log})
	a.warnings = warning.New(a.controller, c.Log)
	return nil
}

func (a *agent) setupReconciler() (err error) {
	c, otlp := a.c, a.c.OTLP
	a.meshFile = meshfile.Open(meshfile.Config{Path: c.MeshConfigPath, Wake: a.wake.Send, Log: c.Log, System: meshconfig.System{
		OTelEnabled: otlp.Enabled, OTelLogs: otlp.Logs, OTelEndpoint: otlp.Endpoint, TraceSampleRate: otlp.SampleRate, TraceExport: otlp.TraceExport,
	}})
	a.reconciler, err = reconcile.New(reconcile.Config{
		Wake: a.wake, RegistryWake: a.registryWake, Mesh: a.mesh.feed, Node: a.node.feed, Registry: a.registry.feed,
		SVIDs: a.svids, Conditions: a.conditions, Warn: a.warnings.Warn, MeshFile: a.meshFile, Envoy: a.XDS, MaxGrants: a.maxGrants(),
		OpenStreams: func(ctx context.Context) ([]mesh.OpenStream, error) { return livestats.OpenStreams(ctx, a.Admin) },
		Plan: plan.Config{
			Node: c.NodeName, Slot: a.handover.Slot(), NoIPv6: !netns.KernelHasIPv6(), AccessLog: c.AccessLog,
			Collector: otlp.Endpoint != "", Preload: a.preloadBudget(),
			Buffers: envoymesh.Buffers{Receive: wire.ReceiveBuffer(c.ReceiveBufferKiB), StreamWindowKiB: c.StreamWindowKiB},
		},
		Sandboxes: sandbox.Store{Dir: c.RegistryDir}, NetnsDir: c.NetnsDir, StateFile: a.statePath("pods.json"),
		Pods: a.kernel.Node, TargetsChanged: a.targetsChanged, AuditProgress: a.auditProgress, Timing: c.Timing, ExternalCA: a.spire != nil, Log: c.Log, Registerer: c.Metrics,
	})
	return err
}

func (a *agent) setupPlugin() (err error) {
	c := a.c
	a.plugin, err = cni.NewServer(cni.ServerConfig{Handler: a.reconciler, Down: a.envoyError, Socket: c.CNISocket, Locked: true, NetNSDir: c.NetnsDir, Log: c.Log})
	if err != nil {
		return err
	}
	a.installer, err = install.New(install.Config{
		Source: c.CNIPlugin, BinDir: c.CNIBinDir, ConfDir: c.CNIConfDir, OwnConfig: c.OwnCNIConfig, Log: c.Log,
		Entry: cni.Entry{Release: c.ReleaseNamespace(), Socket: c.CNISocket, RegistryDir: c.RegistryDir},
	})
	return err
}

// envoyError returns an error unless Envoy is connected. Unlike the reconciler's Down, it does not wait for a step.
func (a *agent) envoyError() error {
	if !a.XDS.Observed().EnvoyConnected {
		return errors.New("the node's Envoy is not running")
	}
	return nil
}

func (a *agent) pages() map[string]inspect.Page {
	return map[string]inspect.Page{
		PodsPath:          func(*http.Request) (any, error) { return a.reconciler.Pods(), nil },
		DestinationsPath:  func(*http.Request) (any, error) { return a.reconciler.Destinations(), nil },
		observe.Path:      func(r *http.Request) (any, error) { return a.readWatch(r) },
		observe.AuditPath: func(r *http.Request) (any, error) { return a.readAudit(r), nil },
		observe.LookupPath: func(r *http.Request) (any, error) {
			return lookUp(r.Context(), r.URL.Query()[observe.NameParameter])
		},
		RecordsPath: func(*http.Request) (any, error) {
			out := []inspect.Resource{}
			for _, s := range a.streams() {
				out = append(out, inspect.Resources(s.scope.String(), s.feed.Held().Resources)...)
			}
			return out, nil
		},
		inspect.TrafficPath: func(r *http.Request) (any, error) { return a.readTraffic(r.Context()) },
		inspect.RequestsPath: func(r *http.Request) (any, error) {
			return a.readRequests(r.Context(), inspect.ParseTapQuery(r.URL.Query()))
		},
	}
}
