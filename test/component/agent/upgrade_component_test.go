//go:build component

package agent_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	meshv1 "aether.io/aether/api/mesh/v1"
	"aether.io/aether/internal/discovery/health"
	"aether.io/aether/internal/identity/svid"
	"aether.io/aether/internal/mesh/agent"
	"aether.io/aether/internal/mesh/agent/handover"
	"aether.io/aether/internal/mesh/capture"
	"aether.io/aether/internal/model/fleet"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/process/inspect"
	"aether.io/aether/internal/proxy/drain"
	"aether.io/aether/internal/proxy/envoyadmin"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/nameserver"
	"aether.io/aether/test/framework/netns"
)

// upgrade is a node on which three agent pods run in turn. Agent n gets slot n.
type upgrade struct {
	*rig
	agents [mesh.Slots]*node
	// idle is a keep-alive connection through the first Envoy, and tunnel is a TCP connection through it.
	idle, tunnel *http.Client
	firstDrained <-chan error
}

func TestUpgrade(t *testing.T) {
	dns := nameserver.Start(t)
	c := newCluster(t)
	u := &upgrade{rig: &rig{cluster: c}}
	u.createAgents(newNode(t, c))
	c.serve()
	u.client, u.web = u.newPod(), u.newPod()
	u.startAgent()
	u.startEnvoy()
	u.awaitHealth(t, health.Ready, "")
	u.newPods(t)
	u.idle, u.tunnel = onOneConnection(t, u.client), onOneConnection(t, u.client)
	must.NoError(t, errors.Join(post(u.idle, serviceAddress())(), post(u.tunnel, addressOf(u.web, probePort))()))

	good, named, evil := database(t), database(t), database(t)
	dns.Set("db.test", named.IP.String())
	c.schedule("client", mesh.Policies{Egress: &mesh.Egress{Allow: []mesh.Outside{{Host: good.IP.String() + "/32"}, {Host: "*.test", ByAddress: true}}}}.Encode)
	u.await(t, "the EgressPolicy", func() error { return errors.Join(u.denied(u.client, evil), u.query(u.client, good)) })
	must.OrPanic(nameserver.Resolver(u.client, "udp").LookupNetIP(t.Context(), "ip4", "db.test.")) // no later agent sees this answer

	h2 := clientIn(u.client, true)
	h2.Transport.(*http.Transport).Protocols = unencryptedHTTP2()
	stop := u.sustain(t,
		post(clientIn(u.client, false), serviceAddress()), post(clientIn(u.client, true), serviceAddress()), post(h2, serviceAddress()),
		post(clientIn(u.web, false), serviceAddress()), post(clientIn(u.client, false), addressOf(u.web, probePort)),
		post(u.tunnel, addressOf(u.web, probePort)), func() error { return strict(u.web) },
		func() error { return errors.Join(u.denied(u.client, evil), u.query(u.client, good)) },
		func() error { return u.query(u.client, named) },
	)
	ok := t.Run("the successor waits for a pod that it cannot serve", u.blockedSuccessor) &&
		t.Run("the old agent resumes while the successor is down", u.failedSuccessor) &&
		t.Run("the rollout is undone", u.undoneRollout) &&
		t.Run("the old agent drains", u.replacement)
	stop()
	if ok && t.Run("the draining Envoy stays current", u.drainingEnvoy) {
		t.Run("a removal ends the drain", u.removal)
	}
}

// createAgents derives the agent pods from the first. They share only the host's directories.
func (u *upgrade) createAgents(first *node) {
	for i := range u.agents {
		name := "aether-agent-" + strconv.Itoa(i)
		in := func(file string) string { return filepath.Join(first.memory, name, file) }
		n := &node{t: first.t, config: first.config, inspect: inspect.NewClient(in("inspect.sock"))}
		first.t.Cleanup(n.inspect.Close)
		c := &n.config
		c.PodName, c.HealthAddress = name, fmt.Sprint("127.0.0.1:", 7010+i)
		c.XDSSocket, c.AdminSocket, c.InspectSocket, c.DrainSocket = in("xds.sock"), in("admin.sock"), in("inspect.sock"), in("drain.sock")
		c.EnvoyBootstrapPath, c.LastGoodDir = in("envoy.json"), in("last-good")
		c.Termination = handover.Timing{Drain: time.Hour, Successor: time.Hour}
		c.TokenPath = u.cluster.Token(svid.AgentAccount, svid.Pod{Name: name, UID: name, Node: nodeName})
		must.NoError(n.t, os.MkdirAll(in(""), 0o700))
		u.agents[i] = n
	}
	u.agents[1].config.Termination.Drain = 4 * time.Second // pooled connections stay open for a minute
	u.agents[1].config.Timing.Port, u.agents[2].config.Timing.Port = time.Hour, time.Second
	u.node = u.agents[0]
}

