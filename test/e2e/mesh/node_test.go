//go:build cluster

package mesh_test

import (
	"context"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/test/cluster"
	"aether.io/aether/test/cluster/network"
	"aether.io/aether/test/cluster/node"
	"aether.io/aether/test/cluster/release"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/traffic"
)

// A node that a test starts runs this binary as its init process.
func TestMain(m *testing.M) {
	cluster.Main()
	m.Run()
}

const (
	// extraNode exists only during the test. It has no part of the control plane, so it can reboot.
	extraNode    network.Node = 3
	startupTaint              = "aether.io/agent-not-ready"
	conflist                  = node.Conflist
)

// nodeRig has the application "server" on extraNode, and "client" on another node.
type nodeRig struct{ rig }

func TestMeshSurvivesNodeEvents(t *testing.T) {
	r := &nodeRig{rig: newRig(t, managed, strict)}
	r.RestoreAfter()
	r.install("mesh.cni.ownConfig=false")
	r.Deploy(app{Name: "client", Node: clientNode})
	r.removeExtraNodeAfter()
	type step struct {
		name string
		run  func(*nodeRig)
	}
	lateAgent := step{"a pod that starts before the plugin gets an Event", (*nodeRig).unprotectedStart}
	if r.production() { // its runtime loads drop-in files
		lateAgent = step{"only managed pods wait for a late agent after a reboot", (*nodeRig).protectedStart}
	}
	for _, step := range []step{
		{"a new node takes no pods until its agent is ready", (*nodeRig).newNode},
		{"the primary CNI rewrites its configuration", (*nodeRig).rewrite},
		{"pods wait for the agent after a reboot", func(r *nodeRig) { r.reboot(false); r.expectProtected() }},
		lateAgent,
		{"a drain loses no request", (*nodeRig).drain},
		{"pods wait after a reboot that rewrites the configuration", (*nodeRig).rebootWithOwnConfig},
	} {
		if !t.Run(step.name, func(t *testing.T) { step.run(&nodeRig{r.in(t)}) }) {
			return
		}
	}
}

// removeExtraNodeAfter removes extraNode and its pods when the test ends.
func (r *nodeRig) removeExtraNodeAfter() {
	r.Cleanup(func() {
		must.NoError(r, r.Cluster.RemoveNode(context.WithoutCancel(r.Context()), extraNode))
		for _, kubectl := range []func(...string) string{r.Kubectl, r.System} {
			kubectl("delete", "pods", "--field-selector=spec.nodeName="+extraNode.Name(), "--force", "--ignore-not-found")
		}
	})
}

func (r *nodeRig) install(value string) {
	r.Helper()
	must.NoError(r, r.Install(r.Context(), release.Name, filepath.Join(r.Root, "charts/aether"), "--set", "mesh.startupTaint.enabled=true,"+value))
}

// primary returns the node's conflist without the plugin.
func (r *nodeRig) primary() string {
	r.Helper()
	machine := r.Cluster.Node(extraNode)
	spec, err := machine.Spec()
	must.NoError(r, err)
	return spec.Files[machine.Overlay(conflist)]
}

// onNode runs a shell script on a node, with input on stdin.
func (r rig) onNode(n network.Node, script, input string) string {
	r.Helper()
	cmd, err := r.Cluster.Node(n).Exec(r.Context(), "sh", "-ec", script)
	must.NoError(r, err)
	cmd.Stdin, cmd.Stderr = strings.NewReader(input), r.Output()
	out, err := cmd.Output()
	must.NoError(r, err)
	return string(out)
}

// removeAgentImage keeps a node's agent from starting again, until restore is called or the test ends.
func (r rig) removeAgentImage(n network.Node) (restore func()) {
	r.Helper()
	image := r.System("get", "daemonset/aether-agent", `--output=jsonpath={.spec.template.spec.initContainers[?(@.name=="aether-agent")].image}`)
	restore = sync.OnceFunc(func() {
		must.NoError(r, r.Load(context.WithoutCancel(r.Context())))
		r.System("delete", "pod", r.systemPod("agent", n.Name()), waitFlag) // skips the backoff of the image pull
	})
	r.Cleanup(restore)
	r.onNode(n, "ctr --namespace=k8s.io images remove "+image, "")
	return restore
}

