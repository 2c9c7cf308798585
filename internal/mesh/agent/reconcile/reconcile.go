// Package reconcile brings the node's Envoy, its pods' rules and their Meshed conditions in line with the
// three discovery scopes and the node's sandboxes. It also answers the CNI plugin.
//
// One goroutine makes all decisions, in short steps that wait for nothing. Calls to the controller, to
// Envoy and into pods run elsewhere, and wake it when they finish.
package reconcile

import (
	"context"
	"log/slog"
	"net"
	"net/netip"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"aether.io/aether/internal/mesh/agent/audit"
	"aether.io/aether/internal/mesh/agent/budget"
	"aether.io/aether/internal/mesh/agent/condition"
	"aether.io/aether/internal/mesh/agent/delivery"
	"aether.io/aether/internal/mesh/agent/feed"
	"aether.io/aether/internal/mesh/agent/hostnames"
	"aether.io/aether/internal/mesh/agent/lifecycle"
	"aether.io/aether/internal/mesh/agent/meshfile"
	"aether.io/aether/internal/mesh/agent/podnet"
	"aether.io/aether/internal/mesh/agent/sets"
	"aether.io/aether/internal/mesh/agent/svidstore"
	"aether.io/aether/internal/mesh/agent/warning"
	"aether.io/aether/internal/mesh/agent/watch"
	"aether.io/aether/internal/mesh/plan"
	"aether.io/aether/internal/mesh/sandbox"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/process/run"
)

// Envoy is the local xDS server.
type Envoy interface {
	delivery.Server
	Held() resource.Received
	Requests() []resource.Name
	Observe() <-chan struct{}
}

// Config configures a Reconciler. All fields but Pods, TargetsChanged, Timing, MaxGrants and ExternalCA are required.
type Config struct {
	// Wake starts a step that visits all pods. Mesh, Node, SVIDs, Conditions and MeshFile must send it.
	Wake run.Signal
	// RegistryWake starts a step that visits the pods only if the change affects them. Registry must send it.
	RegistryWake run.Signal

	Mesh, Node, Registry *feed.Feed
	SVIDs                svidstore.Source
	Conditions           *condition.Writer
	Warn                 func(pod warning.Pod, reason, message string) // must not block
	MeshFile             *meshfile.Source
	Envoy                Envoy
	OpenStreams          func(context.Context) ([]mesh.OpenStream, error) // reads them from Envoy
	TargetsChanged       func()                                           // must not block
	AuditProgress        func(sandboxID string) audit.Progress            // must not block

	Plan      plan.Config
	Sandboxes sandbox.Store
	NetnsDir  string
	StateFile string // holds the progress of pods across restarts of the process
	Pods      podnet.Node
	Timing    lifecycle.Timing
	MaxGrants int // for the pods of one namespace together; 0 means no limit
	// ExternalCA means that the SVIDs are not from the built-in CA, whose rotation must not wait for them.
	ExternalCA bool

	Log        *slog.Logger
	Registerer prometheus.Registerer
}

// Reconciler is the agent's control loop. Its exported methods are safe for concurrent use.
type Reconciler struct {
	c        Config
	metrics  *metrics
	tasks    sync.WaitGroup // the pods' workers, the search and the census
	restored chan struct{}
	steps    run.Signal
	schedule podSchedule
	served   atomic.Pointer[[]budget.Pod]
	rechecks atomic.Pointer[map[netip.Addr]*recheck]
	targets  atomic.Pointer[[]watch.Target]

	mu sync.Mutex // guards the fields below; held throughout a step
	records
	role       ownership
	retirement string          // why the node is losing its agent; empty if it is not
	pods       map[string]*pod // by UID
	additions  []*addition     // CNI ADD calls that the next step takes over
	search     *search         // nil unless a search for namespaces is in progress
	census     *census         // nil unless Envoy's connections are being read
	saved      []byte          // content of StateFile
	saveError  run.LastError

	planner   *plan.Planner
	sender    *delivery.Sender
	sets      *sets.Tracker
	planned   bool                       // the plan is complete, and has been sent
	serial    uint64                     // the update that includes the whole plan
	first     uint64                     // the update that carries the first plan
	loaded    bool                       // Envoy has answered that update, so the sets are complete
	inherited bool                       // an earlier process left resources in Envoy, so the sets are complete from the start
	listeners map[string]bool            // sandboxes in the plan
	svids     map[string]*svidstore.SVID // SVIDs in the plan
	sent      []sentRevision             // Mesh revisions that Envoy has not answered, oldest first
	answered  uint64                     // the latest Mesh revision that it has

	captured  captured
	hostnames *hostnames.Resolver
}