// post returns a probe whose request no client or proxy may repeat.
func post(client *http.Client, address string) func() error {
	return func() error {
		ctx, cancel := context.WithTimeout(context.Background(), timeout)
		defer cancel()
		resp, err := client.Do(must.OrPanic(http.NewRequestWithContext(ctx, http.MethodPost, "http://"+address, strings.NewReader("order"))))
		if err != nil {
			return err
		}
		defer resp.Body.Close()
		_, err = io.Copy(io.Discard, resp.Body)
		return errors.Join(err, expect(resp.StatusCode, http.StatusOK))
	}
}

// terminate runs an agent's preStop hook. The channel receives its result.
func (n *node) terminate() <-chan error {
	done := make(chan error, 1)
	go func() { done <- drain.Request(n.t.Context(), n.config.DrainSocket) }()
	return done
}

// exit waits for the preStop hook, and then stops the containers as the kubelet does.
func (n *node) exit(t *testing.T, drained <-chan error) {
	t.Helper()
	n.await(t, "the end of the drain", func() error { return expect(len(drained), 1) })
	must.NoError(t, <-drained)
	n.stopEnvoy()
	n.stopAgent()
}

// usesSlot returns an error unless the pods' rules send new connections to a slot.
func usesSlot(slot mesh.Slot, pods ...*netns.Pod) (err error) {
	for _, pod := range pods {
		table := capture.New(pod.Namespace)
		rules, readErr := table.Read()
		err = errors.Join(err, readErr, table.Close(), expect(rules.Slot, slot))
	}
	return err
}

func (u *upgrade) awaitSlot(t *testing.T, slot mesh.Slot) {
	t.Helper()
	u.agents[slot].await(t, "the rules to change", func() error { return usesSlot(slot, u.client, u.web) })
}

// startPod adds a pod through the plugin, and calls the Service from it.
func (u *upgrade) startPod(t *testing.T, name string) *netns.Pod {
	t.Helper()
	pod := u.newPod()
	u.cluster.schedule(name, func(*meshv1.Workload) {})
	must.NoError(t, u.add(t, name, pod, timeout))
	u.cluster.schedule(name, running(pod))
	must.NoError(t, errors.Join(callAs(name, clientIn(pod, false), serviceAddress()), strict(pod)))
	return pod
}

func (u *upgrade) blockedSuccessor(t *testing.T) {
	next := u.agents[1]
	taken := u.web.Listen(t, fmt.Sprint(":", mesh.Slot(1).Port(mesh.InboundPort)))
	next.startAgent()
	next.startEnvoy()
	next.await(t, "the successor to name the pod", func() error {
		s := next.health()
		return errors.Join(expect(s.State+" "+s.Reason, health.NotReady+" "+agent.AwaitingHandover), failsWith(s.Checks, "pod shop/web", "Address already in use"))
	})
	late := u.startPod(t, "late")
	must.NoError(t, errors.Join(usesSlot(0, u.client, u.web, late), taken.Close()))

	next.awaitHealth(t, health.Ready, "")
	must.NoError(t, errors.Join(usesSlot(1, u.client, u.web, late), strict(late), expect(u.health().State, health.Ready)))
	must.NoError(t, errors.Join(expect(u.cluster.reason("web"), mesh.ReasonEnrolled), expect(u.cluster.reason("late"), mesh.ReasonEnrolled)))
}

