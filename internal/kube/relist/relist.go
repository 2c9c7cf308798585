// Package relist makes informers list again after an etcd restore. A plain informer resumes from a future
// resourceVersion, and misses events without an error (ADR 0024).
package relist

import (
	"context"
	"sync"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/watch"
	"k8s.io/client-go/tools/cache"
)

// Trigger returns a channel that is closed at the next etcd restore.
type Trigger func() <-chan struct{}

// Client lists and watches one resource, as the typed clients of client-go do.
type Client[L runtime.Object] interface {
	List(context.Context, metav1.ListOptions) (L, error)
	Watch(context.Context, metav1.ListOptions) (watch.Interface, error)
}

// ListWatch returns the source for one informer. Its watch expires when restored fires, so the informer
// lists again, and keeps its objects until the new list replaces them. Every list is a consistent read.
// A nil restored never fires.
func ListWatch[L runtime.Object](client Client[L], labels, fields string, restored Trigger) *cache.ListWatch {
	var mu sync.Mutex
	var outdated <-chan struct{} // closed if etcd was restored since the last list began
	prepare := func(o *metav1.ListOptions, startsList bool) <-chan struct{} {
		mu.Lock()
		defer mu.Unlock()
		o.LabelSelector, o.FieldSelector = labels, fields
		if startsList {
			o.ResourceVersion = "" // "0" accepts a stale list, and the last version may be in the future
			if restored != nil {
				outdated = restored()
			}
		}
		return outdated
	}
	return &cache.ListWatch{
		ListWithContextFunc: func(ctx context.Context, o metav1.ListOptions) (runtime.Object, error) {
			prepare(&o, o.Continue == "")
			return client.List(ctx, o)
		},
		WatchFuncWithContext: func(ctx context.Context, o metav1.ListOptions) (watch.Interface, error) {
			expired := prepare(&o, o.SendInitialEvents != nil && *o.SendInitialEvents)
			select {
			case <-expired:
				return nil, apierrors.NewResourceExpired("etcd was restored")
			default:
			}
			w, err := client.Watch(ctx, o)
			if err != nil {
				return nil, err
			}
			ctx, cancel := context.WithCancel(ctx)
			go func() {
				defer w.Stop()
				select {
				case <-expired:
				case <-ctx.Done():
				}
			}()
			return expiring{w, cancel}, nil
		},
	}
}

// expiring is a watch that a goroutine stops, when it expires or when the informer calls Stop.
type expiring struct {
	watch.Interface
	stop context.CancelFunc
}

// Stop implements watch.Interface.
func (e expiring) Stop() { e.stop() }