func (r *nodeRig) awaitText(what, want string, get func() string) {
	r.Helper()
	r.Eventually(func(context.Context) string {
		if got := get(); !strings.Contains(got, want) {
			return fmt.Sprintf("%s is %q, want it to contain %q", what, got, want)
		}
		return ""
	})
}

func (r *nodeRig) reason() string {
	return r.PodField("server", `.status.conditions[?(@.type=="`+mesh.Condition+`")].reason`)
}

// events returns the server's Events about an unprotected start.
func (r *nodeRig) events() string {
	return r.Kubectl("get", "events", "--field-selector=reason="+mesh.ReasonEnrolledWhileRunning+",involvedObject.name="+r.pod("server"), "--output=name")
}

func (r *nodeRig) awaitMeshCall() {
	r.Helper()
	r.awaitCaller(r.from("client"), r.ServiceAddress("server", "80"), r.identity("client"))
}

// expectProtected fails unless the server joined the mesh before its containers started.
func (r *nodeRig) expectProtected() {
	r.Helper()
	r.awaitMeshCall()
	if reason, events := r.reason(), r.events(); reason != mesh.ReasonEnrolled || events != "" {
		r.Errorf("the server has the reason %s and the Events %q, want a protected start", reason, events)
	}
}

func (r *nodeRig) replaceServer() {
	r.Helper()
	r.Kubectl("delete", "pod", r.pod("server"), waitFlag)
	r.Kubectl("rollout", "status", "deployment/server", waitFlag)
}

// The agent cannot start until the test loads its image.
func (r *nodeRig) newNode() {
	must.NoError(r, r.Cluster.AddNode(r.Context(), r.Root, extraNode, startupTaint+":NoSchedule"))
	r.Apply(app{Name: "server", Node: extraNode.Name()}.Manifest())
	r.awaitText("the server's scheduling status", "untolerated taint", func() string {
		return r.Kubectl("get", "pods", "--selector=app=server", `--output=jsonpath={.items[*].status.conditions[?(@.type=="PodScheduled")].message}`)
	})
	if taints := r.Kubectl("get", "node", extraNode.Name(), "--output=jsonpath={.spec.taints}"); !strings.Contains(taints, startupTaint) {
		r.Fatalf("the node has the taints %s before its agent has started", taints)
	}
	must.NoError(r, r.Load(r.Context()))
	_, err := r.Images(r.Context()) // adds the controller's digest
	must.NoError(r, err)
	r.System("delete", "pod", r.systemPod("agent", extraNode.Name()), waitFlag) // skips the backoff of the image pull
	r.Kubectl("rollout", "status", "deployment/server", waitFlag)
	r.expectProtected()
}

func (r *nodeRig) rewrite() {
	const renamed = "/etc/cni/net.d/20-pods.conflist"
	for _, script := range []string{
		"cat >" + conflist,
		"cat >" + conflist + ".tmp; mv " + conflist + ".tmp " + conflist,
		"rm " + conflist + "; cat >" + conflist,
		"rm " + conflist + "; cat >" + renamed,
		"rm " + renamed + "; cat >" + conflist,
	} {
		r.onNode(extraNode, script, r.primary())
		r.awaitText("the configuration after "+script, "aether-cni", func() string { return r.onNode(extraNode, "cat /etc/cni/net.d/*.conflist", "") })
		r.replaceServer()
		r.expectProtected()
	}
}

// reboot restarts the node, and waits until the server runs again. With rewrite, the conflist loses the
// plugin's entry before the agent can start.
func (r *nodeRig) reboot(rewrite bool) {
	r.Helper()
	old, machine := r.container("server"), r.Cluster.Node(extraNode)
	must.NoError(r, machine.Stop(r.Context()))
	if rewrite {
		must.NoError(r, os.WriteFile(machine.Overlay(conflist), []byte(r.primary()), 0o600))
	}
	must.NoError(r, r.Cluster.Reboot(r.Context(), extraNode))
	r.awaitRestart("server", old)
}

func (r *nodeRig) container(name string) string {
	return r.PodField(name, ".status.containerStatuses[0].containerID")
}

// awaitRestart waits until an application has another container than old.
func (r *nodeRig) awaitRestart(name, old string) {
	r.Helper()
	r.Eventually(func(context.Context) string {
		if now := r.container(name); now == old || now == "" {
			return name + " has not started again"
		}
		return ""
	})
}

