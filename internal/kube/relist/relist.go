// Package relist creates every Kubernetes reflector and informer, and makes them list again after an etcd
// restore. A plain one resumes from a future resourceVersion, and misses events without an error (ADR 0024).
package relist

import (
	"context"
	"strconv"
	"sync"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/watch"
	"k8s.io/client-go/tools/cache"
)

// listTimeout bounds each page of a list.
const listTimeout = time.Minute

// Trigger returns a channel that is closed at the next etcd restore.
type Trigger func() <-chan struct{}

// Collection is a set of objects on the API server. List, Watch and Version are required.
type Collection struct {
	List  cache.ListWithContextFunc
	Watch cache.WatchFuncWithContext
	// Version returns the API server's resourceVersion from a consistent read, or "" if it is unknown.
	Version func(context.Context) (string, error)

	// Cached lets the API server answer lists from its cache. The caller must then create a new reflector
	// after a restore. Otherwise every list is a consistent read.
	Cached bool
	// Restored reports restores that were detected elsewhere. It also ends an open watch.
	Restored Trigger
	// OnRestore is called when Version is lower than the position of a watch.
	OnRestore func(version string)
}

// List is a list of API objects.
type List interface {
	runtime.Object
	GetResourceVersion() string
}

// Client lists and watches one resource, as the typed clients of client-go do.
type Client[L List] interface {
	List(context.Context, metav1.ListOptions) (L, error)
	Watch(context.Context, metav1.ListOptions) (watch.Interface, error)
}

// Of returns the objects of a client that match a label and a field selector. restored may be nil.
func Of[L List](client Client[L], labels, fields string, restored Trigger) Collection {
	return Collection{
		Restored: restored,
		List: func(ctx context.Context, o metav1.ListOptions) (runtime.Object, error) {
			o.LabelSelector, o.FieldSelector = labels, fields
			return client.List(ctx, o)
		},
		Watch: func(ctx context.Context, o metav1.ListOptions) (watch.Interface, error) {
			o.LabelSelector, o.FieldSelector = labels, fields
			return client.Watch(ctx, o)
		},
		Version: func(ctx context.Context) (string, error) {
			// RBAC may allow only the name in the field selector. A label selector would cause a scan.
			page, err := client.List(ctx, metav1.ListOptions{Limit: 1, FieldSelector: fields})
			if err != nil {
				return "", err
			}
			return page.GetResourceVersion(), nil
		},
	}
}

// Reflector returns a reflector that writes objects of the example's type to a store.
func (c Collection) Reflector(example runtime.Object, into cache.ReflectorStore) *cache.Reflector {
	return cache.NewReflectorWithOptions(c.listWatch(), example, into, cache.ReflectorOptions{Name: "aether"})
}

// Check returns a ResourceExpired error if the API server is behind position. A watch from there would
// miss every change until the server caught up. Other errors are those of Version.
func (c Collection) Check(ctx context.Context, position uint64) error {
	if position == 0 {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, listTimeout)
	defer cancel()
	version, err := c.Version(ctx)
	if now := Position(version); err != nil || now == 0 || now >= position {
		return err
	}
	if c.OnRestore != nil {
		c.OnRestore(version)
	}
	return apierrors.NewResourceExpired("the API server's resourceVersion has decreased, as after an etcd restore")
}

// Position returns a resourceVersion as a number, or 0 if it is not one.
func Position(resourceVersion string) uint64 {
	position, err := strconv.ParseUint(resourceVersion, 10, 64)
	if err != nil {
		return 0
	}
	return position
}

// listWatch returns the requests of one reflector. After a restore its watch expires, so the reflector
// lists again, and its store keeps the objects until the new list replaces them.
func (c Collection) listWatch() *cache.ListWatch {
	var mu sync.Mutex
	var outdated <-chan struct{} // closed if Restored fired since the last list began
	prepare := func(o *metav1.ListOptions, startsList bool) <-chan struct{} {
		mu.Lock()
		defer mu.Unlock()
		if startsList && !c.Cached {
			o.ResourceVersion = "" // "0" accepts a stale list, and the last version may be in the future
		}
		if startsList && c.Restored != nil {
			outdated = c.Restored()
		}
		return outdated
	}
	return &cache.ListWatch{
		ListWithContextFunc: func(ctx context.Context, o metav1.ListOptions) (runtime.Object, error) {
			ctx, cancel := context.WithTimeout(ctx, listTimeout)
			defer cancel()
			prepare(&o, o.Continue == "")
			return c.List(ctx, o)
		},
		WatchFuncWithContext: func(ctx context.Context, o metav1.ListOptions) (watch.Interface, error) {
			expired := prepare(&o, o.SendInitialEvents != nil && *o.SendInitialEvents)
			select {
			case <-expired:
				return nil, apierrors.NewResourceExpired("etcd was restored")
			default:
			}
			if err := c.Check(ctx, Position(o.ResourceVersion)); err != nil {
				return nil, err
			}
			w, err := c.Watch(ctx, o)
			if err != nil || expired == nil {
				return w, err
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

// expiring is a watch that a goroutine stops, when it expires or when the reflector calls Stop.
type expiring struct {
	watch.Interface
	stop context.CancelFunc
}

// Stop implements watch.Interface.
func (e expiring) Stop() { e.stop() }
