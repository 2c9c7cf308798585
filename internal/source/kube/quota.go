package kube

import (
	"fmt"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"aether.io/aether/internal/model/object"
)

// namespaceQuota counts the bytes of the Secrets and ConfigMaps that were admitted because of a reference. An object
// still counts after its last reference is removed, because it stays in memory.
type namespaceQuota struct {
	limit  int                           // for each namespace
	sizes  map[object.Key]int            // of the admitted objects
	used   map[string]int                // by namespace
	excess map[string]map[object.Key]int // size of each rejected version, by namespace
}

func newNamespaceQuota(limit int) namespaceQuota {
	return namespaceQuota{limit: limit, sizes: map[object.Key]int{}, used: map[string]int{}, excess: map[string]map[object.Key]int{}}
}

// fits reports whether a version of the given size can replace the object's admitted version, if any.
func (q namespaceQuota) fits(k object.Key, size int) bool {
	return q.used[k.Namespace]-q.sizes[k]+size <= q.limit
}

// set records the size of an object's admitted version, or 0 if it has none. It reports whether that is a change.
func (q namespaceQuota) set(k object.Key, size int) bool {
	growth := size - q.sizes[k]
	if growth == 0 {
		return false
	}
	if q.sizes[k] = size; size == 0 {
		delete(q.sizes, k)
	}
	if q.used[k.Namespace] += growth; q.used[k.Namespace] == 0 {
		delete(q.used, k.Namespace)
	}
	return true
}

// setExcess records the size of an object's latest version if that was rejected, and otherwise takes 0.
func (q namespaceQuota) setExcess(k object.Key, size int) {
	rejected := q.excess[k.Namespace]
	switch {
	case size == 0:
		if delete(rejected, k); len(rejected) == 0 {
			delete(q.excess, k.Namespace)
		}
	case rejected == nil:
		q.excess[k.Namespace] = map[object.Key]int{k: size}
	default:
		rejected[k] = size
	}
}

// stillExceeds reports whether the object's latest version was rejected, and would be rejected again.
func (q namespaceQuota) stillExceeds(k object.Key) bool {
	size, rejected := q.excess[k.Namespace][k]
	return rejected && !q.fits(k, size)
}

// reason explains a rejection in the status of the objects that reference k.
func (q namespaceQuota) reason(k object.Key) string {
	return fmt.Sprintf("the referenced Secrets and ConfigMaps of namespace %s exceed the limit of %d MiB; "+
		"delete those that are no longer used, or move some to another namespace", k.Namespace, q.limit>>20)
}

// withoutContent returns the stand-in for a rejected Secret or ConfigMap. Its annotation makes it differ from every
// trimmed version, so that a mirror notices when the object is admitted.
func withoutContent(o object.Object) object.Object {
	meta := metav1.ObjectMeta{
		Namespace: o.GetNamespace(), Name: o.GetName(), UID: o.GetUID(), ResourceVersion: o.GetResourceVersion(),
		Annotations: map[string]string{"rejected": "true"},
	}
	if _, is := o.(*corev1.Secret); is {
		return &corev1.Secret{ObjectMeta: meta}
	}
	return &corev1.ConfigMap{ObjectMeta: meta}
}
