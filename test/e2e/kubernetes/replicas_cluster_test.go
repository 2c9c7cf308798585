//go:build cluster

package kubernetes_test

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"aether.io/aether/internal/model/fleet"
	"aether.io/aether/internal/process/inspect"
	"aether.io/aether/test/compat/fixture"
	"aether.io/aether/test/framework/programs"
)

// forwarder simulates the discovery Service. It forwards TCP connections to a controller replica that the
// test can switch.
type forwarder struct {
	listener net.Listener
	mu       sync.Mutex // guards the target address
	to       string
	open     sync.WaitGroup // tracks the forwarding goroutines
}

// newForwarder forwards connections from a free port of ip to a port of the rig, until the test ends.
func (r *rig) newForwarder(ip string, port int) *forwarder {
	r.Helper()
	l, err := net.Listen("tcp", net.JoinHostPort(ip, "0"))
	if err != nil {
		r.Fatal(err)
	}
	f := &forwarder{listener: l, to: r.at(port)}
	f.open.Go(func() {
		for { // Accept until the listener is closed.
			c, err := l.Accept()
			if err != nil {
				return
			}
			f.open.Go(func() { f.forward(r.Context(), c) })
		}
	})
	r.Cleanup(func() {
		_ = l.Close()
		f.open.Wait()
	})
	return f
}

func (f *forwarder) port() int { return f.listener.Addr().(*net.TCPAddr).Port }

func (f *forwarder) setTarget(to string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.to = to
}

// forward returns when either end has closed, or the test ends.
func (f *forwarder) forward(ctx context.Context, in net.Conn) {
	defer in.Close()
	f.mu.Lock()
	to := f.to
	f.mu.Unlock()
	var d net.Dialer
	out, err := d.DialContext(ctx, "tcp", to)
	if err != nil {
		return
	}
	defer context.AfterFunc(ctx, func() { _, _ = in.Close(), out.Close() })()
	defer out.Close()
	done := make(chan struct{}, 2)
	for _, pair := range [][2]net.Conn{{in, out}, {out, in}} {
		f.open.Go(func() {
			_, _ = io.Copy(pair[0], pair[1])
			done <- struct{}{}
		})
	}
	<-done
}

// forProxy returns a copy of the rig for running another proxy against the same API server.
func (r *rig) forProxy(stream, boot int) *rig {
	r.Helper()
	dir, err := os.MkdirTemp("", "ak") // Unix socket paths must be short
	if err != nil {
		r.Fatal(err)
	}
	r.Cleanup(func() { _ = os.RemoveAll(dir) })
	if err := os.Symlink(programs.Path(r, proxyProgram), filepath.Join(dir, proxyProgram)); err != nil {
		r.Fatal(err)
	}
	other := *r
	other.dir, other.stream, other.boot = dir, stream, boot
	return &other
}

// sharedProxy creates a shared proxy pod and marks it Running, as a kubelet would.
func (r *rig) sharedProxy(name string) {
	r.Helper()
	p, err := r.core.Pods(namespace).Create(r.Context(), &corev1.Pod{
		ObjectMeta: metav1.ObjectMeta{Name: name, Labels: map[string]string{"app.kubernetes.io/component": "shared-proxy"}},
		Spec:       corev1.PodSpec{ServiceAccountName: account, AutomountServiceAccountToken: new(bool), Containers: []corev1.Container{{Name: "c", Image: "i"}}},
	}, metav1.CreateOptions{})
	if err != nil {
		r.Fatal(err)
	}
	p.Status.Phase = corev1.PodRunning
	if _, err := r.core.Pods(namespace).UpdateStatus(r.Context(), p, metav1.UpdateOptions{}); err != nil {
		r.Fatal(err)
	}
}

// list adds a replica to the discovery Service with the given readiness. An EndpointSlice cannot hold a
// loopback address, so it lists a forwarder on the backend's address.
func (c *replica) list(link *forwarder, ready bool) {
	c.Helper()
	ip, port, _ := net.SplitHostPort(link.listener.Addr().String())
	c.kubectl(fmt.Sprintf(`
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata: {name: %[1]s, namespace: %[2]s, labels: {kubernetes.io/service-name: coxswain-controller-discovery}}
addressType: IPv4
ports: [{name: stream, port: %[3]s}]
endpoints: [{addresses: [%[4]s], conditions: {ready: %[5]t}, targetRef: {kind: Pod, namespace: %[2]s, name: %[1]s}}]
`, c.name, namespace, port, ip, ready), "apply", "-f", "-")
}

