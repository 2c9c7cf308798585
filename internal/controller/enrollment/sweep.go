package enrollment

import (
	"context"
	"errors"
	"time"

	corev1 "k8s.io/api/core/v1"

	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/process/logkey"
	"aether.io/aether/internal/process/run"
)

const (
	sweepInterval = 10 * time.Second
	// agentGrace is how long a node may run pods without an agent before they are reported. It covers the
	// replacement of an agent pod.
	agentGrace = 30 * time.Second
)

// Sweep maintains the condition of the pods on nodes where no agent runs, until ctx is done (ADR 0046). It
// never changes whether peers use mutual TLS. Only the leader runs it. agentNodes returns the nodes on which
// an agent or its Envoy runs, or false while they are unknown.
func (s *Service) Sweep(ctx context.Context, agentNodes func() (map[string]bool, bool)) error {
	defer s.agentless.Reset()
	var since map[string]time.Time
	for run.Sleep(ctx, sweepInterval) == nil {
		served, known := agentNodes()
		if !known || !s.c.Objects.Synced() || s.isRemoving() { // a removal clears the conditions itself
			since = nil
			s.agentless.Reset()
			continue
		}
		since = s.sweep(ctx, served, since)
	}
	return ctx.Err()
}

// sweep takes and returns the times since which nodes have run pods without an agent.
func (s *Service) sweep(ctx context.Context, served map[string]bool, before map[string]time.Time) map[string]time.Time {
	ctx, cancel := context.WithTimeout(ctx, sweepInterval) // served is outdated by then
	defer cancel()
	since, now := map[string]time.Time{}, time.Now()
	affected := map[string]int{}
	var failure error
	for _, o := range s.c.Objects.Select(object.Pod, func(o object.Object) bool {
		pod, is := o.(*corev1.Pod)
		return is && !served[pod.Spec.NodeName] && !mesh.Started(pod).IsZero()
	}) {
		pod := o.(*corev1.Pod)
		node := pod.Spec.NodeName
		if since[node] = before[node]; since[node].IsZero() {
			since[node] = now
		}
		if conditionOf(pod).Meshed || s.checkBelongs(pod) == nil {
			affected[node]++
		}
		if now.Sub(since[node]) >= agentGrace && ctx.Err() == nil {
			if err := s.reportWithoutAgent(ctx, pod); err != nil && ctx.Err() == nil {
				failure = err
			}
		}
	}
	if failure != nil {
		s.c.Log.Warn("cannot report the pods of a node without an agent; retrying", logkey.Error, failure)
	}
	for node := range before {
		if affected[node] == 0 {
			s.agentless.DeleteLabelValues(node)
		}
	}
	for node, pods := range affected {
		s.agentless.WithLabelValues(node).Set(float64(pods))
	}
	return since
}

func (s *Service) reportWithoutAgent(ctx context.Context, pod *corev1.Pod) error {
	want := withoutAgent(conditionOf(pod), s.checkBelongs(pod) == nil)
	if want == conditionOf(pod) {
		return nil
	}
	changed, err := s.c.Conditions.Replace(ctx, pod, want)
	if changed {
		s.recordEvent(pod, want)
	}
	if errors.Is(err, ErrGone) {
		return nil
	}
	return err
}

// withoutAgent returns the condition of a running pod whose node has no agent.
func withoutAgent(have Condition, belongs bool) Condition {
	const fix = " Restore the node's agent, or move the pod. A node with the label " + mesh.AgentLabel + "=" + mesh.AgentDisabled + " gets no agent."
	switch {
	case have.Meshed:
		return Condition{Meshed: true, Reason: mesh.ReasonUnconfirmed, Message: "No agent runs on the pod's node, so its mesh connections fail. " +
			"If the node has rebooted, strict mode and AccessPolicies do NOT protect the pod." + fix}
	case belongs && have == Condition{}:
		return Condition{Reason: mesh.ReasonNoAgent, Message: "No agent runs on the pod's node. Strict mode and AccessPolicies do NOT protect the pod." + fix}
	case !belongs && mesh.IsAgentless(have.Reason):
		return Condition{}
	}
	return have
}
