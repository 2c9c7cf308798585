package check

import (
	"time"

	corev1 "k8s.io/api/core/v1"

	"aether.io/aether/internal/model/mesh"
)

const (
	// settleTime covers the delay until a node has a namespace's label, and the runtime its new configuration.
	settleTime = 10 * time.Second
	// searchTime is how soon an agent finds a running pod. A pod that joined later had probably opted out.
	searchTime = time.Minute
)

// podStart describes how a pod that was created in a managed namespace joined the mesh.
type podStart struct {
	created  time.Time // zero if the pod shows nothing about the plugin
	bypassed bool      // it started without the plugin
}

func startOf(p *corev1.Pod, n *corev1.Namespace) podStart {
	managed := n.CreationTimestamp.Time // labels have no time, so the namespace's last change is the bound
	for _, entry := range n.ManagedFields {
		if entry.Time != nil && entry.Time.After(managed) {
			managed = entry.Time.Time
		}
	}
	c, created := mesh.ConditionOf(p), p.CreationTimestamp.Time
	switch {
	case c == nil:
	case c.Reason == mesh.ReasonEnrolled:
		return podStart{created: created}
	case c.Reason == mesh.ReasonEnrolledWhileRunning && created.Sub(managed) > settleTime && c.LastTransitionTime.Sub(created) < searchTime:
		return podStart{created: created, bypassed: true}
	}
	return podStart{}
}

// newestPods returns the managed pod of each node whose start is the latest evidence about the plugin.
func (f *facts) newestPods() map[string]managedPod {
	newest := map[string]managedPod{}
	for _, m := range f.managedPods.value {
		if m.start.created.After(newest[m.node].start.created) {
			newest[m.node] = m
		}
	}
	return newest
}

// bypassedAgent reports whether the pod started without the plugin although the agent had installed it. The
// runtime then reads another directory, which the agent cannot see.
func (s podStart) bypassedAgent(agent *pod) bool {
	for _, c := range agent.Status.Conditions {
		if c.Type == corev1.PodReady && c.Status == corev1.ConditionTrue {
			return s.bypassed && s.created.Sub(c.LastTransitionTime.Time) > settleTime
		}
	}
	return false
}
