//go:build component

// Package agent_test runs the whole agent with a real Envoy, CA, discovery servers and CNI plugin, on pods
// that are network namespaces.
package agent_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	routev3 "github.com/envoyproxy/go-control-plane/envoy/config/route/v3"

	meshv1 "aether.io/aether/api/mesh/v1"
	"aether.io/aether/internal/discovery/health"
	"aether.io/aether/internal/mesh/agent"
	"aether.io/aether/internal/mesh/agent/lifecycle"
	"aether.io/aether/internal/mesh/capture"
	"aether.io/aether/internal/mesh/sandbox"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/test/framework/controlplane"
	"aether.io/aether/test/framework/flood"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/netns"
)

// rig is a node with the pods "client" and "web".
type rig struct {
	*node
	cluster     *cluster
	stopServers func()
	client, web *netns.Pod
	downloads   flood.Server
	uncaptured  atomic.Int64 // connections that reached the cluster IP
}

func TestAgent(t *testing.T) {
	c := newCluster(t)
	r := &rig{node: newNode(t, c), cluster: c, stopServers: c.serve()}
	r.client, r.web = r.newPod(), r.newPod()
	r.serveClusterIP()
	r.startAgent()
	r.startEnvoy()
	r.awaitHealth(t, health.Ready, "")
	for _, step := range []struct {
		name string
		run  func(*testing.T)
	}{
		{"new pods start inside the mesh", r.newPods},
		{"an endpoint changes", r.endpointChange},
		{"ADD names the missing record and passes an excluded pod", r.waitingPods},
		{"a running pod joins", r.runningPod},
		{"IPv6-only and dual-stack pods join", r.ipv6Pods},
		{"a pod that cannot join says why", r.failedPods},
		{"a route that Envoy rejects is NACKed", r.rejectedRoute},
		{"the CA rotates without losing a request", r.rotation},
		{"the agent rejoins after missing a whole rotation", r.missedRotation},
		{"the agent restarts while the servers are down", r.agentRestart},
		{"it restarts with damaged stores", r.damagedStores},
		{"Envoy restarts", r.envoyRestart},
		{"the agent's pod is replaced", r.podReplacement},
		{"the namespace leaves and rejoins without losing a request", r.leaveAndRejoin},
		{"a sandbox is replaced and deleted", r.deletion},
	} {
		if !t.Run(step.name, step.run) {
			return
		}
	}
}

// newPod returns a pod whose application answers with the identity of its caller, if there is one.
func (r *rig) newPod() *netns.Pod { return r.newPodWith(netns.IPv4Only) }

func (r *rig) newPodWith(families netns.Families) *netns.Pod {
	pod := netns.NewWith(r.t, r.config.NetnsDir, families)
	for _, port := range []int{appPort, probePort} {
		flood.Serve(r.t, pod.Listen(r.t, fmt.Sprint(":", port)), http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
			_, _ = io.WriteString(w, req.Header.Get("X-Forwarded-Client-Cert"))
			r.downloads.ServeHTTP(w, req)
		}))
	}
	return pod
}

func serviceAddress() string { return netip.AddrPortFrom(netns.NodeIP(), servicePort).String() }

func addressOf(pod *netns.Pod, port uint16) string { return netip.AddrPortFrom(pod.IP, port).String() }

// serveClusterIP does kube-proxy's job: it forwards the connections that are not captured.
func (r *rig) serveClusterIP() {
	l := must.OrPanic(new(net.ListenConfig).Listen(r.t.Context(), "tcp", serviceAddress()))
	r.t.Cleanup(func() { _ = l.Close() })
	pipe := func(to, from net.Conn) {
		_, _ = io.Copy(to, from)
		_ = to.Close()
	}
	go func() { // returns when l is closed
		for in, err := l.Accept(); err == nil; in, err = l.Accept() {
			r.uncaptured.Add(1)
			if out, err := new(net.Dialer).DialContext(r.t.Context(), "tcp", addressOf(r.web, appPort)); err != nil {
				_ = in.Close()
			} else {
				go pipe(in, out)
				go pipe(out, in)
			}
		}
	}()
}

func clientIn(pod *netns.Pod, keepAlive bool) *http.Client {
	return &http.Client{Transport: &http.Transport{DialContext: pod.DialContext, DisableKeepAlives: !keepAlive}}
}

// callAs returns an error unless a request arrives with the identity of a pod.
func callAs(name string, client *http.Client, address string) error {
	caller, err := get(client, address)
	if err == nil && !strings.Contains(caller, "URI="+controlplane.Identity(namespace, name).String()) {
		return fmt.Errorf("the application saw the caller %q, want %s", caller, name)
	}
	return err
}

func (r *rig) meshed() error { return callAs("client", clientIn(r.client, false), serviceAddress()) }