// failsWith returns an error unless the reason of one check contains all the texts.
func failsWith(checks []fleet.Check, texts ...string) error {
	for _, c := range checks {
		if !slices.ContainsFunc(texts, func(text string) bool { return !strings.Contains(c.Reason, text) }) {
			return nil
		}
	}
	return fmt.Errorf("no check mentions %q: %v", texts, checks)
}

func (u *upgrade) failedSuccessor(t *testing.T) {
	u.agents[1].stopAgent()
	u.awaitSlot(t, 0)
	pod := u.startPod(t, "meanwhile")
	u.agents[1].startAgent()
	u.agents[1].awaitHealth(t, health.Ready, "")
	must.NoError(t, usesSlot(1, u.client, u.web, pod))
}

func (u *upgrade) undoneRollout(t *testing.T) {
	drained := u.agents[1].terminate()
	u.awaitSlot(t, 0)
	u.agents[1].exit(t, drained)
	u.awaitHealth(t, health.Ready, "")
}

func (u *upgrade) replacement(t *testing.T) {
	u.firstDrained = u.terminate()
	u.awaitHealth(t, health.NotReady, health.Draining)
	before := u.startPod(t, "before") // the agent serves the node until it has a successor
	// This pod delays the successor, but cannot stop it.
	before.Listen(t, fmt.Sprint(":", mesh.Slot(2).Port(mesh.InboundPort)))
	u.agents[2].startAgent()
	u.agents[2].startEnvoy()
	u.awaitSlot(t, 2)
	u.await(t, "an Event", func() error { return u.cluster.warned("before", mesh.ReasonPortInUse, "18028") })
	must.NoError(t, errors.Join(usesSlot(0, before), strict(before), expect(u.cluster.reason("before"), mesh.ReasonEnrolled)))

	pod := u.startPod(t, "during")
	must.NoError(t, usesSlot(2, pod))
	u.await(t, "the old Envoy to listen in the new pod", func() error { return pod.CheckListeners(mesh.InboundPort) })
	u.cluster.edit(func() { delete(u.cluster.pods, "during") })
	funcs, args := u.plugin(t, "during", pod, timeout)
	must.NoError(t, funcs.Del(args))
	for _, slot := range []mesh.Slot{0, 2} {
		u.await(t, "the listeners of the deleted pod to close", func() error { return expect(pod.CheckListeners(slot.Port(mesh.InboundPort)) != nil, true) })
	}
}

func (u *upgrade) drainingEnvoy(t *testing.T) {
	draining := envoyadmin.New(u.config.AdminSocket)
	defer draining.Close()
	u.await(t, "Envoy to drain", func() error {
		counters, err := draining.Counters(t.Context(), `^server\.live$`)
		return errors.Join(err, expect(counters["server.live"], 0))
	})
	// The idle connection is answered once more, and then closed.
	must.NoError(t, post(u.idle, serviceAddress())())
	if err := post(u.idle, serviceAddress())(); !errors.Is(err, errDial) {
		t.Errorf("the second request on the idle connection returned %v, want a new connection", err)
	}

	before := u.envoyResources(t)
	u.cluster.edit(func() { u.cluster.unready = true })
	u.await(t, "the endpoint change to reach the old Envoy", func() error { return expect(u.envoyResources(t) != before, true) })
	must.NoError(t, errors.Join(post(u.tunnel, addressOf(u.web, probePort))(), expect(len(u.firstDrained), 0)))
}

// envoyResources returns a description of the resources that an agent serves to its Envoy.
func (n *node) envoyResources(t *testing.T) string {
	var all []inspect.Resource
	must.NoError(t, n.inspect.Get(t.Context(), inspect.ResourcesPath, &all))
	return string(must.OrPanic(json.Marshal(all)))
}

func (u *upgrade) removal(t *testing.T) {
	u.cluster.edit(func() { u.cluster.managed = false })
	u.awaitReason(t, "web", "")
	u.agents[2].exit(t, u.agents[2].terminate())
	u.exit(t, u.firstDrained)
	must.NoError(t, handover.Remove(u.config.CNISocket))
}

func unencryptedHTTP2() *http.Protocols {
	p := &http.Protocols{}
	p.SetUnencryptedHTTP2(true)
	return p
}
