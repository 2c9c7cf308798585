//go:build cluster

package kubernetes_test

import (
	"context"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// forwarder simulates the discovery Service. It forwards TCP connections to a controller replica that the
// test can switch.
type forwarder struct {
	listener net.Listener
	mu       sync.Mutex // guards the target address
	to       string
	open     sync.WaitGroup // tracks the forwarding goroutines
}

// newForwarder forwards connections until the test ends.
func (r *rig) newForwarder(port int) *forwarder {
	r.Helper()
	l, err := net.Listen("tcp", r.at(0))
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
	if err := os.Link(filepath.Join(r.dir, proxyProgram), filepath.Join(dir, proxyProgram)); err != nil {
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

// replicaSlice returns the discovery Service's EndpointSlice for the given controller pods.
func replicaSlice(pods ...string) string {
	var endpoints []string
	for i, name := range pods {
		endpoints = append(endpoints, fmt.Sprintf(`{addresses: [10.9.9.%d], conditions: {ready: true}, targetRef: {kind: Pod, namespace: %s, name: %q}}`, i+1, namespace, name))
	}
	return fmt.Sprintf(`
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata: {name: discovery-1, namespace: %s, labels: {kubernetes.io/service-name: coxswain-controller-discovery}}
addressType: IPv4
ports: [{port: 50051}]
endpoints: [%s]
`, namespace, strings.Join(endpoints, ", "))
}

// The leader cannot see proxies connected to another replica. It must report their state as unknown,
// not as lagging, until it is the only replica.
func TestMeshConfigIsPartlySeenWithTwoReplicas(t *testing.T) {
	r := newRig(t)
	host, err := os.Hostname()
	if err != nil {
		t.Fatal(err)
	}
	r.kubectl(objects, "create", "-f", "-")
	r.kubectl("", "delete", "pod", "proxy-1", "-n", namespace, "--grace-period=0", "--force")
	r.kubectl(replicaSlice(host, "the-other"), "create", "-f", "-") // each replica uses the hostname as its pod name
	leads, follower := r.leader(r.startReplica("controller-a"), r.startReplica("controller-b"))
	for _, c := range []*replica{leads, follower} {
		r.eventually(c.name+" is ready", c.ready)
	}
	waitForStatus := func(when, want string) {
		t.Helper()
		r.eventually(when+", want "+want, func(context.Context) bool { return r.jsonpath("meshconfig", namespace, "default", applied) == want })
	}
	connected := func(c *replica) {
		t.Helper()
		r.eventually("a proxy of "+c.name, func(ctx context.Context) bool {
			return strings.Contains(c.page(ctx, c.metrics, "/metrics"), `coxswain_discovery_connected_clients{scope="SharedPool"} 1`)
		})
	}
	stream, boot := r.newForwarder(follower.stream), r.newForwarder(follower.boot)
	for _, name := range []string{"proxy-a", "proxy-b"} {
		r.sharedProxy(name)
	}
	r.forProxy(leads.stream, leads.boot).startProxy("proxy-a")
	connected(leads)
	r.forProxy(stream.port(), boot.port()).startProxy("proxy-b")
	connected(follower)

	r.kubectl(fmt.Sprintf(meshConfig, namespace, 10), "apply", "-f", "-")
	waitForStatus("one proxy is connected to the follower", "1 Unknown PartlySeen 1 10 "+namespace+"/default 1/2")
	r.kubectl(fmt.Sprintf(meshConfig, namespace, 20), "apply", "-f", "-")
	waitForStatus("after an edit", "2 Unknown PartlySeen 2 20 "+namespace+"/default 1/2")
	message := r.jsonpath("meshconfig", namespace, "default", `{.status.conditions[?(@.type=="Applied")].message}`)
	if want := "applied on at least 1 of 2 proxies; 1 proxy is not connected to this controller replica"; !strings.HasPrefix(message, want) {
		t.Errorf("the Applied message is %q, want %q", message, want)
	}

	stream.setTarget(r.at(leads.stream))
	boot.setTarget(r.at(leads.boot))
	if err := follower.cmd.Process.Signal(syscall.SIGTERM); err != nil {
		t.Fatal(err)
	}
	if err := follower.cmd.Wait(); err != nil {
		t.Errorf("%s exited with %v", follower.name, err)
	}
	r.kubectl(replicaSlice(host), "apply", "-f", "-")
	waitForStatus("both proxies are connected to the leader", "2 True Applied 2 20 "+namespace+"/default 2/2")
	r.kubectl(fmt.Sprintf(meshConfig, namespace, 30), "apply", "-f", "-")
	waitForStatus("both proxies apply an edit", "3 True Applied 3 30 "+namespace+"/default 2/2")
}