// plaintext sends a request from the node.
func plaintext(address string) error {
	_, err := get(&http.Client{Transport: &http.Transport{DisableKeepAlives: true}}, address)
	return err
}

func strict(pod *netns.Pod) error {
	if err := plaintext(addressOf(pod, appPort)); !errors.Is(err, syscall.ECONNREFUSED) {
		return fmt.Errorf("a plaintext request returned %w, want a refused connection", err)
	}
	return nil
}

const probeInterval = 5 * time.Millisecond

// sustain repeats the probes until stop is called, and fails the test at the first error of each.
func (r *rig) sustain(t *testing.T, probes ...func() error) (stop func()) {
	var stops []func()
	for i, probe := range probes {
		var count atomic.Int64
		end := controlplane.Start(t, func(ctx context.Context) error {
			tick := time.NewTicker(probeInterval)
			defer tick.Stop()
			for ; ctx.Err() == nil; <-tick.C {
				if err := probe(); err != nil {
					count.Store(-1)
					return fmt.Errorf("probe %d failed at %s: %w\n%s", i, time.Now().Format(time.StampMilli), err, r.dump())
				}
				count.Add(1)
			}
			return nil
		})
		more := func() {
			goal := count.Load() + 10
			r.await(t, "more requests", func() error { return expect(count.Load() >= goal || count.Load() < 0, true) })
		}
		more()
		stops = append(stops, more, end)
	}
	return func() {
		for _, stop := range stops {
			stop()
		}
	}
}

func running(pod *netns.Pod) func(*meshv1.Workload) {
	return func(w *meshv1.Workload) { w.Ips = []string{pod.IP.String()} }
}

func (r *rig) awaitReason(t *testing.T, name, reason string) {
	t.Helper()
	r.await(t, "the condition of "+name, func() error { return expect(r.cluster.reason(name), reason) })
}

func (r *rig) newPods(t *testing.T) {
	for name, pod := range map[string]*netns.Pod{"client": r.client, "web": r.web} {
		r.cluster.schedule(name, func(*meshv1.Workload) {})
		began := time.Now()
		must.NoError(t, r.add(t, name, pod, timeout))
		t.Logf("ADD took %s", time.Since(began))
		must.NoError(t, errors.Join(expect(r.cluster.reason(name), mesh.ReasonEnrolled), strict(pod), plaintext(addressOf(pod, probePort))))
		r.cluster.schedule(name, running(pod))
	}
	r.await(t, "a request to the Service", r.meshed)
	r.await(t, "a request to the pod", func() error { return callAs("client", clientIn(r.client, false), addressOf(r.web, appPort)) })

	funcs, args := r.plugin(t, "web", r.web, timeout)
	must.NoError(t, errors.Join(funcs.Add(args), funcs.Check(args)))
}

func (r *rig) endpointChange(t *testing.T) {
	r.cluster.edit(func() { r.cluster.unready = true })
	r.await(t, "the Service to have no endpoint", func() error { return expect(r.meshed() != nil, true) })
	began := time.Now()
	r.cluster.edit(func() { r.cluster.unready = false })
	r.await(t, "the endpoint to return", r.meshed)
	t.Logf("the change took %s", time.Since(began))
}

func (r *rig) waitingPods(t *testing.T) {
	pod := r.newPod()
	if err := r.add(t, "late", pod, time.Second); err == nil || !strings.Contains(err.Error(), "the controller's record of the pod") {
		t.Errorf("ADD of an unknown pod returned %v", err)
	}
	r.cluster.schedule("late", func(w *meshv1.Workload) { w.Exclusion = string(mesh.OptedOut) })
	must.NoError(t, r.add(t, "late", pod, timeout))
	must.NoError(t, errors.Join(plaintext(addressOf(pod, appPort)), expect(r.cluster.reason("late"), "")))
}

func (r *rig) runningPod(t *testing.T) {
	pod := r.newPod()
	earlier := &http.Client{Transport: &http.Transport{}}
	stop := r.sustain(t,
		func() error { _, err := get(earlier, addressOf(pod, appPort)); return err },
		func() error { _, err := get(clientIn(r.client, false), addressOf(pod, appPort)); return err },
	)
	r.cluster.schedule("running", running(pod))
	r.awaitReason(t, "running", mesh.ReasonEnrolledWhileRunning)
	r.await(t, "strict mode", func() error { return strict(pod) })
	stop()
	must.NoError(t, callAs("running", clientIn(pod, false), serviceAddress()))
}

