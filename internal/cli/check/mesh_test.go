package check

import (
	"slices"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"aether.io/aether/internal/discovery/health"
	"aether.io/aether/internal/identity/svid"
	"aether.io/aether/internal/model/fleet"
)

func TestMeshPermissionsFollowTheChartsVersion(t *testing.T) {
	added := []permission{
		{account: svid.ControllerAccount, verb: "get", resource: "nodes"},
		{account: svid.ControllerAccount, namespace: "system", verb: "get", resource: "daemonsets.apps", name: "aether-agent"},
		{account: svid.ControllerAccount, namespace: "system", verb: "patch", resource: "pods"},
		{account: svid.RegistrarAccount, verb: "list", resource: "referencegrants.gateway.networking.k8s.io"},
	}
	installed := func(args ...string) settings {
		return settingsOf("system", &corev1.PodSpec{ServiceAccountName: svid.ControllerAccount, Containers: []corev1.Container{{Args: args}}})
	}
	for name, c := range map[string]struct {
		settings settings
		want     bool
	}{
		"the current mesh":  {installed("--mesh-enabled", "--mesh-memory=384Mi", "--detach-draining-agents"), true},
		"a planned mesh":    {plannedSettings("system", Plan{Mesh: true}), true},
		"the mesh of 0.2.0": {installed("--mesh-enabled"), false},
		"no mesh":           {installed(), false},
	} {
		for _, p := range added {
			if got := slices.Contains(releasePermissions(c.settings), p); got != c.want {
				t.Errorf("%s: needs %+v: %t, want %t", name, p, got, c.want)
			}
		}
	}
}

func TestAnUnsupportedNodeHasItsOwnFix(t *testing.T) {
	agent := &pod{running: true, Pod: corev1.Pod{
		ObjectMeta: metav1.ObjectMeta{Name: "agent-1", Labels: map[string]string{componentLabel: agentRole}},
		Spec:       corev1.PodSpec{NodeName: "node-1", Containers: []corev1.Container{{Name: "aether-agent"}}},
	}}
	agent.health.value = &readiness{
		State: health.NotReady, Reason: "NodeUnsupported",
		Checks: []fleet.Check{{Name: "nodeRules", State: fleet.CheckFailed, Reason: "the kernel has no nftables"}},
	}
	f := &facts{clients: factOf([]*pod{agent}, nil)}
	f.agentSets.value, f.managedPods.value = []appsv1.DaemonSet{{}}, []managedPod{{name: "shop/web", node: "node-1"}}
	expectOne(t, "no nftables", f, checkAgents, "failed … NodeUnsupported … no nftables … mesh-node.md … aether.io/agent=disabled")
}

func TestUnsharedCaptureSetsAreOnlyAWarning(t *testing.T) {
	for state, want := range map[string]string{
		fleet.CheckOK:     "ok",
		fleet.CheckFailed: "warning … own copy of the capture sets … no such module … xt_bpf",
	} {
		agent := &pod{running: true, ready: true, seen: &fleet.Proxy{Connected: true}}
		agent.Labels = map[string]string{componentLabel: agentRole}
		agent.seen.Status.Checks = []fleet.Check{{Name: fleet.CheckCaptureSets, State: state, Reason: "no such module"}}
		f := &facts{clients: factOf([]*pod{agent}, nil)}
		f.agentSets.value = []appsv1.DaemonSet{{}}
		expectOne(t, state, f, checkAgents, want)
		if !agent.works() {
			t.Errorf("%s: the agent counts as unhealthy", state)
		}
	}
}

func TestDrainingAgentsMustStayCurrent(t *testing.T) {
	for want, seen := range map[string]*fleet.Proxy{
		"ok … 1 old agent draining":              {Connected: true},
		"warning … has not applied … end-drain":  {Connected: true, Laggard: "no acknowledgment"},
		"warning … policy changes may not reach": nil,
	} {
		agent := &pod{running: true, ready: true}
		agent.Labels = map[string]string{componentLabel: agentRole}
		f := &facts{clients: factOf([]*pod{agent}, nil), draining: []*pod{{seen: seen}}}
		f.agentSets.value = []appsv1.DaemonSet{{}}
		expectOne(t, want, f, checkAgents, want)
	}
}

func TestSharedProxiesCanBeADaemonSet(t *testing.T) {
	f := &facts{proxySets: factOf([]appsv1.DaemonSet{{}}, nil)}
	expectOne(t, "no pods", f, checkProxies, "failed … DaemonSet … has no pods … sharedProxy.nodeSelector")
}
