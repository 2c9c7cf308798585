package removal

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"aether.io/aether/internal/model/mesh"
)

// leave waits until the agents have taken their pods out of the mesh, and then for the drain period.
// Pods that do not leave cause only warnings, because the cleanup also removes their rules.
func (r *Removal) leave(ctx context.Context, s state) error {
	pods, err := r.workloads(ctx, r.c.Namespaces) // a pod may have joined since the inspection
	if err != nil {
		return err
	}
	pods = slices.DeleteFunc(append(pods, s.pods...), func(w workload) bool { return w.finished })
	agents, err := r.agentNodes(ctx)
	if err != nil {
		return err
	}
	controllers, err := r.componentPods(ctx, controllerComponent)
	if err != nil {
		return err
	}
	const effect = "so pods cannot leave in order; their open mesh connections are cut"
	switch {
	case len(pods) == 0 && (!s.requested || len(agents) == 0): // an interrupted run may not have drained
		r.printf("no pod is in the mesh")
		return nil
	case len(agents) == 0:
		r.warnf("no agent is running, %s", effect)
		return nil
	case len(pods) > 0 && !slices.ContainsFunc(controllers, isReady):
		r.warnf("no controller is ready, %s", effect)
		return nil
	}
	if err := r.awaitLeaving(ctx, pods, agents); err != nil {
		return err
	}
	r.printf("draining for %s", r.c.Drain)
	select {
	case <-ctx.Done():
		return ctx.Err()
	case <-time.After(r.c.Drain):
		return nil
	}
}

// awaitLeaving waits for the pods on nodes that have an agent. It polls only the namespaces of pods.
func (r *Removal) awaitLeaving(ctx context.Context, pods []workload, agents map[string]bool) error {
	var namespaces, stranded []string
	for _, w := range pods {
		if namespaces = append(namespaces, w.Namespace); !agents[w.node] {
			stranded = append(stranded, w.node)
		}
	}
	if len(stranded) > 0 {
		r.warnf("not waiting for the pods on nodes without a running agent: %s", abbreviate(sorted(stranded)))
	}
	remaining, err := r.await(ctx, func(ctx context.Context) (names []string, err error) {
		list, err := r.workloads(ctx, sorted(namespaces))
		for _, w := range list {
			if agents[w.node] && !w.finished {
				names = append(names, w.String())
			}
		}
		return names, err
	})
	if err == nil && len(remaining) > 0 {
		r.warnf("these pods did not leave within %s, so their open mesh connections are cut: %s", r.c.Timeout, abbreviate(remaining))
	}
	return err
}

// agentNodes returns the reachable nodes on which an agent pod is running.
func (r *Removal) agentNodes(ctx context.Context) (map[string]bool, error) {
	pods, err := r.componentPods(ctx, agentComponent)
	if err != nil {
		return nil, err
	}
	classes, err := r.nodeClasses(ctx, placement{})
	out := map[string]bool{}
	for _, p := range pods {
		if p.Status.Phase == corev1.PodRunning && classes[p.Spec.NodeName] != unreachable {
			out[p.Spec.NodeName] = true
		}
	}
	return out, err
}

// stopAgents deletes the agents. An agent that does not stop causes only a warning, because the
// anti-affinity of the cleanup pods makes them wait for it.
func (r *Removal) stopAgents(ctx context.Context) error {
	if err := r.deleteDaemonSet(ctx, AgentDaemonSet); err != nil {
		return err
	}
	remaining, err := r.await(ctx, func(ctx context.Context) (names []string, err error) {
		nodes, err := r.agentNodes(ctx)
		for name := range nodes {
			names = append(names, name)
		}
		return sorted(names), err
	})
	if err == nil && len(remaining) > 0 {
		r.warnf("the agents on these nodes did not stop within %s: %s", r.c.Timeout, abbreviate(remaining))
	}
	return err
}

func (r *Removal) deleteDaemonSet(ctx context.Context, name string) error {
	err := r.daemonSets.Delete(ctx, name, metav1.DeleteOptions{PropagationPolicy: new(metav1.DeletePropagationBackground)})
	if err != nil && !apierrors.IsNotFound(err) {
		return fmt.Errorf("delete DaemonSet %s: %w", name, err)
	}
	return nil
}

// clearConditions removes the mesh's conditions from every pod that still has the Meshed condition.
func (r *Removal) clearConditions(ctx context.Context) error {
	pods, err := r.workloads(ctx, r.c.Namespaces)
	if err != nil {
		return err
	}
	patch := fmt.Appendf(nil, `{"status":{"conditions":[{"type":%q,"$patch":"delete"},{"type":%q,"$patch":"delete"}]}}`, mesh.Condition, mesh.SandboxIPsCondition)
	var failed []string
	var first error
	for _, w := range pods {
		_, err := r.core.Pods(w.Namespace).Patch(ctx, w.Name, types.StrategicMergePatchType, patch, metav1.PatchOptions{}, "status")
		if errors.Is(err, context.Canceled) {
			return err
		}
		if err != nil && !apierrors.IsNotFound(err) {
			if failed = append(failed, w.String()); first == nil {
				first = err
			}
		}
	}
	if first != nil {
		return fmt.Errorf("remove the condition from %s: %w", abbreviate(failed), first)
	}
	r.printf("removed: %d", len(pods))
	return nil
}

// sorted returns the distinct names in order.
func sorted(names []string) []string { return slices.Compact(slices.Sorted(slices.Values(names))) }
