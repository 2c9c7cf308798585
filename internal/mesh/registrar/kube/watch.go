package kube

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/watch"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/cache"

	"aether.io/aether/internal/kube/relist"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/process/backoff"
	"aether.io/aether/internal/process/logkey"
	"aether.io/aether/internal/process/run"
)

const (
	minBackoff     = 250 * time.Millisecond
	maxBackoff     = 5 * time.Second // short, because an endpoint waits for both its slice and its pod
	requestTimeout = time.Minute
	// maxSilence is how long a watch may deliver nothing before it counts as stalled. The API server sends
	// a bookmark about once a minute.
	maxSilence = 3 * time.Minute
)

var errStalled = fmt.Errorf("received no event or bookmark for %s", maxSilence)

// watcher keeps the objects of one kind in one namespace, or in all, up to date.
type watcher struct {
	*store
	backend   *Backend
	namespace string
	resource  string
	example   runtime.Object
	api       *cache.ListWatch
}

func (b *Backend) addWatch(kind object.Kind, namespace string, client rest.Interface, resource string, example runtime.Object) {
	b.watches = append(b.watches, &watcher{
		store:   &store{kind: kind, queue: b.queue, keys: map[object.Key]*corev1.Node{}},
		backend: b, namespace: namespace, resource: resource, example: example,
		api: cache.NewFilteredListWatchFromClient(client, resource, namespace, func(*metav1.ListOptions) {}),
	})
}

// String returns a phrase such as "pods in namespace shop".
func (w *watcher) String() string {
	if w.namespace == metav1.NamespaceAll {
		return w.resource
	}
	return w.resource + " in namespace " + w.namespace
}

// run lists and watches until ctx is done. After any failure it lists again instead of resuming, because
// the API server may have been restored from a backup in the meantime.
func (w *watcher) run(ctx context.Context) {
	retry := backoff.Jittered(minBackoff, maxBackoff)
	for {
		started := time.Now()
		err := w.listAndWatch(ctx)
		switch {
		case ctx.Err() != nil:
			return
		case apierrors.IsNotFound(err) && w.needsCRD(), apierrors.IsForbidden(err) && w.namespaceMissing(ctx):
			_ = w.Replace(nil, "") // fails only for an invalid item
		case err != nil:
			w.fail(err)
		}
		if time.Since(started) > 2*maxBackoff {
			retry.Reset()
		}
		if retry.Wait(ctx) != nil {
			return
		}
	}
}

// needsCRD reports whether a cluster may lack the kind. For a built-in kind, a 404 response comes from a
// faulty API endpoint, and must not remove the records.
func (w *watcher) needsCRD() bool {
	return !slices.Contains([]object.Kind{object.Pod, object.Service, object.EndpointSlice, object.Node}, w.kind)
}

func (w *watcher) fail(err error) {
	w.backend.metrics.errors.WithLabelValues(string(w.kind)).Inc()
	if w.setFailure(err) {
		w.backend.cfg.Log.Warn("watch failed; will retry", logkey.Type, w.String(), logkey.Error, err)
	}
}

// listAndWatch runs a new reflector until it fails or verify finds it out of date. It returns nil if the
// API server routinely asked for a new list.
func (w *watcher) listAndWatch(ctx context.Context) error {
	ctx, cancel := context.WithCancelCause(ctx)
	var verifying sync.WaitGroup
	defer verifying.Wait()
	defer cancel(nil)
	before := w.status().lists
	verifying.Go(func() {
		for run.Sleep(ctx, w.backend.cfg.SyncInterval) == nil {
			if w.status().lists == before {
				continue // the reflector is still listing
			}
			if err := w.verify(ctx); err != nil {
				cancel(err)
			}
		}
	})
	err := w.collection().Reflector(w.example, w.store).ListAndWatchWithContext(ctx)
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	return err
}

func (w *watcher) collection() relist.Collection {
	return relist.Collection{List: w.list, Watch: w.watch, Version: w.version}
}

// list returns one trimmed page.
func (w *watcher) list(ctx context.Context, o metav1.ListOptions) (runtime.Object, error) {
	page, err := w.api.ListWithContext(ctx, o)
	if err != nil {
		return nil, err
	}
	return page, meta.EachListItem(page, func(item runtime.Object) error {
		trim(item)
		return nil
	})
}

// watch opens a watch. It hides the type of an error, so that the reflector returns and does not retry
// from its old position.
func (w *watcher) watch(ctx context.Context, o metav1.ListOptions) (watch.Interface, error) {
	events, err := w.api.WatchWithContext(ctx, o)
	if err != nil {
		return nil, errors.New(err.Error())
	}
	return events, nil
}

// version returns the API server's resourceVersion. It hides the type of an error, as watch does.
func (w *watcher) version(ctx context.Context) (string, error) {
	page, err := w.api.ListWithContext(ctx, metav1.ListOptions{Limit: 1})
	if err != nil {
		return "", errors.New(err.Error())
	}
	return meta.NewAccessor().ResourceVersion(page)
}

// verify returns an error if the watch has silently stopped following the API server. It reads a single
// object, so its cost does not grow with the cluster. A failed request only marks the watch as failing,
// because an open watch may outlast an overloaded API server.
func (w *watcher) verify(ctx context.Context) error {
	own := w.status() // before the request, so that a healthy API server cannot be behind it
	if time.Since(own.heard) > maxSilence {
		return errStalled
	}
	switch err := w.collection().Check(ctx, own.position); {
	case ctx.Err() != nil:
		return ctx.Err()
	case apierrors.IsResourceExpired(err):
		return err
	case err != nil:
		w.fail(err)
	default:
		w.setFailure(nil)
	}
	return nil
}

// namespaceMissing reports whether the API server confirms that the watched namespace does not exist.
// Such a namespace has no RoleBindings, so listing it is forbidden, but it is known to be empty.
func (w *watcher) namespaceMissing(ctx context.Context) bool {
	if w.namespace == metav1.NamespaceAll {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	_, err := w.backend.client.CoreV1().Namespaces().Get(ctx, w.namespace, metav1.GetOptions{})
	return apierrors.IsNotFound(err)
}