func (r *rig) failedPods(t *testing.T) {
	r.cluster.schedule("lost", func(w *meshv1.Workload) { w.Ips = []string{"198.18.200.1"} })
	r.awaitReason(t, "lost", lifecycle.ReasonNamespaceNotFound)

	pod := r.newPod()
	taken := pod.Listen(t, fmt.Sprint(":", mesh.InboundPort))
	r.cluster.schedule("conflict", running(pod))
	r.awaitReason(t, "conflict", lifecycle.ReasonListenerRejected)
	r.awaitHealth(t, health.Degraded, agent.ResourcesRejected)
	must.NoError(t, errors.Join(plaintext(addressOf(pod, appPort)), r.meshed(), taken.Close()))
	r.awaitReason(t, "conflict", mesh.ReasonEnrolledWhileRunning)
	r.awaitHealth(t, health.Ready, "")
}

func (r *rig) rejectedRoute(t *testing.T) {
	name := mesh.ScopeName(netip.MustParseAddrPort(serviceAddress()))
	invalid := must.OrPanic(resource.New(name, &routev3.ScopedRouteConfiguration{Name: name}))
	r.cluster.edit(func() { r.cluster.extra = []*resource.Resource{invalid} })
	r.await(t, "the NACK", func() error {
		refused := r.cluster.subscriber().Refused
		return expect(len(refused) == 1 && refused[0].Name == invalid.Name, true)
	})
	must.NoError(t, r.meshed())
	r.cluster.edit(func() { r.cluster.extra = nil })
	r.await(t, "the ACK", func() error { p := r.cluster.subscriber(); return expect(p.Current && len(p.Refused) == 0, true) })
}

func (r *rig) agentRestart(t *testing.T) {
	// The controller has access logs off. Only a restarted agent uses the file, until it has a stream.
	logged := func() bool { text, _ := os.ReadFile(r.config.AccessLog); return len(text) > 0 }
	must.NoError(t, errors.Join(os.WriteFile(r.config.MeshConfigPath, []byte("proxy: {accessLogsEnabled: true}"), 0o600), expect(logged(), false)))
	invalid := filepath.Join(filepath.Dir(r.config.MeshConfigPath), "ns.other.yaml")
	must.NoError(t, os.WriteFile(invalid, []byte("proxy: {traceSampleRate: 7}"), 0o600))

	kept := clientIn(r.client, true)
	stop := r.sustain(t, r.meshed, func() error { return callAs("client", kept, serviceAddress()) }, func() error { return strict(r.web) })
	r.stopServers()
	r.stopAgent()
	r.startAgent()
	r.awaitHealth(t, health.Degraded, health.Disconnected)
	if c := r.health().MeshCertificates; c == nil || !c.NotAfter.After(time.Now()) {
		t.Errorf("the agent reports the mesh certificates %+v, want their expiry", c)
	}
	r.await(t, "the rules to be adopted", func() error { return expect(r.pods()["web"].Strict && r.pods()["client"].Strict, true) })
	r.await(t, "an access log entry", func() error { return expect(logged(), true) })
	r.stopServers = r.cluster.serve()
	r.awaitHealth(t, health.Degraded, agent.InvalidMeshConfig)
	stop()
	must.NoError(t, os.Remove(invalid))
}

func (r *rig) damagedStores(t *testing.T) {
	stop := r.sustain(t, func() error { return strict(r.web) }, r.meshed)
	r.stopServers()
	for _, stores := range []string{"last-good", "*/last-good"} { // Envoy's, and then also those of the streams
		r.stopAgent()
		for _, path := range append(must.Get(filepath.Glob(filepath.Join(r.config.LastGoodDir, stores)))(t), filepath.Join(r.config.LastGoodDir, "last-good")) {
			must.NoError(t, os.Truncate(path, 20))
		}
		r.startAgent()
		r.awaitHealth(t, health.Degraded, health.Disconnected)
		r.await(t, "a request", r.meshed)
	}
	r.stopServers = r.cluster.serve()
	r.awaitHealth(t, health.Ready, "")
	stop()
}

func (r *rig) envoyRestart(t *testing.T) {
	stop := r.sustain(t, func() error { return strict(r.web) })
	r.stopEnvoy()
	r.awaitHealth(t, health.NotReady, health.EnvoyDisconnected)
	r.startEnvoy()
	r.await(t, "a request", r.meshed)
	stop()
}

