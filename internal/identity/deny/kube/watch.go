// Package kube watches and edits the ConfigMap of the denial list. Controllers only watch it, and
// aetherctl edits it with the user's credentials.
package kube

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/fields"
	coreclient "k8s.io/client-go/kubernetes/typed/core/v1"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/cache"

	"aether.io/aether/internal/identity/deny"
	"aether.io/aether/internal/kube/relist"
	"aether.io/aether/internal/process/logkey"
	"aether.io/aether/internal/process/run"
)

// WatchConfig configures a Watch. All fields are required.
type WatchConfig struct {
	Client    *rest.Config // needs list and watch on the ConfigMap
	Namespace string
	Restored  relist.Trigger
	// Apply receives the ConfigMap, or nil if it does not exist, after the first read and after each
	// change. Calls do not overlap. An error ends Run.
	Apply func(*corev1.ConfigMap) error
	Log   *slog.Logger
}

// Watch watches the ConfigMap. It has its own informer, so that a denial never waits for a batch of
// routing changes.
type Watch struct {
	c        WatchConfig
	informer cache.SharedIndexInformer
	changed  run.Signal
	loaded   chan struct{} // closed after the first Apply
}

// NewWatch validates c. It does not call the API server.
func NewWatch(c WatchConfig) (*Watch, error) {
	if c.Client == nil || c.Namespace == "" || c.Restored == nil || c.Apply == nil || c.Log == nil {
		return nil, errors.New("denial list watch: Client, Namespace, Restored, Apply and Log are required")
	}
	client, err := coreclient.NewForConfig(c.Client)
	if err != nil {
		return nil, fmt.Errorf("create ConfigMap client: %w", err)
	}
	byName := fields.OneTermEqualSelector("metadata.name", deny.ConfigMapName).String()
	w := &Watch{c: c, changed: run.NewSignal(), loaded: make(chan struct{})}
	w.informer = relist.Of(client.ConfigMaps(c.Namespace), "", byName, c.Restored).Informer(&corev1.ConfigMap{}, relist.Handlers{
		Events:  relist.OnChange(w.changed.Send),
		OnError: func(err error) { c.Log.Warn("cannot watch the denial list; will retry", logkey.Error, err) },
	})
	return w, nil
}

// Loaded returns a channel that is closed once the first list is in effect.
func (w *Watch) Loaded() <-chan struct{} { return w.loaded }

// Check returns an error until the first list is in effect.
func (w *Watch) Check() error {
	select {
	case <-w.loaded:
		return nil
	default:
		return fmt.Errorf("ConfigMap %s/%s is not loaded yet", w.c.Namespace, deny.ConfigMapName)
	}
}

// Run watches until ctx is done. While the API server is unavailable, the last list stays in effect. Call
// it only once.
func (w *Watch) Run(ctx context.Context) error {
	ctx, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	defer running.Wait()
	defer cancel()
	running.Go(func() { w.informer.RunWithContext(ctx) })
	if !cache.WaitForCacheSync(ctx.Done(), w.informer.HasSynced) {
		return ctx.Err()
	}
	for first := true; ; first = false {
		var current *corev1.ConfigMap
		for _, o := range w.informer.GetStore().List() {
			current, _ = o.(*corev1.ConfigMap)
		}
		if err := w.c.Apply(current); err != nil {
			return err
		}
		if first {
			close(w.loaded)
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-w.changed:
		}
	}
}
