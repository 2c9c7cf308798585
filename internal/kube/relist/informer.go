package relist

import (
	"context"

	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/tools/cache"
)

// Handlers receive the results of an informer. Events and OnError are required.
type Handlers struct {
	Trim   cache.TransformFunc // reduces each object before it is stored
	Events cache.ResourceEventHandler
	// OnError receives each failure once, and again only after the watch has made progress.
	OnError func(error)
}

// OnChange returns a handler that calls changed for every event.
func OnChange(changed func()) cache.ResourceEventHandlerFuncs {
	return cache.ResourceEventHandlerFuncs{
		AddFunc: func(any) { changed() }, UpdateFunc: func(_, _ any) { changed() }, DeleteFunc: func(any) { changed() },
	}
}

// Informer returns an informer for objects of the example's type, with a namespace index. The caller runs it.
func (c Collection) Informer(example runtime.Object, h Handlers) cache.SharedIndexInformer {
	informer := cache.NewSharedIndexInformer(c.listWatch(), example, 0, cache.Indexers{cache.NamespaceIndex: cache.MetaNamespaceIndexFunc})
	var reported string
	// These calls fail only for an informer that has started.
	_ = informer.SetTransform(h.Trim)
	_, _ = informer.AddEventHandler(h.Events)
	_ = informer.SetWatchErrorHandlerWithContext(func(ctx context.Context, r *cache.Reflector, err error) {
		if failure := r.LastSyncResourceVersion() + err.Error(); ctx.Err() == nil && failure != reported {
			reported = failure
			h.OnError(err)
		}
	})
	return informer
}
