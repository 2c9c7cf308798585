// Package watch observes the traffic of a node's pods without changing it (ADR 0082). A Watcher records a namespace
// while "aetherctl policy suggest" reads it. Package audit uses the same Targets and Taps.
package watch

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net/netip"
	"slices"
	"sync"
	"time"

	"k8s.io/apimachinery/pkg/util/validation"

	"aether.io/aether/internal/mesh/observe"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/process/logkey"
	"aether.io/aether/internal/process/run"
	"aether.io/aether/internal/proxy/calllog"
)

const (
	maxWatches = 8
	maxName    = 64 // longest name of a watch, in bytes
	// interval is the time between readings of the cluster's addresses during a watch.
	interval = 2 * time.Second
)

// Config configures a Watcher or an audit.Auditor. All fields are required.
type Config struct {
	Node
	// Stream sets the namespaces whose calls Envoy sends to [Watcher.Record].
	Stream      func(namespaces []string)
	Losses      func(context.Context) (uint64, error) // see calllog.Server
	OpenStreams func(context.Context) ([]mesh.OpenStream, error)
	// ClusterAddresses returns the destinations that are not outside the cluster. Port 0 stands for all ports.
	ClusterAddresses  func() []netip.AddrPort
	BoundaryAddresses func() mesh.BoundaryAddresses
	Log               *slog.Logger
}

// Watcher holds the watches of a node. It is safe for concurrent use.
type Watcher struct {
	c    Config
	wake run.Signal

	io      sync.Mutex // serializes changes to the watches and their taps; taken before mu
	stopped bool

	mu      sync.Mutex // guards watches; a writer also holds io
	watches map[key]*recording
}

type key struct{ namespace, name string }

// New returns a Watcher. It does no I/O.
func New(c Config) *Watcher {
	return &Watcher{c: c, wake: run.NewSignal(), watches: map[key]*recording{}}
}

// Wake reports a change of the Targets. It does not block.
func (w *Watcher) Wake() { w.wake.Send() }

// Run keeps the watches on the current pods, and ends those that nobody reads. It ends all when ctx is done.
func (w *Watcher) Run(ctx context.Context) error {
	defer func() {
		w.io.Lock()
		defer w.io.Unlock()
		w.stopped = true
		for k := range w.watches {
			w.set(k, nil)
		}
	}()
	return run.Loop(ctx, w.wake, func(ctx context.Context) (again time.Time) {
		w.io.Lock()
		defer w.io.Unlock()
		for k, r := range w.watches {
			if time.Since(r.read) > observe.Expiry {
				w.set(k, nil)
				continue
			}
			r.follow(ctx)
			again = time.Now().Add(interval)
		}
		return again
	})
}

// Read returns all that a watch has recorded, and starts the watch if it is new. With stop, the watch then ends.
func (w *Watcher) Read(ctx context.Context, namespace, name string, stop bool) (observe.Report, error) {
	if problems := validation.IsDNS1123Label(namespace); len(problems) > 0 {
		return observe.Report{}, fmt.Errorf("parameter %s: %s", observe.NamespaceParameter, problems[0])
	}
	if name == "" || len(name) > maxName {
		return observe.Report{}, fmt.Errorf("parameter %s: must have 1 to %d bytes", observe.WatchParameter, maxName)
	}
	w.io.Lock()
	defer w.io.Unlock()
	k := key{namespace, name}
	switch {
	case w.stopped:
		return observe.Report{}, errors.New("the agent is stopping")
	case w.watches[k] != nil:
	case len(w.watches) == maxWatches:
		return observe.Report{}, fmt.Errorf("the agent already has %d watches; stop one, or wait until it expires", maxWatches)
	default:
		w.set(k, newRecording(w.c, namespace))
	}
	r := w.watches[k]
	r.read = time.Now()
	r.follow(ctx)
	r.askEnvoy(ctx)
	if stop {
		w.set(k, nil)
	}
	return r.report(), nil
}

// set starts a watch, or ends it if r is nil. The caller holds io.
func (w *Watcher) set(k key, r *recording) {
	if r == nil {
		w.watches[k].taps.Close()
		w.c.Log.Info("stopped watching traffic for aetherctl policy suggest", logkey.Namespace, k.namespace)
	} else {
		w.c.Log.Info("watching traffic for aetherctl policy suggest", logkey.Namespace, k.namespace)
	}
	w.mu.Lock()
	if w.watches[k] = r; r == nil {
		delete(w.watches, k)
	}
	w.mu.Unlock()
	namespaces := map[string]bool{}
	for k := range w.watches {
		namespaces[k.namespace] = true
	}
	w.c.Stream(slices.Sorted(maps.Keys(namespaces)))
	w.wake.Send()
}

// Record adds calls to the watches of their pods.
func (w *Watcher) Record(entries []calllog.Entry) {
	w.mu.Lock()
	watches := slices.Collect(maps.Values(w.watches))
	w.mu.Unlock()
	for _, r := range watches {
		r.addCalls(entries)
	}
}
