//go:build cluster

package machine

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"aether.io/aether/test/cluster/supervise"
	"aether.io/aether/test/framework/wait"
)

func TestMain(m *testing.M) {
	Main()
	os.Exit(m.Run())
}

// messy imitates a container runtime: it leaves orphan processes, mounts, interfaces, files and
// cgroups.
const messy = `
set -e
mount -t tmpfs messy /run/lock
touch /var/lib/messy /etc/messy
ip link show messy0 || ip link add messy0 type veth peer name messy1
cat /proc/sys/vm/overcommit_memory > /var/lib/tunable
echo 7 > /proc/sys/vm/overcommit_memory
mkdir -p "$1/inner"
(echo 0 > "$1"/inner/cgroup.procs; exec sleep 86397) &
(sh -c 'exec sleep 86398' &)
hostname > /var/lib/ready
exec sleep 86399
`

// pidsHierarchy returns the mount point of the pids controller.
func pidsHierarchy() string {
	if _, err := os.Stat("/sys/fs/cgroup/cgroup.controllers"); err == nil {
		return "/sys/fs/cgroup"
	}
	return "/sys/fs/cgroup/pids"
}

func read(path string) string {
	text, _ := os.ReadFile(path)
	return strings.TrimSpace(string(text))
}

// sleepers returns the PIDs of the processes that messy leaves.
func sleepers() (pids []int) {
	all, _ := filepath.Glob("/proc/[0-9]*/cmdline")
	for _, f := range all {
		if strings.HasPrefix(read(f), "sleep\x008639") {
			pid, _ := strconv.Atoi(filepath.Base(filepath.Dir(f)))
			pids = append(pids, pid)
		}
	}
	return pids
}

func start(t *testing.T, m Machine, name string) {
	t.Helper()
	spec := Spec{Name: name, Commands: []supervise.Command{{
		Name: "messy", Args: []string{"sh", "-c", messy, "sh", pidsHierarchy()},
	}}}
	if err := m.Start(t.Context(), spec, func(int) error { return nil }); err != nil {
		t.Fatalf("%v\n%s", err, read(m.Log("machine")))
	}
	wait.Until(t, "the program runs with all it starts: "+read(m.Log("messy"))+read(m.Log("machine")), func() bool {
		return read(m.Host("/var/lib/ready")) == name && len(sleepers()) == 3
	})
}

func TestMachineLeavesNothingBehind(t *testing.T) {
	m := In(filepath.Join(t.TempDir(), "m"))
	t.Cleanup(func() {
		if err := m.Remove(context.Background()); err != nil {
			t.Error(err)
		}
	})
	mounts, overcommit := read("/proc/self/mounts"), read("/proc/sys/vm/overcommit_memory")

	start(t, m, "first")
	p, err := m.Process()
	if err != nil {
		t.Fatal(err)
	}
	start(t, m, "first")
	if again, err := m.Process(); err != nil || again != p {
		t.Errorf("a machine that runs was started again: %v, %v", again, err)
	}
	if got := read(m.Host("/var/lib/tunable")); got != "1" {
		t.Errorf("the machine's kubelet would find overcommit_memory at %q", got)
	}
	if got := read(pidsHierarchy() + m.group() + "/inner/cgroup.procs"); got == "" {
		t.Error("the program's control group is not below the machine's")
	}
	cmd, err := m.Exec(t.Context(), "sh", "-c", "ls /etc/messy && ip -o link && grep -c messy /proc/self/mounts && hostname")
	if err != nil {
		t.Fatal(err)
	}
	if out, err := cmd.CombinedOutput(); err != nil || !strings.Contains(string(out), "messy0") || !strings.HasSuffix(string(out), "\n1\nfirst\n") {
		t.Errorf("in the machine: %v\n%s", err, out)
	}

	// Kill init, as the OOM killer would.
	if err := p.Signal(9); err != nil {
		t.Fatal(err)
	}
	if err := p.Wait(t.Context()); err != nil {
		t.Fatal(err)
	}
	wait.Until(t, "the kernel has killed the other processes", func() bool { return len(sleepers()) == 0 })
	if err := os.Remove(m.Host("/var/lib/ready")); err != nil {
		t.Fatal(err)
	}
	start(t, m, "first")
	if err := os.Remove(m.Host("/var/lib/ready")); err != nil {
		t.Fatal(err)
	}
	start(t, m, "second") // a different spec restarts the machine

	if err := m.Remove(t.Context()); err != nil {
		t.Fatal(err)
	}
	if left := sleepers(); len(left) > 0 {
		t.Errorf("processes are left: %v", left)
	}
	if now := read("/proc/self/mounts"); now != mounts {
		t.Errorf("mounts are\n%s\nwere\n%s", now, mounts)
	}
	if links, err := exec.Command("ip", "-brief", "link").Output(); err != nil || strings.Contains(string(links), "messy") {
		t.Errorf("interfaces are\n%s (%v)", links, err)
	}
	if now := read("/proc/sys/vm/overcommit_memory"); now != overcommit {
		t.Errorf("overcommit_memory is %s, was %s", now, overcommit)
	}
	for _, path := range []string{"/var/lib/messy", "/etc/messy", m.Dir(), pidsHierarchy() + m.group()} {
		if _, err := os.Stat(path); err == nil {
			t.Errorf("%s is left", path)
		}
	}
}

func TestKillStopAndStartProgram(t *testing.T) {
	m := In(filepath.Join(t.TempDir(), "m"))
	t.Cleanup(func() { _ = m.Remove(context.Background()) })
	start(t, m, "controlled")
	status := func() supervise.Status {
		all, err := m.Programs(t.Context())
		if err != nil || len(all) != 1 {
			t.Fatalf("programs: %v, %v", all, err)
		}
		return all[0]
	}
	if err := m.KillProgram(t.Context(), "messy"); err != nil {
		t.Fatal(err)
	}
	wait.Until(t, "it is started again", func() bool { return status().Starts > 1 })
	if err := m.StopProgram(t.Context(), "messy"); err != nil {
		t.Fatal(err)
	}
	if s := status(); s.PID != 0 {
		t.Errorf("after the stop: %+v", s)
	}
	if err := m.StartProgram(t.Context(), "messy"); err != nil {
		t.Fatal(err)
	}
	wait.Until(t, "it runs", func() bool { return status().PID != 0 })
	if err := m.StopProgram(t.Context(), "other"); err == nil {
		t.Error("stopping an unknown program succeeded")
	}
}

func TestMachineStopsIfConnectFails(t *testing.T) {
	m := In(filepath.Join(t.TempDir(), "m"))
	t.Cleanup(func() { _ = m.Remove(context.Background()) })
	err := m.Start(t.Context(), Spec{Name: "lonely"}, func(int) error { return os.ErrPermission })
	if err == nil {
		t.Fatal("Start succeeded, want an error")
	}
	if p, err := m.Process(); err != nil || p.PID != 0 {
		t.Errorf("the machine is still running: %v, %v", p, err)
	}
	if slices.Contains(strings.Fields(read(m.Log("machine"))), "mount") {
		t.Error("init mounted file systems before the network was connected")
	}
}
