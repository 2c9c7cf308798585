// Package kube reads configuration from the Kubernetes API. It watches every supported kind, strips
// unused fields, and emits batches of changes with the resourceVersion reached for each resource. The
// only thing it writes is the discovery epoch.
//
// A kind without a CRD counts as empty until the CRD is installed. If a CRD is deleted or the API
// server is unavailable, the last known objects stay in effect. Every batch reports such a problem
// until it is resolved.
package kube

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	corev1 "k8s.io/api/core/v1"
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/rest"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/process/run"
	"aether.io/aether/internal/routing"
	"aether.io/aether/internal/source"
	"aether.io/aether/internal/source/crd"
)

// DefaultStale is how long a watch may be silent before it is reported as stalled. The API server
// sends a bookmark about once a minute.
const DefaultStale = 3 * time.Minute

// MaxNamespaces limits Config.Namespaces. For every kind, each namespace adds one watch and one
// watermark entry in each message to a proxy.
const MaxNamespaces = 65

// Config configures a Source.
type Config struct {
	// Client is required. It needs get, list and watch on CRDs, and on every supported kind in the
	// watched namespaces.
	Client *rest.Config
	// Namespaces restricts the source to at most MaxNamespaces namespaces. Empty means all. When it is
	// set, the source still reads all Namespace objects, but only the GatewayClass named Class.
	Namespaces []string
	Class      string
	// Pods adds the scheduled, unfinished Pods of the watched namespaces, reduced by mesh.Trim.
	Pods bool
	// Epochs stores the watermark epoch. If nil, the epoch is 0 and etcd restores are not detected.
	Epochs EpochStore
	Stale  time.Duration // defaults to DefaultStale
	// PolicyRecords keep the source from syncing without the CRD of policies that were in use.
	PolicyRecords []PolicyRecord
	// Withheld optionally names the CA Secret. Its data is discarded, so that a reference to it cannot
	// send the CA key to a proxy.
	Withheld types.NamespacedName
	// Pinned, if set, selects Secrets and ConfigMaps that the caller needs even if no object references
	// them. Other unreferenced ones may be left out of batches. A pinned Secret keeps all its entries.
	// The function is called concurrently.
	Pinned func(object.Key) bool
	// OnObject, if set, is called with every version of every object, before its status is trimmed and the
	// change is emitted. It is called concurrently, and must not block, retain the object or modify
	// it.
	OnObject func(object.Key, object.Object)
	// LastGood, if set, provides the last good versions from before a restart. It is read before any
	// watch starts.
	LastGood LastGoodStore
	Log      *slog.Logger     // nil discards logs
	Now      func() time.Time // defaults to time.Now

	Registerer prometheus.Registerer // nil disables metrics
}

// Source watches the Kubernetes API for configuration.
type Source struct {
	config   *rest.Config
	scheme   *runtime.Scheme
	kinds    []kind // one entry per watch
	batcher  *batcher
	epochs   EpochStore
	seen     func(object.Key, object.Object)
	lastGood *lastGood
	guards   []*policyGuard
	stale    time.Duration
	log      *slog.Logger
	now      func() time.Time
}

// New validates c and returns a Source. It does not contact the API server.
func New(c Config) (*Source, error) {
	if c.Client == nil {
		return nil, errors.New("kube source: Config.Client is required")
	}
	if len(c.Namespaces) > MaxNamespaces {
		return nil, fmt.Errorf("kube source: cannot watch %d namespaces; the limit is %d", len(c.Namespaces), MaxNamespaces)
	}
	if len(c.Namespaces) > 0 && c.Class == "" {
		return nil, errors.New("kube source: Config.Class is required when Config.Namespaces is set")
	}
	if c.Stale == 0 {
		c.Stale = DefaultStale
	}
	if c.Log == nil {
		c.Log = slog.New(slog.DiscardHandler)
	}
	if c.Now == nil {
		c.Now = time.Now
	}
	crds, err := crd.Own()
	if err != nil {
		return nil, err
	}
	all := kinds(c.Withheld, crds)
	if c.Pods {
		all = append(all, newKind(routing.PodKind(), c.Withheld, crds))
	}
	scheme := newScheme(all)
	if err := apiextensionsv1.AddToScheme(scheme); err != nil {
		return nil, err
	}
	in := newBatcher(0, c.Now)
	in.retention.pinned = c.Pinned
	if c.Registerer != nil {
		if err := c.Registerer.Register(newMetrics(in)); err != nil {
			return nil, fmt.Errorf("register source metrics: %w", err)
		}
	}
	var guards []*policyGuard
	for _, record := range c.PolicyRecords {
		guard := &policyGuard{PolicyRecord: record, used: run.NewSignal()}
		guards = append(guards, guard)
		c.OnObject = guard.observing(c.OnObject)
	}
	return &Source{
		config: c.Client, scheme: scheme, kinds: restrict(all, c.Namespaces, c.Class), batcher: in, epochs: c.Epochs, seen: c.OnObject,
		lastGood: &lastGood{store: c.LastGood}, guards: guards, stale: c.Stale, log: c.Log, now: c.Now,
	}, nil
}

