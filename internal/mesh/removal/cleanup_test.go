package removal

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/yaml"

	"aether.io/aether/test/framework/must"
)

func decode[T any](t *testing.T, text string) *T {
	t.Helper()
	out := new(T)
	if err := yaml.UnmarshalStrict([]byte(text), out); err != nil {
		t.Fatal(err)
	}
	return out
}

// agentManifest has the settings that differ between installations.
const agentManifest = `
metadata: {name: aether-agent}
spec:
  selector: {matchLabels: {app.kubernetes.io/component: agent}}
  template:
    metadata: {labels: {app.kubernetes.io/component: agent}}
    spec:
      serviceAccountName: aether-agent
      imagePullSecrets: [{name: registry}]
      nodeSelector: {pool: mesh}
      initContainers:
      - name: aether-agent
        image: example.test/aether-agent:1
        restartPolicy: Always
        args: [--node-name=n, --host-netns=/host/proc/1/ns/net, --cni-bin-dir=/host/opt/cni/bin, --debug]
        securityContext: {capabilities: {add: [SYS_ADMIN]}}
        volumeMounts: [{name: bin, mountPath: /host/opt/cni/bin}, {name: trust, mountPath: /etc/trust}, {name: spire-admin, mountPath: /run/spire-admin}]
      containers:
      - {name: envoy, image: envoy, volumeMounts: [{name: other, mountPath: /other}]}
      volumes:
      - {name: bin, hostPath: {path: /home/kubernetes/bin}}
      - {name: other, hostPath: {path: /other}}
      - {name: spire-admin, hostPath: {path: /run/spire/admin, type: Directory}}
      - {name: trust, configMap: {name: trust}}
`

func TestCleanupPodHasOnlyTheAgentsHostSettings(t *testing.T) {
	agent := decode[appsv1.DaemonSet](t, agentManifest)
	agent.Namespace = "system"
	pod, err := podLike(agent)
	if err != nil {
		t.Fatal(err)
	}
	const flags = "--image=example.test/aether-agent:1 --image-pull-secrets=registry --node-selector=kubernetes.io/os=linux --cni-bin-dir=/home/kubernetes/bin"
	if got := flagsOf(pod); got != flags {
		t.Errorf("got %s, want %s", got, flags)
	}
	c := pod.Containers[0]
	if d := cmp.Diff([]string{"cleanup", "--release-namespace=system", "--health-probe-bind-address=:8082", "--cni-bin-dir=/host/opt/cni/bin", "--debug"}, c.Args); d != "" {
		t.Error(d)
	}
	if len(pod.Volumes) != 1 || len(c.VolumeMounts) != 1 || c.SecurityContext.Capabilities.Add[0] != "SYS_ADMIN" {
		t.Errorf("got volumes %v and container %v", pod.Volumes, c)
	}
	if _, err := podLike(&appsv1.DaemonSet{}); err == nil {
		t.Error("a DaemonSet without the agent's container is accepted")
	}
}

func TestFallbackPassesOnlyFlagsOfTheReleasedAgent(t *testing.T) {
	want := []string{"cleanup", "--release-namespace=system", "--health-probe-bind-address=:8082"}
	if d := cmp.Diff(want, Fallback{Image: "aether-agent:0.2.0"}.pod("system").Containers[0].Args); d != "" {
		t.Error(d)
	}
}

func TestNodeClasses(t *testing.T) {
	d := cleanupDaemonSet(basePod("system"))
	must.NoError(t, placementOf(*decode[corev1.PodSpec](t, `
nodeSelector: {pool: mesh}
affinity: {nodeAffinity: {requiredDuringSchedulingIgnoredDuringExecution: {nodeSelectorTerms: [
  {matchExpressions: [{key: zone, operator: In, values: [a]}, {key: gpu, operator: DoesNotExist}]},
  {matchFields: [{key: metadata.name, operator: In, values: [named]}]},
  {}]}}}`)).record(d))
	agents := must.Get(recordedPlacement(d))(t)
	for node, want := range map[string]nodeClass{
		`{labels: {pool: mesh, zone: a}}`:                                                         required,
		`{name: named, labels: {pool: mesh}}`:                                                     required,
		`{labels: {pool: other, zone: a}}`:                                                        optional,
		`{labels: {pool: mesh, zone: b}}`:                                                         optional,
		`{labels: {pool: mesh, zone: a, gpu: x}}`:                                                 optional,
		`{labels: {pool: mesh, zone: a, aether.io/agent: disabled}}`:                              optional,
		`{labels: {pool: mesh, zone: a}}, status: {conditions: [{type: Ready, status: "False"}]}`: optional,
		`{labels: {pool: mesh, zone: a}}, status: {conditions: [{type: Ready, status: Unknown}]}`: unreachable,
	} {
		n := decode[corev1.Node](t, "{metadata: "+node+"}")
		if n.Name == "" {
			n.Name = "other"
		}
		if got := classOf(*n, agents); got != want {
			t.Errorf("%s has class %d, want %d", node, got, want)
		}
	}
}

