// Package status combines the statuses computed by the routing graph with the observed state of
// proxies, and writes the result to a [Sink].
//
// Every event (events.go) adds the affected objects to one priority queue (queue.go). A single
// loop (run.go) takes objects from the queue, computes their status from the latest state
// (observe.go, rollout.go), and writes it if it changed (write.go). Writes run concurrently, but
// only one per object, so a write that hangs delays no other object.
package status

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"golang.org/x/time/rate"
	"k8s.io/apimachinery/pkg/types"

	"aether.io/aether/internal/model/fleet"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/model/scope"
	"aether.io/aether/internal/process/run"
	"aether.io/aether/internal/routing"
	"aether.io/aether/internal/routing/condition"
)

// Defaults for zero fields of Config.
const (
	DefaultRolloutWait = 500 * time.Millisecond
	DefaultBatchDelay  = 20 * time.Millisecond
	DefaultGrace       = 30 * time.Second
	DefaultRetry       = time.Second
	DefaultInFlight    = 16
)

// reconnectWait is how long proxies have to reconnect after the controller starts, or after a replica
// that did not report them has gone.
const reconnectWait = 5 * time.Second

// Observer reports the state of proxies.
type Observer interface {
	// Verdict reports whether a scope's proxies serve the resources and have bound the port.
	Verdict(s scope.Scope, names []resource.Name, port uint32) fleet.Verdict
	// Position returns the position of the latest change published to a scope.
	Position(s scope.Scope) uint64
	// Members returns a scope's proxies, sorted by name, with their progress toward position.
	Members(s scope.Scope, names []resource.Name, position uint64) []fleet.Member
}

// Pods lists the pods that run proxies.
type Pods interface {
	// Running returns a scope's proxy pods. If the list is not available, known is false.
	Running(s scope.Scope) (pods []fleet.Pod, known bool)
}

// Sink stores statuses. It is called concurrently for different objects and must enforce its
// own timeouts.
type Sink interface {
	// Write sets Aether's part of an object's status and reports whether it had to change
	// anything. It skips an object whose UID differs from the document's.
	Write(ctx context.Context, d Document) (wrote bool, err error)
	// Remove removes Aether's part of a status. An empty UID means that the object was deleted.
	Remove(ctx context.Context, k object.Key, uid types.UID) error
}

// Document is the status of one object.
type Document struct {
	Key        object.Key
	Generation int64
	UID        types.UID // empty if unknown
	Status     any       // a pointer to the API's status type; immutable
	Absent     []string  // types of top-level conditions to remove; sorted
}

// Config configures an Engine. Observer and Sink are required.
type Config struct {
	Observer Observer
	Sink     Sink
	Pods     Pods // if nil, only connected proxies are counted
	// RolloutWait is how long a status waits for proxies to respond, so that a typical edit needs
	// only one write. Further edits do not extend the wait. The routes and policies of a very large
	// update wait longer; see [Engine.rolloutWait].
	RolloutWait time.Duration
	// BatchDelay is the delay between an event and its processing. It merges bursts of events and
	// lets updates to proxies go first.
	BatchDelay time.Duration
	// Grace is the Ack deadline. For this long, a new proxy does not make Applied false, and an
	// edited MeshConfig has the highest priority.
	Grace time.Duration
	// ReleaseNamespace is the namespace whose MeshConfig is written before the others.
	ReleaseNamespace string
	// Partial, if set, reports whether proxies may be connected to a controller replica that does not
	// report them. Call [Engine.ProxiesChanged] when its result changes.
	Partial  func() bool
	Retry    time.Duration // first delay after a failed write; doubles up to ten times this value
	InFlight int           // maximum number of concurrent writes
	// Sweep removes the stored statuses of all objects not in keys. It runs before the first write
	// and is retried until it succeeds. If nil, report leftover statuses through [Engine.ObserveStored].
	Sweep      func(ctx context.Context, keys []object.Key) error
	Now        func() time.Time
	Log        *slog.Logger
	Registerer prometheus.Registerer // nil disables metrics
}

