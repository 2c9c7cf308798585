package removal

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/client-go/util/retry"

	"aether.io/aether/internal/kube/agentpod"
	"aether.io/aether/internal/model/mesh"
)

// pausedLabel is a node selector that matches no node. The cleanup DaemonSet has it until the agents
// are gone.
const pausedLabel = "aether.io/mesh-cleanup-paused"

var (
	errUncleaned    = errors.New("cannot clean all nodes")
	errInterference = errors.New("another client changed the installation during the removal")
)

// prepareCleanup creates the cleanup DaemonSet in the paused state. It exists before the agent DaemonSet
// is deleted, so that an interrupted run keeps its settings, and so that an admission policy rejects it
// while the mesh is still intact.
func (r *Removal) prepareCleanup(ctx context.Context, s state) error {
	pod, agents := r.c.Fallback.pod(r.c.Namespace), placement{}
	switch {
	case s.agent != nil:
		var err error
		if pod, err = podLike(s.agent); err != nil {
			return err
		}
		agents = placementOf(s.agent.Spec.Template.Spec)
	case s.cleanup != nil:
		r.printf("continuing an earlier removal")
		return r.editCleanup(ctx, func(d *appsv1.DaemonSet) { r.c.Fallback.override(&d.Spec.Template.Spec) })
	}
	pod.NodeSelector[pausedLabel] = "true"
	cleanup := cleanupDaemonSet(pod)
	if err := agents.record(cleanup); err != nil {
		return err
	}
	if s.cleanup != nil {
		return r.editCleanup(ctx, func(d *appsv1.DaemonSet) {
			d.Spec.Template.Spec, d.Annotations = pod, labels.Merge(d.Annotations, cleanup.Annotations)
		})
	}
	_, err := r.daemonSets.Create(ctx, cleanup, metav1.CreateOptions{})
	if apierrors.IsNotFound(err) {
		return fmt.Errorf("namespace %s does not exist: check --release-namespace, or create it with the label pod-security.kubernetes.io/enforce=privileged", r.c.Namespace)
	}
	if err != nil {
		return fmt.Errorf("create DaemonSet %s: %w", CleanupDaemonSet, err)
	}
	return nil
}

func (r *Removal) editCleanup(ctx context.Context, edit func(*appsv1.DaemonSet)) error {
	err := retry.RetryOnConflict(retry.DefaultBackoff, func() error {
		d, err := r.daemonSets.Get(ctx, CleanupDaemonSet, metav1.GetOptions{})
		if err != nil {
			return err
		}
		edit(d)
		_, err = r.daemonSets.Update(ctx, d, metav1.UpdateOptions{})
		return err
	})
	if err != nil {
		return fmt.Errorf("update DaemonSet %s: %w", CleanupDaemonSet, err)
	}
	return nil
}

// cleanNodes starts the cleanup pods and waits until those on reachable nodes are Ready.
func (r *Removal) cleanNodes(ctx context.Context) error {
	err := r.editCleanup(ctx, func(d *appsv1.DaemonSet) {
		p := &d.Spec.Template.Spec
		delete(p.NodeSelector, pausedLabel)
		if p.ServiceAccountName == "" {
			return
		}
		// The release may have been uninstalled since the DaemonSet was prepared.
		if _, err := r.core.ServiceAccounts(r.c.Namespace).Get(ctx, p.ServiceAccountName, metav1.GetOptions{}); apierrors.IsNotFound(err) {
			p.ServiceAccountName, p.DeprecatedServiceAccount = "", ""
		}
	})
	if err != nil {
		return err
	}
	var last progress
	waiting, err := r.await(ctx, func(ctx context.Context) (_ []string, err error) {
		last, err = r.cleanupProgress(ctx)
		return slices.Concat(last.pending, last.optional), err
	})
	if err != nil {
		return err
	}
	r.printf("nodes cleaned: %d", last.cleaned)
	if last.cleaned+len(last.unreachable)+len(waiting) == 0 {
		r.warnf("no node matches the node selector in: %s", last.flags)
	}
	again := fmt.Sprintf("aetherctl mesh remove --yes --release-namespace=%s %s", r.c.Namespace, last.flags)
	if len(last.unreachable) > 0 {
		r.warnf("these nodes are unreachable and were not cleaned: %s", strings.Join(last.unreachable, ", "))
		r.warnf("pods in managed namespaces cannot start there; if the nodes return, run: %s", again)
	}
	if len(last.optional) > 0 {
		r.warnf("these nodes are not Ready or not selected for an agent, and were not cleaned: %s", abbreviate(last.optional))
		r.warnf("if one of them ever ran an agent, repair it and run: %s", again)
	}
	if len(last.pending) > 0 {
		for _, p := range last.pending {
			r.printf("not cleaned: %s", p)
		}
		return fmt.Errorf("%w within %s: %s; see kubectl describe --namespace %s daemonset/%s, and the logs of its pods; "+
			"to skip a node that never ran an agent, label it %s=%s",
			errUncleaned, r.c.Timeout, abbreviate(last.pending), r.c.Namespace, CleanupDaemonSet, mesh.AgentLabel, mesh.AgentDisabled)
	}
	return nil
}