// rebootWithOwnConfig must be the last step, because it leaves the option set.
func (r *nodeRig) rebootWithOwnConfig() {
	r.install("mesh.cni.ownConfig=true")
	r.reboot(true)
	r.expectProtected()
}

func (r *nodeRig) unprotectedStart() {
	const registry = "/var/lib/aether/registry"
	// The kubelet cannot mount a file as the registry directory, so the agent starts after the server.
	r.onNode(extraNode, fmt.Sprintf("mv %[1]s %[1]s.saved; touch %[1]s", registry), "")
	r.reboot(true)
	r.awaitText("the server's reason", mesh.ReasonUnconfirmed, r.reason)
	if _, _, err := (request{dial: r.from("client"), address: net.JoinHostPort(r.podIP("server"), "8080")}).send(r.Context()); err == nil {
		r.Error("a meshed caller fell back to plaintext")
	}
	r.onNode(extraNode, fmt.Sprintf("rm %[1]s; mv %[1]s.saved %[1]s", registry), "")
	r.awaitText("the server's Events", "event/", r.events)
	r.awaitMeshCall()
	if reason := r.reason(); reason != mesh.ReasonEnrolledWhileRunning {
		r.Errorf("the server has the reason %s, want %s", reason, mesh.ReasonEnrolledWhileRunning)
	}
}

// protectedStart reboots a node of the production profile, which rewrites its conflist at each boot.
func (r *nodeRig) protectedStart() {
	const unmanaged = "unmanaged"
	outside := &nodeRig{newRig(r.TB)} // an opted-out pod of a managed namespace would wait too
	outside.Deploy(app{Name: unmanaged, Node: extraNode.Name()})
	oldServer, oldUnmanaged := r.container("server"), outside.container(unmanaged)
	failures := r.sandboxFailures()
	restore := r.removeAgentImage(extraNode)
	must.NoError(r, r.Cluster.Reboot(r.Context(), extraNode))
	outside.awaitRestart(unmanaged, oldUnmanaged)
	if text := r.onNode(extraNode, "cat "+conflist, ""); text != r.primary() {
		r.Fatalf("the boot did not rewrite the conflist: %s", text)
	}
	r.Eventually(func(context.Context) string {
		if now := r.container("server"); now != oldServer && now != "" {
			r.Fatal("the server started while its node had no agent")
		}
		if r.sandboxFailures() == failures {
			return "the plugin has not rejected the server's sandbox"
		}
		return ""
	})

	restore()
	r.awaitRestart("server", oldServer)
	r.expectProtected()
	outside.Kubectl("delete", "deployment", unmanaged, waitFlag)
}

// sandboxFailures returns text that changes whenever the runtime fails to create the server's sandbox.
func (r *nodeRig) sandboxFailures() string {
	return r.Kubectl("get", "events", "--field-selector=reason=FailedCreatePodSandBox,involvedObject.name="+r.pod("server"), "--output=jsonpath={.items[*].metadata.resourceVersion}")
}

func (r *nodeRig) drain() {
	// The Service selects one pod on the drained node and one on another.
	r.Deploy(app{Name: "stays", Node: serverNode, Labels: "tier: web"}, app{Name: "goes", Node: extraNode.Name(), Labels: "tier: web", StopDelay: 3})
	r.Apply("{apiVersion: v1, kind: Service, metadata: {name: web}, spec: {selector: {tier: web}, ports: [{name: http, port: 80, targetPort: 8080}]}}")
	client, address := r.from("client"), r.ServiceAddress("web", "80")
	r.awaitCaller(client, address, r.identity("client"))
	flow := traffic.StartFrom(r.TB, client, address, "web", allKinds...)
	r.Kubectl("drain", extraNode.Name(), "--ignore-daemonsets", "--delete-emptydir-data", waitFlag)
	r.progress(flow)
	flow.Stop(r.TB)
	r.Eventually(func(context.Context) string { return r.onNode(extraNode, "ls /var/lib/aether/registry/sandboxes", "") })

	r.Kubectl("uncordon", extraNode.Name())
	r.Kubectl("rollout", "status", "deployment/server", waitFlag)
	r.expectProtected()
}
