//go:build cluster && long

// Package proxy_test tests the lifecycle of proxy pods on its own cluster. All of Aether's pods run with
// IDs like those that OpenShift assigns.
package proxy_test

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"k8s.io/apimachinery/pkg/api/resource"

	"aether.io/aether/test/cluster"
	"aether.io/aether/test/cluster/build"
	"aether.io/aether/test/cluster/release"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/pods"
	"aether.io/aether/test/framework/traffic"
)

const (
	host   = "shop.example.com"
	userID = "1000680000"
	values = `
podSecurity: {runAsUser: ` + userID + `, runAsGroup: 0, fsGroup: ` + userID + `}
proxy: {minReadySeconds: 1, envoy: {resources: {limits: null}}}
sharedProxy: {autoscaling: {enabled: true, minReplicas: 1}, drain: {delaySeconds: 15}}
`
	dedicatedGateway = `
apiVersion: config.aether.io/v1
kind: GatewayParameters
metadata: {name: own}
spec: {mode: Dedicated, dedicated: {replicas: 1, podTemplate: {resources: {limits: {memory: 256Mi}}}}}
---
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {name: own}
spec:
  gatewayClassName: coxswain
  infrastructure: {parametersRef: {group: config.aether.io, kind: GatewayParameters, name: own}}
  listeners: [{name: http, protocol: HTTP, port: 80}]
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: own}
spec: {parentRefs: [{name: own}], rules: [{backendRefs: [{name: shop, port: 80}]}]}
`
)

// JSONPath expressions for a proxy pod.
const (
	envoy   = ".status.containerStatuses[0]"
	sidecar = ".status.initContainerStatuses[0]"
)

func TestMain(m *testing.M) {
	cluster.Main()
	os.Exit(m.Run())
}

func TestLongProxyPodLifecycle(t *testing.T) {
	r := install(t)
	r.Backend("shop")
	r.Gateway("web", host, "shop")
	r.Apply(dedicatedGateway)
	sharedAddress, dedicatedAddress := r.Address("web"), r.Address("own")
	shared, dedicated := pod{r, "shared-proxy"}, pod{r, "dedicated-proxy"}

	t.Log("pods use the assigned user ID and Envoy's real memory limit")
	allocatable := resource.MustParse(r.Kubectl("get", "nodes", "--output=jsonpath={.items[0].status.allocatable.memory}"))
	for p, limit := range map[pod]int64{shared: allocatable.Value(), dedicated: 256 << 20} {
		p.requireInProc(envoy, "status", "Uid:\t"+userID)
		p.requireInProc(sidecar, "cmdline", fmt.Sprintf("--envoy-memory-limit=%d\x00", limit))
	}

	t.Log("a frozen Envoy is restarted despite its 10-minute grace period; an Envoy without a control plane is not")
	r.System("scale", "deployment/aether-controller", "--replicas=0")
	must.NoError(t, syscall.Kill(shared.pid(sidecar), syscall.SIGSTOP))
	shared.await(envoy+".ready", "false")
	must.NoError(t, syscall.Kill(dedicated.pid(envoy), syscall.SIGSTOP))
	dedicated.await(sidecar+".ready", "false")
	if state := dedicated.page("8082", "/readyz"); !strings.Contains(state, "EnvoyUnresponsive") {
		t.Errorf("/readyz with a frozen Envoy: %s", state)
	}
	dedicated.await(envoy+".restartCount", "1")
	must.NoError(t, syscall.Kill(shared.pid(sidecar), syscall.SIGCONT))
	r.Address("own")
	r.Address("web")
	restarted := traffic.Start(t, dedicatedAddress, host, traffic.KeepAlive)
	if restarts := shared.get(envoy + ".restartCount"); restarts != "0" {
		t.Errorf("the healthy Envoy restarted %s times", restarts)
	}

	t.Log("the last pod of a Service gets new connections throughout its drain delay")
	flow := traffic.Start(t, sharedAddress, host, traffic.Fresh, traffic.WebSocket)
	r.System("scale", "deployment/coxswain-shared-proxy", "--replicas=0")
	r.Eventually(func(context.Context) string {
		if strings.Contains(shared.page("8080", "/metrics"), "\naether_drain_phase 2\n") {
			return ""
		}
		return "the drain delay has not ended"
	})
	flow.Stop(t)
	restarted.Stop(t)
}

