//go:build cluster

package mesh_test

import (
	"context"
	"maps"
	"slices"
	"sync"
	"testing"
	"time"

	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/traffic"
)

// Both Services have one endpoint on the lost node. gRPC has its own, because the failed connections of other
// protocols would get that endpoint ejected.
const lostNodeServices = `
apiVersion: v1
kind: Service
metadata: {name: servers}
spec:
  selector: {role: server}
  ports: [{name: http, port: 80, targetPort: 8080}, {name: greeting, port: 90, targetPort: 9090}]
---
apiVersion: v1
kind: Service
metadata: {name: grpc}
spec:
  selector: {role: server}
  ports: [{name: grpc, port: 80, targetPort: 8080, appProtocol: kubernetes.io/h2c}]
`

const dropAll = `table inet lost {
  chain in { type filter hook prerouting priority -500; iifname eth0 drop; }
  chain out { type filter hook postrouting priority 500; oifname eth0 drop; }
}
`

const (
	// noticeTime is the documented time after which no call goes to a silent peer.
	noticeTime = 30 * time.Second
	// outageTime includes the removal of the node's endpoints, after about 50 s.
	outageTime   = 70 * time.Second
	callInterval = 200 * time.Millisecond
)

// steadyCaller starts calls at a fixed rate, so that a call that hangs does not reduce the load.
type steadyCaller struct {
	config traffic.Config
	kind   traffic.Kind

	mu     sync.Mutex // guards the fields below
	sent   int
	failed []time.Duration // the start of each failed call, from the start of run
	err    error
}

// run returns when all calls that started within outageTime have ended.
func (c *steadyCaller) run(ctx context.Context) {
	var calls sync.WaitGroup
	defer calls.Wait()
	tick := time.NewTicker(callInterval)
	defer tick.Stop()
	for began := time.Now(); time.Since(began) < outageTime && ctx.Err() == nil; <-tick.C {
		start := time.Since(began)
		calls.Go(func() { c.record(start, c.config.Send(ctx, c.kind)) })
	}
}

// fillPools makes overlapping calls, which Envoy spreads over its workers. A worker without a pooled connection would
// soon fail to open one, and so get the endpoint ejected.
func (c *steadyCaller) fillPools(ctx context.Context) {
	var calls sync.WaitGroup
	defer calls.Wait()
	for range 20 {
		calls.Go(func() {
			for range 20 {
				c.record(0, c.config.Send(ctx, c.kind))
			}
		})
	}
}

func (c *steadyCaller) record(start time.Duration, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.sent++
	if err != nil {
		c.failed, c.err = append(c.failed, start), err
	}
}

func TestPodsLongCallsAvoidALostNode(t *testing.T) {
	r := &nodeRig{rig: newRig(t, managed, strict)}
	r.removeExtraNodeAfter()
	must.NoError(t, r.Cluster.AddNode(t.Context(), r.Root, extraNode))
	must.NoError(t, r.Load(t.Context()))
	r.System("delete", "pod", r.systemPod("agent", extraNode.Name()), waitFlag) // skips the backoff of the image pull
	r.System("rollout", "status", "daemonset/aether-agent", waitFlag)
	r.Apply(lostNodeServices)
	r.Gateway("http", "shop.example.com", "servers")
	r.Gateway("grpc", "shop.example.com", "grpc")
	r.Deploy(app{Name: "client", Node: clientNode},
		app{Name: "server", Node: serverNode, Labels: "role: server", MilliCPU: 100},
		app{Name: "lost", Node: extraNode.Name(), Labels: "role: server", MilliCPU: 100})
	r.awaitMeshed("True")

	fromPod := func(service, port string) traffic.Config {
		return traffic.Config{Dial: r.from("client"), Address: r.ServiceAddress(service, port), Host: service}
	}
	through := func(gateway string) traffic.Config {
		return traffic.Config{Address: r.awaitGateway(gateway), Host: "shop.example.com"}
	}
	callers := map[string]*steadyCaller{
		"mesh, HTTP/1.1 POST":    {config: fromPod("servers", "80"), kind: traffic.Once},
		"mesh, gRPC":             {config: fromPod("grpc", "80"), kind: traffic.GRPC},
		"mesh, TCP":              {config: fromPod("servers", "90"), kind: traffic.TCP},
		"Gateway, HTTP/1.1 POST": {config: through("http"), kind: traffic.Once},
		"Gateway, gRPC":          {config: through("grpc"), kind: traffic.GRPC},
	}
	for name, c := range callers {
		c.fillPools(t.Context())
		if len(c.failed) > 0 {
			t.Fatalf("%s: %d calls failed before the outage: %v", name, len(c.failed), c.err)
		}
		c.sent = 0
	}

	r.onNode(extraNode, "nft --file -", dropAll)
	var all sync.WaitGroup
	for _, c := range callers {
		all.Go(func() { c.run(t.Context()) })
	}
	all.Wait()
	for _, name := range slices.Sorted(maps.Keys(callers)) {
		c := callers[name]
		last := slices.Max(append(c.failed, 0))
		t.Logf("%s: %d of %d calls failed, and the last of them started after %.0f s", name, len(c.failed), c.sent, last.Seconds())
		if last > noticeTime {
			t.Errorf("%s: a call failed after the node was silent for %s: %v", name, noticeTime, c.err)
		}
	}
	if len(callers["mesh, gRPC"].failed) == 0 {
		t.Error("no gRPC call failed, so the lost node had no connection")
	}
}
