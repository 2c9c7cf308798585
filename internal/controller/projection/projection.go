// Package projection copies every valid MeshConfig into one ConfigMap in the release namespace, for
// consumers without API access. The release namespace's MeshConfig has the key mesh-config.yaml, and
// the others ns.<namespace>.yaml. Consumers resolve inheritance themselves.
//
// [Engine.Observe] receives MeshConfigs and [Engine.Seen] receives the ConfigMap. The leader writes in
// [Engine.Run] and passes each object's result to Config.OnResult. The package writes no statuses
// itself.
package projection

import (
	"context"
	"errors"
	"log/slog"
	"strings"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/kube/configmap"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/process/run"
)

// DefaultPause is the minimum time between writes. Changes in between are batched.
const DefaultPause = 500 * time.Millisecond

// Name returns the name of a release's ConfigMap.
func Name(release string) string { return release + "-mesh-config" }

// ReleaseKey is the key of the release namespace's MeshConfig.
const ReleaseKey = "mesh-config.yaml"

// The keys of other namespaces are unambiguous because namespace names contain no dots.
const (
	keyPrefix = "ns."
	keySuffix = ".yaml"
)

// IsManagedKey reports whether consumers would read key as a MeshConfig. The engine manages all such
// keys, whoever wrote them.
func IsManagedKey(key string) bool {
	ns, prefixed := strings.CutPrefix(key, keyPrefix)
	ns, suffixed := strings.CutSuffix(ns, keySuffix)
	return key == ReleaseKey || prefixed && suffixed && ns != "" && !strings.Contains(ns, ".")
}

// Storage reads and writes the ConfigMap. [configmap.Part] implements it.
type Storage interface {
	Get(ctx context.Context) (configmap.State, error)
	Replace(ctx context.Context, was configmap.State, text map[string]string) (configmap.State, error)
	StateOf(m *corev1.ConfigMap) configmap.State
}

// Config configures an Engine.
type Config struct {
	Storage   Storage       // required
	Namespace string        // required: release namespace
	Name      string        // required: ConfigMap name
	Pause     time.Duration // defaults to DefaultPause
	// OnResult is called from Run when an object's result changes. It must not block. Required.
	OnResult func(Result)
	// Forget withdraws an object's result. It must not block. Required.
	Forget     func(object.Key)
	Log        *slog.Logger          // optional
	Registerer prometheus.Registerer // optional
}

// Result is the outcome of projecting one MeshConfig.
type Result struct {
	Key        object.Key
	UID        types.UID
	Generation int64
	Condition  metav1.Condition // type Projected, without a transition time
}

// Engine keeps the ConfigMap in sync with the MeshConfigs. Only one replica runs it at a time.
type Engine struct {
	c       Config
	at      object.Key // the ConfigMap
	wake    run.Signal // there may be something to write
	metrics *metrics

	mu       sync.Mutex // guards the fields below; not held during API calls
	complete bool       // the initial sync is done
	changed  bool       // entries changed since the last plan
	stale    bool       // known may be out of date
	entries  map[string]*entry
	known    *configmap.State      // last seen state of the ConfigMap; nil if unknown
	results  map[object.Key]Result // results last passed to OnResult
}

// entry is one namespace's MeshConfig. Once it is stored, only text and checked change.
type entry struct {
	spec       *configv1.MeshConfigSpec // valid if inEffect
	inEffect   bool
	uid        types.UID // uid and generation of the rejected version if known, else of the effective one
	generation int64
	rejected   string // why the latest version is invalid; empty if it is valid
	text       string // rendered YAML; empty if there is none yet
	checked    bool   // the ConfigMap was checked for an earlier version
}

// New validates c. The engine does nothing until Run is called.
func New(c Config) (*Engine, error) {
	if c.Storage == nil || c.Namespace == "" || c.Name == "" || c.OnResult == nil || c.Forget == nil {
		return nil, errors.New("projection needs a ConfigMap, its name and namespace, and the OnResult and Forget callbacks")
	}
	if c.Pause == 0 {
		c.Pause = DefaultPause
	}
	if c.Log == nil {
		c.Log = slog.New(slog.DiscardHandler)
	}
	e := &Engine{
		c: c, at: object.Key{Kind: object.ConfigMap, Namespace: c.Namespace, Name: c.Name}, wake: run.NewSignal(),
		metrics: newMetrics(), entries: map[string]*entry{}, results: map[object.Key]Result{},
	}
	if c.Registerer != nil {
		if err := e.metrics.register(c.Registerer); err != nil {
			return nil, err
		}
	}
	return e, nil
}

// Observe records MeshConfig changes and deletion of the ConfigMap. Nothing is written until complete
// is true, because that would remove the keys of MeshConfigs not seen yet.
func (e *Engine) Observe(changes []object.Change, complete bool) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if complete && !e.complete {
		e.complete, e.changed = true, true
		e.wake.Send()
	}
	for _, c := range changes {
		switch {
		case c.Key.Kind == object.MeshConfig && c.Key.Name == configv1.MeshConfigName:
			e.set(c)
		case c.Key == e.at && c.Object == nil:
			e.stale = true
		default:
			continue
		}
		e.wake.Send()
	}
}

// set records one MeshConfig change. The caller holds mu.
func (e *Engine) set(c object.Change) {
	e.changed = true
	before := e.entries[c.Key.Namespace]
	if c.Object == nil && c.Rejection == "" {
		delete(e.entries, c.Key.Namespace)
		return
	}
	next := &entry{rejected: c.Rejection}
	if o, is := c.Object.(*configv1.MeshConfig); is {
		next.spec, next.inEffect, next.uid, next.generation = o.Spec, true, o.UID, o.Generation
	} else if before != nil {
		next.text, next.checked = before.text, before.checked
	}
	if c.Rejection != "" && c.Generation > 0 {
		next.uid, next.generation = c.UID, c.Generation
	}
	e.entries[c.Key.Namespace] = next
}

// Seen detects other writers' changes to the ConfigMap. It takes untrimmed objects from the API server
// and does not retain them.
func (e *Engine) Seen(k object.Key, o object.Object) {
	m, is := o.(*corev1.ConfigMap)
	if !is || k != e.at {
		return
	}
	now := e.c.Storage.StateOf(m)
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.known != nil && (now.Version == e.known.Version || same(now, e.known.Text) && now.ForeignBytes == e.known.ForeignBytes) {
		return
	}
	e.stale = true // if this version merely predates the last write, it costs one extra read
	e.wake.Send()
}
