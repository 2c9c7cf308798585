package check

import (
	"maps"
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"

	"aether.io/aether/internal/model/fleet"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/plural"
	"aether.io/aether/internal/model/slice"
)

const agentDaemonSet = "aether-agent"

// The names of an agent's own checks.
const (
	rulesCheck    = "nodeRules"
	pluginCheck   = "cniPlugin"
	registryCheck = "registryStream"
	workloadCheck = "workloadSVIDs"
)

func checkRegistrar(f *facts, v *verdict) {
	f.clientsKnown(v)
	pods := f.clientsOf(registrarRole)
	for _, p := range slice.Filter(pods, func(p *pod) bool { return !p.ready }) {
		why, fix := f.whyUnready(p)
		causes := []string{trustBundle}
		if p.running {
			causes = slices.Concat([]string{rbac}, controllerFailures(), connectionFailures())
		}
		v.add(severity(pods), "%s", why).about(p.String()).fix("%s", fix).causedBy(causes...)
	}
	if d := f.deployment(registrarRole); d != nil {
		checkCreation(d, len(pods), severity(pods), v)
	}
	if len(pods) == 0 && len(v.findings) == 0 {
		v.fail("%s has no pods", f.qualified("Deployment", registrarService)).fix("set mesh.registrar.replicas to 1 or more, and %s", f.reapply())
	}
	if len(v.findings) == 0 {
		checkService(f, v, registrarService, pods, nil, "stream")
	}
	if len(v.findings) == 0 {
		for _, p := range f.clientsOf(agentRole) {
			if why := p.failed(registryCheck); strings.Contains(why, dialFailure) {
				v.fail("cannot reach the registrar: %s", why).about(p.String()).
					fix("allow TCP from the agents to port 8443 of the registrar in NetworkPolicies and firewalls").causedBy(discoveryEndpoint)
			}
		}
	}
	v.ok("%s Ready", plural.Count(len(pods), "registrar pod"))
}

func checkPlugin(f *facts, v *verdict) {
	const fix = "set mesh.cni.binDir and mesh.cni.confDir to the directories of the node's CNI (" + platformPage + ")"
	f.clientsKnown(v)
	installed, newest := 0, f.newestPods()
	for _, p := range f.clientsOf(agentRole) {
		mount := f.event(p, "FailedMount")
		switch why := p.failed(pluginCheck); {
		case !p.running && (strings.Contains(mount, `"cni-bin"`) || strings.Contains(mount, `"cni-conf"`)):
			v.fail("%s", mount).about("Node " + p.Spec.NodeName).fix(fix)
		case strings.Contains(why, "cni.exclusive") || strings.Contains(why, "Multus"): // the directories are correct
			v.fail("the CNI plugin is not installed: %s", why).about("Node " + p.Spec.NodeName).fix("change the node's CNI as the message says (docs/reference/mesh-cni.md)")
		case why != "":
			v.fail("the CNI plugin is not installed: %s", why).about("Node " + p.Spec.NodeName).fix(fix)
		case newest[p.Spec.NodeName].start.bypassedAgent(p):
			v.warn("the container runtime did not call the installed CNI plugin for Pod %s, which started outside the mesh", newest[p.Spec.NodeName].name).
				about("Node " + p.Spec.NodeName).fix(fix)
		case p.ready: // an agent is not Ready without the plugin
			installed++
		}
	}
	if installed == 0 && len(v.findings) == 0 {
		unverified(f, v, "no agent is Ready")
	}
	v.ok("installed on %s", plural.Count(installed, "node"))
}

