// Package successor predicts whether the DaemonSet of a terminating mesh agent will start another agent on
// its node. An agent without a successor removes the mesh from the node, so every doubt counts as a successor.
// The package also reports whether the agent may continue to drain.
package successor

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/go-logr/logr"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	appsclient "k8s.io/client-go/kubernetes/typed/apps/v1"
	coreclient "k8s.io/client-go/kubernetes/typed/core/v1"
	"k8s.io/client-go/rest"
	scheduling "k8s.io/component-helpers/scheduling/corev1"
	"k8s.io/component-helpers/scheduling/corev1/nodeaffinity"

	"aether.io/aether/internal/kube/agentpod"
	"aether.io/aether/internal/model/fleet"
)

// The client's rate limit. All agents ask at once when their DaemonSet is deleted.
const (
	requestRate  = 200 // per second
	requestBurst = 400
)

// Checker reads from the API server, because a stale cache could clean a node by mistake. It is safe for
// concurrent use.
type Checker struct {
	pods       coreclient.PodInterface
	nodes      coreclient.NodeInterface
	daemonSets appsclient.DaemonSetInterface
}

// New returns a Checker for the agents in a namespace. The client needs get on their pods, their DaemonSet and nodes.
func New(config *rest.Config, namespace string) (*Checker, error) {
	own := rest.CopyConfig(config)
	own.QPS, own.Burst, own.RateLimiter = requestRate, requestBurst, nil
	core, err := coreclient.NewForConfig(own)
	if err != nil {
		return nil, fmt.Errorf("create pod client: %w", err)
	}
	apps, err := appsclient.NewForConfig(own)
	if err != nil {
		return nil, fmt.Errorf("create DaemonSet client: %w", err)
	}
	return &Checker{pods: core.Pods(namespace), nodes: core.Nodes(), daemonSets: apps.DaemonSets(namespace)}, nil
}

// NoSuccessor returns why no agent will replace the given one, or "" if one will or may.
func (c *Checker) NoSuccessor(ctx context.Context, agent fleet.Peer) (string, error) {
	pod, err := c.pods.Get(ctx, agent.ID, metav1.GetOptions{})
	if err != nil {
		return "", fmt.Errorf("get the agent's pod: %w", err)
	}
	// The kubelet also stops a pod that is not deleted, for example when the node shuts down.
	owner := metav1.GetControllerOf(pod)
	if string(pod.UID) != agent.PodUID || pod.DeletionTimestamp == nil || owner == nil || owner.Kind != "DaemonSet" {
		return "", nil
	}
	set, err := c.daemonSets.Get(ctx, owner.Name, metav1.GetOptions{}) // by name, because it may be recreated or the pod detached
	switch {
	case apierrors.IsNotFound(err), err == nil && set.DeletionTimestamp != nil:
		return "DaemonSet " + owner.Name + " was deleted", nil
	case err != nil:
		return "", fmt.Errorf("get the agent's DaemonSet: %w", err)
	}
	node, err := c.nodes.Get(ctx, pod.Spec.NodeName, metav1.GetOptions{})
	if err != nil {
		return "", fmt.Errorf("get the agent's node: %w", err)
	}
	return mismatch(set, node, pod)
}

// DrainEnded reports whether the agent's pod is gone, or its grace period is over.
func (c *Checker) DrainEnded(ctx context.Context, agent fleet.Peer) (bool, error) {
	pod, err := c.pods.Get(ctx, agent.ID, metav1.GetOptions{})
	switch {
	case apierrors.IsNotFound(err):
		return true, nil
	case err != nil:
		return false, fmt.Errorf("get the agent's pod: %w", err)
	}
	return agentpod.DrainEnded(pod, time.Now()), nil
}

// mismatch returns why a DaemonSet no longer runs on the node of its pod, or "".
func mismatch(set *appsv1.DaemonSet, node *corev1.Node, pod *corev1.Pod) (string, error) {
	next := set.Spec.Template.Spec
	matches, err := nodeaffinity.GetRequiredNodeAffinity(&corev1.Pod{Spec: next}).Match(node)
	if err != nil {
		return "", fmt.Errorf("match the affinity of DaemonSet %s: %w", set.Name, err)
	}
	if !matches {
		return "the node does not match the node selector or affinity of DaemonSet " + set.Name, nil
	}
	for _, taint := range node.Spec.Taints {
		if isTemporary(taint) || tolerates(next, taint) {
			continue
		}
		// A NoSchedule taint does not remove an agent, unless a rollout has dropped its toleration.
		if taint.Effect == corev1.TaintEffectNoExecute || taint.Effect == corev1.TaintEffectNoSchedule && tolerates(pod.Spec, taint) {
			return "DaemonSet " + set.Name + " does not tolerate the node's taint " + taint.Key, nil
		}
	}
	return "", nil
}

func tolerates(spec corev1.PodSpec, taint corev1.Taint) bool {
	return scheduling.TolerationsTolerateTaint(logr.Discard(), spec.Tolerations, &taint, true)
}

// isTemporary reports whether a taint describes a passing state of the node, such as a shutdown or the start of a CNI.
func isTemporary(taint corev1.Taint) bool {
	return strings.HasSuffix(taint.Key, "not-ready") || slices.ContainsFunc(
		[]string{"node.kubernetes.io/", "node.cloudprovider.kubernetes.io/", "startup-taint.cluster-autoscaler.kubernetes.io/"},
		func(prefix string) bool { return strings.HasPrefix(taint.Key, prefix) })
}
