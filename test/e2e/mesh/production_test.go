//go:build cluster

package mesh_test

import (
	"context"
	"fmt"
	"net"
	"strings"
	"testing"
	"time"

	"aether.io/aether/internal/mesh/cni"
	"aether.io/aether/test/cluster"
	"aether.io/aether/test/cluster/network"
	"aether.io/aether/test/framework/must"
)

// routedNode is serverNode. In the production profile, it routes as Calico does.
const routedNode network.Node = 2

func (r rig) production() bool {
	r.Helper()
	return must.Get(r.Cluster.Profile())(r) == cluster.Production
}

// newProductionRig is newRig for a test that needs the production profile.
func newProductionRig(t *testing.T, labels ...string) rig {
	t.Helper()
	r := newRig(t, labels...)
	if !r.production() {
		t.Fatal("the cluster has the default profile: run make cluster-down cluster-up PROFILE=production")
	}
	return r
}

func TestProductionProbesPassFromAnyNodeAddress(t *testing.T) {
	r := newProductionRig(t, managed, strict)
	outside := r.sibling("outside")
	outside.Deploy(app{Name: "neighbor", Node: serverNode})
	route := r.onNode(routedNode, "ip route get "+outside.podIP("neighbor"), "")
	if want := "src " + routedNode.FirstAddress().String() + " "; !strings.Contains(route, want) {
		t.Fatalf("the node's route to a pod is %q, want %q, which is not the node IP", route, want)
	}

	r.Deploy(app{Name: "server", Node: serverNode}) // it turns ready only if the kubelet's probes pass
	r.awaitRefusal(outside.from("neighbor"), net.JoinHostPort(r.podIP("server"), "8080"))
}

// containerd 2 reloads its CNI configuration only after all running calls, and holds up new calls until then.
func TestProductionPodsStartWhileAManagedPodWaits(t *testing.T) {
	r := newProductionRig(t, managed)
	outside := r.sibling("outside")
	restore := r.removeAgentImage(routedNode)
	r.System("delete", "pod", r.systemPod("agent", serverNode), waitFlag)

	r.Apply(app{Name: "waiting", Node: serverNode}.Manifest())
	r.Eventually(func(context.Context) string {
		return r.onNode(routedNode, fmt.Sprintf(`
			if grep -qs '^aether-cni' /proc/[0-9]*/comm
			then cp %[1]s %[1]s.tmp; mv %[1]s.tmp %[1]s
			else echo 'the runtime is not calling the plugin'
			fi`, conflist), "")
	})
	outside.Apply(app{Name: "unmanaged", Node: serverNode}.Manifest())
	// A plugin that waits for its whole timeout holds up the pod beyond this deadline.
	deadline := cni.AddTimeout - 5*time.Second
	outside.Kubectl("rollout", "status", "deployment/unmanaged", "--timeout="+deadline.String())
	if phase := r.PodField("waiting", ".status.phase"); phase != "Pending" {
		t.Errorf("a managed pod is %s while its node has no agent, want Pending", phase)
	}

	restore()
	r.Kubectl("rollout", "status", "deployment/waiting", waitFlag)
	r.awaitMeshed("True")
}

// networkPolicy takes the application, the policy type, the field of its rules and the allowed ports.
const networkPolicy = `
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: ports}
spec: {podSelector: {matchLabels: {app: %s}}, policyTypes: [%s], %s: [{ports: [%s]}]}
`

func TestProductionNetworkPoliciesMustAllowTheMeshPort(t *testing.T) {
	for direction, selected := range map[string]string{"Ingress": "server", "Egress": "client"} {
		t.Run(direction, func(t *testing.T) {
			r := newProductionRig(t, managed)
			outside := r.sibling("outside")
			allow := func(ports string) {
				r.Apply(fmt.Sprintf(networkPolicy, selected, direction, strings.ToLower(direction), ports))
			}
			allow("{port: 8080}")
			outside.Deploy(app{Name: "peer", Node: serverNode})
			r.Deploy(app{Name: "client", Node: clientNode}, app{Name: "server", Node: serverNode})

			// Plaintext traffic with a pod outside the mesh shows that the policy is in force.
			dial, target := outside.from("peer"), r.podIP("server")
			if selected == "client" {
				dial, target = r.from("client"), outside.podIP("peer")
			}
			r.awaitRefusal(dial, net.JoinHostPort(target, "9090"))
			r.awaitCaller(dial, net.JoinHostPort(target, "8080"), "")

			client, service := r.from("client"), r.ServiceAddress("server", "80")
			if seen, _, err := (request{dial: client, address: service}).send(t.Context()); err == nil {
				t.Errorf("a request from %q passed a policy that allows only the application's port", caller(seen))
			}
			expectWarning := func(want bool) {
				// Other checks may fail, for example while an agent restarts.
				out, _ := r.AetherctlCommand(t.Context(), "check").CombinedOutput()
				if text := string(out); !strings.Contains(text, "network-policies") || strings.Contains(text, r.Namespace+"/ports") != want {
					t.Errorf("aetherctl check must name the policy: %t\n%s", want, out)
				}
			}
			expectWarning(true)
			allow("{port: 8080}, {port: 18008}")
			expectWarning(false)
			r.awaitCaller(client, service, r.identity("client"))
			r.open(client, r.ServiceAddress("server", "90")).check(t, "the mesh's port also opens the ports that the policy omits")
		})
	}
}
