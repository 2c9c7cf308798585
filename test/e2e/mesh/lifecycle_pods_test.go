//go:build cluster

package mesh_test

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"path/filepath"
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
	inner, edge := traffic.StartFrom(t, client, web, "server", traffic.Kinds...), traffic.Start(t, r.Address("edge"), "shop.example.com")
	plain := r.open(client, greeting)

	r.label(managed, strict)
	r.awaitMeshed("True")
	r.awaitCaller(client, web, r.identity("client"))
	r.awaitRefusal(outside.from("client"), web)
	r.progress(inner)
	plain.check(t, "opened before joining")
	meshed := r.open(client, greeting)

	r.label(mesh.ManagedLabel + "-")
	r.awaitMeshed("")
	r.awaitCaller(outside.from("client"), web, "")
	serviceIP, _, _ := strings.Cut(web, ":")
	r.awaitRules("client", "without "+serviceIP, func(rules string) bool { return !strings.Contains(rules, serviceIP+" ") })
	r.progress(inner)
	plain.check(t, "opened before joining")
	meshed.check(t, "opened before leaving")
	inner.Stop(t)
	edge.Stop(t)

	// The rules go once the last connection through Envoy has closed.
	if err := meshed.Close(); err != nil {
		t.Error(err)
	}
	r.awaitRules("client", "none", func(rules string) bool { return rules == "" })
	if restarts := r.Kubectl("get", "pods", "--output=jsonpath={.items[*].status.containerStatuses[*].restartCount}"); restarts != "0 0" {
		t.Errorf("the pods restarted %s times", restarts)
	}
}

// awaitRules waits until the nftables rules in an application's pod are as described.
func (r rig) awaitRules(name, description string, ok func(rules string) bool) {
	r.Helper()
	namespace := fmt.Sprintf("--net=/proc/%d/ns/net", r.Process(r.Namespace, r.pod(name), "probe"))
	r.Eventually(func(ctx context.Context) string {
		rules, err := exec.CommandContext(ctx, "nsenter", namespace, "nft", "list", "ruleset").CombinedOutput()
		if err == nil && ok(string(rules)) {
			return ""
		}
		return fmt.Sprintf("the rules of %s should be: %s (error: %v)\n%s", name, description, err, rules)
	})
}

func TestPodsWorkAfterUninstalling(t *testing.T) {
	r := newRig(t, managed, strict)
	r.Deploy(app{Name: "server", Node: serverNode}, app{Name: "client", Node: clientNode})
	client, web := r.from("client"), r.ServiceAddress("server", "80")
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
	r.awaitRules("server", "none", func(rules string) bool { return rules == "" })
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
