//go:build component && long

package agent_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"slices"
	"testing"
	"time"

	meshv1 "aether.io/aether/api/mesh/v1"
	"aether.io/aether/internal/model/fleet"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/model/scope"
	"aether.io/aether/test/framework/controlplane"
	"aether.io/aether/test/framework/flood"
	"aether.io/aether/test/framework/largemesh"
	"aether.io/aether/test/framework/netns"
	"aether.io/aether/test/framework/wait"
)

const (
	passLength = 5 * time.Second
	// The agent reads each pod's table back once, 27 to 33 s after it wrote it.
	settlePasses = 7
	probeAddress = "10.95.0.1"
)

// TestLongScale prints the results of "make bench BENCHFLAGS='-only scale'", on lines that start with
// "result: ". It asserts only that each change takes effect.
func TestLongScale(t *testing.T) {
	program := agentProgram(t)
	var endpoint, arrival []cost
	for _, size := range []struct{ local, services, pods int }{{110, 5000, 50_000}, {110, 500, 5000}} {
		t.Run(fmt.Sprint(size.pods, " pods"), func(t *testing.T) {
			// The fixture's Service and the probe Service are the other two.
			n := newLargeNode(t, program, size.local, largemesh.Mesh{Services: size.services - 2, Pods: size.pods - size.local})
			t.Logf("result: %d pods on the node, %d Services, %d pods in the mesh", size.local, size.services, size.pods)
			n.logMemory(t, "after enrollment")
			for range settlePasses {
				n.pass(t, 1, func() {})
			}
			n.logMemory(t, "at rest")
			n.loadServices(t)
			changed := n.measure(t, 50, n.switchEndpoint, n.callProbe, n.changeRemoteEndpoint)
			t.Logf("result:   endpoint change: %v", changed)
			added := n.measure(t, 50, n.addPeer, n.capturesPeer, n.addPeer)
			t.Logf("result:   new remote pod:  %v", added)
			n.logMemory(t, "after the changes")
			endpoint, arrival = append(endpoint, changed), append(arrival, added)
		})
	}
	if len(endpoint) == 2 {
		logGrowth(t, "an endpoint change", endpoint[0], endpoint[1])
		logGrowth(t, "a new remote pod", arrival[0], arrival[1])
	}
}

func logGrowth(t *testing.T, what string, large, small cost) {
	t.Logf("result: growth of %s (target: 2): latency %.2f, CPU time %.2f",
		what, float64(large.median)/float64(small.median), float64(large.agent+large.envoy)/float64(small.agent+small.envoy))
}

// largeNode is a node whose agent and Envoy are separate processes, in a simulated mesh.
type largeNode struct {
	*node
	cluster      *cluster
	remote       largemesh.Mesh
	agent, envoy *process
	local        []*netns.Pod
	client       *http.Client // calls from the last pod
	ready        int          // the local pod that is the probe Service's ready endpoint
	added        int          // remote pods that addPeer has added
	changed      int          // Services that changeRemoteEndpoint has changed
}

func localName(i int) string { return fmt.Sprint("local-", i) }

func newLargeNode(t *testing.T, program string, pods int, remote largemesh.Mesh) *largeNode {
	c := newCluster(t)
	lasting := controlplane.NewCA(t, 24*time.Hour) // no renewal disturbs the measurements
	c.CA.Set(lasting, lasting, lasting)
	c.Mount(lasting)
	c.PushRoots()
	c.serve()
	n := &largeNode{node: newNode(t, c), cluster: c, remote: remote}
	n.publish(remote.Records()...)
	n.agent, n.envoy = n.startProcesses(t, program)
	for i := range pods {
		pod := netns.New(t, n.config.NetnsDir)
		flood.Serve(t, pod.Listen(t, fmt.Sprint(":", appPort)), http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			_, _ = io.WriteString(w, localName(i))
		}))
		n.local = append(n.local, pod)
	}
	n.switchEndpoint()
	for i, pod := range n.local {
		c.schedule(localName(i), func(w *meshv1.Workload) { w.Ips = []string{pod.IP.String()} })
	}
	n.awaitEnrollment(t)
	// Each pod calls a Service and another pod, so that Envoy has the state that traffic creates.
	for i, pod := range n.local {
		n.client = &http.Client{Transport: &http.Transport{DialContext: pod.DialContext}}
		t.Cleanup(n.client.CloseIdleConnections)
		n.await(t, "a call to the probe Service", n.callProbe)
		next := (i + 1) % pods
		n.await(t, "a call to a pod", func() error { return n.call(addressOf(n.local[next], appPort), next) })
	}
	return n
}

