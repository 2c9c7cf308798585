//go:build cluster

package chart_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/yaml"

	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/test/cluster/release"
	"aether.io/aether/test/framework/must"
)

func agentDaemonSet(t *testing.T, args ...string) appsv1.DaemonSetSpec {
	t.Helper()
	documents := strings.Split(render(t, append(args, "--set=mesh.enabled=true", "--show-only=templates/agent.yaml")...), "\n---\n")
	var set appsv1.DaemonSet
	must.NoError(t, yaml.UnmarshalStrict([]byte(documents[len(documents)-1]), &set))
	return set.Spec
}

func TestAgentAvoidsVirtualAndDisabledNodes(t *testing.T) {
	type requirements = []corev1.NodeSelectorRequirement
	var exclusions requirements
	for _, l := range append([]mesh.NodeLabel{{Key: mesh.AgentLabel, Value: mesh.AgentDisabled}}, mesh.VirtualNodes()...) {
		exclusions = append(exclusions, corev1.NodeSelectorRequirement{Key: l.Key, Operator: corev1.NodeSelectorOpNotIn, Values: []string{l.Value}})
	}
	pool := requirements{{Key: "pool", Operator: corev1.NodeSelectorOpExists}}
	name := requirements{{Key: "metadata.name", Operator: corev1.NodeSelectorOpIn, Values: []string{"a"}}}
	for affinity, want := range map[string][]corev1.NodeSelectorTerm{
		`null`:                    {{MatchExpressions: exclusions}},
		`{"podAntiAffinity": {}}`: {{MatchExpressions: exclusions}},
		`{"nodeAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": {"nodeSelectorTerms": [
			{"matchExpressions": [{"key": "pool", "operator": "Exists"}]},
			{"matchFields": [{"key": "metadata.name", "operator": "In", "values": ["a"]}]}, {}]}}}`: {
			{MatchExpressions: slices.Concat(pool, exclusions)}, {MatchExpressions: exclusions, MatchFields: name}, {},
		},
	} {
		got := agentDaemonSet(t, "--set-json=mesh.agent.affinity="+affinity).Template.Spec.Affinity
		if diff := cmp.Diff(want, got.NodeAffinity.RequiredDuringSchedulingIgnoredDuringExecution.NodeSelectorTerms); diff != "" {
			t.Errorf("%s (-want +got):\n%s", affinity, diff)
		}
		if kept := got.PodAntiAffinity != nil; kept != strings.Contains(affinity, "podAntiAffinity") {
			t.Errorf("%s renders a podAntiAffinity: %t", affinity, kept)
		}
	}
}

// One node on which the new pod does not become Ready must leave a surge slot for the others.
func TestAgentSurgeFollowsTheNumberOfNodes(t *testing.T) {
	for value, want := range map[string]string{"null": "2", "0": "0", "1": "1", "50%": "50%"} {
		if got := agentDaemonSet(t, "--set=mesh.agent.maxSurge="+value).UpdateStrategy.RollingUpdate.MaxSurge.String(); got != want {
			t.Errorf("mesh.agent.maxSurge=%s renders %s, want %s", value, got, want)
		}
	}
	s := newSeedRig(t)
	const namespace, agents = "--namespace=" + release.Namespace, "daemonset/aether-agent"
	s.helm("install", release.Name, s.chart, "--set=mesh.enabled=true")
	for nodes, want := range map[string]string{"20": "2", "21": "10%"} {
		s.kubectl("", "patch", namespace, agents, "--subresource=status", "--type=merge", `--patch={"status": {"desiredNumberScheduled": `+nodes+`}}`)
		s.helm("upgrade", release.Name, s.chart, "--reuse-values")
		if got := s.kubectl("", "get", namespace, agents, "-o", "jsonpath={.spec.updateStrategy.rollingUpdate.maxSurge}"); got != want {
			t.Errorf("%s nodes get maxSurge %s, want %s", nodes, got, want)
		}
	}
}

// The kubelet of Talos cannot see the directory, and would fail a type check.
func TestCNIBinDirHasNoTypeCheck(t *testing.T) {
	volumes := agentDaemonSet(t).Template.Spec.Volumes
	if !slices.ContainsFunc(volumes, func(v corev1.Volume) bool { return v.Name == "cni-bin" && v.HostPath.Type == nil }) {
		t.Errorf("got volumes %v", volumes)
	}
}

func TestNetnsDirReplacesTheDefaultEverywhere(t *testing.T) {
	const values = "--set=mesh.enabled=true,mesh.removal.hook=always"
	// The volume, two mounts, and the flags of the agent and of the removal.
	const uses = 5
	rendered := render(t, values, "--set=mesh.cni.netnsDir=/run/other/netns")
	if got := strings.Count(rendered, "/run/other/netns"); got != uses || strings.Contains(rendered, "/var/run/netns") {
		t.Errorf("the directory is used %d times, want %d and no default", got, uses)
	}
}

func TestAgentWorkersFollowTheNodeUnlessSet(t *testing.T) {
	for value, want := range map[string]string{
		"concurrency=null": "launcher", "concurrency=0": "0", "concurrency=2": "2", "resources.limits.cpu=1": "1", "resources.requests.cpu=3": "3",
	} {
		pod := agentDaemonSet(t, "--set=mesh.agent.envoy."+value).Template.Spec
		command, got := pod.Containers[0].Command, "0"
		if at := slices.Index(command, "--concurrency"); at >= 0 {
			got = command[at+1]
		} else if install := pod.InitContainers[0].Lifecycle.PostStart; install != nil && slices.Contains(install.Exec.Command, command[0]) {
			got = "launcher"
		}
		if got != want || (command[0] == "envoy") == (want == "launcher") {
			t.Errorf("%s renders %v, want workers: %s", value, command, want)
		}
	}
}

// The kubelet refreshes a token after 80% of its lifetime or 24 hours, and never in a terminating pod.
func TestAgentTokenOutlastsTheDrain(t *testing.T) {
	for _, drain := range []string{"1", "3600", "86400"} {
		pod := agentDaemonSet(t, "--set=mesh.agent.drainSeconds="+drain).Template.Spec
		at := slices.IndexFunc(pod.Volumes, func(v corev1.Volume) bool { return v.Name == "discovery-token" })
		lifetime := *pod.Volumes[at].Projected.Sources[0].ServiceAccountToken.ExpirationSeconds
		if remainder := max(lifetime/5, lifetime-86400); remainder <= *pod.TerminationGracePeriodSeconds {
			t.Errorf("a drain of %s s can start with a token that expires in %d s", drain, remainder)
		}
	}
}

func TestControllerPatchesPodsOnlyToDetachAgents(t *testing.T) {
	for values, want := range map[string]bool{
		"mesh.enabled=false": false,
		"mesh.enabled=true,mesh.agent.detachDraining=false": false,
		"mesh.enabled=true,mesh.agent.detachDraining=null":  true, // as after --reuse-values
	} {
		rendered := render(t, "--set="+values)
		for _, text := range []string{"--detach-draining-agents", "resources: [pods]\n    verbs: [patch, delete]"} {
			if got := strings.Contains(rendered, text); got != want {
				t.Errorf("%s renders %q: %t, want %t", values, text, got, want)
			}
		}
	}
}
