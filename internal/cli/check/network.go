package check

import (
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"

	"aether.io/aether/internal/model/mesh"
)

const (
	ciliumConfigMap = "cilium-config"
	// dataplaneV2 is the DaemonSet of GKE's Cilium.
	dataplaneV2 = "anetd"
	translated  = "translates Service addresses before the mesh captures a connection, so routes do not apply"
)

// network holds the facts about the cluster's CNI plugins.
type network struct {
	daemonSets fact[[]appsv1.DaemonSet] // of all namespaces
	cilium     fact[*corev1.ConfigMap]
	felix      fact[*felixConfiguration]
}

// felixConfiguration is the part of Calico's FelixConfiguration that affects the mesh.
type felixConfiguration struct {
	Spec struct {
		BPF               bool   `json:"bpfEnabled"`
		ConnectTime       string `json:"bpfConnectTimeLoadBalancing"`
		LegacyConnectTime *bool  `json:"bpfConnectTimeLoadBalancingEnabled"`
	} `json:"spec"`
}

// find returns the first DaemonSet that has one of the names, or nil.
func (n network) find(names ...string) *appsv1.DaemonSet {
	return n.findFunc(func(name string) bool { return slices.Contains(names, name) })
}

// findFunc ignores DaemonSets that select no node, because providers and migrations leave them in place.
func (n network) findFunc(matches func(name string) bool) *appsv1.DaemonSet {
	for i := range n.daemonSets.value {
		if d := &n.daemonSets.value[i]; matches(d.Name) && d.Status.DesiredNumberScheduled > 0 {
			return d
		}
	}
	return nil
}

func (n network) ciliumAgents() *appsv1.DaemonSet { return n.find("cilium", dataplaneV2) }

func (n network) calicoAgents() *appsv1.DaemonSet {
	return n.find("calico-node", "canal", "rke2-canal")
}

// checkNetwork recognizes the CNI plugins, and reports their settings that conflict with the mesh.
func checkNetwork(f *facts, v *verdict) {
	n := f.network
	if !v.known(n.daemonSets.err, f.nodes.err) {
		return
	}
	var names []string
	found := func(name string, present bool) bool {
		if present {
			names = append(names, name)
		}
		return present
	}
	if d := n.ciliumAgents(); d != nil {
		names = append(names, checkCilium(d, n.cilium, v))
	}
	if d := n.calicoAgents(); found("Calico", d != nil) {
		checkCalico(d, n.felix, v)
	}
	if d := n.find("aws-node"); found("AWS VPC CNI", d != nil) {
		checkAWS(d, v)
	}
	if found("Multus", n.findFunc(func(name string) bool { return strings.Contains(name, "multus") }) != nil) {
		v.fail("the cluster runs Multus, which the mesh does not support").fix("remove Multus, label its nodes %s=%s, or install without the mesh", mesh.AgentLabel, mesh.AgentDisabled)
	}
	// k3s runs flannel without a DaemonSet.
	found("flannel", slices.ContainsFunc(f.nodes.value, func(n corev1.Node) bool { return n.Annotations["flannel.alpha.coreos.com/backend-type"] != "" }))
	found("Azure CNI", n.find("azure-cns", "azure-cni-networkmonitor") != nil)
	found("GKE netd", n.find("netd") != nil)
	found("kindnet", n.find("kindnet") != nil)
	if len(names) == 0 {
		v.warn("found no known CNI plugin").fix("make sure that yours allows chained plugins and does not translate Service addresses in the pod's socket (%s)", platformPage)
	}
	v.ok("%s: found no setting that conflicts with the mesh", strings.Join(names, ", "))
}

// checkCilium returns the name of the Cilium distribution.
func checkCilium(d *appsv1.DaemonSet, config fact[*corev1.ConfigMap], v *verdict) string {
	name, fix := "Cilium", "set %s in Cilium's Helm values and restart its agents; if your provider manages Cilium, use the provider's setting"
	if d.Name == dataplaneV2 {
		name, fix = "GKE Dataplane V2", "use a cluster without Dataplane V2, because GKE manages Cilium's setting %s"
	}
	switch {
	case !v.known(config.err):
	case config.value == nil:
		v.warn("%s has no ConfigMap %s/%s, so its settings are unknown", name, d.Namespace, ciliumConfigMap).fix("compare them with %s", platformPage)
	default:
		on := func(key string) bool { return slices.Contains([]string{"true", "strict"}, config.value.Data[key]) }
		if on("cni-exclusive") {
			v.fail("%s has cni-exclusive=true, so it removes the mesh's CNI plugin", name).fix(fix, "cni.exclusive=false")
		}
		if (on("bpf-lb-sock") || on("kube-proxy-replacement")) && !on("bpf-lb-sock-hostns-only") {
			v.warn("%s's socket load balancing %s", name, translated).fix(fix, "socketLB.hostNamespaceOnly=true")
		}
	}
	return name
}

func checkCalico(d *appsv1.DaemonSet, config fact[*felixConfiguration], v *verdict) {
	if !v.known(config.err) {
		return
	}
	var felix felixConfiguration
	if config.value != nil {
		felix = *config.value
	}
	disabled := felix.Spec.ConnectTime == "Disabled"
	if legacy := felix.Spec.LegacyConnectTime; legacy != nil && felix.Spec.ConnectTime == "" { // the newer field has replaced it
		disabled = !*legacy
	}
	if (felix.Spec.BPF || hasEnv(d, "FELIX_BPFENABLED", "true")) && !disabled {
		v.warn("Calico's eBPF data plane %s", translated).
			fix("in FelixConfiguration default, set bpfConnectTimeLoadBalancing: Disabled and bpfHostNetworkedNATWithoutCTLB: Enabled, and remove bpfConnectTimeLoadBalancingEnabled")
	}
}

func checkAWS(d *appsv1.DaemonSet, v *verdict) {
	if !hasEnv(d, "ENABLE_POD_ENI", "true") {
		return
	}
	v.warn("the AWS VPC CNI has security groups for pods, and all mesh traffic uses TCP port 18008").
		fix("allow that port in the security groups of meshed pods, and limit their ports with an AccessPolicy (docs/operations/mesh.md)")
}

// hasEnv reports whether a container of a DaemonSet sets an environment variable to a value.
func hasEnv(d *appsv1.DaemonSet, variable, value string) bool {
	return slices.ContainsFunc(d.Spec.Template.Spec.Containers, func(c corev1.Container) bool {
		return slices.ContainsFunc(c.Env, func(e corev1.EnvVar) bool { return e.Name == variable && strings.EqualFold(e.Value, value) })
	})
}
