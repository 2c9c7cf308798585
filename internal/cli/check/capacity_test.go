package check

import (
	"errors"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/intstr"
)

func requesting(cpu, memory string) corev1.Container {
	return corev1.Container{Resources: corev1.ResourceRequirements{Requests: corev1.ResourceList{
		corev1.ResourceCPU: resource.MustParse(cpu), corev1.ResourceMemory: resource.MustParse(memory),
	}}}
}

// fullCluster has a node of 1 CPU, 1Gi and 3 pod slots. Its agent requests 150m and 192Mi, partly in a native sidecar.
func fullCluster(others ...corev1.Pod) *facts {
	sidecar := requesting("50m", "64Mi")
	sidecar.RestartPolicy = new(corev1.ContainerRestartPolicyAlways)
	agent := corev1.Pod{
		ObjectMeta: metav1.ObjectMeta{Labels: map[string]string{componentLabel: agentRole}},
		Spec:       corev1.PodSpec{NodeName: "a", Priority: new(int32(1000)), InitContainers: []corev1.Container{sidecar}, Containers: []corev1.Container{requesting("100m", "128Mi")}},
	}
	loads := map[string]nodeLoad{}
	for _, p := range append(others, agent) {
		addLoad(loads, &p)
	}
	node := corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: "a"}, Status: corev1.NodeStatus{Allocatable: corev1.ResourceList{
		corev1.ResourceCPU: resource.MustParse("1"), corev1.ResourceMemory: resource.MustParse("1Gi"), corev1.ResourcePods: resource.MustParse("3"),
	}}}
	var set appsv1.DaemonSet
	set.Spec.UpdateStrategy = appsv1.DaemonSetUpdateStrategy{
		Type: appsv1.RollingUpdateDaemonSetStrategyType, RollingUpdate: &appsv1.RollingUpdateDaemonSet{MaxSurge: new(intstr.FromString("10%"))},
	}
	return &facts{
		agentSets: factOf([]appsv1.DaemonSet{set}, nil), clients: factOf([]*pod{{Pod: agent}}, nil), loads: factOf(loads, nil),
		nodes: factOf([]corev1.Node{node, {ObjectMeta: metav1.ObjectMeta{Name: "without-agent"}}}, nil),
	}
}

func TestUpgradeCapacity(t *testing.T) {
	app := func(cpu, memory string, edits ...func(*corev1.Pod)) corev1.Pod {
		p := corev1.Pod{Spec: corev1.PodSpec{NodeName: "a", Containers: []corev1.Container{requesting(cpu, memory)}}}
		for _, edit := range edits {
			edit(&p)
		}
		return p
	}
	full := func(edit func(*facts)) *facts {
		f := fullCluster(app("800m", "0"))
		edit(f)
		return f
	}
	for name, c := range map[string]struct {
		facts *facts
		want  string
	}{
		"exactly enough": {fullCluster(app("700m", "640Mi")), "ok … 1 node"},
		"CPU":            {fullCluster(app("701m", "640Mi")), "warning … Node a: … needs 150m CPU, so an upgrade would preempt pods … mesh.agent.maxSurge=0"},
		"CPU and memory": {fullCluster(app("701m", "641Mi")), "warning … needs 150m CPU and 192Mi memory"},
		"pod slots":      {fullCluster(app("0", "0"), app("0", "0")), "warning … needs 1 pod slot"},
		"a large init container": {
			fullCluster(app("0", "0", func(p *corev1.Pod) { p.Spec.InitContainers = []corev1.Container{requesting("800m", "0")} })), "warning … 150m CPU",
		},
		"a finished pod":    {fullCluster(app("800m", "0", func(p *corev1.Pod) { p.Status.Phase = corev1.PodSucceeded })), "ok"},
		"no lower priority": {fullCluster(app("800m", "0", func(p *corev1.Pod) { p.Spec.Priority = new(int32(1000)) })), "warning … would wait there"},
		"no surge": {
			full(func(f *facts) {
				f.agentSets.value[0].Spec.UpdateStrategy.RollingUpdate.MaxSurge = new(intstr.FromInt32(0))
			}), "skipped NotApplicable",
		},
		"OnDelete": {
			full(func(f *facts) { f.agentSets.value[0].Spec.UpdateStrategy.Type = appsv1.OnDeleteDaemonSetStrategyType }), "skipped NotApplicable",
		},
		"no permission": {full(func(f *facts) { f.nodes.err = errors.New("forbidden") }), "skipped CannotRun"},
	} {
		report := evaluate(c.facts, []definition{{upgradeCapacity, checkCapacity}})
		if why := mismatch(report, outcome{upgradeCapacity: c.want}); why != "" || !report.Passed {
			t.Errorf("%s: passed %t: %s", name, report.Passed, why)
		}
	}
}
