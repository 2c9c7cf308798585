package enrollment_test

import (
	"context"
	"errors"
	"slices"
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"aether.io/aether/internal/controller/enrollment"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/test/framework/must"
)

func (r *rig) Select(_ object.Kind, keep func(object.Object) bool) []object.Object {
	if keep(r.pod) {
		return []object.Object{r.pod}
	}
	return nil
}

func (r *rig) Replace(ctx context.Context, pod *corev1.Pod, want enrollment.Condition) (changed bool, err error) {
	return r.Set(ctx, pod, want)
}

func TestSweepOfANodeWithoutAnAgent(t *testing.T) {
	const enrolled, blocked = mesh.ReasonEnrolled, mesh.ReasonNoRegistrationEntry
	unmanaged := func(r *rig) { r.labels = nil }
	for name, c := range map[string]struct {
		have, want string // reasons
		events     int
		change     func(*rig)
		agentEvery int // the node has an agent at every nth sweep
		unknown    bool
	}{
		"an enrolled pod is in doubt":           {have: enrolled, want: mesh.ReasonUnconfirmed, events: 1},
		"a new pod is not meshed":               {want: mesh.ReasonNoAgent, events: 1},
		"the agent's own reason stays":          {have: mesh.ReasonAgentRemoved, want: mesh.ReasonAgentRemoved},
		"an unmanaged pod gets no condition":    {change: unmanaged},
		"a pod that left loses the condition":   {have: mesh.ReasonAgentRemoved, change: unmanaged},
		"a blocked pod that left is still shut": {have: blocked, want: blocked, change: unmanaged},
		"a pod that waits for the agent":        {have: enrolled, want: enrolled, change: func(r *rig) { r.pod.Status.ContainerStatuses = nil }},
		"the mesh is being removed":             {have: enrolled, want: enrolled, change: func(r *rig) { r.removing = true }},
		"the pods are not listed yet":           {change: func(r *rig) { r.unsynced = true }},
		"the agents are not listed yet":         {unknown: true},
		"the agent runs":                        {have: enrolled, want: enrolled, agentEvery: 1},
		"the agent is replaced now and then":    {have: enrolled, want: enrolled, agentEvery: 4},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r, meshed := newRig(t), c.have == enrolled
				r.pod.Status.ContainerStatuses = []corev1.ContainerStatus{{State: corev1.ContainerState{Running: &corev1.ContainerStateRunning{StartedAt: metav1.Now()}}}}
				if c.have != "" {
					status := map[bool]corev1.ConditionStatus{true: corev1.ConditionTrue, false: corev1.ConditionFalse}[meshed]
					r.pod.Status.Conditions = []corev1.PodCondition{{Type: mesh.Condition, Status: status, Reason: c.have}}
					r.stored = enrollment.Condition{Meshed: meshed, Reason: c.have}
				}
				if c.change != nil {
					c.change(r)
				}
				ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
				defer cancel()
				sweeps := 0
				if err := r.Sweep(ctx, func() (map[string]bool, bool) {
					sweeps++
					return map[string]bool{"node-1": c.agentEvery > 0 && sweeps%c.agentEvery == 0, "node-2": true}, !c.unknown
				}); !errors.Is(err, context.DeadlineExceeded) {
					t.Fatal(err)
				}
				if r.stored.Reason != c.want || r.stored.Meshed != meshed || len(r.events) != c.events {
					t.Errorf("stored %+v with the Events %q, want the reason %q, meshed=%t and %d Events", r.stored, r.events, c.want, meshed, c.events)
				}
			})
		})
	}
}

func TestMetricCountsPodsWithoutAnAgent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		running := corev1.ContainerState{Running: &corev1.ContainerStateRunning{StartedAt: metav1.Now()}}
		r.pod.Status.ContainerStatuses = []corev1.ContainerStatus{{State: running}}
		var got []float64
		record := func() {
			pods := 0.0
			for _, family := range must.Get(r.metrics.Gather())(t) {
				m := family.GetMetric()[0]
				if family.GetName() == "aether_mesh_pods_without_agent" && m.GetLabel()[0].GetName() == "pod_node" {
					pods = m.GetGauge().GetValue()
				}
			}
			got = append(got, pods)
		}
		ctx, cancel := context.WithTimeout(t.Context(), 55*time.Second)
		defer cancel()
		// Of five sweeps, the second finds an agent, and the third an unmanaged namespace.
		err := r.Sweep(ctx, func() (map[string]bool, bool) {
			record()
			r.labels = map[string]string{mesh.ManagedLabel: strconv.FormatBool(len(got) != 3)}
			return map[string]bool{"node-1": len(got) == 2}, true
		})
		record() // a former leader reports nothing
		if want := []float64{0, 1, 0, 0, 1, 0}; !errors.Is(err, context.DeadlineExceeded) || !slices.Equal(got, want) {
			t.Errorf("got %v and %v, want %v", got, err, want)
		}
	})
}
