//go:build component

package agent_test

import (
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"syscall"
	"testing"
	"time"

	meshv1 "aether.io/aether/api/mesh/v1"
	"aether.io/aether/internal/discovery/health"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/model/scope"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/nameserver"
	"aether.io/aether/test/framework/netns"
)

const databasePort = 3306

// database returns a namespace that stands in for an outside host whose server speaks first, and then echoes.
func database(t *testing.T) *netns.Pod {
	host := netns.New(t, t.TempDir())
	go greet(host.Listen(t, fmt.Sprint(":", databasePort)))
	return host
}

// greet returns when l is closed.
func greet(l net.Listener) {
	for conn, err := l.Accept(); err == nil; conn, err = l.Accept() {
		go func() {
			defer conn.Close()
			_, _ = conn.Write([]byte{1})
			_, _ = io.Copy(conn, conn)
		}()
	}
}

func readByte(conn net.Conn) error {
	_ = conn.SetDeadline(time.Now().Add(10 * time.Second))
	_, err := conn.Read(make([]byte, 1))
	return err
}

func (r *rig) query(from, to *netns.Pod) error {
	conn, err := from.DialContext(r.t.Context(), "tcp", addressOf(to, databasePort))
	if err != nil {
		return err
	}
	defer conn.Close()
	return readByte(conn)
}

func (r *rig) denied(from, to *netns.Pod) error {
	err := r.query(from, to)
	if errors.Is(err, io.EOF) || errors.Is(err, syscall.ECONNREFUSED) || errors.Is(err, syscall.ECONNRESET) {
		return nil
	}
	return fmt.Errorf("the connection returned %w, want a denial", err)
}

func TestEgressPolicy(t *testing.T) {
	dns, good, evil := nameserver.Start(t), database(t), database(t)
	dns.Set("db.test", good.IP.String())
	dns.Set("db.test.svc.test", evil.IP.String())
	c := newCluster(t)
	r := &rig{node: newNode(t, c), cluster: c, stopServers: c.serve()}
	r.client, r.web = r.newPod(), r.newPod()
	r.startAgent()
	r.startEnvoy()
	r.awaitHealth(t, health.Ready, "")
	policy := &mesh.Egress{Allow: []mesh.Outside{{Host: "db.test", Port: databasePort}}}
	enforce, audit, lift := mesh.Policies{Egress: policy}.Encode, mesh.Policies{EgressAudit: policy}.Encode, mesh.Policies{}.Encode
	applied := func(name string) bool {
		record := resource.Name{TypeURL: resource.OwnTypePrefix + "mesh.v1.Workload", Name: name}
		return c.Cache.Verdict(must.OrPanic(scope.Node(nodeName)), []resource.Name{record}, 0).IsLive()
	}
	apply := func(name string, change func(*meshv1.Workload)) {
		t.Helper()
		c.schedule(name, change)
		r.await(t, "the agent to apply the policy", func() error { return expect(applied(name), true) })
	}
	allowed := func(from *netns.Pod) func() error { return func() error { return r.query(from, good) } }
	restricted := func(from *netns.Pod) func() error { return func() error { return r.denied(from, evil) } }

	// A new pod has its policy when ADD returns, and other pods are unaffected.
	c.schedule("client", enforce)
	c.schedule("web", lift)
	must.NoError(t, errors.Join(r.add(t, "client", r.client, timeout), restricted(r.client)(), allowed(r.client)()))
	must.NoError(t, errors.Join(r.add(t, "web", r.web, timeout), r.query(r.web, evil)))
	c.schedule("client", running(r.client))
	c.schedule("web", running(r.web))
	r.await(t, "a request in the mesh", r.meshed)

	// A running pod goes through audit and enforcement and back, and loses no allowed connection.
	stop := r.sustain(t, allowed(r.web))
	apply("web", audit)
	must.NoError(t, r.query(r.web, evil))
	open := must.OrPanic(r.web.DialContext(t.Context(), "tcp", addressOf(good, databasePort)))
	must.NoError(t, readByte(open))
	apply("web", enforce)
	r.await(t, "a denial", restricted(r.web))
	c.schedule("web", lift)
	r.await(t, "the policy to be lifted", func() error { return r.query(r.web, evil) })
	must.OrPanic(open.Write([]byte{1}))
	must.NoError(t, errors.Join(readByte(open), open.Close()))
	r.await(t, "the listeners to go", func() error { return expect(r.web.CheckListeners(mesh.EgressPort) != nil, true) })
	stop()

	// Neither a missing CRD nor an old controller lifts the policy, also across a restart of the agent.
	stop = r.sustain(t, allowed(r.client), restricted(r.client))
	apply("client", func(w *meshv1.Workload) { w.Egress, w.EgressUnavailable = nil, true })
	apply("client", func(w *meshv1.Workload) { w.EgressUnavailable, w.KnowsRules = false, false })
	r.stopAgent()
	r.startAgent()
	r.awaitHealth(t, health.Ready, "")
	apply("client", enforce)
	stop()

	// Without Envoy, the kernel still decides, and a new policy is pending and denies everything.
	stop = r.sustain(t, restricted(r.client))
	r.stopEnvoy()
	r.awaitHealth(t, health.NotReady, health.EnvoyDisconnected)
	c.schedule("web", enforce)
	r.await(t, "a denial", func() error { return errors.Join(r.denied(r.web, good), r.query(r.client, good)) })
	must.NoError(t, expect(applied("web"), false))

	// The agent's pod is replaced, and the name has moved.
	moved := database(t)
	dns.Set("db.test", moved.IP.String())
	r.stopAgent()
	must.NoError(t, os.RemoveAll(r.memory))
	r.startAgent()
	r.startEnvoy()
	r.await(t, "a connection", func() error { return errors.Join(r.query(r.client, moved), r.query(r.web, moved)) })
	stop()

	// A pod that has taken a port of the listeners does not escape its policy.
	squatter := r.newPod()
	c.schedule("squatter", running(squatter))
	must.NoError(t, r.add(t, "squatter", squatter, timeout))
	for _, port := range mesh.EgressPorts() {
		squatter.Listen(t, fmt.Sprint(":", port))
	}
	c.schedule("squatter", enforce)
	r.await(t, "a denial", restricted(squatter))
	r.await(t, "a warning", func() error { return c.warned("squatter", mesh.ReasonPortInUse, "EgressPolicies") })
	must.NoError(t, expect(applied("squatter"), false))
}
