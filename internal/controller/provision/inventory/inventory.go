// Package inventory watches the objects that run dedicated proxies. It caches only metadata, which is
// enough to detect that an object is missing, modified or owned by someone else. It never writes.
package inventory

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/metadata"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/cache"

	"aether.io/aether/internal/controller/provision/workload"
	"aether.io/aether/internal/kube/relist"
	"aether.io/aether/internal/process/logkey"
	"aether.io/aether/internal/routing/infra"
)

// Key names one object.
type Key struct {
	Resource  schema.GroupVersionResource
	Namespace string
	Name      string
}

// String returns "resource namespace/name".
func (k Key) String() string {
	return fmt.Sprintf("%s %s/%s", k.Resource.Resource, k.Namespace, k.Name)
}

// Config configures an Inventory.
type Config struct {
	Client *rest.Config // required; needs get, list and watch on [workload.Resources]
	// Namespaces to watch. Empty means all.
	Namespaces []string
	Restored   relist.Trigger // optional
	Changed    func()         // required: called when something has changed; it must not block
	Log        *slog.Logger   // required
}

// Inventory caches the objects that have Aether's managed-by label.
type Inventory struct {
	c      Config
	client metadata.Interface
	state  atomic.Pointer[running] // nil outside Run
}

// running holds the informers of one Run call.
type running struct {
	informers map[watchTarget]cache.SharedIndexInformer
}

// watchTarget is a resource type in one namespace, or in all namespaces.
type watchTarget struct {
	resource  schema.GroupVersionResource
	namespace string
}

func (i *Inventory) watchTargets() []watchTarget {
	namespaces := i.c.Namespaces
	if len(namespaces) == 0 {
		namespaces = []string{metav1.NamespaceAll}
	}
	var out []watchTarget
	for _, resource := range workload.Resources() {
		for _, namespace := range namespaces {
			out = append(out, watchTarget{resource, namespace})
		}
	}
	return out
}

// informerFor returns the informer that covers a namespace, or nil if it is not watched.
func (r *running) informerFor(resource schema.GroupVersionResource, namespace string) cache.SharedIndexInformer {
	if all := r.informers[watchTarget{resource, metav1.NamespaceAll}]; all != nil {
		return all
	}
	return r.informers[watchTarget{resource, namespace}]
}

// New validates c. It does not call the API server.
func New(c Config) (*Inventory, error) {
	if c.Client == nil || c.Changed == nil || c.Log == nil {
		return nil, errors.New("an inventory needs a client configuration, a Changed callback and a logger")
	}
	client, err := metadata.NewForConfig(c.Client)
	if err != nil {
		return nil, fmt.Errorf("create metadata client: %w", err)
	}
	return &Inventory{c: c, client: client}, nil
}

// Run watches the objects until ctx is done. It can be called again.
func (i *Inventory) Run(ctx context.Context) {
	now := &running{informers: map[watchTarget]cache.SharedIndexInformer{}}
	var running sync.WaitGroup
	var synced []cache.InformerSynced
	for _, f := range i.watchTargets() {
		objects := relist.Of(i.client.Resource(f.resource).Namespace(f.namespace), infra.ManagedByLabel+"="+infra.FieldManager, "", i.c.Restored)
		informer := objects.Informer(&metav1.PartialObjectMetadata{}, relist.Handlers{
			Trim: trim, Events: relist.OnChange(i.c.Changed),
			OnError: func(err error) {
				i.c.Log.Warn("cannot watch dedicated proxy objects; will retry", logkey.Resource, f.resource.Resource, logkey.Namespace, f.namespace, logkey.Error, err)
			},
		})
		now.informers[f] = informer
		synced = append(synced, informer.HasSynced)
	}
	i.state.Store(now)
	for _, informer := range now.informers {
		running.Go(func() { informer.RunWithContext(ctx) })
	}
	cache.WaitForCacheSync(ctx.Done(), synced...)
	i.c.Changed()
	<-ctx.Done()
	i.state.Store(nil)
	running.Wait()
}

// trim drops large fields that are never read.
func trim(o any) (any, error) {
	if m, is := o.(*metav1.PartialObjectMetadata); is {
		m.ManagedFields = nil
		delete(m.Annotations, corev1.LastAppliedConfigAnnotation)
	}
	return o, nil
}

// Complete reports whether all informers have synced. If not, missing names a pending resource.
func (i *Inventory) Complete() (missing string, complete bool) {
	now := i.state.Load()
	if now == nil {
		return "every resource", false
	}
	for _, f := range i.watchTargets() {
		if !now.informers[f].HasSynced() {
			return f.resource.Resource, false
		}
	}
	return "", true
}

// Get returns an object from the cache, or nil.
func (i *Inventory) Get(k Key) *metav1.PartialObjectMetadata {
	now := i.state.Load()
	if now == nil {
		return nil
	}
	informer := now.informerFor(k.Resource, k.Namespace)
	if informer == nil {
		return nil
	}
	o, there, err := informer.GetStore().GetByKey(k.Namespace + "/" + k.Name)
	if err != nil || !there {
		return nil
	}
	m, _ := o.(*metav1.PartialObjectMetadata)
	return m
}

// All returns every cached object.
func (i *Inventory) All() map[Key]*metav1.PartialObjectMetadata {
	out := map[Key]*metav1.PartialObjectMetadata{}
	now := i.state.Load()
	if now == nil {
		return out
	}
	for f, informer := range now.informers {
		for _, o := range informer.GetStore().List() {
			if m, is := o.(*metav1.PartialObjectMetadata); is {
				out[Key{f.resource, m.Namespace, m.Name}] = m
			}
		}
	}
	return out
}

// Fetch reads an object from the API server, whether or not it has Aether's label.
func (i *Inventory) Fetch(ctx context.Context, k Key) (*metav1.PartialObjectMetadata, error) {
	return i.client.Resource(k.Resource).Namespace(k.Namespace).Get(ctx, k.Name, metav1.GetOptions{})
}