func install(t *testing.T) *pods.Rig {
	t.Helper()
	root, err := build.Root(".")
	must.NoError(t, err)
	cache, err := build.Cache()
	must.NoError(t, err)
	helm, err := build.Helm(root).Find(cache)
	must.NoError(t, err)
	probe, err := build.Tool(root, "probe")
	must.NoError(t, err)
	file := filepath.Join(t.TempDir(), "values.yaml")
	must.NoError(t, os.WriteFile(file, []byte(values), 0o600))

	config := cluster.Config{Root: root, Dir: must.Get(cluster.NewDir(root))(t), Nodes: 1, Out: t.Output()}
	c, err := cluster.In(config.Dir)
	must.NoError(t, err)
	rel, err := release.New(release.Config{
		Cluster: c, Root: root, Programs: filepath.Join(root, "bin"), Probe: probe, Helm: helm,
		Envoy: os.Getenv("AETHER_ENVOY"), Values: []string{file}, Out: t.Output(),
	})
	must.NoError(t, err)
	t.Cleanup(func() {
		ctx := context.WithoutCancel(t.Context())
		if t.Failed() {
			t.Log(rel.State(ctx), rel.StateIn(ctx, "default"))
		}
		must.NoError(t, c.Down(ctx))
	})
	must.NoError(t, cluster.Up(t.Context(), config))
	must.NoError(t, rel.Up(t.Context()))
	return &pods.Rig{TB: t, Release: rel, Namespace: "default", Class: "coxswain"}
}

// pod is the only pod of a component.
type pod struct {
	*pods.Rig
	component string
}

func (p pod) get(path string) string {
	p.Helper()
	return p.Kubectl("get", "pods", "--all-namespaces", "--selector=app.kubernetes.io/component="+p.component, "--output=jsonpath={.items[0]"+path+"}")
}

func (p pod) await(path, want string) {
	p.Helper()
	p.Eventually(func(context.Context) string {
		if got := p.get(path); got != want {
			return fmt.Sprintf("%s%s is %s, want %s", p.component, path, got, want)
		}
		return ""
	})
}

func (p pod) page(port, path string) string {
	p.Helper()
	client := http.Client{Timeout: pods.Timeout, Transport: &http.Transport{DisableKeepAlives: true}}
	resp, err := client.Get("http://" + net.JoinHostPort(p.get(".status.podIP"), port) + path)
	must.NoError(p, err)
	defer resp.Body.Close()
	text, err := io.ReadAll(resp.Body)
	must.NoError(p, err)
	return string(text)
}

// pid returns the host PID of a container's process, whose cgroup is named after the container.
func (p pod) pid(container string) int {
	p.Helper()
	_, id, _ := strings.Cut(p.get(container+".containerID"), "://")
	processes, _ := filepath.Glob("/proc/[0-9]*")
	for _, dir := range processes {
		if groups, _ := os.ReadFile(dir + "/cgroup"); id != "" && strings.Contains(string(groups), id) {
			pid, err := strconv.Atoi(filepath.Base(dir))
			must.NoError(p, err)
			return pid
		}
	}
	p.Fatalf("container %q of %s has no process", id, p.component)
	return 0
}

func (p pod) requireInProc(container, file, want string) {
	p.Helper()
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/%s", p.pid(container), file))
	if err != nil || !strings.Contains(string(text), want) {
		p.Fatalf("%s of %s has no %q: %q, %v", file, p.component, want, text, err)
	}
}