// awaitEnrollment waits longer than await, because all pods join at once.
func (n *largeNode) awaitEnrollment(t *testing.T) {
	wait.For(t, "all pods are enrolled", func() error {
		for i := range n.local {
			if n.cluster.reason(localName(i)) == "" {
				return fmt.Errorf("pod %s is not", localName(i))
			}
		}
		return nil
	}, wait.Timeout(10*timeout), wait.Dump(n.dump))
}

func (n *largeNode) publish(records ...*resource.Resource) {
	n.cluster.Cache.Publish(map[scope.Scope]resource.Delta{scope.Registry(): {Changed: records}}, resource.Watermark{})
}

// switchEndpoint moves the readiness of a Service with ten endpoints between its two local pods.
func (n *largeNode) switchEndpoint() {
	n.ready = 1 - n.ready
	s := n.remote.Service(0)
	s.Namespace, s.Name, s.ClusterIps = namespace, "probe", []string{probeAddress}
	for i, e := range s.GetPorts()[0].GetEndpoints() {
		e.Ready, e.Serving = i == n.ready, i == n.ready
		if i < 2 {
			e.Ip, e.PodNamespace, e.PodName, e.Node = n.local[i].IP.String(), namespace, localName(i), nodeName
			e.Identity = controlplane.Identity(namespace, localName(i)).String()
		}
	}
	n.publish(largemesh.Record(namespace+"/probe", s))
}

// loadServices calls the ten Services that the measurements change, until Envoy has their clusters. The calls get no answer.
func (n *largeNode) loadServices(t *testing.T) {
	impatient := &http.Client{Transport: n.client.Transport, Timeout: 100 * time.Millisecond}
	admin := &http.Client{Transport: &http.Transport{DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, "unix", n.config.AdminSocket)
	}}}
	defer admin.CloseIdleConnections()
	for i := range 10 {
		s := n.remote.Service(i)
		n.await(t, "the cluster of a Service", func() error {
			_, _ = get(impatient, s.GetClusterIps()[0])
			stat, err := get(admin, "envoy/stats?filter=/"+s.GetName()+"/80.membership_total")
			return errors.Join(err, expect(stat != "", true))
		})
	}
}

// changeRemoteEndpoint makes another endpoint of a Service that Envoy has unready.
func (n *largeNode) changeRemoteEndpoint() {
	s := n.remote.Service(n.changed % 10)
	s.Ports[0].Endpoints[n.changed/10].Ready = false
	n.changed++
	n.publish(largemesh.Record(s.GetNamespace()+"/"+s.GetName(), s))
}

func (n *largeNode) callProbe() error { return n.call(probeAddress+":80", n.ready) }

func (n *largeNode) call(target string, pod int) error {
	body, err := get(n.client, target)
	if err != nil {
		return err
	}
	return expect(body, localName(pod))
}

func (n *largeNode) addPeer() {
	peer := n.remote.Peer(n.remote.Pods + n.added)
	n.added++
	// The pod also joins a Service that Envoy has.
	s := n.remote.Service(n.added % 10)
	s.Ports[0].Endpoints = append(s.Ports[0].Endpoints, &meshv1.Endpoint{
		Ip: peer.GetIp(), Port: 8080, PodNamespace: s.GetNamespace(), PodName: peer.GetName(), Node: peer.GetNode(),
		Identity: s.GetPorts()[0].GetEndpoints()[0].GetIdentity(), Ready: true, Serving: true,
	})
	n.publish(largemesh.Record(peer.GetIp(), peer), largemesh.Record(s.GetNamespace()+"/"+s.GetName(), s))
}

