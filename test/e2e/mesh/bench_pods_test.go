//go:build cluster

package mesh_test

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	discoveryv1 "k8s.io/api/discovery/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	discoveryclient "k8s.io/client-go/kubernetes/typed/discovery/v1"
	"k8s.io/client-go/tools/clientcmd"

	"aether.io/aether/test/cluster/release"
	"aether.io/aether/test/framework/pods"
	"aether.io/aether/test/framework/traffic"
	"aether.io/aether/test/framework/wait"
)

// rounds is how often each measurement alternates between the things that it compares.
const rounds = 5

// BenchmarkMesh prints the cost of the mesh beside unmeshed pods on the same nodes. Run it with
// -benchtime 1x.
func BenchmarkMesh(b *testing.B) {
	c := newComparison(b)
	plain, meshed, opaque := c.plain, c.meshed, c.onDemand()
	for _, r := range []rig{plain, meshed} {
		r.Deploy(app{Name: "other", Node: serverNode})
	}
	paths := []path{plain.path("unmeshed"), c.minimalHTTP, c.declared, c.minimalTCP, opaque}
	printHeader(paths...)
	compare("HTTP latency at 1,000 requests/s (ms)", plain.latencies, paths...)
	compare("HTTP throughput, 32 connections (requests/s)", plain.requestRate, paths...)
	compare("TCP throughput, one echoed stream (MB/s)", plain.byteRate, paths...)
	c.compareModes(rounds, opaque)
	fmt.Printf("%-50s %20s %20s\n", "", "unmeshed", "meshed")
	compare("pod creation to application start (ms)", rig.startTimes, plain, meshed)
	compare("EndpointSlice write to first response (ms)", rig.endpointChanges, plain, meshed)
	fmt.Printf("%-50s %20.2f %20.2f\n", "agent and Envoy memory per pod (MiB)", plain.memoryPerPod(), meshed.memoryPerPod())
}

// comparison has the same pods outside the mesh and in a namespace with the declared HTTP mode.
type comparison struct {
	plain, meshed                     rig
	minimalHTTP, minimalTCP, declared path
}

func newComparison(b *testing.B) (c comparison) {
	c.meshed = newRig(b, managed, strict, declared)
	c.plain = c.meshed.sibling("plain")
	c.plain.Deploy(app{Name: "server", Node: serverNode}, app{Name: "client", Node: clientNode})
	c.minimalHTTP, c.minimalTCP = c.plain.floor()
	c.declared = c.meshed.meshedPath("meshed, declared", c.meshed.identity("client"))
	return c
}

// onDemand deploys the pods in a further namespace, where requests are carried as TCP.
func (c comparison) onDemand() path {
	return c.meshed.sibling("on-demand", managed, strict, onDemand).meshedPath("meshed, on demand", "")
}

// meshedPath deploys a client and a server, and waits until requests arrive with the identity.
func (r rig) meshedPath(name, identity string) path {
	r.Deploy(app{Name: "server", Node: serverNode}, app{Name: "client", Node: clientNode})
	p := r.path(name)
	r.awaitCaller(p.dial, p.http, identity)
	wait.Equal(r, "the deletion times of draining agents", "", func() string { // an upgrade leaves two Envoys on a node
		return r.System("get", "pods", "--selector=app.kubernetes.io/component=agent", "--output=jsonpath={.items[*].metadata.deletionTimestamp}")
	}, wait.Timeout(pods.Timeout))
	for _, node := range []string{clientNode, serverNode} {
		p.envoys = append(p.envoys, r.Process(release.Namespace, r.systemPod("agent", node), "envoy"))
	}
	return p
}

func printHeader(paths ...path) {
	fmt.Printf("%-50s", "median (90th percentile)")
	for _, p := range paths {
		fmt.Printf(" %20s", p.name)
	}
	fmt.Println()
}

// compare measures the subjects in alternating rounds and prints one line.
func compare[Subject rig | path](name string, measure func(Subject) []float64, subjects ...Subject) {
	printRow(name, alternate(rounds, measure, subjects...))
}

// alternate measures the subjects in turn, n times. It returns the samples of each in the order of the rounds.
func alternate[Subject rig | path](n int, measure func(Subject) []float64, subjects ...Subject) [][]float64 {
	samples := make([][]float64, len(subjects))
	for range n {
		for i, s := range subjects {
			samples[i] = append(samples[i], measure(s)...)
		}
	}
	return samples
}

func printRow(name string, samples [][]float64) {
	fmt.Printf("%-50s", name)
	for _, s := range samples {
		fmt.Printf(" %20s", fmt.Sprintf("%.2f (%.2f)", quantile(s, 0.5), quantile(s, 0.9)))
	}
	fmt.Println()
}

func quantile(samples []float64, q float64) float64 {
	return slices.Sorted(slices.Values(samples))[int(q*float64(len(samples)-1))]
}

func milliseconds(d time.Duration) float64 { return float64(d) / float64(time.Millisecond) }