// New returns a Reconciler. It does no I/O.
func New(c Config) (*Reconciler, error) {
	m, err := newMetrics(c.Registerer)
	if err != nil {
		return nil, err
	}
	steps := run.NewSignal()
	return &Reconciler{
		c: c, steps: steps, metrics: m, restored: make(chan struct{}), records: newRecords(), pods: map[string]*pod{},
		planner: plan.New(c.Plan), sender: delivery.New(c.Envoy, steps.Send), sets: sets.New(),
		listeners: map[string]bool{}, svids: map[string]*svidstore.SVID{},
		hostnames: hostnames.New(hostnames.Config{Lookup: net.DefaultResolver.LookupNetIP, Wake: c.Wake.Send, Log: c.Log}),
	}, nil
}

// Run restores the node's sandboxes and reconciles until ctx is done. It writes nothing to the node until
// SetOwner allows it, and removes nothing when it stops.
func (r *Reconciler) Run(ctx context.Context) error {
	ctx, stop := context.WithCancel(ctx)
	defer r.tasks.Wait()
	defer r.hostnames.Wait()
	defer stop()
	defer r.sender.Stop()
	if err := r.restore(ctx); err != nil {
		return err
	}
	r.tasks.Go(func() { r.forwardWakes(ctx) })
	r.c.Envoy.Held() // waits until the xDS server has restored its state
	r.step(ctx)
	close(r.restored)
	return run.Loop(ctx, r.steps, r.step)
}

// Restored returns a channel that is closed once the feeds describe the state that Run has restored.
func (r *Reconciler) Restored() <-chan struct{} { return r.restored }

func (r *Reconciler) step(ctx context.Context) time.Time {
	r.mu.Lock()
	defer r.mu.Unlock()
	now := time.Now()
	envoy, s := r.sender.Observe(), &r.schedule
	r.consumeRegistry()
	changed := s.isChanged(envoy, now) || !r.planned
	if changed || !s.answered && r.sender.Answered() >= s.serial {
		s.at = r.visitPods(ctx, envoy, now)
		if changed {
			s.serial = r.serial
		}
		s.answered = r.sender.Answered() >= s.serial
		return s.at
	}
	next := deadline{s.at}
	next.add(r.configureEnvoy(ctx, now))
	r.answerFeeds(envoy)
	return next.at
}

// visitPods is a step that also advances and configures each pod. It returns when the next timer is due.
func (r *Reconciler) visitPods(ctx context.Context, envoy resource.Observed, now time.Time) time.Time {
	var next deadline
	r.consume()
	r.planRoots()
	next.add(r.follow(ctx, now))
	r.takeAdditions(ctx, now)
	next.add(r.findSandboxes(ctx, now))
	next.add(r.advancePods(now))
	r.applyCensus()
	r.finishRechecks(now)
	next.add(r.resolveEgress(ctx, now))
	r.admitGrants()
	r.planPods()
	r.publishServed()
	r.publishTargets()
	next.add(r.configureEnvoy(ctx, now))
	next.add(r.scheduleCensus(ctx, now))
	next.add(r.publishRechecks(now))
	r.configurePods()
	r.finishAdditions() // after the capture sets have the new pods' addresses
	r.answerFeeds(envoy)
	r.save()
	next.add(r.writeManaged(now))
	r.metrics.update(r.pods, r.svids)
	return next.at
}

// deadline is the earliest of some times. It ignores zero times.
type deadline struct{ at time.Time }

func (d *deadline) add(t time.Time) {
	if !t.IsZero() && (d.at.IsZero() || t.Before(d.at)) {
		d.at = t
	}
}