func TestCleanupRunsOnAllRealLinuxNodes(t *testing.T) {
	cleanup := placementOf(must.Get(podLike(decode[appsv1.DaemonSet](t, agentManifest)))(t))
	for set, want := range map[string]bool{
		`kubernetes.io/os: linux, pool: other`:                                         true,
		`kubernetes.io/os: windows, pool: mesh`:                                        false,
		`kubernetes.io/os: linux, pool: mesh, eks.amazonaws.com/compute-type: fargate`: false,
		`kubernetes.io/os: linux, pool: mesh, type: virtual-kubelet`:                   false,
	} {
		if got := cleanup.selects(*decode[corev1.Node](t, "{metadata: {labels: {"+set+"}}}")); got != want {
			t.Errorf("a node with %s is selected: %t, want %t", set, got, want)
		}
	}
}

func TestNetNSDirCanBeCorrected(t *testing.T) {
	pod := Fallback{NetNSDir: "/wrong"}.pod("system")
	Fallback{NetNSDir: "/right"}.override(&pod)
	args := strings.Join(pod.Containers[0].Args, " ")
	if source := hostPathAt(pod, "/right"); source == nil || source.Path != "/right" || strings.Contains(args, "/wrong") {
		t.Errorf("got volume %v and arguments %s", source, args)
	}
	for _, text := range []string{args, flagsOf(pod)} {
		if !strings.HasSuffix(text, " --netns-dir=/right") {
			t.Errorf("%s lacks the directory", text)
		}
	}
}

func TestProgress(t *testing.T) {
	const (
		owned = `{name: p, ownerReferences: [{controller: true, uid: now}]}`
		stale = `{name: p, ownerReferences: [{controller: true, uid: earlier}]}`
		ready = `, status: {conditions: [{type: Ready, status: "True"}]}`
	)
	noPod := []string{"1 of 1 nodes (no pod was created; the namespace must allow privileged pods)"}
	for name, c := range map[string]struct {
		pod        string
		generation int64
		want       progress
	}{
		"ready":                    {pod: owned + `, spec: {nodeName: a}` + ready, want: progress{cleaned: 1}},
		"status of the paused set": {pod: owned + `, spec: {nodeName: a}` + ready, generation: 2, want: progress{pending: []string{"all nodes (Kubernetes has not processed the DaemonSet)"}}},
		"pod of an earlier run":    {pod: stale + `, spec: {nodeName: a}` + ready, want: progress{pending: noPod}},
		"node down":                {pod: owned + `, spec: {nodeName: down}`, want: progress{unreachable: []string{"down"}}},
		"still down":               {pod: stale + `, spec: {nodeName: down}` + ready, want: progress{unreachable: []string{"down"}}},
		"optional and clean":       {pod: owned + `, spec: {nodeName: other}` + ready, want: progress{cleaned: 1}},
		"optional":                 {pod: owned + `, spec: {nodeName: other}`, want: progress{optional: []string{"other (pod p is not Ready)"}}},
		"image missing": {
			pod:  owned + `, spec: {nodeName: a}, status: {containerStatuses: [{state: {waiting: {reason: ErrImagePull}}}]}`,
			want: progress{pending: []string{"a (pod p is in ErrImagePull)"}},
		},
		"not scheduled": {
			pod:  owned + `, spec: {affinity: {nodeAffinity: {requiredDuringSchedulingIgnoredDuringExecution: {nodeSelectorTerms: [{matchFields: [{key: metadata.name, values: [a]}]}]}}}}`,
			want: progress{pending: []string{"a (pod p is not scheduled)"}},
		},
	} {
		t.Run(name, func(t *testing.T) {
			d := cleanupDaemonSet(basePod("system"))
			d.ObjectMeta = metav1.ObjectMeta{UID: "now", Generation: c.generation}
			d.Status = appsv1.DaemonSetStatus{ObservedGeneration: 1, DesiredNumberScheduled: 1}
			got := progressOf(d, []corev1.Pod{*decode[corev1.Pod](t, "{metadata: "+c.pod+"}")}, map[string]nodeClass{"down": unreachable, "other": optional})
			got.flags = ""
			if d := cmp.Diff(c.want, got, cmp.AllowUnexported(progress{})); d != "" {
				t.Error(d)
			}
		})
	}
}
