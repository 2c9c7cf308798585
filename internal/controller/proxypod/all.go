package proxypod

import (
	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/tools/cache"

	"aether.io/aether/internal/model/fleet"
)

// All returns the running pods of all scopes, named as namespace/name. known is false until all informers
// have synced.
func (w *Watch) All() (pods []fleet.Pod, known bool) {
	add := func(from cache.SharedIndexInformer, dedicated bool) {
		for _, o := range from.GetStore().List() {
			if p, is := o.(*corev1.Pod); is && runs(p) && (!dedicated || w.isOwned(p)) {
				pod := podOf(p)
				pod.Name = p.Namespace + "/" + p.Name
				pods = append(pods, pod)
			}
		}
	}
	known = w.synced()
	for _, from := range w.pools {
		add(from, false)
	}
	for _, from := range w.dedicated {
		add(from, true)
	}
	return pods, known
}
