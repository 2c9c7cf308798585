package controller

import (
	"context"
	"net/netip"

	"k8s.io/apimachinery/pkg/types"

	"aether.io/aether/internal/controller/enrollment"
	"aether.io/aether/internal/controller/events"
	"aether.io/aether/internal/controller/pipeline"
	"aether.io/aether/internal/controller/podowner"
	"aether.io/aether/internal/controller/problem"
	"aether.io/aether/internal/controller/status"
	"aether.io/aether/internal/discovery/bootstrap"
	"aether.io/aether/internal/identity/ca"
	"aether.io/aether/internal/kube/election"
	"aether.io/aether/internal/kube/event"
	"aether.io/aether/internal/kube/relist"
	"aether.io/aether/internal/model/fleet"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/process/healthz"
	"aether.io/aether/internal/process/run"
	"aether.io/aether/internal/source"
)

// batchFunc receives one batch of changes from a source.
type batchFunc = func(context.Context, source.Batch) error

// platform holds everything that differs between a cluster and standalone mode.
type platform struct {
	watch       func(context.Context, batchFunc) error // runs the source
	quarantine  pipeline.Store
	provisioner pipeline.Provisioner
	statusSink  status.Sink

	caLocation  string    // file or Secret name, for messages
	caRepair    ca.Repair // zero in external mode
	caStore     ca.Store
	caUpdater   ca.Updater // nil in external mode
	caRecords   ca.RecordStore
	caPublisher ca.Publisher
	attester    bootstrap.Attester

	listenStream, listenBootstrap listenFunc

	parts []run.Part // additional components to run

	// Set only in a cluster.
	owners      *podowner.Checker
	pods        status.Pods
	conditions  enrollment.Conditions // set only if the mesh is enabled
	successors  enrollment.Successors // likewise
	agentNodes  func() (map[string]bool, bool)
	recordEvent func(event.Event)
	restored    relist.Trigger
	sourceError func() error   // why the source has not synced yet
	readiness   []healthz.Part // additional readiness checks
	leaderParts []run.Part     // components that only the leader runs

	podAddresses func() map[netip.Addr]string // namespaces of proxy, agent and registrar pods; nil in standalone mode

	// Inputs of the CA rotation, set only in a cluster.
	term           *election.Term
	clientPods     func() ([]fleet.Pod, bool)
	staleBundles   func() []string
	reencrypted    func() bool
	webhookPending func() bool // set only if the CA issues the webhook's certificate

	// Set only in standalone mode.
	sweepStatuses func(context.Context, []object.Key) error // deletes stale status files
	linter        *problem.Linter
}

// add registers a component that every replica runs.
func (p *platform) add(name string, f func(context.Context) error) {
	p.parts = append(p.parts, run.Part{Name: name, Run: f})
}

// addLeader registers a component that runs while this replica is the leader.
func (p *platform) addLeader(name string, f func(context.Context) error) {
	p.leaderParts = append(p.leaderParts, run.Part{Name: name, Run: f})
}

// setupPlatform creates the platform and the reporters whose output depends on it.
func (c *controller) setupPlatform() error {
	setup, dir := c.setupCluster, ""
	if s := c.cfg.Standalone; s != nil {
		setup, dir = c.setupStandalone, s.Directory
	}
	c.problems = problem.New(problem.Config{Directory: dir, ReleaseNamespace: c.cfg.ReleaseNamespace, Journal: c.journal, Log: c.cfg.Log})
	if err := setup(); err != nil {
		return err
	}
	c.events = events.New(events.Config{
		Record:  c.platform.recordEvent,
		Object:  func(k object.Key) object.Object { return c.pipeline.Object(k) },
		Service: types.NamespacedName{Namespace: c.cfg.ReleaseNamespace, Name: discoveryService},
		Journal: c.journal,
	})
	return nil
}