func (r *rig) podReplacement(t *testing.T) {
	// As after a reboot, one sandbox disappears, and an unrelated one has its address.
	old := r.newPod()
	r.cluster.schedule("rebooted", running(old))
	must.NoError(t, r.add(t, "rebooted", old, timeout))
	uncaptured := r.uncaptured.Load()
	stop := r.sustain(t, func() error { return strict(r.web) }, func() error {
		_ = r.meshed() // fails while Envoy is down
		return expect(r.uncaptured.Load(), uncaptured)
	})
	r.stopAgent()
	r.stopEnvoy()
	unrelated := filepath.Join(r.config.NetnsDir, "unrelated")
	must.NoError(t, errors.Join(os.RemoveAll(r.memory), os.WriteFile(unrelated, nil, 0o600), syscall.Mount(old.Path, unrelated, "", syscall.MS_BIND, "")))
	defer func() {
		must.NoError(t, errors.Join(syscall.Unmount(unrelated, syscall.MNT_DETACH), os.Remove(unrelated)))
	}()
	old.Delete()
	r.startAgent()
	r.startEnvoy()
	r.await(t, "a request", r.meshed)
	r.await(t, "enrollment", func() error { return expect(r.pods()["web"].Strict && r.pods()["client"].Strict, true) })
	stop()
	r.awaitReason(t, "rebooted", lifecycle.ReasonNamespaceNotFound)
	r.cluster.edit(func() { delete(r.cluster.pods, "rebooted") })
	must.NoError(t, errors.Join(expect(r.cluster.reason("web"), mesh.ReasonEnrolled), expect(r.cluster.reason("running"), mesh.ReasonEnrolledWhileRunning)))
}

func (r *rig) leaveAndRejoin(t *testing.T) {
	call := func(client *http.Client, address string) func() error {
		return func() error { _, err := get(client, address); return err }
	}
	tunnel := onOneConnection(t, r.client) // its TCP connection goes through Envoy until the client closes it
	stop := r.sustain(t, call(clientIn(r.client, false), serviceAddress()), call(clientIn(r.client, true), serviceAddress()),
		call(clientIn(r.client, false), addressOf(r.web, appPort)))
	stopTunnel := r.sustain(t, call(tunnel, addressOf(r.web, probePort)))
	awaitDraining := func() {
		r.cluster.edit(func() { r.cluster.managed = false })
		r.await(t, "the drain", func() error {
			return errors.Join(expect(r.pods()["client"].State, lifecycle.Draining), expect(r.pods()["web"].State, lifecycle.Draining))
		})
		must.NoError(t, errors.Join(expect(r.cluster.reason("web"), ""), plaintext(addressOf(r.web, appPort))))
	}
	awaitDraining()
	r.cluster.edit(func() { r.cluster.managed = true })
	r.await(t, "strict mode", func() error { return strict(r.web) })
	must.NoError(t, r.meshed())

	awaitDraining()
	stopTunnel()
	tunnel.CloseIdleConnections()
	store := sandbox.Store{Dir: r.config.RegistryDir}
	r.await(t, "all state to be removed", func() error {
		files, _, err := store.List()
		keys := must.OrPanic(os.ReadDir(filepath.Join(r.config.LastGoodDir, "svids")))
		return errors.Join(err, expect(len(r.pods()), 0), expect(len(files), 0), expect(len(keys), 0), expect(len(must.OrPanic(store.Managed())), 0))
	})
	stop()
	table := capture.New(r.client.Namespace)
	defer table.Close()
	if _, err := table.Read(); !errors.Is(err, capture.ErrNoTable) {
		t.Errorf("reading the table returned %v, want ErrNoTable", err)
	}

	r.cluster.edit(func() { r.cluster.managed = true })
	r.await(t, "a request after rejoining", r.meshed)
}

func (r *rig) deletion(t *testing.T) {
	inbound := mesh.Slot(1).Port(mesh.InboundPort) // the agent's pod has been replaced
	must.NoError(t, r.client.CheckListeners(inbound))
	released := func(pod *netns.Pod) {
		t.Helper()
		r.await(t, "the listeners to close", func() error { return expect(pod.CheckListeners(inbound) != nil, true) })
	}
	pod := r.newPod()
	must.NoError(t, r.add(t, "client", pod, timeout))
	must.NoError(t, errors.Join(callAs("client", clientIn(pod, false), serviceAddress()), expect(r.cluster.reason("client"), mesh.ReasonEnrolled)))
	released(r.client)
	r.cluster.schedule("client", running(pod))
	caller := onOneConnection(t, r.web)
	r.await(t, "a call to the new address", func() error { _, err := get(caller, addressOf(pod, probePort)); return err })

	// A deleted pod is served until its sandbox is.
	r.cluster.edit(func() { delete(r.cluster.pods, "client") })
	r.await(t, "the deletion", func() error { return expect(r.pods()["client"].Condition, lifecycle.Condition{}) })
	must.NoError(t, callAs("client", clientIn(pod, false), serviceAddress()))
	funcs, args := r.plugin(t, "client", pod, timeout)
	must.NoError(t, errors.Join(funcs.Del(args), pod.Disconnect()))
	if _, err := get(caller, addressOf(pod, probePort)); err == nil || errors.Is(err, os.ErrDeadlineExceeded) {
		t.Errorf("a connection to the deleted pod returned %v, want it closed", err)
	}
	released(pod)
	r.await(t, "the pod to be forgotten", func() error { return expect(r.pods()["client"].UID, "") })
}
