//go:build cluster

package mesh_test

import (
	"context"
	"path/filepath"
	"testing"

	"aether.io/aether/internal/mesh/agent/lifecycle"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/test/cluster/release"
	"aether.io/aether/test/framework/must"
)

func TestANodeWithoutAnAgentIsCleaned(t *testing.T) {
	const (
		label    = "example.com/no-mesh"
		affinity = `mesh.agent.affinity={"nodeAffinity":{"requiredDuringSchedulingIgnoredDuringExecution":` +
			`{"nodeSelectorTerms":[{"matchExpressions":[{"key":"` + label + `","operator":"DoesNotExist"}]}]}}}`
		// remains lists the mesh's files on a node.
		remains = "grep -rl aether-cni /etc/cni/net.d || true; find /var/lib/aether/registry -type f"
	)
	r := &nodeRig{rig: newRig(t, managed, strict)}
	r.RestoreAfter()
	must.NoError(r, r.Install(r.Context(), release.Name, filepath.Join(r.Root, "charts/aether"), "--set", "mesh.startupTaint.enabled=true", "--set-json", affinity))
	r.Deploy(app{Name: "client", Node: clientNode})
	r.removeExtraNodeAfter()
	r.newNode()

	t.Log("a deleted agent leaves the node unchanged")
	r.System("delete", "pod", r.systemPod("agent", extraNode.Name()), waitFlag)
	r.expectProtected()

	t.Log("the node stops matching the DaemonSet")
	r.Kubectl("label", "node", extraNode.Name(), label+"=true")
	r.awaitText("the server's reason", lifecycle.ReasonAgentRemoved, r.reason)
	r.awaitText("the server's Events", "do NOT protect", func() string {
		return r.Kubectl("get", "events", "--field-selector=reason=NotMeshed", "--output=jsonpath={.items[*].message}")
	})
	r.Eventually(func(context.Context) string { return r.onNode(extraNode, remains, "") })
	r.awaitCaller(r.from("client"), r.ServiceAddress("server", "80"), "")
	r.replaceServer() // a managed pod starts without the agent
	r.awaitText("the new server's reason", mesh.ReasonNoAgent, r.reason)

	t.Log("the node matches again")
	r.Kubectl("label", "node", extraNode.Name(), label+"-")
	r.awaitText("the server's reason", mesh.ReasonEnrolledWhileRunning, r.reason)
	r.awaitMeshCall()
}
