// Package kube is the registrar's backend for the local cluster. It watches Services, EndpointSlices,
// Pods, Nodes and ReferenceGrants, and passes their changes through a join to produce the records of the
// Registry scope.
package kube

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"github.com/go-logr/logr"
	"github.com/prometheus/client_golang/prometheus"
	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"
	"k8s.io/klog/v2"
	gatewayv1beta1 "sigs.k8s.io/gateway-api/apis/v1beta1"

	"aether.io/aether/internal/mesh/registrar/join"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/process/run"
)

// DefaultSyncInterval is the default of Config.SyncInterval.
const DefaultSyncInterval = 30 * time.Second

// Config configures a Backend. Client and Join are required.
type Config struct {
	Client     *rest.Config
	Namespaces []string // nil means all
	Join       join.Config
	// SyncInterval is how often each watch is checked against the API server. It is also how long all
	// watches may fail before Check does.
	SyncInterval time.Duration

	Log        *slog.Logger          // optional
	Registerer prometheus.Registerer // optional
}

// Backend watches one cluster. Check and SetRemote are safe for concurrent use.
type Backend struct {
	cfg     Config
	client  kubernetes.Interface
	queue   *queue
	watches []*watcher
	metrics *metrics
}

// New returns a Backend. Call Run to start it.
func New(cfg Config) (*Backend, error) {
	if cfg.Client == nil {
		return nil, errors.New("kubernetes backend: a client configuration is required")
	}
	if cfg.SyncInterval <= 0 {
		cfg.SyncInterval = DefaultSyncInterval
	}
	if cfg.Log == nil {
		cfg.Log = slog.New(slog.DiscardHandler)
	}
	if len(cfg.Namespaces) == 0 {
		cfg.Namespaces = []string{metav1.NamespaceAll}
	}
	config := rest.CopyConfig(cfg.Client)
	config.ContentType = runtime.ContentTypeProtobuf
	config.QPS = -1 // each watch has its own backoff, and a shared limit would slow the first sync
	client, err := kubernetes.NewForConfig(config)
	if err != nil {
		return nil, fmt.Errorf("kubernetes backend: %w", err)
	}
	grants, err := newGrantClient(config)
	if err != nil {
		return nil, fmt.Errorf("kubernetes backend: %w", err)
	}
	b := &Backend{cfg: cfg, client: client, queue: newQueue()}
	for _, namespace := range cfg.Namespaces {
		b.addWatch(object.Pod, namespace, client.CoreV1().RESTClient(), "pods", &corev1.Pod{})
		b.addWatch(object.Service, namespace, client.CoreV1().RESTClient(), "services", &corev1.Service{})
		b.addWatch(object.EndpointSlice, namespace, client.DiscoveryV1().RESTClient(), "endpointslices", &discoveryv1.EndpointSlice{})
		b.addWatch(object.ReferenceGrant, namespace, grants, "referencegrants", &gatewayv1beta1.ReferenceGrant{})
	}
	b.addWatch(object.Node, metav1.NamespaceAll, client.CoreV1().RESTClient(), "nodes", &corev1.Node{})
	if b.metrics, err = newMetrics(cfg.Registerer, b.watches); err != nil {
		return nil, fmt.Errorf("kubernetes backend: %w", err)
	}
	return b, nil
}

// Run calls publish with the changed records until ctx is done. The first call follows the initial list
// of every watch and holds all records, even if there are none. Later API failures only delay changes.
func (b *Backend) Run(ctx context.Context, publish func(resource.Delta)) error {
	ctx = klog.NewContext(ctx, logr.Discard()) // the watches log their own failures
	var running sync.WaitGroup
	defer running.Wait()
	for _, w := range b.watches {
		running.Go(func() { w.run(ctx) })
	}
	records, synced := join.New(b.cfg.Join), false
	return run.Loop(ctx, b.queue.wake, func(context.Context) (again time.Time) {
		if !synced && b.checkListed() != nil {
			return time.Time{}
		}
		changes, remote, oldest := b.queue.take()
		records.SetRemote(remote)
		if d := records.Apply(changes); !d.IsZero() || !synced {
			publish(d)
			if synced {
				b.metrics.latency.Observe(time.Since(oldest).Seconds())
			}
		}
		synced = true
		return time.Time{}
	})
}

// SetRemote replaces the exports that other clusters have for the given Services. See [join.Join.SetRemote].
// It does not block, and may be called before Run.
func (b *Backend) SetRemote(exports map[string][]join.Export) { b.queue.putRemote(exports) }

// Check returns an error before the initial lists are complete, and while every watch has been failing
// for SyncInterval. The second case means that this replica is cut off from the API server, so agents
// should prefer another. A failure of only some watches is likely to affect all replicas alike.
func (b *Backend) Check() error {
	if err := b.checkListed(); err != nil {
		return err
	}
	var last error
	for _, w := range b.watches {
		s := w.status()
		if s.failure == nil || time.Since(s.failingSince) < b.cfg.SyncInterval {
			return nil
		}
		last = fmt.Errorf("all watches are failing: %s: %w", w, s.failure)
	}
	return last
}

func (b *Backend) checkListed() error {
	for _, w := range b.watches {
		switch s := w.status(); {
		case s.listed:
		case s.failure != nil:
			return fmt.Errorf("list %s: %w", w, s.failure)
		default:
			return fmt.Errorf("%s have not been listed yet", w)
		}
	}
	return nil
}