// progress is the state of the cleanup on all nodes.
type progress struct {
	cleaned     int
	pending     []string // required nodes that are not clean, each with the reason
	optional    []string // optional nodes that are not clean, each with the reason
	unreachable []string // unreachable nodes that are not clean
	flags       string   // the flags that repeat this cleanup without the DaemonSet
}

func (r *Removal) cleanupProgress(ctx context.Context) (progress, error) {
	agent, err := r.daemonSet(ctx, AgentDaemonSet)
	if err != nil {
		return progress{}, err
	}
	if agent != nil && agent.DeletionTimestamp == nil {
		return progress{}, fmt.Errorf("%w: DaemonSet %s was created again; set mesh.enabled=false, or suspend the tool that applies the chart", errInterference, AgentDaemonSet)
	}
	cleanup, err := r.daemonSet(ctx, CleanupDaemonSet)
	if err != nil {
		return progress{}, err
	}
	if cleanup == nil {
		return progress{}, fmt.Errorf("%w: DaemonSet %s was deleted", errInterference, CleanupDaemonSet)
	}
	pods, err := r.componentPods(ctx, cleanupComponent)
	if err != nil {
		return progress{}, err
	}
	agents, err := recordedPlacement(cleanup)
	if err != nil {
		return progress{}, err
	}
	classes, err := r.nodeClasses(ctx, agents)
	return progressOf(cleanup, pods, classes), err
}

func progressOf(d *appsv1.DaemonSet, pods []corev1.Pod, classes map[string]nodeClass) progress {
	out := progress{flags: flagsOf(d.Spec.Template.Spec)}
	if d.Status.ObservedGeneration < d.Generation {
		out.pending = []string{"all nodes (Kubernetes has not processed the DaemonSet)"}
		return out
	}
	seen := map[string]bool{}
	for _, p := range pods {
		node := agentpod.NodeOf(&p)
		// A pod of an earlier run proves nothing. On an unreachable node, it also blocks its successor.
		if current := metav1.IsControlledBy(&p, d) && p.DeletionTimestamp == nil; seen[node] || !current && classes[node] != unreachable {
			continue
		}
		seen[node] = true
		switch why := fmt.Sprintf("%s (pod %s is %s)", node, p.Name, stateOf(p)); {
		case classes[node] == unreachable:
			out.unreachable = append(out.unreachable, node)
		case isReady(p):
			out.cleaned++
		case classes[node] == optional:
			out.optional = append(out.optional, why)
		default:
			out.pending = append(out.pending, why)
		}
	}
	slices.Sort(out.pending)
	slices.Sort(out.optional)
	slices.Sort(out.unreachable)
	if missing := int(d.Status.DesiredNumberScheduled) - len(seen); missing > 0 {
		out.pending = append(out.pending, fmt.Sprintf("%d of %d nodes (no pod was created; the namespace must allow privileged pods)", missing, d.Status.DesiredNumberScheduled))
	}
	return out
}

// stateOf describes a pod that is not Ready.
func stateOf(p corev1.Pod) string {
	for _, c := range p.Status.ContainerStatuses {
		if w := c.State.Waiting; w != nil && w.Reason != "" {
			return "in " + w.Reason
		}
	}
	if p.Spec.NodeName == "" {
		return "not scheduled"
	}
	return "not Ready"
}
