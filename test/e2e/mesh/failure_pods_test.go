//go:build cluster

package mesh_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"syscall"
	"testing"

	"aether.io/aether/test/cluster/release"
	"aether.io/aether/test/framework/traffic"
)

// progress waits until a flow has sent a further 200 requests.
func (r rig) progress(flow *traffic.Flow) {
	r.Helper()
	total := func() (n int) {
		for _, count := range flow.Counts() {
			n += count
		}
		return n
	}
	want := total() + 200
	r.Eventually(func(context.Context) string {
		if got := total(); got < want {
			return fmt.Sprintf("%d requests were sent, want %d", got, want)
		}
		return ""
	})
}

// allKinds includes the clients that never retry.
var allKinds = append(slices.Clone(traffic.Kinds), traffic.Once)

// componentPods returns the names of a component's pods.
func (r rig) componentPods(component string) []string {
	r.Helper()
	names := strings.Fields(r.System("get", "pods", "--selector=app.kubernetes.io/component="+component, "--output=jsonpath={.items[*].metadata.name}"))
	if len(names) == 0 {
		r.Fatalf("component %s has no pods", component)
	}
	return names
}

// kill kills the process of a component in all its pods at once, and waits until they have restarted.
func (r rig) kill(component string) {
	r.Helper()
	restarts := func(pod string) string {
		return r.System("get", "pod", pod, "--output=jsonpath={.status['containerStatuses','initContainerStatuses'][*].restartCount}")
	}
	before := map[string]string{}
	var pids []int
	for _, pod := range r.componentPods(component) {
		before[pod] = restarts(pod)
		pids = append(pids, r.Process(release.Namespace, pod, "aether-"+component))
	}
	for _, pid := range pids {
		if err := syscall.Kill(pid, syscall.SIGKILL); err != nil {
			r.Fatal(err)
		}
	}
	for pod, was := range before {
		r.Eventually(func(context.Context) string {
			if restarts(pod) == was {
				return pod + " has not restarted"
			}
			return ""
		})
		r.System("wait", "--for=condition=Ready", "pod/"+pod, waitFlag)
	}
}

// roll replaces an application's pods and waits until the old ones are gone.
func (r rig) roll(name string) {
	r.Helper()
	old := strings.Fields(r.Kubectl("get", "pods", "--selector=app="+name, "--output=name"))
	r.Kubectl("rollout", "restart", "deployment/"+name)
	r.Kubectl("rollout", "status", "deployment/"+name, waitFlag)
	r.Kubectl(append([]string{"wait", "--for=delete", waitFlag}, old...)...)
}

func TestPodsMeshLosesNoRequests(t *testing.T) {
	r := newRig(t, managed, strict)
	r.Gateway("edge", "shop.example.com", "server")
	r.Deploy(app{Name: "server", Node: serverNode, Replicas: 2}, app{Name: "client", Node: clientNode})
	client, address, gateway := r.from("client"), r.ServiceAddress("server", "80"), r.awaitGateway("edge")
	r.awaitCaller(client, address, r.identity("client"))

	for _, component := range []string{"controller", "registrar", "agent"} {
		t.Run("the "+component+" is killed", func(t *testing.T) {
			r := r.in(t)
			flow, open := traffic.StartFrom(t, client, address, "server", allKinds...), r.open(client, r.ServiceAddress("server", "90"))
			r.kill(component)
			r.progress(flow)
			flow.Stop(t)
			open.check(t, "still open")
		})
	}
	// The rollouts also show that the restarted components enroll pods and deliver endpoints. A server that
	// closes its connections at SIGTERM can drop a request in transit, which must then be idempotent.
	r.Deploy(app{Name: "delayed", Node: serverNode, Replicas: 2, StopDelay: 3})
	r.Gateway("edge-delayed", "shop.example.com", "delayed")
	r.awaitCaller(client, r.ServiceAddress("delayed", "80"), r.identity("client"))
	for server, tt := range map[string]struct {
		gateway string
		kinds   []traffic.Kind
	}{"server": {gateway, traffic.Kinds}, "delayed": {r.awaitGateway("edge-delayed"), allKinds}} {
		t.Run("Deployment "+server+" rolls", func(t *testing.T) {
			r := r.in(t)
			inner := traffic.StartFrom(t, client, r.ServiceAddress(server, "80"), server, tt.kinds...)
			edge := traffic.Start(t, tt.gateway, "shop.example.com", tt.kinds...)
			r.roll(server)
			r.progress(inner)
			inner.Stop(t)
			edge.Stop(t)
		})
	}
}

// freeze stops the processes of all mesh components. They continue when the returned function is called or
// the test ends.
func (r rig) freeze() (thaw func()) {
	r.Helper()
	var pids []int
	for _, component := range []string{"controller", "registrar", "agent"} {
		for _, pod := range r.componentPods(component) {
			pids = append(pids, r.Process(release.Namespace, pod, "aether-"+component))
		}
	}
	signal := func(s syscall.Signal) {
		for _, pid := range pids {
			_ = syscall.Kill(pid, s) // the kubelet may have restarted a frozen process
		}
	}
	thaw = func() { signal(syscall.SIGCONT); pids = nil }
	r.Cleanup(thaw)
	signal(syscall.SIGSTOP)
	return thaw
}

func TestPodsOutsideTheMeshStartWhileAetherIsDown(t *testing.T) {
	r := newRig(t, managed)
	outside := r.sibling("outside")
	r.Deploy(app{Name: "server", Node: serverNode})
	thaw := r.freeze()

	r.Apply(app{Name: "client", Node: clientNode}.Manifest())
	outside.Deploy(app{Name: "client", Node: clientNode})
	outside.awaitCaller(outside.from("client"), r.ServiceAddress("server", "80"), "") // permissive mode admits plaintext
	if phase := r.PodField("client", ".status.phase"); phase != "Pending" {
		t.Errorf("a pod in a managed namespace is %s while its agent is down, want Pending", phase)
	}

	thaw()
	r.Kubectl("rollout", "status", "deployment/client", waitFlag)
	r.awaitCaller(r.from("client"), r.ServiceAddress("server", "80"), r.identity("client"))
}
