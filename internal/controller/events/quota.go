package events

import (
	"maps"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"

	"aether.io/aether/internal/model/object"
)

const (
	// repeatPeriod is the time after which an Event about the mesh quota or an Ingress is repeated. Kubernetes
	// deletes Events after an hour.
	repeatPeriod = 30 * time.Minute
	// maxQuotaEvents limits the Events about the mesh quota per namespace and period, so that they cannot crowd out others.
	maxQuotaEvents = 20
)

// UpdateOverQuota sets the messages for Services that exceed the mesh quota. An empty message removes one.
func (r *Reporter) UpdateOverQuota(messages map[object.Key]string) {
	if len(messages) == 0 {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	for k, message := range messages {
		if r.overQuota[k] = message; message == "" {
			delete(r.overQuota, k)
		}
	}
	r.wake.Send()
}

// reportOverQuota emits Events for the Services that are not yet in reported, which lists names by namespace.
func (r *Reporter) reportOverQuota(current map[object.Key]string, reported map[string][]string) {
	for _, k := range slices.SortedFunc(maps.Keys(current), object.Key.Compare) {
		names := reported[k.Namespace]
		if len(names) == maxQuotaEvents || slices.Contains(names, k.Name) {
			continue
		}
		if o := r.c.Object(k); o != nil {
			reported[k.Namespace] = append(names, k.Name)
			r.Warn(corev1.ObjectReference{APIVersion: "v1", Kind: string(k.Kind), Namespace: k.Namespace, Name: k.Name, UID: o.GetUID()}, ReasonMeshQuotaExceeded, current[k])
		}
	}
}
