// Package proxypod watches the pods of shared proxies, dedicated proxies and agents, so that statuses
// can count proxies that are running but not connected. It knows nothing about their configuration
// and never writes.
package proxypod

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/cache"
	"k8s.io/client-go/util/workqueue"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/identity/svid"
	"aether.io/aether/internal/kube/relist"
	"aether.io/aether/internal/model/fleet"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/scope"
	"aether.io/aether/internal/process/logkey"
	"aether.io/aether/internal/routing/infra"
)

// Backoff for rechecking a pod whose owner could not be confirmed.
const (
	minRetry = time.Second
	maxRetry = 5 * time.Minute
)

// Config configures a Watch. All fields except Agents, Registrars, Deleted, Namespaces, Restored and Log are required.
type Config struct {
	Client    *rest.Config // needs list and watch on pods
	Namespace string       // namespace of the shared proxies and the agents
	Shared    string       // label selector for shared proxy pods
	Dedicated string       // label selector for dedicated proxy pods
	Agents    string       // label selector for agent pods; empty if the mesh is disabled
	// Registrars is the label selector for registrar pods, which count in the Trust scope only. It is
	// empty if the mesh is disabled.
	Registrars string
	// Namespaces may contain dedicated Gateways. Empty means all.
	Namespaces []string
	Restored   relist.Trigger
	// Owned returns nil if a pod really is a dedicated Gateway's proxy. Labels prove nothing, because
	// anyone can set them.
	Owned   func(context.Context, svid.Workload) error
	Changed func()           // called when something has changed; must not block
	Deleted func(uid string) // called for a pod that is terminating or gone, possibly more than once
	Log     *slog.Logger
}

// Watch tracks proxy pods.
type Watch struct {
	c         Config
	pools     map[scope.Scope]cache.SharedIndexInformer    // the shared proxies, the agents and the registrars
	dedicated map[string]cache.SharedIndexInformer         // by namespace; "" covers all
	queue     workqueue.TypedRateLimitingInterface[string] // dedicated pods whose owner is not confirmed yet

	mu    sync.Mutex      // guards owned
	owned map[string]bool // UIDs of pods that passed the Owned check
}

// New validates c. It does not call the API server.
func New(c Config) (*Watch, error) {
	if c.Client == nil || c.Namespace == "" || c.Shared == "" || c.Dedicated == "" || c.Owned == nil || c.Changed == nil {
		return nil, errors.New("a proxy pod watch needs a client configuration, a namespace, two selectors, and the Owned and Changed callbacks")
	}
	if c.Log == nil {
		c.Log = slog.New(slog.DiscardHandler)
	}
	if c.Deleted == nil {
		c.Deleted = func(string) {}
	}
	client, err := kubernetes.NewForConfig(c.Client)
	if err != nil {
		return nil, fmt.Errorf("create pod client: %w", err)
	}
	w := &Watch{c: c, owned: map[string]bool{}, dedicated: map[string]cache.SharedIndexInformer{}}
	of := func(namespace, selector string, identify bool) cache.SharedIndexInformer {
		return relist.Of(client.CoreV1().Pods(namespace), selector, "", c.Restored).Informer(&corev1.Pod{}, w.handlers(identify))
	}
	w.pools = map[scope.Scope]cache.SharedIndexInformer{scope.SharedPool(): of(c.Namespace, c.Shared, false)}
	if c.Agents != "" {
		w.pools[scope.Mesh()] = of(c.Namespace, c.Agents, false)
	}
	if c.Registrars != "" {
		w.pools[scope.Trust()] = of(c.Namespace, c.Registrars, false)
	}
	for _, namespace := range c.Namespaces {
		w.dedicated[namespace] = of(namespace, c.Dedicated, true)
	}
	if len(c.Namespaces) == 0 {
		w.dedicated[metav1.NamespaceAll] = of(metav1.NamespaceAll, c.Dedicated, true)
	}
	return w, nil
}

// trim keeps only the pod fields that this package reads.
func trim(o any) (any, error) {
	p, ok := o.(*corev1.Pod)
	if !ok {
		return o, nil // a tombstone
	}
	labels := map[string]string{}
	if name, has := p.Labels[gatewayv1.GatewayNameLabelKey]; has {
		labels[gatewayv1.GatewayNameLabelKey] = name
	}
	return &corev1.Pod{
		ObjectMeta: metav1.ObjectMeta{
			Namespace: p.Namespace, Name: p.Name, UID: p.UID, ResourceVersion: p.ResourceVersion, Labels: labels,
			CreationTimestamp: p.CreationTimestamp, DeletionTimestamp: p.DeletionTimestamp,
		},
		Spec:   corev1.PodSpec{ServiceAccountName: p.Spec.ServiceAccountName, NodeName: p.Spec.NodeName},
		Status: corev1.PodStatus{Phase: p.Status.Phase, StartTime: p.Status.StartTime, PodIPs: p.Status.PodIPs, ContainerStatuses: mesh.TrimmedStatuses(p)},
	}, nil
}

// Run watches the pods until ctx is done. Call it only once.
func (w *Watch) Run(ctx context.Context) error {
	w.queue = workqueue.NewTypedRateLimitingQueue(workqueue.NewTypedItemExponentialFailureRateLimiter[string](minRetry, maxRetry))
	var running sync.WaitGroup
	defer running.Wait()
	for _, one := range w.pools {
		running.Go(func() { one.RunWithContext(ctx) })
	}
	for _, one := range w.dedicated {
		running.Go(func() { one.RunWithContext(ctx) })
	}
	running.Go(func() {
		if cache.WaitForCacheSync(ctx.Done(), w.synced) {
			w.c.Changed()
		}
	})
	running.Go(func() {
		for w.identify(ctx) { // until the queue is shut down
		}
	})
	<-ctx.Done()
	w.queue.ShutDown()
	return ctx.Err()
}

