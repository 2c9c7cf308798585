//go:build cluster

package network_test

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"aether.io/aether/test/cluster/machine"
	"aether.io/aether/test/cluster/network"
	"aether.io/aether/test/cluster/supervise"
)

func TestMain(m *testing.M) {
	machine.Main()
	os.Exit(m.Run())
}

func command(t *testing.T, name string, args ...string) string {
	t.Helper()
	out, err := exec.CommandContext(t.Context(), name, args...).CombinedOutput()
	if err != nil {
		t.Fatalf("%s %s: %v\n%s", name, strings.Join(args, " "), err, out)
	}
	return string(out)
}

// This test needs the bridge, so no test cluster may be running.
func TestConnectivityAndCleanup(t *testing.T) {
	state := func() string {
		return command(t, "ip", "-brief", "link") + command(t, "ip", "route") + command(t, "sysctl", "net.ipv4.ip_forward", "net.ipv4.conf.all.forwarding")
	}
	before, owner := state(), t.TempDir()
	if err := network.Create(t.Context(), owner, network.IPv4); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = network.Remove(context.Background(), owner) })
	if err := network.Create(t.Context(), "/another"); !errors.Is(err, network.ErrInUse) {
		t.Errorf("Create for a second owner returned %v, want ErrInUse", err)
	}
	var machines []machine.Machine
	for n := network.Node(1); n <= 2; n++ {
		m := machine.In(filepath.Join(owner, n.Name()))
		t.Cleanup(func() { _ = m.Remove(context.Background()) })
		spec := machine.Spec{Name: n.Name(), Commands: []supervise.Command{{Name: "idle", Args: []string{"sleep", "300"}}}}
		attach := func(pid int) error { return n.Attach(t.Context(), pid, network.IPv4) }
		if err := m.Start(t.Context(), spec, attach); err != nil {
			t.Fatal(err)
		}
		// Attach again, as after a crash.
		if err := errors.Join(m.Stop(t.Context()), m.Start(t.Context(), spec, attach)); err != nil {
			t.Fatal(err)
		}
		machines = append(machines, m)
	}
	for _, to := range []string{network.IPv4.Host.String(), network.IPv4.NodeAddress(2).String()} {
		cmd, err := machines[0].Exec(t.Context(), "bash", "-c", "exec 3<>/dev/tcp/"+to+"/9")
		if err != nil {
			t.Fatal(err)
		}
		if out, _ := cmd.CombinedOutput(); !strings.Contains(string(out), "Connection refused") {
			t.Errorf("connecting from the first node to a closed port on %s: %s", to, out)
		}
	}
	if got := command(t, "ip", "route", "get", network.IPv4.NodePods(2).Addr().Next().String()); !strings.Contains(got, "via "+network.IPv4.NodeAddress(2).String()) {
		t.Errorf("pods of the second node are reached by: %s", got)
	}
	for _, m := range machines {
		if err := m.Remove(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	if err := network.Remove(t.Context(), owner); err != nil {
		t.Fatal(err)
	}
	if now := state(); now != before {
		t.Errorf("host network after Remove:\n%s\nbefore Create:\n%s", now, before)
	}
}

func TestAHostThatDropsForwardedPackets(t *testing.T) {
	const script = `iptables -P FORWARD DROP && "$0" -test.run=ConnectivityAndCleanup -test.timeout=2m && iptables -S FORWARD`
	if got := command(t, "../../../tools/make/isolated.sh", "sh", "-c", script, os.Args[0]); strings.Contains(got, network.Bridge) {
		t.Errorf("a rule remains:\n%s", got)
	}
}
