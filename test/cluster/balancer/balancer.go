// Package balancer assigns addresses to LoadBalancer Services, as a cloud provider would. The address
// pool is routed to a node, where kube-proxy forwards the traffic. Services with a loadBalancerClass
// are ignored.
package balancer

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"net/netip"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/watch"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"
)

// reconcileDelay is the pause between two reconciliations.
const reconcileDelay = 200 * time.Millisecond

// Balancer writes addresses into the statuses of Services.
type Balancer struct {
	client kubernetes.Interface
	pool   netip.Prefix
	log    *slog.Logger
}

// New returns a Balancer that assigns every address in pool except the first.
func New(config *rest.Config, pool netip.Prefix, log *slog.Logger) (*Balancer, error) {
	client, err := kubernetes.NewForConfig(config)
	if err != nil {
		return nil, fmt.Errorf("create Kubernetes client: %w", err)
	}
	return &Balancer{client: client, pool: pool, log: log}, nil
}

// Run reconciles Services until ctx is done. All state is in the Services' statuses.
func (b *Balancer) Run(ctx context.Context) error {
	for ctx.Err() == nil {
		if err := b.reconcile(ctx); err != nil && ctx.Err() == nil {
			b.log.Warn("could not assign addresses; retrying", "error", err)
		}
		select {
		case <-ctx.Done():
		case <-time.After(reconcileDelay):
		}
	}
	return nil
}

// reconcile assigns missing addresses, then waits for the next relevant change.
func (b *Balancer) reconcile(ctx context.Context) error {
	services := b.client.CoreV1().Services(metav1.NamespaceAll)
	list, err := services.List(ctx, metav1.ListOptions{})
	if err != nil {
		return err
	}
	for _, s := range assign(list.Items, b.pool) {
		_, err := b.client.CoreV1().Services(s.Namespace).UpdateStatus(ctx, &s, metav1.UpdateOptions{})
		if err != nil {
			return err // after a conflict, the next list returns the current version
		}
		b.log.Info("assigned address", "service", s.Namespace+"/"+s.Name, "ingress", addresses(s))
	}
	changes, err := services.Watch(ctx, metav1.ListOptions{ResourceVersion: list.ResourceVersion})
	if err != nil {
		return err
	}
	defer changes.Stop()
	for {
		select {
		case <-ctx.Done():
			return nil
		case change, ok := <-changes.ResultChan():
			if s, is := change.Object.(*corev1.Service); !ok || !is || needsReconcile(change.Type, *s) {
				return nil
			}
		}
	}
}

// needsReconcile reports whether a watch event may require an assignment. The balancer's own status updates
// do not.
func needsReconcile(kind watch.EventType, s corev1.Service) bool {
	have := addresses(s)
	return kind == watch.Deleted || managed(s) != (len(have) > 0) || len(have) > 0 && wantsOther(s, have[0])
}

// managed reports whether this balancer is responsible for the Service.
func managed(s corev1.Service) bool {
	return s.Spec.Type == corev1.ServiceTypeLoadBalancer && s.Spec.LoadBalancerClass == nil
}

// assign returns the Services whose status must change, with the new status set. A Service keeps its
// address, or gets the one it requests, or gets the lowest free one. It stays pending if that address
// is not available. If two Services have the same address, the older one keeps it.
func assign(services []corev1.Service, pool netip.Prefix) []corev1.Service {
	services = slices.Clone(services)
	slices.SortFunc(services, func(a, b corev1.Service) int {
		return cmp.Or(a.CreationTimestamp.Compare(b.CreationTimestamp.Time), cmp.Compare(a.Namespace, b.Namespace), cmp.Compare(a.Name, b.Name))
	})
	taken := map[netip.Addr]bool{pool.Masked().Addr(): true}
	var without, changed []corev1.Service
	for _, s := range services {
		have := addresses(s)
		switch {
		case !managed(s) && len(have) == 0:
		case !managed(s):
			if s.Spec.LoadBalancerClass == nil {
				s.Status.LoadBalancer = corev1.LoadBalancerStatus{}
				changed = append(changed, s)
			}
		case len(have) == 1 && pool.Contains(have[0]) && !taken[have[0]] && !wantsOther(s, have[0]):
			taken[have[0]] = true
		default:
			without = append(without, s)
		}
	}
	for _, s := range without {
		addr := choose(s, pool, taken)
		if !addr.IsValid() {
			continue
		}
		taken[addr] = true
		mode := corev1.LoadBalancerIPModeVIP
		s.Status.LoadBalancer.Ingress = []corev1.LoadBalancerIngress{{IP: addr.String(), IPMode: &mode}}
		changed = append(changed, s)
	}
	return changed
}

// requestedAddress returns the static address that a Service requests, if any.
func requestedAddress(s corev1.Service) netip.Addr {
	addr, _ := netip.ParseAddr(s.Spec.LoadBalancerIP) // deprecated, but still used for static addresses
	return addr
}

func wantsOther(s corev1.Service, have netip.Addr) bool {
	want := requestedAddress(s)
	return want.IsValid() && want != have
}

// choose returns a free address for s, or the zero Addr if there is none.
func choose(s corev1.Service, pool netip.Prefix, taken map[netip.Addr]bool) netip.Addr {
	if want := requestedAddress(s); want.IsValid() {
		if pool.Contains(want) && !taken[want] {
			return want
		}
		return netip.Addr{}
	}
	for a := pool.Masked().Addr(); pool.Contains(a); a = a.Next() {
		if !taken[a] {
			return a
		}
	}
	return netip.Addr{}
}

func addresses(s corev1.Service) (out []netip.Addr) {
	for _, i := range s.Status.LoadBalancer.Ingress {
		addr, _ := netip.ParseAddr(i.IP) // an invalid address counts as outside the pool
		out = append(out, addr)
	}
	return out
}