func (w *Watch) handlers(identify bool) relist.Handlers {
	changed := func(o any) {
		if p, ok := o.(*corev1.Pod); ok && identify {
			w.queue.Add(p.Namespace + "/" + p.Name)
		}
		if p, ok := o.(*corev1.Pod); ok && p.DeletionTimestamp != nil {
			w.c.Deleted(string(p.UID))
		}
		w.c.Changed()
	}
	events := cache.ResourceEventHandlerFuncs{
		AddFunc: changed, UpdateFunc: func(before, o any) {
			was, is := before.(*corev1.Pod)
			now, also := o.(*corev1.Pod)
			if is && also && was.UID != now.UID { // deleted and recreated between two observations
				w.disown(was)
			}
			changed(o)
		},
		DeleteFunc: func(o any) {
			w.disown(o)
			w.c.Changed()
		},
	}
	return relist.Handlers{Trim: trim, Events: events, OnError: func(err error) {
		w.c.Log.Warn("cannot watch proxy pods; will retry", logkey.Error, err)
	}}
}

// identify checks the owner of the next queued pod, and returns false once the queue is shut down. A
// failed check is retried with backoff, because the pod's Gateway may not be known yet.
func (w *Watch) identify(ctx context.Context) bool {
	key, over := w.queue.Get()
	if over {
		return false
	}
	defer w.queue.Done(key)
	namespace, _, _ := strings.Cut(key, "/")
	from := w.informerFor(namespace)
	if from == nil {
		w.queue.Forget(key)
		return true
	}
	o, there, err := from.GetStore().GetByKey(key)
	p, is := o.(*corev1.Pod)
	if err != nil || !there || !is || !runs(p) || w.isOwned(p) {
		w.queue.Forget(key)
		return true
	}
	err = w.c.Owned(ctx, svid.Workload{
		Namespace: p.Namespace, ServiceAccount: p.Spec.ServiceAccountName, Pod: svid.Pod{Name: p.Name, UID: string(p.UID)},
	})
	if err != nil {
		if ctx.Err() == nil {
			w.queue.AddRateLimited(key)
		}
		return true
	}
	w.queue.Forget(key)
	if w.own(from, key, p) {
		w.c.Changed()
	}
	return true
}

// informerFor returns the dedicated pod informer for a namespace, or nil if it is not watched.
func (w *Watch) informerFor(namespace string) cache.SharedIndexInformer {
	if all := w.dedicated[metav1.NamespaceAll]; all != nil {
		return all
	}
	return w.dedicated[namespace]
}

// own marks a pod as confirmed unless it was deleted during the check. In that case disown may already
// have run, and the entry would leak.
func (w *Watch) own(from cache.SharedIndexInformer, key string, p *corev1.Pod) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	o, there, err := from.GetStore().GetByKey(key)
	if now, is := o.(*corev1.Pod); err != nil || !there || !is || now.UID != p.UID {
		return false
	}
	w.owned[string(p.UID)] = true
	return true
}

func (w *Watch) disown(o any) {
	if gone, ok := o.(cache.DeletedFinalStateUnknown); ok {
		o = gone.Obj
	}
	if p, ok := o.(*corev1.Pod); ok {
		w.c.Deleted(string(p.UID))
		w.mu.Lock()
		defer w.mu.Unlock()
		delete(w.owned, string(p.UID))
	}
}

func (w *Watch) isOwned(p *corev1.Pod) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.owned[string(p.UID)]
}

func runs(p *corev1.Pod) bool { return p.Status.Phase == corev1.PodRunning }

// synced reports whether all informers have listed their pods.
func (w *Watch) synced() bool {
	for _, one := range w.pools {
		if !one.HasSynced() {
			return false
		}
	}
	for _, one := range w.dedicated {
		if !one.HasSynced() {
			return false
		}
	}
	return true
}

// Running returns a scope's running proxy pods, including terminating ones. Agents count in the Mesh
// scope only. known is false until all informers have synced.
func (w *Watch) Running(s scope.Scope) (pods []fleet.Pod, known bool) {
	if !w.synced() {
		return nil, false
	}
	if pool := w.pools[s]; pool != nil {
		for _, o := range pool.GetStore().List() {
			if p, is := o.(*corev1.Pod); is && runs(p) {
				pods = append(pods, podOf(p))
			}
		}
		return pods, true
	}
	namespace, name, dedicated := s.GatewayName()
	from := w.informerFor(namespace)
	if !dedicated || from == nil {
		return nil, true
	}
	list, err := from.GetIndexer().ByIndex(cache.NamespaceIndex, namespace)
	if err != nil {
		return nil, false // there is no such index
	}
	for _, o := range list {
		if p, is := o.(*corev1.Pod); is && runs(p) && p.Labels[gatewayv1.GatewayNameLabelKey] == infra.Label(name) && w.isOwned(p) {
			pods = append(pods, podOf(p))
		}
	}
	return pods, true
}

func podOf(p *corev1.Pod) fleet.Pod {
	since := p.CreationTimestamp.Time
	if p.Status.StartTime != nil {
		since = p.Status.StartTime.Time
	}
	return fleet.Pod{
		Name: p.Name, UID: string(p.UID), Namespace: p.Namespace, ServiceAccount: p.Spec.ServiceAccountName,
		Since: since, Terminating: p.DeletionTimestamp != nil,
	}
}
