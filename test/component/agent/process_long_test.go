//go:build component && long

package agent_test

import (
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"aether.io/aether/test/framework/meshnode"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/programs"
)

const envoyProbeAddress, agentMetricsAddress = "127.0.0.1:7084", "127.0.0.1:7080"

// agentProgram returns the binary in AETHER_AGENT, or else the one of this tree.
func agentProgram(t *testing.T) string {
	if path := os.Getenv("AETHER_AGENT"); path != "" {
		return path
	}
	return programs.Path(t, "aether-agent")
}

// process is a child process that runs until the test ends.
type process struct {
	pid    int
	cgroup string // the directory of a memory cgroup that holds only this process
}

// newCgroup returns a memory cgroup that exists until the test ends.
func newCgroup(t *testing.T) string {
	parent := "/sys/fs/cgroup/memory"
	if _, err := os.Stat(parent); err != nil {
		parent = "/sys/fs/cgroup"
	}
	dir := must.Get(os.MkdirTemp(parent, "aether-scale-"))(t) //nolint:usetesting // it must be in the cgroup file system
	t.Cleanup(func() { must.NoError(t, os.Remove(dir)) })
	return dir
}

// kernelMemory returns the bytes that the kernel charges to the process. Those of the agent include the rules and sets.
func (p *process) kernelMemory(t *testing.T) int64 {
	text, err := os.ReadFile(filepath.Join(p.cgroup, "memory.kmem.usage_in_bytes"))
	if err != nil { // cgroup v2
		_, rest, _ := strings.Cut(string(must.Get(os.ReadFile(filepath.Join(p.cgroup, "memory.stat")))(t)), "\nkernel ")
		text = []byte(rest)
	}
	var size int64
	must.Get(fmt.Sscan(string(text), &size))(t)
	return size
}

func startProcess(t *testing.T, program string, args ...string) *process {
	log := must.OrPanic(os.Create(filepath.Join(t.TempDir(), "log")))
	cgroup := newCgroup(t)
	cmd := exec.CommandContext(t.Context(), "sh", append([]string{"-c", `echo $$ >"$0/cgroup.procs" && exec "$@"`, cgroup, program}, args...)...)
	cmd.Stdout, cmd.Stderr, cmd.SysProcAttr = log, log, &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	cmd.Env = append(os.Environ(), "GOGC=", "GOMEMLIMIT=") // the chart sets neither
	must.NoError(t, cmd.Start())
	t.Cleanup(func() {
		_, _ = cmd.Wait(), log.Close()
		if text := must.OrPanic(os.ReadFile(log.Name())); t.Failed() {
			t.Logf("the end of the log of %s:\n%s", program, text[max(0, len(text)-4000):])
		}
	})
	return &process{cmd.Process.Pid, cgroup}
}

// startProcesses starts the agent with the node's configuration, and an Envoy with two workers.
func (n *node) startProcesses(t *testing.T, program string) (agent, envoy *process) {
	envoyProgram := programs.Envoy(t)
	c := n.config
	args := meshnode.Flags(c.Host)
	for name, value := range map[string]string{
		"pod-name": c.PodName, "node-name": c.NodeName, "registrar-address": registrarAddress, "mesh-config": c.MeshConfigPath,
		"discovery-endpoint": c.DiscoveryEndpoint, "discovery-bootstrap-endpoint": c.BootstrapEndpoint, "discovery-server-id": c.ServerID.String(),
		"discovery-sa-token-path": c.TokenPath, "discovery-ca-bundle-path": c.BundlePath,
		"xds-socket": c.XDSSocket, "envoy-admin-socket": c.AdminSocket, "envoy-bootstrap": c.EnvoyBootstrapPath, "last-good-dir": c.LastGoodDir,
		"inspect-socket": c.InspectSocket, "health-probe-bind-address": c.HealthAddress,
		"envoy-probe-bind-address": envoyProbeAddress, "metrics-bind-address": agentMetricsAddress,
		"memory-limit": fmt.Sprint(512 << 20), "envoy-memory-limit": fmt.Sprint(1 << 30), // the chart's defaults
	} {
		args = append(args, "--"+name+"="+value)
	}
	agent = startProcess(t, program, args...)
	n.await(t, "Envoy's bootstrap file", func() error { _, err := os.Stat(c.EnvoyBootstrapPath); return err })
	return agent, startProcess(t, envoyProgram, "--config-path", c.EnvoyBootstrapPath, "--log-level", "error", "--concurrency", "2", "--disable-hot-restart")
}

// cpu returns the CPU time of all threads, with a resolution that /proc does not offer.
func (p *process) cpu(t *testing.T) time.Duration {
	const schedClock = 2 // CPUCLOCK_SCHED, as in clock_getcpuclockid(3)
	var now unix.Timespec
	must.NoError(t, unix.ClockGettime(int32(^p.pid<<3|schedClock), &now))
	return time.Duration(now.Nano())
}

// memory returns a field of /proc/PID/status in bytes.
func (p *process) memory(t *testing.T, field string) int64 {
	_, rest, ok := strings.Cut(string(must.OrPanic(os.ReadFile(fmt.Sprintf("/proc/%d/status", p.pid)))), field+":")
	if !ok {
		t.Fatalf("process %d has exited", p.pid)
	}
	return must.OrPanic(strconv.ParseInt(strings.Fields(rest)[0], 10, 64)) << 10
}

func sizeOfFiles(t *testing.T, dir string) (size int64) {
	must.NoError(t, filepath.WalkDir(dir, func(_ string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if info, err := entry.Info(); err == nil { // a temporary file may be gone
			size += info.Size()
		}
		return nil
	}))
	return size
}
