//go:build cluster

package mesh_test

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/api/resource"

	"aether.io/aether/test/cluster/release"
	"aether.io/aether/test/framework/flood"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/traffic"
)

// workerPod calls a URL as soon as its first container starts.
const workerPod = `
apiVersion: v1
kind: Pod
metadata: {name: %[1]s}
spec:
  nodeName: %[2]s
  restartPolicy: Never
  terminationGracePeriodSeconds: 1
  automountServiceAccountToken: false
  securityContext: {runAsNonRoot: true, seccompProfile: {type: RuntimeDefault}}
  containers:
    - {name: announce, image: ` + release.ProbeImage + `, args: [get, %[3]q], resources: {requests: {cpu: 20m}}, ` + restricted + `}
    - {name: app, image: ` + release.ProbeImage + `, args: [app, "8080,9090"], resources: {requests: {cpu: 20m}}, ` + restricted + `}
`

// callback is the outcome of a driver's first connection to a worker.
type callback struct {
	address string
	err     error
}

func TestPodsLongNewStrictPodsCanBeCalledBack(t *testing.T) {
	const starts = 20
	r := newRig(t, managed, strict)
	r.Deploy(app{Name: "driver", Node: clientNode})
	dial, url := r.from("driver"), "http://"+net.JoinHostPort(r.podIP("driver"), "7000")
	callbacks := make(chan callback, 2*starts)
	flood.Serve(t, r.ListenIn(r.pod("driver"), ":7000"), http.HandlerFunc(func(_ http.ResponseWriter, req *http.Request) {
		ip, _, _ := net.SplitHostPort(req.RemoteAddr)
		address := net.JoinHostPort(ip, "9090")
		// Envoy accepts a captured connection even if the worker does not listen yet. The worker refuses any other.
		conn, err := dial(req.Context(), "tcp", address)
		if err == nil {
			_ = conn.Close()
		}
		callbacks <- callback{address, err}
	}))
	for name, node := range map[string]string{"on the driver's node": clientNode, "on another node": serverNode} {
		t.Run(name, func(t *testing.T) {
			r := r.in(t)
			for i := range starts {
				worker := fmt.Sprintf("worker-%s-%d", node, i)
				r.Apply(fmt.Sprintf(workerPod, worker, node, url))
				r.Eventually(func(context.Context) string {
					if len(callbacks) == 0 {
						return worker + " has not called the driver"
					}
					return ""
				})
				first := <-callbacks
				if first.err != nil {
					t.Errorf("call %s back: %v", worker, first.err)
				}
				r.awaitGreeting(dial, first.address)
				r.Kubectl("delete", "pod", worker, "--wait=false")
			}
		})
	}
}

// awaitGreeting waits until the server-first protocol of "probe app" answers at address.
func (r rig) awaitGreeting(dial traffic.Dial, address string) {
	r.Helper()
	r.Eventually(func(ctx context.Context) string {
		s, err := traffic.Connect(ctx, dial, address)
		if err != nil {
			return err.Error()
		}
		_ = s.Close()
		return ""
	})
}

// busyPod uses all the CPU that it gets, and ends by itself if the test is killed.
const busyPod = `
apiVersion: v1
kind: Pod
metadata: {name: busy-%[1]d, labels: {app: busy}}
spec:
  nodeName: ` + serverNode + `
  restartPolicy: Never
  terminationGracePeriodSeconds: 1
  automountServiceAccountToken: false
  securityContext: {runAsNonRoot: true, seccompProfile: {type: RuntimeDefault}}
  containers:
    - {name: spin, image: ` + release.ProbeImage + `, args: [spin, %[2]s], resources: {requests: {cpu: %[3]dm}}, ` + restricted + `}
`

func TestPodsLongStartOnABusyNode(t *testing.T) {
	const (
		replicas = 30
		busyPods = 4
		busyFor  = 200 * time.Second
	)
	r := newRig(t, managed, strict)
	outside := r.sibling("outside")
	agent := r.systemPod("agent", serverNode)
	restarts := func() string {
		return r.System("get", "pod", agent, "--output=jsonpath={.status['initContainerStatuses','containerStatuses'][*].restartCount}")
	}
	before := restarts()

	// The kernel divides the CPU by requests, so the busy pods request most of what the node has.
	share := r.allocatableMilliCPU(serverNode) * 6 / 10 / busyPods
	for i := range busyPods {
		outside.Apply(fmt.Sprintf(busyPod, i, busyFor, share))
	}
	outside.Kubectl("wait", "--for=condition=Ready", "pods", "--selector=app=busy", waitFlag)

	start := time.Now()
	r.Apply(app{Name: "server", Node: serverNode, Replicas: replicas, MilliCPU: 5}.Manifest())
	r.Kubectl("rollout", "status", "deployment/server", "--timeout="+busyFor.String())
	phases := outside.Kubectl("get", "pods", "--output=jsonpath={.items[*].status.phase}")
	outside.Kubectl("delete", "pods", "--all", "--wait=false")
	failures := r.Kubectl("get", "events", "--field-selector=reason=FailedCreatePodSandBox", `--output=jsonpath={range .items[*]}{.message}{"\n"}{end}`)
	t.Logf("%d pods were ready after %v; failed sandboxes: %q", replicas, time.Since(start).Round(time.Second), failures)

	if strings.Count(phases, "Running") != busyPods {
		t.Errorf("the pods were ready only after the load had ended: the busy pods are %s", phases)
	}
	r.awaitMeshed("True")
	if after := restarts(); after != before {
		t.Errorf("the restart counts of the agent and its Envoy went from %s to %s", before, after)
	}
}

func (r rig) allocatableMilliCPU(node string) int64 {
	r.Helper()
	cpu, err := resource.ParseQuantity(r.Kubectl("get", "node", node, "--output=jsonpath={.status.allocatable.cpu}"))
	must.NoError(r, err)
	return cpu.MilliValue()
}
