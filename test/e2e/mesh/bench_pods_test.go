//go:build cluster

package mesh_test

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	discoveryv1 "k8s.io/api/discovery/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	discoveryclient "k8s.io/client-go/kubernetes/typed/discovery/v1"
	"k8s.io/client-go/tools/clientcmd"

	"aether.io/aether/test/cluster/release"
	"aether.io/aether/test/framework/traffic"
)

// rounds is how often each measurement alternates between unmeshed and meshed pods.
const rounds = 3

// BenchmarkMesh prints the cost of the mesh beside unmeshed pods on the same nodes. Run it with
// -benchtime 1x.
func BenchmarkMesh(b *testing.B) {
	meshed := newRig(b, managed, strict)
	plain := meshed.sibling("plain")
	for _, r := range []rig{plain, meshed} {
		r.Deploy(app{Name: "server", Node: serverNode}, app{Name: "other", Node: serverNode}, app{Name: "client", Node: clientNode})
	}
	fmt.Printf("%-50s %10s %10s %10s\n", "median of each measurement", "unmeshed", "meshed", "difference")
	for _, m := range []struct {
		name    string
		measure func(rig) []float64
	}{
		{"HTTP latency at 1,000 requests/s (ms)", rig.latencies},
		{"HTTP throughput, 32 connections (requests/s)", rig.requestRate},
		{"TCP throughput, one echoed stream (MB/s)", rig.byteRate},
		{"pod creation to application start (ms)", rig.startTimes},
		{"EndpointSlice write to first response (ms)", rig.endpointChanges},
	} {
		var without, with []float64
		for range rounds {
			without, with = append(without, m.measure(plain)...), append(with, m.measure(meshed)...)
		}
		base, got := quantile(without, 0.5), quantile(with, 0.5)
		fmt.Printf("%-50s %10.2f %10.2f %+10.2f   (%d samples; 90th percentile %.2f and %.2f)\n", m.name, base, got, got-base, len(with), quantile(without, 0.9), quantile(with, 0.9))
	}
	base, got := plain.memoryPerPod(), meshed.memoryPerPod()
	fmt.Printf("%-50s %10.2f %10.2f %+10.2f   (%d pods)\n", "agent and Envoy memory per pod (MiB)", base, got, got-base, manyPods)
}

func quantile(samples []float64, q float64) float64 {
	slices.Sort(samples)
	return samples[int(q*float64(len(samples)-1))]
}

func milliseconds(d time.Duration) float64 { return float64(d) / float64(time.Millisecond) }

// get sends one request and returns the name of the pod that responded.
func get(ctx context.Context, transport *http.Transport, address string) (string, error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+address, http.NoBody)
	if err != nil {
		return "", err
	}
	req.Header.Set("echo-body", "ok")
	resp, err := transport.RoundTrip(req)
	if err != nil {
		return "", err
	}
	defer resp.Body.Close()
	if _, err := io.Copy(io.Discard, resp.Body); err != nil || resp.StatusCode != http.StatusOK {
		return "", fmt.Errorf("%s (read error: %w)", resp.Status, err)
	}
	return resp.Header.Get("echo-backend"), nil
}

// load runs clients with one connection each for a duration. Each calls next before a request, and
// receives its latency afterwards.
func (r rig) load(clients int, lasts time.Duration, next func(), done func(time.Duration)) {
	dial, address := r.from("client"), r.ServiceAddress("server", "80")
	end := time.Now().Add(lasts)
	var all sync.WaitGroup
	for range clients {
		all.Go(func() {
			transport := &http.Transport{DialContext: dial}
			defer transport.CloseIdleConnections()
			for time.Now().Before(end) {
				next()
				began := time.Now()
				if _, err := get(r.Context(), transport, address); err != nil {
					r.Error(err)
					return
				}
				done(time.Since(began))
			}
		})
	}
	all.Wait()
}

func (r rig) latencies() (samples []float64) {
	const lasts = 5 * time.Second
	tick := time.NewTicker(time.Millisecond)
	defer tick.Stop()
	var mu sync.Mutex
	r.load(4, lasts, func() { <-tick.C }, func(took time.Duration) {
		mu.Lock()
		defer mu.Unlock()
		samples = append(samples, milliseconds(took))
	})
	return samples
}

func (r rig) requestRate() []float64 {
	const lasts = 4 * time.Second
	var requests atomic.Int64
	r.load(32, lasts, func() {}, func(time.Duration) { requests.Add(1) })
	return []float64{float64(requests.Load()) / lasts.Seconds()}
}

func (r rig) byteRate() []float64 {
	const chunk, chunks = 1 << 20, 512
	s := r.open(r.from("client"), r.ServiceAddress("server", "90"))
	defer s.Conn.Close()
	if err := s.Conn.SetDeadline(time.Now().Add(time.Minute)); err != nil {
		r.Fatal(err)
	}
	began, data := time.Now(), make([]byte, chunk)
	go func() { // a failed write makes the read below fail
		for range chunks {
			if _, err := s.Conn.Write(data); err != nil {
				return
			}
		}
	}()
	buffer := make([]byte, chunk)
	for range chunks {
		if _, err := io.ReadFull(s.Conn, buffer); err != nil {
			r.Fatal(err)
		}
	}
	return []float64{chunk * chunks / 1e6 / time.Since(began).Seconds()}
}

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
	for range 4 {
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
	ips, names := []string{r.PodField("server", ".status.podIP"), r.PodField("other", ".status.podIP")}, []string{r.pod("server"), r.pod("other")}
	r.Apply(fmt.Sprintf(manualService, ips[0]))
	dial, address := r.from("client"), r.ServiceAddress("manual", "80")
	r.awaitServer(dial, address, names[0])
	for i := 1; i <= 6; i++ {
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
	for deadline := time.Now().Add(time.Minute); time.Now().Before(deadline); <-time.After(time.Millisecond) {
		ctx, cancel := context.WithTimeout(r.Context(), time.Second)
		got, _ := get(ctx, transport, address) // a new Service refuses connections at first
		cancel()
		if got == pod {
			return
		}
	}
	r.Fatalf("pod %s does not respond at %s", pod, address)
}

const manyPods = 40

// memoryPerPod returns the growth of the anonymous resident memory of one node's agent and Envoy for each
// added pod that has sent a request.
func (r rig) memoryPerPod() float64 {
	before := r.nodeMemory()
	r.Deploy(app{Name: "many", Node: clientNode, Replicas: manyPods})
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
