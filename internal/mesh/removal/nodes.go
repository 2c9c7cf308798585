package removal

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/component-helpers/scheduling/corev1/nodeaffinity"

	"aether.io/aether/internal/model/mesh"
)

// agentNodesAnnotation holds the agents' placement on the cleanup DaemonSet, which outlives theirs.
const agentNodesAnnotation = "aether.io/agent-nodes"

// placement describes the nodes that the agents run on. The zero value selects all nodes.
type placement struct {
	Labels map[string]string         `json:"labels,omitempty"`
	Terms  []corev1.NodeSelectorTerm `json:"terms,omitempty"`
}

func placementOf(pod corev1.PodSpec) placement {
	return placement{pod.NodeSelector, requiredTerms(pod)}
}

// requiredTerms returns the terms of a pod's required node affinity.
func requiredTerms(pod corev1.PodSpec) []corev1.NodeSelectorTerm {
	if a := pod.Affinity; a != nil && a.NodeAffinity != nil && a.NodeAffinity.RequiredDuringSchedulingIgnoredDuringExecution != nil {
		return a.NodeAffinity.RequiredDuringSchedulingIgnoredDuringExecution.NodeSelectorTerms
	}
	return nil
}

func (p placement) record(d *appsv1.DaemonSet) error {
	text, err := json.Marshal(p)
	metav1.SetMetaDataAnnotation(&d.ObjectMeta, agentNodesAnnotation, string(text))
	return err
}

func recordedPlacement(d *appsv1.DaemonSet) (p placement, err error) {
	if text, found := d.Annotations[agentNodesAnnotation]; found {
		if err := json.Unmarshal([]byte(text), &p); err != nil {
			return p, fmt.Errorf("%w: annotation %s of DaemonSet %s: %w", errInterference, agentNodesAnnotation, d.Name, err)
		}
	}
	return p, nil
}

func (p placement) selects(node corev1.Node) bool {
	if node.Labels[mesh.AgentLabel] == mesh.AgentDisabled || !labels.SelectorFromSet(p.Labels).Matches(labels.Set(node.Labels)) {
		return false
	}
	// An invalid term matches no node, as in the scheduler.
	matches, _ := nodeaffinity.NewLazyErrorNodeSelector(&corev1.NodeSelector{NodeSelectorTerms: p.Terms}).Match(&node)
	return len(p.Terms) == 0 || matches
}

// realNodes returns an affinity for all nodes that can run a DaemonSet.
func realNodes() *corev1.NodeAffinity {
	var term corev1.NodeSelectorTerm
	for _, l := range mesh.VirtualNodes() {
		term.MatchExpressions = append(term.MatchExpressions, corev1.NodeSelectorRequirement{Key: l.Key, Operator: corev1.NodeSelectorOpNotIn, Values: []string{l.Value}})
	}
	return &corev1.NodeAffinity{RequiredDuringSchedulingIgnoredDuringExecution: &corev1.NodeSelector{NodeSelectorTerms: []corev1.NodeSelectorTerm{term}}}
}

// nodeClass determines how a removal treats a node.
type nodeClass int

const (
	// A required node must be cleaned.
	required nodeClass = iota
	// An optional node is not Ready, or the agents do not select it. It may never have had an agent, and
	// may be unable to run a cleanup pod. The removal waits for it, but does not fail.
	optional
	// An unreachable node has a kubelet that does not report to the API server. The removal does not wait.
	unreachable
)

func classOf(node corev1.Node, agents placement) nodeClass {
	is := func(status corev1.ConditionStatus) bool {
		return slices.ContainsFunc(node.Status.Conditions, func(c corev1.NodeCondition) bool { return c.Type == corev1.NodeReady && c.Status == status })
	}
	switch {
	case is(corev1.ConditionUnknown):
		return unreachable
	case is(corev1.ConditionFalse) || !agents.selects(node):
		return optional
	}
	return required
}

// nodeClasses returns the class of each node. Without permission to list nodes, all are required.
func (r *Removal) nodeClasses(ctx context.Context, agents placement) (map[string]nodeClass, error) {
	list, err := r.core.Nodes().List(ctx, metav1.ListOptions{ResourceVersion: "0"}) // from the API server's cache
	if apierrors.IsForbidden(err) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("list nodes: %w", err)
	}
	out := map[string]nodeClass{}
	for _, node := range list.Items {
		out[node.Name] = classOf(node, agents)
	}
	return out, nil
}
