//go:build cluster

package mesh_test

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/test/cluster/release"
	"aether.io/aether/test/framework/traffic"
)

// awaitRefusal waits until connections to address are refused.
func (r rig) awaitRefusal(dial traffic.Dial, address string) {
	r.Helper()
	r.Eventually(func(ctx context.Context) string {
		conn, err := dial(ctx, "tcp", address)
		if err == nil {
			_ = conn.Close()
		}
		if errors.Is(err, syscall.ECONNREFUSED) {
			return ""
		}
		return fmt.Sprintf("connecting to %s: got %v, want a refusal", address, err)
	})
}

func TestPodsJoinAndLeaveWithoutLosingConnections(t *testing.T) {
	r := newRig(t)
	outside := r.sibling("outside")
	r.Gateway("edge", "shop.example.com", "server")
	outside.Deploy(app{Name: "client", Node: clientNode})
	r.Deploy(app{Name: "server", Node: serverNode}, app{Name: "client", Node: clientNode})
	client, web, greeting := r.from("client"), r.ServiceAddress("server", "80"), r.ServiceAddress("server", "90")
	r.awaitCaller(client, web, "") // kube-proxy refuses connections until it has seen the ready pod
	inner, edge := traffic.StartFrom(t, client, web, "server", traffic.Kinds...), traffic.Start(t, r.awaitGateway("edge"), "shop.example.com")
	plain := r.open(client, greeting)

	r.label(managed, strict)
	r.awaitMeshed("True")
	r.awaitCaller(client, web, r.identity("client"))
	r.awaitRefusal(outside.from("client"), web)
	additions := []string{"table inet aether {", "table inet aether_return {", "lookup 6888", "table 6888", "tcp_tw_reuse:1"}
	r.awaitNetwork("client", fmt.Sprintf("with %q", additions), func(state string) bool {
		return !slices.ContainsFunc(additions, func(addition string) bool { return !strings.Contains(state, addition) })
	})
	r.progress(inner)
	plain.check(t, "opened before joining")
	meshed := r.open(client, greeting)

	r.label(mesh.ManagedLabel + "-")
	r.awaitMeshed("")
	r.awaitCaller(outside.from("client"), web, "")
	serviceIP, _, _ := strings.Cut(web, ":")
	r.awaitNetwork("client", "without "+serviceIP, func(state string) bool { return !strings.Contains(state, serviceIP+" ") })
	r.progress(inner)
	plain.check(t, "opened before joining")
	meshed.check(t, "opened before leaving")
	inner.Stop(t)
	edge.Stop(t)

	// The rules go once the last connection through Envoy has closed.
	if err := meshed.Close(); err != nil {
		t.Error(err)
	}
	r.awaitOriginalNetwork("client")
	if restarts := r.Kubectl("get", "pods", "--output=jsonpath={.items[*].status.containerStatuses[*].restartCount}"); restarts != "0 0" {
		t.Errorf("the pods restarted %s times", restarts)
	}
}

// showNetwork prints the nftables rules, and the routing rules, routes and sysctl that the agent changes.
const showNetwork = `nft list ruleset
ip rule show table 6888
ip route show table all | sed -n '/ table 6888 /p'
grep -H . /proc/sys/net/ipv4/tcp_tw_reuse`

// awaitOriginalNetwork waits until nothing of the mesh remains in the network namespace of an application's pod.
func (r rig) awaitOriginalNetwork(name string) {
	r.Helper()
	const original = "/proc/sys/net/ipv4/tcp_tw_reuse:2\n"
	r.awaitNetwork(name, "only "+original, func(state string) bool { return state == original })
}

// awaitNetwork waits until the output of showNetwork in an application's pod is as described.
func (r rig) awaitNetwork(name, description string, ok func(state string) bool) {
	r.Helper()
	namespace := fmt.Sprintf("--net=/proc/%d/ns/net", r.Process(r.Namespace, r.pod(name), "probe"))
	r.Eventually(func(ctx context.Context) string {
		state, err := exec.CommandContext(ctx, "nsenter", namespace, "sh", "-ec", showNetwork).CombinedOutput()
		if err == nil && ok(string(state)) {
			return ""
		}
		return fmt.Sprintf("the network state of %s should be: %s (error: %v)\n%s", name, description, err, state)
	})
}

func TestPodsWorkAfterUninstalling(t *testing.T) {
	r := newRig(t, managed, strict)
	r.Deploy(app{Name: "server", Node: serverNode}, app{Name: "client", Node: clientNode})
	client, web := r.from("client"), r.ServiceAddress("server", "80")
	r.awaitCaller(client, web, r.identity("client"))
	flow := traffic.StartFrom(t, client, web, "server", traffic.KeepAlive, traffic.Fresh, traffic.HTTP2)
	r.RestoreAfter()

	// The drain period outlasts the time that pods take to leave.
	r.upgrade("--set", "mesh.removal.drainSeconds=15")
	if _, err := r.Helm(t.Context(), "uninstall", release.Name, "--wait", "--timeout=5m"); err != nil {
		t.Fatal(err)
	}
	r.progress(flow)
	flow.Stop(t)
	r.awaitMeshed("")
	r.awaitOriginalNetwork("server")
	r.roll("server") // a pod that started with the plugin stops, and a new one starts
	r.awaitCaller(client, web, "")
}

// upgrade upgrades the release with Helm arguments.
func (r rig) upgrade(args ...string) {
	r.Helper()
	if err := r.Install(r.Context(), release.Name, filepath.Join(r.Root, "charts/aether"), args...); err != nil {
		r.Fatal(err)
	}
}