// checkAgents requires a ready agent on every node that has a managed pod.
func checkAgents(f *facts, v *verdict) {
	v.known(f.agentSets.err, f.managedPods.err)
	byNode := map[string]*pod{}
	for _, p := range f.clientsOf(agentRole) {
		if old := byNode[p.Spec.NodeName]; old == nil || p.ready {
			byNode[p.Spec.NodeName] = p
		}
	}
	if checkAgentSet(f, v); len(v.findings) > 0 {
		return
	}
	causes := slices.Concat(controllerFailures(), connectionFailures(), []string{registrar, cniPlugin, spire})
	nodes := map[string]bool{}
	for _, m := range f.managedPods.value {
		if nodes[m.node] = true; m.failure != "" && !isSPIREReason(m.failure) && byNode[m.node] != nil && byNode[m.node].ready {
			v.warn("is not in the mesh: %s", m.failure).about("Pod " + m.name).fix(`run "aetherctl get workloads -A" for the details`)
		}
	}
	for _, node := range slices.Sorted(maps.Keys(nodes)) {
		if p := byNode[node]; p == nil {
			v.fail("has pods of managed namespaces, but no agent").about("Node " + node).fix("make mesh.agent.nodeSelector, affinity and tolerations include the node, or move the pods if it is virtual or has the label " + mesh.AgentLabel)
		} else if !p.ready {
			why, fix := f.whyUnready(p)
			v.fail("has pods of managed namespaces, but its agent is not Ready: %s", why).about("Node "+node).fix("%s", forPod(fix, p.Name)).causedBy(causes...)
		}
	}
	for _, node := range slices.Sorted(maps.Keys(byNode)) {
		checkCaptureSets(byNode[node], v)
	}
	checkDraining(f, v)
	draining := ""
	if len(f.draining) > 0 {
		draining = "; " + plural.Count(len(f.draining), "old agent") + " draining"
	}
	v.ok("%s with managed pods, each with a Ready agent%s", plural.Count(len(nodes), "node"), draining)
}

// checkDraining warns about draining agents whose connections may not follow policy changes.
func checkDraining(f *facts, v *verdict) {
	for _, p := range f.draining {
		switch {
		case !p.connected():
			v.warn("is draining, and no controller reports it as connected, so policy changes may not reach its connections").about(p.String()).
				fix("unless the pod has just stopped, run: kubectl --namespace %s logs %s --container aether-agent", p.Namespace, p.Name)
		case p.seen.Laggard != "" || len(p.seen.Refused) > 0:
			v.warn("is draining, and has not applied the latest configuration").about(p.String()).
				fix(`run "aetherctl get proxies" for the details, or "aetherctl mesh end-drain --node %s"`, p.Spec.NodeName)
		}
	}
}

// checkCaptureSets warns about a Ready agent whose pods do not share their capture sets.
func checkCaptureSets(agent *pod, v *verdict) {
	for _, c := range agent.checks() {
		if agent.ready && c.Name == fleet.CheckCaptureSets && c.State == fleet.CheckFailed {
			v.warn("each pod has its own copy of the capture sets, which needs more memory and CPU in a large mesh: %s", c.Reason).
				about("Node "+agent.Spec.NodeName).
				fix("provide the kernel modules nft_compat and xt_bpf, and restart the node's agent (%s)", platformPage)
		}
	}
}

// checkAgentSet reports a DaemonSet that is missing, selects no node or cannot create its pods.
func checkAgentSet(f *facts, v *verdict) {
	name := f.qualified("DaemonSet", agentDaemonSet)
	if f.agentSets.err == nil && len(f.agentSets.value) == 0 {
		v.fail("%s does not exist", name).fix("%s", f.reapply())
	}
	checkDaemonSets(f, v, f.agentSets.value, agentRole, "mesh.agent.nodeSelector")
}

// checkDaemonSets reports the DaemonSets of a component that lack pods. selector is the Helm value for their nodes.
func checkDaemonSets(f *facts, v *verdict, sets []appsv1.DaemonSet, role, selector string) {
	for _, set := range sets {
		name, pods := f.qualified("DaemonSet", set.Name), len(f.clientsOf(role))
		switch event := f.event(&set, "FailedCreate"); {
		case event != "" && pods < max(1, int(set.Status.DesiredNumberScheduled)):
			fix := "change the quota or admission policy that the message names"
			if strings.Contains(event, "PodSecurity") {
				fix = allowPrivileged(f.namespace)
			}
			v.fail("%s cannot create pods: %s", name, event).fix("%s", fix)
		case pods == 0:
			v.fail("%s has no pods", name).fix("check %s, and run: kubectl --namespace %s describe daemonset/%s", selector, f.namespace, set.Name)
		}
	}
}
