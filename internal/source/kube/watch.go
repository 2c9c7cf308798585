package kube

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/apis/meta/internalversion"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/runtime/serializer"
	utilnet "k8s.io/apimachinery/pkg/util/net"
	"k8s.io/apimachinery/pkg/watch"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/cache"

	"aether.io/aether/internal/kube/relist"
	"aether.io/aether/internal/process/backoff"
	"aether.io/aether/internal/process/logkey"
	"aether.io/aether/internal/source"
)

const (
	listTimeout = time.Minute            // per list request
	minBackoff  = 250 * time.Millisecond // first retry delay after a failed request
	maxBackoff  = 30 * time.Second       // longest retry delay
)

// watchKind keeps a mirror up to date until ctx is done.
func (s *Source) watchKind(ctx context.Context, k kind, into *mirror) error {
	client, err := s.client(schema.GroupVersion{Group: k.Resource.Group, Version: k.Served}, k.custom())
	if err != nil {
		return fmt.Errorf("watch %s: %w", k.Resource.GroupResource(), err)
	}
	if k.Name.IsCredential() { // a list that preceded the references would cost a fetch for each of them
		select {
		case <-s.batcher.referencesKnown:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	objects := s.collection(client, k, into.Transformer())
	if !k.custom() {
		return s.reflect(ctx, objects, k.New(), into)
	}
	intact, err := s.crdCheck(k)
	if err != nil {
		return fmt.Errorf("watch %s: %w", k.Resource.GroupResource(), err)
	}
	var confirming sync.WaitGroup
	defer confirming.Wait() // both loops stop when ctx is done
	confirming.Go(func() { into.confirmDeletions(ctx, intact) })
	return s.reflect(ctx, objects, k.New(), into)
}

// reflect lists and watches until ctx is done. A watch that expires normally resumes immediately.
// After a failure, the reflector restarts with backoff.
func (s *Source) reflect(ctx context.Context, objects relist.Collection, of runtime.Object, into cache.ReflectorStore) error {
	var reflector *cache.Reflector
	var since uint64 // the round in which reflector was created
	retry := backoff.Jittered(minBackoff, maxBackoff)
	for {
		round, ends := s.batcher.currentRound()
		if reflector == nil || round != since { // an old reflector would resume from its resourceVersion
			reflector, since = objects.Reflector(of, into), round
			if m, ok := into.(*mirror); ok {
				m.setRound(round)
			}
		}
		started := time.Now()
		one, cancel := context.WithCancel(ctx)
		go func() { // cancel this attempt when the round ends
			select {
			case <-ends:
				cancel()
			case <-one.Done():
			}
		}()
		// The collection has already reported any error.
		_ = reflector.ListAndWatchWithContext(one)
		cancel()
		if time.Since(started) > maxBackoff {
			retry.Reset()
		}
		if err := retry.Wait(ctx); err != nil {
			return err
		}
	}
}

// recordResult updates the health of a watch after a response or an error.
func (s *Source) recordResult(k kind, err error) {
	if err == nil {
		s.batcher.recordResponse(k.watchKey())
		s.batcher.fault(k.subject(), "", "")
		return
	}
	s.batcher.failed(k.watchKey())
	if s.batcher.fault(k.subject(), source.Warning, fmt.Sprintf("cannot be watched: %v", err)) {
		s.log.Warn("watch failed; will retry", logkey.Type, k.subject(), logkey.Error, err)
	}
}

// client returns a REST client for one API group and version. It uses protobuf where possible.
func (s *Source) client(gv schema.GroupVersion, custom bool) (rest.Interface, error) {
	c := rest.CopyConfig(s.config)
	c.GroupVersion = &gv
	c.APIPath = "/apis"
	if gv.Group == "" {
		c.APIPath = "/api"
	}
	c.NegotiatedSerializer = serializer.NewCodecFactory(s.scheme).WithoutConversion()
	c.ContentType = runtime.ContentTypeJSON
	if !custom { // custom resources are not served as protobuf
		c.ContentType = runtime.ContentTypeProtobuf
		c.AcceptContentTypes = runtime.ContentTypeProtobuf + "," + runtime.ContentTypeJSON
	}
	return rest.RESTClientFor(c)
}

// get starts a request for the kind's collection.
func get(client rest.Interface, k kind) *rest.Request {
	return client.Get().NamespaceIfScoped(k.Namespace, k.Namespace != "").Resource(k.Resource.Resource)
}

// collection returns the requests for a kind. It records the result of every request and event.
func (s *Source) collection(client rest.Interface, k kind, transform cache.TransformFunc) relist.Collection {
	onResult := s.resultRecorder(k)
	request := func(o metav1.ListOptions) *rest.Request {
		o.FieldSelector = k.Selector.String()
		return get(client, k).VersionedParams(&o, metav1.ParameterCodec)
	}
	return relist.Collection{
		Cached:    true, // consistent pages are slow in large clusters (ADR 0042)
		OnRestore: func(version string) { s.handleRestore(k, version) },
		Version: func(ctx context.Context) (string, error) {
			version, err := s.currentVersion(ctx, client, k)
			if err != nil {
				onResult(ctx, err)
			}
			return version, err
		},
		List: func(ctx context.Context, o metav1.ListOptions) (runtime.Object, error) {
			page, err := listTransformed(ctx, request(o), k, transform)
			if apierrors.IsForbidden(err) && s.namespaceMissing(ctx, k.Namespace) {
				page, err = &internalversion.List{}, nil
			}
			onResult(ctx, err)
			if err != nil {
				return nil, err
			}
			return page, nil
		},
		Watch: func(ctx context.Context, o metav1.ListOptions) (watch.Interface, error) {
			o.Watch = true
			w, err := request(o).Watch(ctx)
			if !fallsBackToList(o, err) {
				onResult(ctx, err)
			}
			if err != nil {
				return nil, err
			}
			return watch.Filter(w, func(e watch.Event) (watch.Event, bool) {
				if e.Type != watch.Error {
					onResult(ctx, nil)
				}
				return e, true
			}), nil
		},
	}
}

// fallsBackToList reports whether a WatchList request failed in a way that makes the reflector send
// a regular list. The result of that list decides whether there is a fault.
func fallsBackToList(o metav1.ListOptions, err error) bool {
	return err != nil && o.SendInitialEvents != nil && !utilnet.IsConnectionRefused(err) && !apierrors.IsTooManyRequests(err)
}

// toleratedNotFound is how long consecutive 404 responses are not a fault. An API server changes the
// versions it serves before or after the CRD's event arrives, and a busy one takes seconds.
const toleratedNotFound = 10 * time.Second

// notFoundStreak tracks consecutive 404 responses.
type notFoundStreak struct {
	mu    sync.Mutex
	began time.Time // zero after a success
}

// tolerates records the result of a request, and reports whether it is a 404 that is not yet a fault.
func (n *notFoundStreak) tolerates(err error) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	if err == nil {
		n.began = time.Time{}
	}
	if !apierrors.IsNotFound(err) {
		return false
	}
	if n.began.IsZero() {
		n.began = time.Now()
	}
	return time.Since(n.began) < toleratedNotFound
}

// resultRecorder returns a function that calls recordResult, except for routine errors.
func (s *Source) resultRecorder(k kind) func(context.Context, error) {
	var notFound notFoundStreak
	return func(ctx context.Context, err error) {
		if !notFound.tolerates(err) && !errors.Is(ctx.Err(), context.Canceled) {
			s.recordResult(k, ignoreExpired(err))
		}
	}
}

// namespaceMissing reports whether the API server confirms that a namespace does not exist. Such a
// namespace has no RoleBindings, so listing it is forbidden, but it is known to be empty.
func (s *Source) namespaceMissing(ctx context.Context, namespace string) bool {
	if namespace == "" {
		return false
	}
	client, err := s.client(corev1.SchemeGroupVersion, false)
	if err != nil {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	err = client.Get().Resource("namespaces").Name(namespace).Do(ctx).Error()
	return apierrors.IsNotFound(err)
}

// ignoreExpired returns nil for the errors with which the API server routinely requests a new list.
func ignoreExpired(err error) error {
	if apierrors.IsResourceExpired(err) || apierrors.IsGone(err) {
		return nil
	}
	return err
}