// capturesPeer succeeds if the last pod captures the newest remote pod. The pod's own kernel accepts a
// captured connection at once, and nothing answers any other.
func (n *largeNode) capturesPeer() error {
	ctx, cancel := context.WithTimeout(n.t.Context(), 2*time.Millisecond)
	defer cancel()
	conn, err := n.local[len(n.local)-1].DialContext(ctx, "tcp", n.remote.Peer(n.remote.Pods+n.added-1).GetIp()+":80")
	if err != nil {
		return err
	}
	return conn.Close()
}

// cost is the cost of one change.
type cost struct{ median, p90, agent, envoy time.Duration }

func (c cost) String() string {
	const step = 10 * time.Microsecond
	return fmt.Sprintf("median %v, 90th percentile %v; CPU time: agent %v, Envoy %v", c.median.Round(step), c.p90.Round(step), c.agent.Round(step), c.envoy.Round(step))
}

// measure returns the latency from change until probe succeeds, and the CPU time of silent. The second
// change has no probe, because a request would add a constant cost and so hide the growth.
func (n *largeNode) measure(t *testing.T, count int, change func(), probe func() error, silent func()) cost {
	var took []time.Duration
	n.pass(t, count, func() {
		at := time.Now()
		change()
		for err := probe(); err != nil; err = probe() {
			if time.Since(at) > timeout {
				t.Fatalf("the change has not taken effect: %v", err)
			}
		}
		took = append(took, time.Since(at))
	})
	slices.Sort(took)
	busy, idle := n.pass(t, count, silent), n.pass(t, count, func() {})
	return cost{median: took[count/2], p90: took[count*9/10], agent: busy.agent - idle.agent, envoy: busy.envoy - idle.envoy}
}

// usage is the CPU time of both processes.
type usage struct{ agent, envoy time.Duration }

// pass spreads count steps over passLength, and returns the median usage of a step. A mean would depend on
// whether the pass includes the agent's periodic check of each pod. The pass waits for the agent after each
// step, so that no two are merged.
func (n *largeNode) pass(t *testing.T, count int, step func()) usage {
	tick := time.NewTicker(passLength / time.Duration(count))
	defer tick.Stop()
	var agent, envoy []time.Duration
	for range count {
		before := usage{n.agent.cpu(t), n.envoy.cpu(t)}
		step()
		<-tick.C
		n.await(t, "the agent's acknowledgement", func() error {
			return expect(slices.ContainsFunc(n.cluster.Cache.Proxies(), func(p fleet.Proxy) bool { return p.Scope == scope.Registry() && p.Current }), true)
		})
		agent, envoy = append(agent, n.agent.cpu(t)-before.agent), append(envoy, n.envoy.cpu(t)-before.envoy)
	}
	slices.Sort(agent)
	slices.Sort(envoy)
	return usage{agent[count/2], envoy[count/2]}
}

func (n *largeNode) memoryUse(t *testing.T) string {
	agent, envoy, files := n.agent.memory(t, "VmRSS"), n.envoy.memory(t, "VmRSS"), sizeOfFiles(t, n.memory)
	kernel := n.agent.kernelMemory(t)
	total := agent + envoy + files + kernel
	return fmt.Sprintf("%d MiB = agent %d + Envoy %d + volume %d + kernel %d", total>>20, agent>>20, envoy>>20, files>>20, kernel>>20)
}

func (n *largeNode) logMemory(t *testing.T, when string) {
	t.Logf("result:   memory %s: %s; peaks: agent %d, Envoy %d",
		when, n.memoryUse(t), n.agent.memory(t, "VmHWM")>>20, n.envoy.memory(t, "VmHWM")>>20)
}
