package check

import (
	"errors"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/yaml"

	"aether.io/aether/test/framework/must"
)

// withNode returns facts with a suitable node, and a second one that the YAML changes.
func withNode(t *testing.T, changes string) *facts {
	t.Helper()
	var plain corev1.Node
	plain.Status.NodeInfo = corev1.NodeSystemInfo{OperatingSystem: "linux", KernelVersion: "6.1.0", ContainerRuntimeVersion: "containerd://2.1.4-k3s1"}
	changed := plain
	must.NoError(t, yaml.UnmarshalStrict([]byte(changes), &changed))
	f := &facts{}
	f.nodes.value = []corev1.Node{plain, changed}
	return f
}

func expectOne(t *testing.T, input string, f *facts, check func(*facts, *verdict), want string) {
	t.Helper()
	if why := mismatch(evaluate(f, []definition{{"check", check}}), outcome{"check": want}); why != "" {
		t.Errorf("%s: %s", input, why)
	}
}

func TestNodes(t *testing.T) {
	for node, want := range map[string]string{
		`{}`: "ok … 2 nodes … loads CNI drop-in files … each agent tests",
		`status: {nodeInfo: {containerRuntimeVersion: "containerd://2.0.5"}}`:                            "warning … does not load CNI drop-in files … containerd 2.1 or later",
		`status: {nodeInfo: {containerRuntimeVersion: "cri-o://1.32.1"}}`:                                "warning … cri-o 1.33 or later",
		`status: {nodeInfo: {containerRuntimeVersion: "cri-o://1.33.0"}}`:                                "ok",
		`status: {conditions: [{type: Ready, status: Unknown}]}`:                                         "warning … helm --wait … aether.io/agent=disabled",
		`metadata: {labels: {eks.amazonaws.com/compute-type: fargate}}`:                                  "warning … Fargate … outside the mesh",
		`{metadata: {labels: {aether.io/agent: disabled}}, status: {nodeInfo: {kernelVersion: 4.18.0}}}`: "warning … has the label",
	} {
		expectOne(t, node, withNode(t, node), checkNodes, want)
	}
}

func TestPlatforms(t *testing.T) {
	for node, want := range map[string]string{
		`{}`: "ok … no known platform",
		`status: {nodeInfo: {kubeletVersion: v1.33.5-gke.1}}`:                                       "warning … mesh.cni.binDir=/home/kubernetes/bin",
		`status: {nodeInfo: {kernelVersion: 5.15.1+, osImage: Container-Optimized OS from Google}}`: "warning … may lack nftables",
		`status: {nodeInfo: {kernelVersion: unknown, osImage: Container-Optimized OS from Google}}`: "warning … may lack nftables",
		`status: {nodeInfo: {kernelVersion: 6.1.58+, osImage: Container-Optimized OS from Google}}`: "ok",
		`status: {nodeInfo: {kubeletVersion: v1.33.5-eks-113cf36}}`:                                 "ok … EKS",
		`status: {nodeInfo: {osImage: Bottlerocket OS 1.50.0 (aws-k8s-1.33)}}`:                      "warning … Bottlerocket … reboot",
		`status: {nodeInfo: {kubeletVersion: v1.34.1+k3s1}}`:                                        "warning … mesh.cni.confDir=/var/lib/rancher/k3s/",
		`status: {nodeInfo: {kubeletVersion: v1.34.1+rke2r1}}`:                                      "ok … RKE2",
		`status: {nodeInfo: {osImage: Talos (v1.11.0)}}`:                                            "warning … Talos",
		`metadata: {labels: {kubernetes.azure.com/cluster: group}}`:                                 "ok … AKS",
		`metadata: {labels: {microk8s.io/cluster: "true"}}`:                                         "warning … mesh.cni.binDir=/var/snap/microk8s/",
		`metadata: {labels: {node.openshift.io/os_id: rhcos}}`:                                      "failed … OpenShift",
		`spec: {providerID: "kind://docker/kind/node"}`:                                             "ok … kind:",
	} {
		expectOne(t, node, withNode(t, node), checkPlatform, want)
	}
}

func TestNetworks(t *testing.T) {
	for _, c := range []struct{ daemonSet, env, cilium, felix, want string }{
		{daemonSet: "other", want: "warning … no known CNI"},
		{daemonSet: "cilium", want: "warning … settings are unknown"},
		{daemonSet: "cilium", cilium: `cni-exclusive: "true"`, want: "failed … cni.exclusive=false"},
		{daemonSet: "cilium", cilium: `kube-proxy-replacement: "true"`, want: "warning … socketLB.hostNamespaceOnly=true"},
		{daemonSet: "cilium", cilium: `bpf-lb-sock: "true", bpf-lb-sock-hostns-only: "true", cni-exclusive: "false"`, want: "ok … Cilium"},
		{daemonSet: "anetd", cilium: `bpf-lb-sock: "true"`, want: "warning … Dataplane V2 … GKE manages"},
		{daemonSet: "calico-node", want: "ok … Calico"},
		{daemonSet: "calico-node", env: "FELIX_BPFENABLED", want: "warning … eBPF"},
		{daemonSet: "calico-node", felix: "bpfEnabled: true", want: "warning … bpfConnectTimeLoadBalancing: Disabled"},
		{daemonSet: "calico-node", felix: "bpfEnabled: true, bpfConnectTimeLoadBalancing: Disabled", want: "ok"},
		{daemonSet: "calico-node", felix: "bpfEnabled: true, bpfConnectTimeLoadBalancingEnabled: false", want: "ok"},
		{daemonSet: "calico-node", felix: "bpfEnabled: true, bpfConnectTimeLoadBalancingEnabled: false, bpfConnectTimeLoadBalancing: TCP", want: "warning … eBPF"},
		{daemonSet: "aws-node", want: "ok … AWS VPC CNI"},
		{daemonSet: "aws-node", env: "ENABLE_POD_ENI", want: "warning … security groups … 18008"},
		{daemonSet: "azure-cns", want: "ok … Azure CNI"},
		{daemonSet: "kube-multus-ds", want: "failed … Multus"},
	} {
		var d appsv1.DaemonSet
		d.Name, d.Status.DesiredNumberScheduled = c.daemonSet, 1
		d.Spec.Template.Spec.Containers = []corev1.Container{{Env: []corev1.EnvVar{{Name: c.env, Value: "true"}}}}
		f := &facts{}
		f.network.daemonSets.value = []appsv1.DaemonSet{d}
		if c.cilium != "" {
			must.NoError(t, yaml.UnmarshalStrict([]byte("data: {"+c.cilium+"}"), &f.network.cilium.value))
		}
		if c.felix != "" {
			must.NoError(t, yaml.UnmarshalStrict([]byte("spec: {"+c.felix+"}"), &f.network.felix.value))
		}
		expectOne(t, c.daemonSet, f, checkNetwork, c.want)
		if c.cilium+c.felix != "" {
			forbidden := errors.New("forbidden")
			f.network.cilium.err, f.network.felix.err = forbidden, forbidden
			expectOne(t, c.daemonSet, f, checkNetwork, "skipped CannotRun forbidden")
		}
	}
	const flannel = `metadata: {annotations: {flannel.alpha.coreos.com/backend-type: vxlan}}`
	expectOne(t, flannel, withNode(t, flannel), checkNetwork, "ok … flannel")
}