// Engine maintains the statuses of all objects. It is safe for concurrent use.
type Engine struct {
	c         Config
	metrics   *metrics
	started   time.Time
	wake      run.Signal // signals that a new batch is needed
	writeDone run.Signal // signals that another write can start

	// mu guards the fields below and all entries. It is never held while calling the Sink or the
	// Observer.
	mu            sync.Mutex
	entries       map[object.Key]*entry
	queue         *queue
	unsettled     map[*entry]bool // reevaluated when proxies change; excludes MeshConfigs
	notable       map[*entry]bool // see [Engine.Notable]
	scopes        map[scope.Scope]*trackedScope
	quarantined   map[object.Key]string
	infraProblems map[object.Key]condition.Problem
	added         map[object.Key]map[string]Addition // by condition type

	proxiesChanged bool      // since the last batch
	synced         bool      // Update has been called, so all objects are known
	follower       bool      // another replica writes
	electedAt      time.Time // when this replica last became the leader
	partial        bool      // Config.Partial, as of the last batch
	partialAt      time.Time // when partial was last true
	sweepAt        time.Time // when to call Config.Sweep; zero if no sweep is needed
	failureLog     *rate.Limiter
	failures       int // failed writes since the last one was logged
}

// entry is the engine's state for one object.
type entry struct {
	desired routing.Status // from the routing graph; a nil Value removes the status
	orphan  bool           // found in the sink, but unknown to the routing graph
	// inherited means that this generation predates this replica's term, so another leader may have
	// written its status.
	inherited bool

	current  *Document // latest computed status
	written  *Document // last successful write
	inFlight *Document // write in progress
	force    bool      // write even if nothing changed
	lost     bool      // the sink no longer has the written status

	phase     phase     // as of the last evaluation
	waitUntil time.Time // end of Config.RolloutWait; zero if no wait is running
	rollout   *rollout  // nil unless the object is a MeshConfig

	failures       int // consecutive failed writes
	restoreBackoff cooldown
	minorBackoff   cooldown
	limit          writeLimit
}

func newEntry(k object.Kind) *entry {
	if k == object.MeshConfig {
		return &entry{rollout: &rollout{}}
	}
	return &entry{}
}

// New returns an Engine, which writes nothing until Run is called.
func New(c Config) (*Engine, error) {
	if c.Observer == nil || c.Sink == nil {
		return nil, errors.New("the status engine requires an observer and a sink")
	}
	c.RolloutWait = cmp.Or(c.RolloutWait, DefaultRolloutWait)
	c.BatchDelay = cmp.Or(c.BatchDelay, DefaultBatchDelay)
	c.Grace = cmp.Or(c.Grace, DefaultGrace)
	c.Retry = cmp.Or(c.Retry, DefaultRetry)
	c.InFlight = cmp.Or(c.InFlight, DefaultInFlight)
	c.Log = cmp.Or(c.Log, slog.New(slog.DiscardHandler))
	if c.Now == nil {
		c.Now = time.Now
	}
	e := &Engine{
		c: c, started: c.Now(), wake: run.NewSignal(), writeDone: run.NewSignal(),
		entries: map[object.Key]*entry{}, queue: newQueue(c.InFlight), unsettled: map[*entry]bool{}, notable: map[*entry]bool{},
		scopes: map[scope.Scope]*trackedScope{}, added: map[object.Key]map[string]Addition{},
		failureLog: rate.NewLimiter(rate.Every(failureLogInterval), 1),
	}
	if c.Sweep != nil {
		e.sweepAt = e.started
	}
	e.metrics = newMetrics(e.pending)
	if c.Registerer != nil {
		if err := e.metrics.register(c.Registerer); err != nil {
			return nil, err
		}
	}
	return e, nil
}

func (e *Engine) pending() float64 {
	e.mu.Lock()
	defer e.mu.Unlock()
	return float64(e.queue.size())
}
