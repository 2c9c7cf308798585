//go:build cluster

package kubernetes_test

import (
	"context"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"aether.io/aether/test/cluster/apiserver"
	"aether.io/aether/test/framework/audit"
	"aether.io/aether/test/framework/programs"
)

// replica is one controller process. Its unique executable name identifies its writes in the audit
// log.
type replica struct {
	*rig
	name            string
	cmd             *exec.Cmd
	stream, boot    int
	metrics, health int
	inspect         int
}

// startReplica starts a controller replica with its own ports.
func (r *rig) startReplica(name string, args ...string) *replica {
	r.Helper()
	program := filepath.Join(r.dir, name)
	if err := os.Symlink(programs.Path(r, controllerProgram), program); err != nil {
		r.Fatal(err)
	}
	c := &replica{rig: r, name: name, stream: r.port(), boot: r.port(), metrics: r.port(), health: r.port(), inspect: r.port()}
	pod := *r
	pod.env = []string{"POD_NAME=" + name}
	c.cmd = pod.start(program, append([]string{
		"--kubeconfig=" + r.server.Kubeconfig, "--release-namespace=" + namespace, "--bind=" + r.address,
		"--discovery-bind=" + r.address, "--discovery-port=" + strconv.Itoa(c.stream), "--discovery-bootstrap-port=" + strconv.Itoa(c.boot),
		"--metrics-bind-address=" + r.at(c.metrics), "--health-probe-bind-address=" + r.at(c.health),
		"--inspect-port=" + strconv.Itoa(c.inspect),
	}, args...)...)
	return c
}

// page returns the body of a GET request, or "" unless the status is 200.
func (r *rig) page(ctx context.Context, port int, path string) string {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+r.at(port)+path, http.NoBody)
	if err != nil {
		return ""
	}
	resp, err := r.client.Do(req)
	if err != nil {
		return ""
	}
	defer resp.Body.Close()
	text, _ := io.ReadAll(resp.Body)
	if resp.StatusCode != http.StatusOK {
		return ""
	}
	return string(text)
}

func (c *replica) leads(ctx context.Context) bool {
	return strings.Contains(c.page(ctx, c.metrics, "/metrics"), "\naether_leader 1\n")
}

func (c *replica) ready(ctx context.Context) bool { return c.page(ctx, c.health, "/readyz") != "" }

// leader waits until exactly one of the two replicas is the leader.
func (r *rig) leader(a, b *replica) (leads, follower *replica) {
	r.Helper()
	r.eventually("exactly one leader", func(ctx context.Context) bool {
		one, two := a.leads(ctx), b.leads(ctx)
		leads, follower = a, b
		if two {
			leads, follower = b, a
		}
		return one != two
	})
	return leads, follower
}

// statusWrites counts Gateway API status writes per executable.
func (r *rig) statusWrites() map[string]int {
	r.Helper()
	all, err := audit.Since(r.server.AuditLog, 0)
	if err != nil {
		r.Fatal(err)
	}
	out := map[string]int{}
	for _, w := range all {
		if w.ObjectRef.Subresource == "status" && w.ObjectRef.APIGroup == "gateway.networking.k8s.io" {
			out[w.Program()]++
		}
	}
	return out
}

// createRoutes creates n routes, waits for their statuses and checks that only the leader wrote them.
func (r *rig) createRoutes(leads, follower *replica, prefix string, n int) {
	r.Helper()
	before := r.statusWrites()
	var all []string
	for i := range n {
		all = append(all, route(prefix+strconv.Itoa(i), prefix+strconv.Itoa(i)+".example.com"))
	}
	r.kubectl(strings.Join(all, "---"), "create", "-f", "-")
	r.eventually("statuses of "+prefix, func(context.Context) bool {
		text, _ := r.server.Kubectl(r.Context(), "", "get", "httproutes", "-n", "default", "-o",
			`jsonpath={range .items[*]}{.metadata.name}={.status.parents[0].conditions[?(@.type=="Accepted")].status}{"\n"}{end}`)
		done := 0
		for line := range strings.Lines(text) {
			if name, status, _ := strings.Cut(strings.TrimSpace(line), "="); strings.HasPrefix(name, prefix) && status == "True" {
				done++
			}
		}
		return done == n
	})
	// The API server logs a write only after the write has become visible.
	var now map[string]int
	r.eventually("a status write by leader "+leads.name+" for each route in the audit log", func(context.Context) bool {
		now = r.statusWrites()
		return now[leads.name]-before[leads.name] >= n
	})
	if got := now[follower.name] - before[follower.name]; got != 0 {
		r.Errorf("follower %s wrote %d statuses", follower.name, got)
	}
}

func (c *replica) kill() {
	c.Helper()
	if err := c.cmd.Process.Kill(); err != nil {
		c.Fatal(err)
	}
	_ = c.cmd.Wait()
}