// Run watches the API and calls sink with each batch, from the calling goroutine. Batches carry only
// problems until every kind has been listed. The next batch has all objects, and later batches have
// changes. Changes that arrive while sink is busy are merged into one batch.
//
// Run returns nil when ctx is done. It returns an error if sink fails or a client cannot be created.
func (s *Source) Run(ctx context.Context, sink func(context.Context, source.Batch) error) error {
	ctx, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	defer running.Wait()
	defer cancel()

	if err := s.lastGood.load(ctx, s.batcher); err != nil {
		return nil
	}
	f := &watchers{source: s, running: &running, kinds: map[watchKey]*watcher{}}
	d := newCRDWatcher(s.batcher, func(k kind) { f.start(ctx, k) }, f.stop)
	var credentials []*mirror
	for _, k := range s.kinds {
		if k.custom() {
			d.kinds[k.crdName()] = append(d.kinds[k.crdName()], k)
			continue
		}
		s.batcher.expect(k.watchKey())
		f.start(ctx, k)
		if k.Name.IsCredential() {
			credentials = append(credentials, f.kinds[k.watchKey()].mirror)
		}
	}
	core, err := s.client(corev1.SchemeGroupVersion, false)
	if err != nil {
		return fmt.Errorf("create the client for Secrets and ConfigMaps: %w", err)
	}
	running.Go(func() { s.fetchMissing(ctx, core, credentials) })
	if s.epochs != nil {
		s.batcher.invalidateEpoch()
		running.Go(func() { s.runEpochSync(ctx) })
	}
	for _, guard := range s.guards {
		running.Go(func() { s.recordPolicyUse(ctx, guard) })
	}
	failed := make(chan error, 1) // the CRD watch stops early only if its client cannot be created
	running.Go(func() { failed <- s.watchCRDs(ctx, d) })

	tick := time.NewTicker(time.Second)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return nil
		case err := <-failed:
			if ctx.Err() != nil {
				return nil
			}
			return err
		case <-s.batcher.wake:
		case <-tick.C: // bookmarks and stalled watches do not signal wake
			s.reportStalled()
		}
		if b := s.batcher.collect(); b != nil {
			if err := sink(ctx, *b); err != nil {
				return err
			}
		}
	}
}

// reportStalled reports watches that have been silent for longer than Config.Stale.
func (s *Source) reportStalled() {
	for k, age := range s.batcher.freshness() {
		message := ""
		if age > s.stale {
			message = fmt.Sprintf("no events or bookmarks for more than %s; the watch may have stalled", s.stale)
		}
		s.batcher.fault("watch of "+string(k), source.Warning, message)
	}
}

// watchers runs one goroutine per watch. Calls to start and stop must not be concurrent.
type watchers struct {
	source  *Source
	running *sync.WaitGroup
	kinds   map[watchKey]*watcher
}

// watcher is the state of one watch. Its mirror outlives the goroutine, so that a restarted watch is
// compared with the last known objects.
type watcher struct {
	mirror *mirror
	stop   context.CancelFunc // nil while stopped
	done   chan struct{}      // closed when the latest goroutine has exited
}

func (f *watchers) start(ctx context.Context, k kind) {
	one := f.kinds[k.watchKey()]
	if one == nil {
		one = &watcher{mirror: newMirror(k, f.source.batcher, f.source.seen, f.source.lastGood), done: make(chan struct{})}
		close(one.done)
		f.kinds[k.watchKey()] = one
	}
	before, done := one.done, make(chan struct{})
	one.done = done
	ctx, one.stop = context.WithCancel(ctx)
	f.running.Go(func() {
		defer close(done)
		<-before // wait for the previous goroutine, which is already canceled
		err := f.source.watchKind(ctx, k, one.mirror)
		if ctx.Err() == nil {
			f.source.recordResult(k, err)
		}
	})
}

func (f *watchers) stop(k kind) {
	if one := f.kinds[k.watchKey()]; one != nil && one.stop != nil {
		one.stop()
		one.stop = nil
	}
	f.source.batcher.clearFreshness(k.watchKey())
}
