package check

import (
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/version"

	"aether.io/aether/internal/model/slice"
)

const platformPage = "docs/reference/mesh-platforms.md"

// platform is a Kubernetes distribution or a node image.
type platform struct {
	name         string
	runs         func(corev1.Node) bool
	result       Result // OK if the default Helm values apply
	problem, fix string
}

func platforms() []platform {
	kubelet := func(part string) func(corev1.Node) bool {
		return func(n corev1.Node) bool { return strings.Contains(n.Status.NodeInfo.KubeletVersion, part) }
	}
	image := func(prefix string) func(corev1.Node) bool {
		return func(n corev1.Node) bool { return strings.HasPrefix(n.Status.NodeInfo.OSImage, prefix) }
	}
	label := func(key string) func(corev1.Node) bool {
		return func(n corev1.Node) bool { return n.Labels[key] != "" }
	}
	oldCOS := func(n corev1.Node) bool {
		kernel, err := version.ParseGeneric(n.Status.NodeInfo.KernelVersion)
		return image("Container-Optimized OS")(n) && (err != nil || kernel.LessThan(version.MajorMinor(6, 1)))
	}
	const (
		directories = "keeps CNI files outside the default directories"
		volatile    = "keeps /etc/cni in memory, so managed pods can start outside the mesh after a reboot"
		drain       = "drain a node before a reboot, and add the startup taint before you uncordon it (docs/operations/mesh.md)"
	)
	return []platform{
		{
			"GKE", kubelet("-gke."), Warning, directories,
			"--set mesh.cni.binDir=/home/kubernetes/bin, and create a ResourceQuota for the priority class system-node-critical in the release namespace",
		},
		{
			"Container-Optimized OS", oldCOS, Warning, "may lack nftables before Linux 6.1; the agent is then not Ready",
			"upgrade the nodes to COS 109 or later, or use the node image UBUNTU_CONTAINERD",
		},
		{name: "EKS", runs: kubelet("-eks-"), result: OK},
		{"Bottlerocket", image("Bottlerocket"), Warning, volatile, drain},
		{name: "AKS", runs: label("kubernetes.azure.com/cluster"), result: OK},
		{
			"k3s", kubelet("+k3s"), Warning, directories,
			"with the bundled flannel: --set mesh.cni.binDir=/var/lib/rancher/k3s/data/cni --set mesh.cni.confDir=/var/lib/rancher/k3s/agent/etc/cni/net.d",
		},
		{name: "RKE2", runs: kubelet("+rke2"), result: OK},
		{
			"MicroK8s", label("microk8s.io/cluster"), Warning, directories,
			"--set mesh.cni.binDir=/var/snap/microk8s/current/opt/cni/bin --set mesh.cni.confDir=/var/snap/microk8s/current/args/cni-network",
		},
		{"Talos", image("Talos"), Warning, volatile, drain},
		{"OpenShift", label("node.openshift.io/os_id"), Failed, "uses Multus, which the mesh does not support", "install without the mesh"},
		{name: "kind", runs: func(n corev1.Node) bool { return strings.HasPrefix(n.Spec.ProviderID, "kind://") }, result: OK},
	}
}

// checkPlatform recognizes the platforms of the nodes, and reports the Helm values that they need.
func checkPlatform(f *facts, v *verdict) {
	if !v.known(f.nodes.err) {
		return
	}
	var names []string
	nodes := f.agentNodes()
	for _, p := range slice.Filter(platforms(), func(p platform) bool { return slices.ContainsFunc(nodes, p.runs) }) {
		if names = append(names, p.name); p.result != OK {
			v.add(p.result, "%s %s", p.name, p.problem).fix("%s", p.fix)
		}
	}
	if len(names) == 0 {
		v.ok("no known platform; the default Helm values need CNI files in /opt/cni/bin and /etc/cni/net.d (%s)", platformPage)
		return
	}
	v.ok("%s: the default Helm values apply", strings.Join(names, ", "))
}