func TestOnlyLeaderWritesAndAllReplicasServe(t *testing.T) {
	r := newRig(t)
	r.kubectl(objects+"---"+slice(r.backend.Listener.Addr().String())+"---"+route("shop", host), "create", "-f", "-")
	a, b := r.startReplica("controller-a"), r.startReplica("controller-b")
	for _, c := range []*replica{a, b} { // followers are ready too
		r.eventually(c.name+" is ready", c.ready)
	}
	leads, follower := r.leader(a, b)
	r.createRoutes(leads, follower, "first", 20)

	// If the leader crashes, the follower takes over when the Lease expires.
	leads.kill()
	old := leads
	leads = follower
	r.eventually("the follower becomes leader", leads.leads)
	c := r.startReplica("controller-c")
	r.eventually("the third replica is ready", c.ready)
	follower = c
	r.createRoutes(leads, follower, "second", 20)
	if got := r.statusWrites()[old.name]; got == 0 {
		t.Error("the audit log has no writes by the first leader")
	}

	// A follower also serves proxies.
	r.stream, r.boot = follower.stream, follower.boot
	r.startProxy("proxy-1")
	internal := 0
	r.eventually("the Service", func(context.Context) bool {
		internal, _ = strconv.Atoi(r.jsonpath("service", namespace, "default-web-coxswain", "{.spec.ports[0].targetPort}"))
		return internal > 0
	})
	r.eventually("the route answers", func(ctx context.Context) bool { return r.get(ctx, internal, host) == http.StatusOK })

	// While the API server is down there is no leader, but both replicas keep serving.
	if err := r.server.Stop(apiserver.APIServer); err != nil {
		t.Fatal(err)
	}
	r.eventually("no leader while the API server is down", func(ctx context.Context) bool { return !a.leads(ctx) && !b.leads(ctx) && !c.leads(ctx) })
	for _, x := range []*replica{leads, follower} {
		if !x.ready(t.Context()) {
			t.Errorf("%s is not ready without the API", x.name)
		}
	}
	if code := r.get(t.Context(), internal, host); code != http.StatusOK {
		t.Errorf("the route answers %d without the API", code)
	}
	if !strings.Contains(r.page(t.Context(), follower.metrics, "/metrics"), `coxswain_discovery_connected_clients{scope="SharedPool"} 1`) {
		t.Error("the proxy is not connected without the API")
	}
	if err := r.server.StartAll(); err != nil {
		t.Fatal(err)
	}
	if err := r.server.Ready(t.Context()); err != nil {
		t.Fatal(err)
	}
	leads, follower = r.leader(leads, follower)
	r.createRoutes(leads, follower, "third", 20)

	// A leader that shuts down gracefully releases its Lease.
	holder := r.jsonpath("lease", namespace, "aether-controller", "{.spec.holderIdentity}")
	if err := leads.cmd.Process.Signal(syscall.SIGTERM); err != nil {
		t.Fatal(err)
	}
	if err := leads.cmd.Wait(); err != nil {
		t.Errorf("%s exited with %v", leads.name, err)
	}
	if now := r.jsonpath("lease", namespace, "aether-controller", "{.spec.holderIdentity}"); holder == "" || now == holder {
		t.Errorf("the Lease was not released: holder %q before shutdown, %q after", holder, now)
	}
	r.eventually("the last replica becomes leader", follower.leads)
	r.createRoutes(follower, leads, "fourth", 5)
	r.checkBootstrapRejected(follower)
}

// checkBootstrapRejected starts a proxy with an invalid token and checks the resulting Event.
func (r *rig) checkBootstrapRejected(c *replica) {
	r.Helper()
	const token = "bm90LWEtdG9rZW4"
	file := filepath.Join(r.dir, "bad-token")
	if err := os.WriteFile(file, []byte(token), 0o600); err != nil {
		r.Fatal(err)
	}
	dir := filepath.Join(r.dir, "bad")
	r.start(programs.Path(r, proxyProgram),
		"--discovery-endpoint=https://"+r.at(c.stream), "--discovery-bootstrap-endpoint=https://"+r.at(c.boot),
		"--discovery-sa-token-path="+file, "--discovery-ca-bundle-path="+filepath.Join(r.dir, "ca.crt"),
		"--discovery-server-id=spiffe://cluster.local/ns/"+namespace+"/sa/aether-controller", "--proxy-id=nobody", "--scope=shared",
		"--xds-socket="+dir+"/xds.sock", "--envoy-admin-socket="+dir+"/admin.sock", "--envoy-bootstrap="+dir+"/bootstrap.json",
		"--last-good-dir="+dir+"/last-good", "--inspect-socket="+dir+"/inspect.sock")
	var events string
	r.eventually("the Event of the rejected bootstrap", func(context.Context) bool {
		events, _ = r.server.Kubectl(r.Context(), "", "get", "events.events.k8s.io", "-n", namespace, "-o", "yaml")
		return strings.Contains(events, "reason: BootstrapRejected")
	})
	for _, want := range []string{"unknown (127.0.0.1): MalformedToken", "name: coxswain-controller-discovery", "type: Warning", "action: BootstrapRejected", "reportingController: "} {
		if !strings.Contains(events, want) {
			r.Errorf("the Event does not contain %q:\n%s", want, events)
		}
	}
	if strings.Contains(events, token) {
		r.Error("the token is in the Event")
	}
}