const singlePod = `
apiVersion: v1
kind: Pod
metadata: {name: %[1]s}
spec:
  nodeName: ` + clientNode + `
  serviceAccountName: %[1]s
  automountServiceAccountToken: false
  securityContext: {runAsNonRoot: true, seccompProfile: {type: RuntimeDefault}}
  containers: [{name: app, image: ` + release.ProbeImage + `, args: [app, "8080,9090"], ` + restricted + `}]
`

// startTimes includes the issuance of an SVID, because each pod has a new ServiceAccount. Both results
// include the start of kubectl.
func (r rig) startTimes() (samples []float64) {
	for range 2 {
		name := "start-" + strconv.FormatInt(time.Now().UnixNano(), 36)
		r.Kubectl("create", "serviceaccount", name)
		began := time.Now()
		r.Apply(fmt.Sprintf(singlePod, name))
		r.Kubectl("wait", "--for=condition=Ready", "pod/"+name, waitFlag)
		started, err := time.Parse(time.RFC3339Nano, r.Kubectl("logs", name))
		if err != nil {
			r.Fatal(err)
		}
		samples = append(samples, milliseconds(started.Sub(began)))
		r.Kubectl("delete", "pod", name)
	}
	return samples
}

const manualService = `
apiVersion: v1
kind: Service
metadata: {name: manual}
spec: {ports: [{name: http, port: 80}]}
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata: {name: manual, labels: {` + discoveryv1.LabelServiceName + `: manual}}
addressType: IPv4
ports: [{name: http, port: 8080}]
endpoints: [{addresses: [%s]}]
`

// endpointChanges moves a Service between two pods. Each request uses a new connection, because kube-proxy
// does not move existing ones.
func (r rig) endpointChanges() (samples []float64) {
	config, err := clientcmd.BuildConfigFromFlags("", r.Cluster.Kubeconfig())
	if err != nil {
		r.Fatal(err)
	}
	api := discoveryclient.NewForConfigOrDie(config).EndpointSlices(r.Namespace)
	ips, names := []string{r.podIP("server"), r.podIP("other")}, []string{r.pod("server"), r.pod("other")}
	r.Apply(fmt.Sprintf(manualService, ips[0]))
	dial, address := r.from("client"), r.ServiceAddress("manual", "80")
	r.awaitServer(dial, address, names[0])
	for i := 1; i <= 4; i++ {
		<-time.After(1500 * time.Millisecond) // kube-proxy delays changes that are less than a second apart
		began := time.Now()
		patch := fmt.Appendf(nil, `{"endpoints":[{"addresses":[%q]}]}`, ips[i%2])
		if _, err := api.Patch(r.Context(), "manual", types.MergePatchType, patch, metav1.PatchOptions{}); err != nil {
			r.Fatal(err)
		}
		r.awaitServer(dial, address, names[i%2])
		samples = append(samples, milliseconds(time.Since(began)))
	}
	r.Kubectl("delete", "service/manual", "endpointslice/manual", "--ignore-not-found")
	return samples
}

// awaitServer polls address every millisecond until the named pod responds.
func (r rig) awaitServer(dial traffic.Dial, address, pod string) {
	transport := &http.Transport{DialContext: dial, DisableKeepAlives: true}
	wait.Equal(r, "the pod at "+address, pod, func() string {
		ctx, cancel := context.WithTimeout(r.Context(), time.Second)
		defer cancel()
		got, _ := get(ctx, transport, address) // a new Service refuses connections at first
		return got
	}, wait.Pause(time.Millisecond))
}

const manyPods = 40

// memoryPerPod returns the growth of the anonymous resident memory of one node's agent and Envoy for each
// added pod that has sent a request.
func (r rig) memoryPerPod() float64 {
	before := r.nodeMemory()
	r.Deploy(app{Name: "many", Node: clientNode, Replicas: manyPods, MilliCPU: 1})
	address := r.ServiceAddress("server", "80")
	for pod := range strings.FieldsSeq(r.Kubectl("get", "pods", "--selector=app=many", "--output=jsonpath={.items[*].metadata.name}")) {
		if _, _, err := (request{dial: r.DialFrom(pod), address: address}).send(r.Context()); err != nil {
			r.Fatal(err)
		}
	}
	after := r.nodeMemory()
	r.Kubectl("delete", "deployment", "many", "--cascade=foreground")
	return (after - before) / manyPods
}

func (r rig) nodeMemory() (mib float64) {
	pod := r.systemPod("agent", clientNode)
	for _, program := range []string{"aether-agent", "envoy"} {
		status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", r.Process(release.Namespace, pod, program)))
		if err != nil {
			r.Fatal(err)
		}
		_, rest, _ := strings.Cut(string(status), "RssAnon:")
		var kib float64
		if _, err := fmt.Sscan(rest, &kib); err != nil {
			r.Fatal(err)
		}
		mib += kib / 1024
	}
	return mib
}
