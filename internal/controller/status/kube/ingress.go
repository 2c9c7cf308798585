package kube

import (
	"context"
	"sync"

	networkingv1 "k8s.io/api/networking/v1"
	"k8s.io/apimachinery/pkg/types"

	"aether.io/aether/internal/controller/status"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/report"
)

// An Ingress stores only addresses, and names no controller. Aether never removes them, because external-dns would
// delete the Ingress's records.

// One new address changes every Ingress of a class. A write takes two requests, so these limits allow 100 writes
// per second.
const (
	ingressQPS   = 200
	ingressBurst = 400
)

// storedAddresses holds the status of each Ingress as the watch last delivered it. A restart, or a change to
// conditions only, then needs no request.
type storedAddresses struct {
	mu    sync.Mutex
	byKey map[object.Key]storedAddress
}

type storedAddress struct {
	uid    types.UID
	status networkingv1.IngressLoadBalancerStatus
}

// Observe takes every version of an object that a watch delivers. Call it before the engine learns of that version.
func (s *Sink) Observe(k object.Key, o object.Object) {
	if ingress, is := o.(*networkingv1.Ingress); is {
		s.addresses.mu.Lock()
		defer s.addresses.mu.Unlock()
		s.addresses.byKey[k] = storedAddress{ingress.UID, *ingress.Status.LoadBalancer.DeepCopy()}
	}
}

// Forget takes changes from the source, and drops the records of deleted objects.
func (s *Sink) Forget(changes []object.Change) {
	for _, c := range changes {
		if c.Key.Kind == object.Ingress && c.Object == nil {
			s.addresses.forget(c.Key)
		}
	}
}

func (a *storedAddresses) forget(k object.Key) {
	a.mu.Lock()
	defer a.mu.Unlock()
	delete(a.byKey, k)
}

func (a *storedAddresses) has(k object.Key, want storedAddress) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	stored, known := a.byKey[k]
	return known && stored.uid == want.uid && object.SemanticEqual(stored.status, want.status)
}

func (s *Sink) writeIngress(ctx context.Context, d status.Document, v *report.IngressStatus) (wrote bool, err error) {
	if len(v.LoadBalancer.Ingress) == 0 || s.addresses.has(d.Key, storedAddress{d.UID, v.LoadBalancer}) {
		return false, nil
	}
	s.addresses.forget(d.Key) // the record is out of date until the watch delivers this write
	return s.write(ctx, d)
}

func mergeIngress(o *networkingv1.Ingress, v *report.IngressStatus) {
	if len(v.LoadBalancer.Ingress) > 0 {
		v.LoadBalancer.DeepCopyInto(&o.Status.LoadBalancer)
	}
}
