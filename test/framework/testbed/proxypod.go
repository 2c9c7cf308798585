package testbed

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"sync"
	"syscall"

	"aether.io/aether/internal/identity/svid"
	"aether.io/aether/internal/process/inspect"
	"aether.io/aether/internal/proxy/drain"
	"aether.io/aether/internal/proxy/envoyadmin"
	"aether.io/aether/test/framework/controlplane"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/netns"
	"aether.io/aether/test/framework/programs"
	"aether.io/aether/test/framework/wait"
)

const (
	envoyDrainSeconds = "600" // as in the chart
	healthAddress     = "127.0.0.1:8082"
)

// proxyPod is aether-proxy or aether-agent with its Envoy, as the chart runs them.
type proxyPod struct {
	cluster *cluster
	network *netns.Pod
	name    string
	node    string // also names the access log
	stop    func() // set by run
}

func (c *cluster) newProxyPod(node string, network *netns.Pod) *proxyPod {
	c.started++
	return &proxyPod{cluster: c, network: network, name: fmt.Sprint(node, "-", c.started), node: node}
}

func (p *proxyPod) path(name string) string { return filepath.Join(p.cluster.dir, p.name, name) }

// run returns when the pod is ready.
func (p *proxyPod) run(program, account string, flags ...string) {
	c := p.cluster
	must.NoError(c.t, os.Mkdir(p.path(""), 0o700))
	c.t.Cleanup(p.logOnFailure)
	token := c.plane.Token(account, svid.Pod{Name: p.name, UID: p.name, Node: p.node})
	stopProgram := p.container(filepath.Join(c.c.Programs, program), append(flags,
		"--discovery-endpoint=https://"+c.address(controllerPort), "--discovery-bootstrap-endpoint=https://"+c.address(bootstrapPort),
		"--discovery-server-id="+controlplane.Identity(controlplane.Namespace, svid.ControllerAccount).String(),
		"--discovery-sa-token-path="+token, "--discovery-ca-bundle-path="+c.plane.Bundle,
		"--xds-socket="+p.path("xds.sock"), "--envoy-admin-socket="+p.path("admin.sock"), "--inspect-socket="+p.path("inspect.sock"),
		"--drain-socket="+p.path("drain.sock"), "--envoy-bootstrap="+p.path("envoy.json"), "--last-good-dir="+p.path("last-good"),
		"--health-probe-bind-address="+healthAddress, fmt.Sprint("--envoy-memory-limit=", c.c.MemoryLimit))...)
	p.awaitProbe("/startz")
	stopEnvoy := p.container(programs.Envoy(c.t), "--config-path", p.path("envoy.json"), "--log-level", "error", "--concurrency", "2",
		"--drain-time-s", envoyDrainSeconds, "--drain-strategy", "immediate", "--disable-hot-restart", "--file-flush-interval-msec", "200")
	p.stop = func() {
		stopEnvoy(syscall.SIGTERM) // it then writes the rest of its access log
		stopProgram(syscall.SIGTERM)
	}
	p.awaitProbe("/readyz")
}

// container runs a program with the cluster's resolver, until stop is called or the test ends.
func (p *proxyPod) container(program string, args ...string) (stop func(syscall.Signal)) {
	const script = `mount -n --bind "$0" /etc/resolv.conf && exec "$@"`
	c := p.cluster
	cmd := exec.Command("sh", append([]string{"-c", script, c.resolvConf(), program}, args...)...)
	cmd.SysProcAttr = &syscall.SysProcAttr{Unshareflags: syscall.CLONE_NEWNS, Pdeathsig: syscall.SIGKILL}
	cmd.Stdout, cmd.Stderr = p.appendTo(c.accessLogPath(p.node)), p.appendTo(p.path("log"))
	must.NoError(c.t, p.network.Do(cmd.Start))
	exited := sync.OnceValue(cmd.Wait)
	stop = func(signal syscall.Signal) {
		_ = cmd.Process.Signal(signal)
		_ = exited()
	}
	c.t.Cleanup(func() { stop(syscall.SIGKILL) })
	return stop
}

func (p *proxyPod) appendTo(path string) *os.File {
	t := p.cluster.t
	file := must.Get(os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600))(t)
	t.Cleanup(func() { _ = file.Close() })
	return file
}

func (p *proxyPod) logOnFailure() {
	text, _ := os.ReadFile(p.path("log"))
	text = regexp.MustCompile(`.*"level":"INFO".*\n`).ReplaceAll(text, nil)
	if t := p.cluster.t; t.Failed() && len(text) > 0 {
		t.Logf("the last warnings of %s:\n%s", p.name, text[max(0, len(text)-3000):])
	}
}

func (p *proxyPod) awaitProbe(path string) {
	kubelet := &http.Transport{DialContext: p.network.DialContext, DisableKeepAlives: true}
	wait.ForContext(p.cluster.t, path+" of "+p.name, func(ctx context.Context) error {
		resp, err := kubelet.RoundTrip(must.OrPanic(http.NewRequestWithContext(ctx, http.MethodGet, "http://"+healthAddress+path, http.NoBody)))
		if err != nil {
			return err
		}
		defer resp.Body.Close()
		body, _ := io.ReadAll(resp.Body)
		return wait.Expect(resp.StatusCode == http.StatusOK, "%s: %s", resp.Status, body)
	})
}

// awaitListeners waits until Envoy's active listeners contain all texts, and no listener is warming.
func (p *proxyPod) awaitListeners(texts []string) {
	admin := inspect.NewClient(p.path("admin.sock"))
	defer admin.Close()
	wait.ForContext(p.cluster.t, "the listeners of "+p.name, func(ctx context.Context) error {
		dump, err := admin.GetText(ctx, "/config_dump?resource=dynamic_listeners", 256<<20)
		if err != nil {
			return err
		}
		lacks := func(text string) bool { return !bytes.Contains(dump, []byte(text)) }
		return wait.Expect(lacks(`"warming_state"`) && !slices.ContainsFunc(texts, lacks), "the active listeners lack some of %q", texts)
	})
}

// drain runs the preStop hook, and returns when Envoy drains. With exit, the containers stop when the hook returns.
func (p *proxyPod) drain(exit bool) {
	t, hook := p.cluster.t, make(chan error, 1)
	go func() { // ends with the program
		hook <- drain.Request(t.Context(), p.path("drain.sock"))
		if exit {
			p.stop()
		}
	}()
	admin := envoyadmin.New(p.path("admin.sock"))
	defer admin.Close()
	wait.ForContext(t, p.name+" to drain", func(ctx context.Context) error {
		if len(hook) > 0 {
			must.NoError(t, <-hook)
			return nil
		}
		stats, err := admin.Counters(ctx, `^server\.live$`)
		return wait.Expect(err == nil && stats["server.live"] == 0, "Envoy reports %v, %v", stats, err)
	})
}
