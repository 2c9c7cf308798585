package suggest

import (
	"context"
	"slices"

	corev1 "k8s.io/api/core/v1"

	"aether.io/aether/internal/cli/remote"
	"aether.io/aether/internal/mesh/observe"
)

// maxCandidates limits the DNS lookups of a watch, and maxLookupFailures the agents that it tries in vain.
const maxCandidates, maxLookupFailures = 256, 3

// findHostnames looks for the names of connections that are older than the watch. It ignores failures, because the
// result lists each address that remains without a name.
func (w *Watch) findHostnames(ctx context.Context) {
	if len(w.survey.withUnnamed()) == 0 {
		return
	}
	collection := remote.Collection{Resource: corev1.SchemeGroupVersion.WithResource("configmaps"), Namespace: w.namespace}
	configMaps, _ := remote.Select[corev1.ConfigMap](ctx, w.cluster, collection, remote.Selector{})
	for i := range configMaps {
		w.survey.AddConfigMap(&configMaps[i])
	}
	names, failures := w.survey.Candidates(), 0
	for _, a := range w.agents.All() {
		if a.err != nil {
			continue
		}
		err := w.lookUp(ctx, a, names[:min(len(names), maxCandidates)])
		failures++
		if err == nil || failures == maxLookupFailures {
			return
		}
	}
}

func (w *Watch) lookUp(ctx context.Context, a *agent, names []string) error {
	for some := range slices.Chunk(names, observe.MaxLookups) {
		var found observe.Lookups
		err := a.Get(ctx, observe.LookupQuery(some), &found)
		if err != nil {
			return err
		}
		w.survey.AddLookups(found)
	}
	return nil
}
