//go:build cluster

package kernel

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"aether.io/aether/test/cluster/build"
	"aether.io/aether/test/cluster/image"
	"aether.io/aether/test/cluster/machine"
	"aether.io/aether/test/cluster/network"
	"aether.io/aether/test/cluster/node"
	"aether.io/aether/test/cluster/pki"
	"aether.io/aether/test/cluster/supervise"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/wait"
)

func TestMain(m *testing.M) {
	machine.Main()
	os.Exit(m.Run())
}

const shellImage = "aether.test/shell:1"

// testNode is a node of the test cluster without a control plane.
type testNode struct{ machine.Machine }

// startNode starts the named programs of a node, and imports shellImage.
func startNode(t *testing.T, programs ...string) testNode {
	t.Helper()
	dir := t.TempDir()
	n := testNode{machine.In(filepath.Join(dir, "node"))}
	t.Cleanup(func() {
		if t.Failed() {
			for _, name := range append(programs, "machine") {
				t.Logf("%s:\n%s", name, read(n.Log(name)))
			}
		}
		must.NoError(t, n.Remove(context.Background()))
		must.NoError(t, network.Remove(context.Background(), dir))
	})
	config := node.Config{
		Machine: n.Machine, Node: 1, Families: []network.Family{network.IPv4},
		Kubernetes: must.Get(build.FindKubernetes(must.Get(build.Root("."))(t), must.Get(build.Cache())(t)))(t),
		Authority:  must.Get(pki.Open(filepath.Join(dir, "pki")))(t),
		Server:     "https://127.0.0.1:6443", // in the node, where nothing listens
	}
	spec := machine.Spec{Name: config.Name()}
	must.NoError(t, config.Configure(&spec))
	spec.Commands = slices.DeleteFunc(spec.Commands, func(c supervise.Command) bool { return !slices.Contains(programs, c.Name) })
	for i := range spec.Commands {
		if c := &spec.Commands[i]; c.Name == "kubelet" {
			c.Args = append(c.Args, "--pod-manifest-path=/run/pod.yaml", "--file-check-frequency=1s")
		}
	}
	must.NoError(t, network.Create(t.Context(), dir, network.IPv4))
	must.NoError(t, n.Start(t.Context(), spec, func(pid int) error { return config.Attach(t.Context(), pid, network.IPv4) }))
	wait.Contains(t, "containerd successfully booted", func() string { return read(n.Log("containerd")) })
	shell := must.Get(image.FromProgram(shellImage, "/bin/sh"))(t)
	shell.Files["/bin/dd"] = "/bin/dd"
	n.load(t, shell)
	return n
}

// read returns the content of the files that match a pattern.
func read(pattern string) (all string) {
	files, _ := filepath.Glob(pattern)
	for _, file := range files {
		text, _ := os.ReadFile(file)
		all += string(text)
	}
	return all
}

func (n testNode) ctr(t *testing.T, args ...string) (string, error) {
	t.Helper()
	out, err := must.Get(n.Exec(t.Context(), append([]string{"ctr", "--namespace=k8s.io"}, args...)...))(t).CombinedOutput()
	return string(out), err
}

func (n testNode) load(t *testing.T, img image.Image) {
	t.Helper()
	archive := filepath.Join(t.TempDir(), "image.tar")
	must.NoError(t, img.Write(archive))
	if out, err := n.ctr(t, "images", "import", archive); err != nil {
		t.Fatalf("import %s: %v\n%s", img.Name, err, out)
	}
}

func TestNodeEnforcesAMemoryLimit(t *testing.T) {
	n := startNode(t, "containerd")
	const allocate = "/bin/dd if=/dev/zero of=/dev/null status=none count=1 bs="
	out, err := n.ctr(t, "run", "--rm", fmt.Sprint("--memory-limit=", 32<<20), "--cpus=2", shellImage, "limited",
		"/usr/local/bin/sh", "-c", allocate+"8M && echo within the limit && exec "+allocate+"64M")
	const killed = 128 + 9
	if exit, ok := errors.AsType[*exec.ExitError](err); !ok || exit.ExitCode() != killed || out != "within the limit\n" {
		t.Errorf("want a container that is killed only above its limit, got %v:\n%s", err, out)
	}
}

func TestKubeletStartsAPodWithLimits(t *testing.T) {
	n := startNode(t, "containerd", "kubelet")
	pause := must.Get(build.Tool(must.Get(build.Root("."))(t), "pause"))(t)
	n.load(t, image.Image{Name: node.SandboxImage, Entrypoint: []string{"/pause"}, Files: map[string]string{"/pause": pause}})
	const pod = `
apiVersion: v1
kind: Pod
metadata: {name: limited}
spec:
  containers:
    - name: shell
      image: ` + shellImage + `
      args: [-c, 'cd /sys/fs/cgroup; read memory <memory.max; read cpu <cpu.max; echo "limits: $memory, $cpu"']
      resources: {limits: {memory: 32Mi, cpu: 500m}}
`
	must.NoError(t, os.WriteFile(n.Host("/run/pod.yaml"), []byte(pod), 0o600))
	log := func() string { return read(n.Host("/var/log/pods/*/shell/*.log")) }
	wait.Contains(t, "limits: 33554432, 50000 100000", log, wait.Timeout(2*time.Minute))
}
