// Package agentpod reads the state of a mesh upgrade from the agents' Pod objects, and ends the drain of a
// pod. The controller and aetherctl share it (ADR 0056).
package agentpod

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	coreclient "k8s.io/client-go/kubernetes/typed/core/v1"

	"aether.io/aether/internal/model/mesh"
)

// Node holds the unfinished agent pods of one node, oldest first.
type Node struct {
	Name     string
	Current  []*corev1.Pod // not terminating, and possibly not scheduled yet
	Draining []*corev1.Pod // terminating
}

// ByNode groups agent pods, and sorts the groups by name.
func ByNode(pods []*corev1.Pod) []Node {
	sorted := slices.SortedFunc(slices.Values(pods), func(a, b *corev1.Pod) int {
		return cmp.Or(cmp.Compare(NodeOf(a), NodeOf(b)), a.CreationTimestamp.Compare(b.CreationTimestamp.Time), cmp.Compare(a.Name, b.Name))
	})
	var nodes []Node
	for _, p := range slices.DeleteFunc(sorted, mesh.IsFinished) {
		if len(nodes) == 0 || nodes[len(nodes)-1].Name != NodeOf(p) {
			nodes = append(nodes, Node{Name: NodeOf(p)})
		}
		n := &nodes[len(nodes)-1]
		if p.DeletionTimestamp == nil {
			n.Current = append(n.Current, p)
		} else {
			n.Draining = append(n.Draining, p)
		}
	}
	return nodes
}

// Ready returns a current pod that is Ready, or nil. Without one, a draining pod may still serve the whole node.
func (n Node) Ready() *corev1.Pod {
	for _, p := range n.Current {
		for _, c := range p.Status.Conditions {
			if c.Type == corev1.PodReady && c.Status == corev1.ConditionTrue {
				return p
			}
		}
	}
	return nil
}

// NodeOf returns the node of a DaemonSet's pod. Until the pod is scheduled, only its affinity names it.
func NodeOf(p *corev1.Pod) string {
	a := p.Spec.Affinity
	if p.Spec.NodeName != "" || a == nil || a.NodeAffinity == nil || a.NodeAffinity.RequiredDuringSchedulingIgnoredDuringExecution == nil {
		return p.Spec.NodeName
	}
	for _, term := range a.NodeAffinity.RequiredDuringSchedulingIgnoredDuringExecution.NodeSelectorTerms {
		for _, f := range term.MatchFields {
			if f.Key == metav1.ObjectNameField && len(f.Values) == 1 {
				return f.Values[0]
			}
		}
	}
	return ""
}

// EndDrain shortens the grace period of a terminating pod, as "kubectl delete --now" does. The kubelet may not
// interrupt a running preStop hook for that, so the agent learns of it from the controller. A pod that is gone is no error.
func EndDrain(ctx context.Context, pods coreclient.PodInterface, p *corev1.Pod) error {
	options := metav1.DeleteOptions{GracePeriodSeconds: new(int64(1)), Preconditions: &metav1.Preconditions{UID: &p.UID}}
	err := pods.Delete(ctx, p.Name, options)
	if err != nil && !apierrors.IsNotFound(err) {
		return fmt.Errorf("end the drain of pod %s: %w", p.Name, err)
	}
	return nil
}

// DrainEnded reports whether the grace period of a pod is over.
func DrainEnded(p *corev1.Pod, now time.Time) bool {
	return p.DeletionTimestamp != nil && !now.Before(p.DeletionTimestamp.Time)
}
