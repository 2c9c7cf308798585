//go:build component

package agent_test

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/containernetworking/cni/pkg/skel"
	"github.com/prometheus/client_golang/prometheus"

	"aether.io/aether/internal/discovery/health"
	"aether.io/aether/internal/identity/svid"
	"aether.io/aether/internal/mesh/agent"
	"aether.io/aether/internal/mesh/agent/lifecycle"
	"aether.io/aether/internal/mesh/agent/reconcile"
	"aether.io/aether/internal/mesh/cni"
	"aether.io/aether/internal/process/inspect"
	"aether.io/aether/internal/process/telemetry"
	"aether.io/aether/internal/proxy/core"
	"aether.io/aether/test/framework/controlplane"
	"aether.io/aether/test/framework/meshnode"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/netns"
	"aether.io/aether/test/framework/programs"
	"aether.io/aether/test/framework/wait"
)

const (
	healthAddress = "127.0.0.1:7004"
	timeout       = time.Minute
)

func TestMain(m *testing.M) {
	netns.Main()
	os.Exit(m.Run())
}

// node is an agent with its Envoy and the host's directories.
type node struct {
	t       *testing.T
	envoy   string // replaces the program; optional
	config  agent.Config
	memory  string // the pod's memory volume
	inspect *inspect.Client

	stopAgent, stopEnvoy func()
}

func newNode(t *testing.T, c *cluster) *node {
	root := must.OrPanic(os.MkdirTemp("", "ae")) //nolint:usetesting // Unix socket paths are limited to 107 bytes
	t.Cleanup(func() { _ = os.RemoveAll(root) })
	in := func(name string) string { return filepath.Join(root, name) }
	must.NoError(t, os.Mkdir(in("etc"), 0o700))
	controller := controlplane.Identity(release, svid.ControllerAccount)
	n := &node{t: t, memory: in("memory"), inspect: inspect.NewClient(in("inspect.sock")), config: agent.Config{
		Config: core.Config{
			DiscoveryEndpoint: "https://" + controllerAddress, BootstrapEndpoint: "https://" + bootstrapAddress, TokenPath: c.token, BundlePath: c.Bundle,
			TrustDomain: controller.TrustDomain(), ServerID: controller, PodName: agentPod, NodeID: nodeName, ClusterName: "test",
			XDSSocket: in("memory/xds.sock"), AdminSocket: in("memory/admin.sock"), EnvoyBootstrapPath: in("memory/envoy.json"), LastGoodDir: in("memory/last-good"),
			InspectSocket: in("inspect.sock"), HealthAddress: healthAddress,
		},
		Host:     meshnode.NewHost(t, root),
		NodeName: nodeName, RegistrarEndpoint: "https://" + registrarAddress, MeshConfigPath: in("etc/mesh-config.yaml"), AccessLog: in("access.log"),
		Timing: lifecycle.Timing{Settle: time.Second, Missing: 200 * time.Millisecond},
	}}
	t.Cleanup(n.inspect.Close)
	return n
}

func (n *node) startAgent() {
	c := n.config
	n.stopAgent = controlplane.Start(n.t, func(ctx context.Context) error {
		return telemetry.Program{Component: "agent", Flags: c.OTLP}.Run(ctx, n.t.Output(), func(ctx context.Context, log *slog.Logger, metrics *prometheus.Registry, exports *telemetry.Telemetry) error {
			c.Log, c.Metrics, c.Telemetry = log, metrics, exports
			return agent.Run(ctx, c)
		})
	})
	n.await(n.t, "the startup probe", func() error {
		_, err := get(&http.Client{Transport: &http.Transport{DisableKeepAlives: true}}, c.HealthAddress+"/startz")
		return err
	})
}

func (n *node) startEnvoy() {
	envoyProgram := cmp.Or(n.envoy, programs.Envoy(n.t))
	n.stopEnvoy = controlplane.Start(n.t, func(ctx context.Context) error {
		cmd := exec.CommandContext(ctx, envoyProgram, "--config-path", n.config.EnvoyBootstrapPath, "--log-level", "error",
			"--concurrency", "1", "--disable-hot-restart", "--drain-time-s", "60", "--drain-strategy", "immediate", "--file-flush-interval-msec", "50")
		cmd.Stdout, cmd.Stderr, cmd.SysProcAttr = n.t.Output(), n.t.Output(), &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
		if err := cmd.Run(); ctx.Err() == nil {
			return fmt.Errorf("envoy exited: %w", err)
		}
		return nil
	})
}

// await polls until probe succeeds.
func (n *node) await(t *testing.T, what string, probe func() error) {
	t.Helper()
	wait.For(t, what, probe, wait.Dump(n.dump))
}

func (n *node) dump() string {
	return fmt.Sprintf("pods: %+v\nhealth: %+v", n.pods(), n.health())
}

func expect[T comparable](got, want T) error {
	if got != want {
		return fmt.Errorf("got %v, want %v", got, want)
	}
	return nil
}

// health returns the zero State if the agent does not answer.
func (n *node) health() (s health.State) {
	req := must.OrPanic(http.NewRequestWithContext(context.Background(), http.MethodGet, "http://"+n.config.HealthAddress+inspect.ReadyPath, http.NoBody))
	req.Close = true
	if resp, err := new(http.Client).Do(req); err == nil {
		defer resp.Body.Close()
		_ = json.NewDecoder(resp.Body).Decode(&s)
	}
	return s
}

func (n *node) awaitHealth(t *testing.T, state, reason string) {
	t.Helper()
	n.await(t, "the agent's state", func() error { s := n.health(); return expect(s.State+" "+s.Reason, state+" "+reason) })
}

// pods returns the agent's view of the pods, by name.
func (n *node) pods() map[string]reconcile.Pod {
	var list []reconcile.Pod
	_ = n.inspect.Get(context.Background(), agent.PodsPath, &list) // an agent that does not answer has none
	out := map[string]reconcile.Pod{}
	for _, p := range list {
		out[p.Name] = p
	}
	return out
}

// plugin returns the real CNI plugin and its arguments for a pod's sandbox.
func (n *node) plugin(t *testing.T, name string, pod *netns.Pod, limit time.Duration) (skel.CNIFuncs, *skel.CmdArgs) {
	return cni.Plugin{Stdout: io.Discard, Stderr: t.Output(), AddTimeout: limit}.Funcs(t.Context()), meshnode.PluginArgs(n.config.Host, namespace, name, pod)
}

func (n *node) add(t *testing.T, name string, pod *netns.Pod, limit time.Duration) error {
	funcs, args := n.plugin(t, name, pod, limit)
	return funcs.Add(args)
}

// get returns the body of a 200 response.
func get(client *http.Client, target string) (string, error) {
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
	defer cancel()
	resp, err := client.Do(must.OrPanic(http.NewRequestWithContext(ctx, http.MethodGet, "http://"+target, http.NoBody)))
	if err != nil {
		return "", err
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	if err == nil && resp.StatusCode != http.StatusOK {
		err = fmt.Errorf("%s: %s", resp.Status, body)
	}
	return string(body), err
}
