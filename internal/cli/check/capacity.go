package check

import (
	"errors"
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	"k8s.io/apimachinery/pkg/util/intstr"
	resourcehelper "k8s.io/component-helpers/resource"
	scheduling "k8s.io/component-helpers/scheduling/corev1"

	"aether.io/aether/internal/cli/remote"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/plural"
)

// nodeLoad is what the scheduler has reserved on a node.
type nodeLoad struct {
	requested      corev1.ResourceList // includes the number of pods
	lowestPriority int32
}

// addLoad counts a pod on its node. Like the scheduler, it counts terminating pods, but not finished ones.
func addLoad(loads map[string]nodeLoad, p *corev1.Pod) {
	if p.Spec.NodeName == "" || mesh.IsFinished(p) {
		return
	}
	load, known := loads[p.Spec.NodeName]
	if !known {
		load = nodeLoad{requested: corev1.ResourceList{}, lowestPriority: scheduling.PodPriority(p)}
	}
	for name, amount := range podRequests(p) {
		amount.Add(load.requested[name])
		load.requested[name] = amount
	}
	load.lowestPriority = min(load.lowestPriority, scheduling.PodPriority(p))
	loads[p.Spec.NodeName] = load
}

// podRequests returns the resources that the scheduler reserves for a pod, including its pod slot.
func podRequests(p *corev1.Pod) corev1.ResourceList {
	requests := resourcehelper.PodRequests(p, resourcehelper.PodResourcesOptions{UseStatusResources: true})
	requests[corev1.ResourcePods] = *resource.NewQuantity(1, resource.DecimalSI)
	return requests
}

// surges reports whether an update of a DaemonSet starts the new pod next to the old one.
func surges(set appsv1.DaemonSet) bool {
	s := set.Spec.UpdateStrategy
	if s.Type != appsv1.RollingUpdateDaemonSetStrategyType || s.RollingUpdate == nil {
		return false
	}
	surge, err := intstr.GetScaledValueFromIntOrPercent(s.RollingUpdate.MaxSurge, 100, true)
	return err == nil && surge > 0
}

// checkCapacity warns about the nodes that lack room for the second agent pod of an upgrade. It takes that pod's requests
// from the node's current one, because admission can add to those of the DaemonSet's template.
func checkCapacity(f *facts, v *verdict) {
	if !v.known(f.agentSets.err) {
		return
	}
	if !slices.ContainsFunc(f.agentSets.value, surges) {
		v.notApplicable("an upgrade starts no second agent pod on a node")
		return
	}
	// The role of earlier releases cannot list nodes, and scripts expect a complete report with it.
	_, v.optional = errors.AsType[*remote.PermissionError](f.nodes.err)
	if !v.known(f.clients.err, f.nodes.err, f.loads.err) {
		return
	}
	byNode := map[string]*pod{}
	for _, p := range f.clientsOf(agentRole) {
		byNode[p.Spec.NodeName] = p
	}
	checked := 0
	for _, n := range f.nodes.value {
		if agent := byNode[n.Name]; agent != nil {
			checked++
			checkRoom(n, f.loads.value[n.Name], &agent.Pod, v)
		}
	}
	v.ok("%s with room for the second agent pod of an upgrade", plural.Count(checked, "node"))
}

func checkRoom(n corev1.Node, load nodeLoad, agent *corev1.Pod, v *verdict) {
	needed := podRequests(agent)
	var lacking []string
	for _, r := range []struct {
		name corev1.ResourceName
		unit string
	}{{corev1.ResourceCPU, "CPU"}, {corev1.ResourceMemory, "memory"}, {corev1.ResourcePods, "pod slot"}} {
		free, need := n.Status.Allocatable[r.name].DeepCopy(), needed[r.name]
		free.Sub(load.requested[r.name])
		if !need.IsZero() && free.Cmp(need) < 0 {
			lacking = append(lacking, need.String()+" "+r.unit)
		}
	}
	if len(lacking) == 0 {
		return
	}
	effect := "an upgrade would wait there"
	mayPreempt := agent.Spec.PreemptionPolicy == nil || *agent.Spec.PreemptionPolicy != corev1.PreemptNever
	if mayPreempt && load.lowestPriority < scheduling.PodPriority(agent) {
		effect = "an upgrade would preempt pods there, even against a PodDisruptionBudget"
	}
	v.warn("has no room for a second agent pod, which needs %s, so %s", strings.Join(lacking, " and "), effect).about("Node " + n.Name).
		fix(`before you upgrade, move pods to other nodes, or stop draining agents with "aetherctl mesh end-drain"; ` +
			"mesh.agent.maxSurge=0 needs no room, but cuts each node's mesh connections (docs/reference/mesh-upgrade.md)")
}
