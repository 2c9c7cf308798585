package check

import (
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/version"

	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/plural"
	"aether.io/aether/internal/model/slice"
)

const (
	oldestKernel = "5.2"
	disableAgent = "label the node " + mesh.AgentLabel + "=" + mesh.AgentDisabled
)

// withoutAgent returns why the chart runs no agent on a node, or "".
func withoutAgent(n corev1.Node) string {
	switch {
	case slices.ContainsFunc(mesh.VirtualNodes(), func(l mesh.NodeLabel) bool { return n.Labels[l.Key] == l.Value }):
		return "is a Fargate or virtual-kubelet node"
	case n.Status.NodeInfo.OperatingSystem != "linux":
		return "does not run Linux"
	case n.Labels[mesh.AgentLabel] == mesh.AgentDisabled:
		return "has the label " + mesh.AgentLabel + "=" + mesh.AgentDisabled
	}
	return ""
}

// agentNodes returns the nodes that get an agent by default.
func (f *facts) agentNodes() []corev1.Node {
	return slice.Filter(f.nodes.value, func(n corev1.Node) bool { return withoutAgent(n) == "" })
}

// checkNodes checks the requirements that Node objects show. Kernel modules and CNI directories become
// visible only to a running agent.
func checkNodes(f *facts, v *verdict) {
	if !v.known(f.nodes.err) {
		return
	}
	for _, n := range f.nodes.value {
		if why := withoutAgent(n); why != "" {
			v.warn("%s, so its pods stay outside the mesh", why).about("Node " + n.Name).fix("keep the pods of managed namespaces on other nodes")
		} else {
			checkNode(n, v)
		}
	}
	count := len(f.agentNodes())
	if count == 0 {
		v.fail("the cluster has no Linux node that can run an agent").fix("add a Linux node")
	}
	v.ok("%s with Linux %s or later and a runtime that loads CNI drop-in files; each agent tests its kernel's nftables support when it starts", plural.Count(count, "node"), oldestKernel)
}

func checkNode(n corev1.Node, v *verdict) {
	const exclude = ", or " + disableAgent
	info, name := n.Status.NodeInfo, "Node "+n.Name
	if kernel, err := version.ParseGeneric(info.KernelVersion); v.known(err) && kernel.LessThan(version.MustParseGeneric(oldestKernel)) {
		v.fail("runs Linux %s, but the mesh needs %s or later", info.KernelVersion, oldestKernel).about(name).fix("upgrade the kernel" + exclude)
	}
	runtime, release, _ := strings.Cut(info.ContainerRuntimeVersion, "://")
	if dropIns, supported := map[string]string{"containerd": "2.1", "cri-o": "1.33"}[runtime]; !supported {
		v.fail("uses the container runtime %s", info.ContainerRuntimeVersion).about(name).fix("use containerd or CRI-O" + exclude)
	} else if have, err := version.ParseGeneric(release); v.known(err) && have.LessThan(version.MustParseGeneric(dropIns)) {
		v.warn("%s %s does not load CNI drop-in files, so managed pods can start outside the mesh after a reboot", runtime, release).about(name).
			fix("upgrade to %s %s or later, or set mesh.cni.ownConfig=true (docs/reference/mesh-cni.md)", runtime, dropIns)
	}
	if slices.ContainsFunc(n.Status.Conditions, func(c corev1.NodeCondition) bool {
		return c.Type == corev1.NodeReady && c.Status != corev1.ConditionTrue
	}) {
		v.warn("is not Ready, so helm --wait times out").about(name).fix("repair or delete the node" + exclude + " until it is repaired")
	}
}