// newLink returns a forwarder to the replica's stream listener, for other replicas.
func (c *replica) newLink() *forwarder {
	ip, _, _ := net.SplitHostPort(c.backend.Listener.Addr().String())
	return c.newForwarder(ip, c.stream)
}

// awaitProxies waits until the replica lists exactly the given proxies, each as name@replica.
func (c *replica) awaitProxies(want ...string) {
	c.Helper()
	c.eventually(fmt.Sprintf("%s lists %v", c.name, want), func(ctx context.Context) bool {
		local := *c.rig
		local.address = "127.0.0.1"
		var proxies []fleet.Proxy
		if json.Unmarshal([]byte(local.page(ctx, c.inspect, inspect.ProxiesPath)), &proxies) != nil {
			return false
		}
		return slices.EqualFunc(proxies, want, func(p fleet.Proxy, name string) bool { return p.Connected && p.ID+"@"+p.Replica == name })
	})
}

// await waits until a field of an object in the namespace default has a value.
func (r *rig) await(kind, name, path, want string) {
	r.Helper()
	r.eventually(fmt.Sprintf("%s %s has %s = %s", kind, name, path, want), func(context.Context) bool { return r.jsonpath(kind, "default", name, path) == want })
}

func (r *rig) awaitApplied(want string) {
	r.Helper()
	r.eventually("the MeshConfig has "+want, func(context.Context) bool { return r.jsonpath("meshconfig", namespace, "default", applied) == want })
}

// All proxies are connected to the follower at first. The leader must report them as if they were its own.
func TestTwoReplicasReportAllProxies(t *testing.T) {
	const (
		gatewayProgrammed = `{.status.conditions[?(@.type=="Programmed")].status}`
		routeProgrammed   = `{.status.parents[0].conditions[?(@.type=="config.aether.io/Programmed")].reason}`
		conditions        = `{.status..conditions[*].status} {.status..conditions[*].reason}`
	)
	r := newRig(t)
	r.change = func(bootstrap []byte) []byte { return regexBound.ReplaceAll(bootstrap, []byte("${1}300")) }
	inDefault := func(manifest string) { r.kubectl(manifest, "apply", "--namespace=default", "-f", "-") }
	r.kubectl(objects+"---"+slice(r.backend.Listener.Addr().String()), "create", "-f", "-")
	r.kubectl("", "delete", "pod", "proxy-1", "-n", namespace, "--grace-period=0", "--force")
	leads, follower := r.leader(r.startReplica("controller-a"), r.startReplica("controller-b"))
	for _, c := range []*replica{leads, follower} {
		r.eventually(c.name+" is ready", c.ready)
	}
	toLeader, toFollower := leads.newLink(), follower.newLink()
	toFollower.setTarget(r.at(r.port())) // nothing listens there
	leads.list(toLeader, true)
	follower.list(toFollower, true)
	r.sharedProxy("proxy-a")
	stopA := r.forProxy(follower.stream, follower.boot).startProxy("proxy-a")
	follower.awaitProxies("proxy-a@" + follower.name)

	t.Log("a replica that cannot be reached makes the result unknown")
	r.kubectl(fmt.Sprintf(meshConfig, namespace, 10), "apply", "-f", "-")
	r.awaitApplied("1 Unknown PartlySeen 1 10 " + namespace + "/default 0/1")

	t.Log("the leader counts the follower's proxy once it reaches the follower")
	toFollower.setTarget(r.at(follower.stream))
	leads.awaitProxies("proxy-a@" + follower.name)
	r.eventually("the Service", func(context.Context) bool {
		return r.jsonpath("service", namespace, "default-web-coxswain", "{.metadata.name}") != ""
	})
	r.kubectl("", "patch", "service", "default-web-coxswain", "-n", namespace, "--subresource=status", "--type=merge", "-p", `{"status":{"loadBalancer":{"ingress":[{"ip":"192.0.2.10"}]}}}`)
	r.await("gateway", "web", gatewayProgrammed, "True")
	r.awaitApplied("1 True Applied 1 10 " + namespace + "/default 1/1")
	if metrics := r.page(t.Context(), leads.metrics, "/metrics"); !strings.Contains(metrics, `coxswain_discovery_replicas{state="connected"} 2`) ||
		strings.Contains(metrics, `coxswain_discovery_connected_clients{scope="SharedPool"} 1`) {
		t.Errorf("the leader's metrics must count two replicas and none of the follower's streams:\n%s", metrics)
	}

	t.Log("the leader quarantines a route that the follower's proxy rejects")
	inDefault(sharedHostRoute("healthy", fixture.ValidMatch) + sharedHostRoute("broken", fixture.ValidMatch))
	r.await("httproute", "broken", routeProgrammed, "Programmed")
	r.await("httproute", "healthy", routeProgrammed, "Programmed")
	inDefault(sharedHostRoute("broken", fixture.RejectedMatch))
	r.eventually("the leader persists the entry", func(context.Context) bool {
		return strings.Contains(r.jsonpath("configmap", namespace, "aether-quarantine", "{.data}"), "HTTPRoute/default/broken")
	})
	r.await("httproute", "broken", routeProgrammed, "RefusedByProxy")
	r.await("httproute", "healthy", routeProgrammed, "Programmed")

	t.Log("a second proxy connects to the leader")
	stream, boot := r.newForwarder(r.address, leads.stream), r.newForwarder(r.address, leads.boot)
	r.sharedProxy("proxy-b")
	stopB := r.forProxy(stream.port(), boot.port()).startProxy("proxy-b")
	for _, c := range []*replica{leads, follower} {
		c.awaitProxies("proxy-a@"+follower.name, "proxy-b@"+leads.name)
	}
	r.kubectl(fmt.Sprintf(meshConfig, namespace, 20), "apply", "-f", "-")
	r.awaitApplied("2 True Applied 2 20 " + namespace + "/default 2/2")

	t.Log("a deleted pod is forgotten")
	stopA()
	r.kubectl("", "delete", "pod", "proxy-a", "-n", namespace, "--grace-period=0", "--force")
	stopB() // both Envoys use one address, so the second could not bind its ports
	r.forProxy(stream.port(), boot.port()).startProxy("proxy-b")
	for _, c := range []*replica{leads, follower} {
		c.awaitProxies("proxy-b@" + leads.name)
	}
	r.awaitApplied("2 True Applied 2 20 " + namespace + "/default 1/1")
	for _, gateway := range []string{"web", "other"} {
		r.await("gateway", gateway, `{.status.listeners[0].conditions[?(@.type=="Programmed")].status}`, "True")
	}
	r.await("gateway", "web", gatewayProgrammed, "True")
	r.await("httproute", "healthy", routeProgrammed, "Programmed")
	state := func() string {
		return r.kubectl("", "get", "gateways,httproutes,meshconfigs", "--all-namespaces", "--output=jsonpath={range .items[*]}{.metadata.name} "+conditions+"{end}")
	}
	before := state()

	t.Log("the leader is killed, its proxy moves, and no condition changes")
	stream.setTarget(r.at(follower.stream))
	boot.setTarget(r.at(follower.boot))
	if err := leads.cmd.Process.Signal(syscall.SIGKILL); err != nil {
		t.Fatal(err)
	}
	leads.list(toLeader, false)
	follower.awaitProxies("proxy-b@" + follower.name)
	r.eventually("the follower becomes the leader", follower.leads)
	inDefault(sharedHostRoute("new", fixture.ValidMatch))
	r.await("httproute", "new", routeProgrammed, "Programmed")
	r.kubectl("", "delete", "httproute", "new", "--namespace=default")
	if after := state(); after != before {
		t.Errorf("conditions changed from\n%s\nto\n%s", before, after)
	}
}

// sharedHostRoute returns a route whose host, and therefore Envoy resource, is shared with the others.
func sharedHostRoute(name, match string) string {
	return fmt.Sprintf(`---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: %[1]s}
spec:
  parentRefs: [{name: web}]
  hostnames: [shop.example.com]
  rules: [{matches: [{path: %[2]s, headers: [{name: route, value: %[1]s}]}], backendRefs: [{name: shop, port: 80}]}]
`, name, match)
}
