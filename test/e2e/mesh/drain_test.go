//go:build cluster

package mesh_test

import (
	"context"
	"flag"
	"fmt"
	"net"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"aether.io/aether/test/cluster/image"
	"aether.io/aether/test/cluster/release"
	"aether.io/aether/test/framework/must"
)

var drainHold = flag.Duration("drain-hold", 0, "how long TestConnectionsOutliveMeshUpgrades holds its draining connections")

const drainServices = `
{apiVersion: v1, kind: Service, metadata: {name: database}, spec: {selector: {app: database}, ports: [{port: 5432}]}}
---
{apiVersion: v1, kind: Service, metadata: {name: grpc}, spec: {selector: {app: server}, ports: [{name: grpc, port: 7070}]}}
`

// drainScenario replaces the agents repeatedly, with the chart's default drain time. Their pods have the label
// "generation". Helm's timeout is far shorter than that drain, so each Helm command shows that it does not wait for it.
type drainScenario struct {
	rig
	opened  map[int]exchanges // by the generation of the agents that carry them
	revoked exchanges
}

func TestConnectionsOutliveMeshUpgrades(t *testing.T) {
	s := &drainScenario{rig: newRig(t, managed, strict), opened: map[int]exchanges{}}
	s.RestoreAfter()
	for _, step := range []struct {
		name string
		run  func()
	}{
		{"open the connections", s.start},
		{"they survive two upgrades", s.upgradeTwice},
		{"they survive a CA rotation, and follow policies", s.changeWhileDraining},
		{"a third upgrade ends the oldest drain", s.needSlot},
		{"so does a new pod that cannot be scheduled", s.needCapacity},
		{"aetherctl ends the drains", s.endDrains},
		{"a rollback keeps connections, and kubectl drains a node", s.rollBackAndDrainNode},
		{"an uninstall ends the drains", s.uninstall},
	} {
		t.Log(step.name)
		step.run()
	}
}

// upgradeTo replaces the agents and the controllers.
func (s *drainScenario) upgradeTo(generation int, args ...string) {
	s.Helper()
	defaults := s.Release
	defaults.Mesh = false // omits the short drain of the other tests
	args = append(args, "--set=mesh.enabled=true,mesh.removal.drainSeconds=2,discovery.ca.bundleRefresh=10s",
		fmt.Sprintf("--set-string=mesh.agent.podLabels.generation=%d,controller.podLabels.generation=%[1]d", generation))
	must.NoError(s, defaults.Install(s.Context(), release.Name, filepath.Join(s.Root, "charts/aether"), args...))
	s.waitForAgentStreams()
}

// awaitAgents waits until the agent pods of the nodes have exactly the given generations.
func (s *drainScenario) awaitAgents(want string, nodes ...string) {
	s.Helper()
	for _, node := range nodes {
		s.Eventually(func(context.Context) string {
			out := s.System("get", "pods", "--selector=app.kubernetes.io/component=agent", "--field-selector=spec.nodeName="+node,
				`--output=jsonpath={range .items[*]}g{.metadata.labels.generation} {end}`)
			if got := strings.Join(slices.Sorted(strings.FieldsSeq(out)), " "); got != want {
				return fmt.Sprintf("%s has the agents %q, want %q", node, got, want)
			}
			return ""
		})
	}
}

// connect opens a TCP connection from an application to the server.
func (s *drainScenario) connect(from string) exchanges {
	s.Helper()
	opened := s.open(s.from(from), s.ServiceAddress("server", "90"))
	return exchanges{"the TCP connection of " + from: func() error { return opened.Echo("hello") }}
}

// allowOnly lets the Gateways and the given applications call the server.
func (s *drainScenario) allowOnly(names ...string) {
	s.Helper()
	callers := "{namespace: " + release.Namespace + ", serviceAccount: coxswain-shared-proxy}"
	for _, name := range names {
		callers += fmt.Sprintf(", {namespace: %s, serviceAccount: %s}", s.Namespace, name)
	}
	s.Apply(`{apiVersion: config.aether.io/v1, kind: AccessPolicy, metadata: {name: server},
  spec: {podSelector: {matchLabels: {app: server}}, allow: [{from: [` + callers + `]}]}}`)
	s.Kubectl("wait", "--for=condition=Applied", "accesspolicy/server", waitFlag)
}

func (s *drainScenario) start() {
	s.upgradeTo(0)
	s.Apply(drainServices)
	s.Gateway("edge", "shop.example.com", "server")
	s.allowOnly("client", "neighbor", "revoked")
	s.Deploy(app{Name: "server", Node: serverNode}, app{Name: "neighbor", Node: serverNode},
		app{Name: "client", Node: clientNode}, app{Name: "revoked", Node: clientNode})
	s.serveGRPC(s.pod("server"), ":7070")
	img := s.importDebian(image.PostgreSQL())
	s.startDatabases(database{name: "database", node: serverNode, image: img, port: postgreSQLPort},
		database{name: "psql", node: clientNode, image: img, port: postgreSQLPort})
	s.awaitMeshed("True")
	s.awaitAgents("g0", clientNode, serverNode)
	client, web := s.from("client"), s.ServiceAddress("server", "80")
	s.awaitCaller(client, web, s.identity("client"))
	s.opened[0] = exchanges{
		"the PostgreSQL session":          s.openTransaction("psql", "database"),
		"the gRPC stream":                 s.openGRPCStream(client, s.ServiceAddress("grpc", "7070")),
		"the WebSocket":                   s.openWebSocket(client, web, "server"),
		"the WebSocket through a Gateway": s.openWebSocket(new(net.Dialer).DialContext, s.awaitGateway("edge"), "shop.example.com"),
	}
	s.revoked = s.connect("revoked")
	s.expectOpen(s.opened[0], s.revoked)
}

func (s *drainScenario) upgradeTwice() {
	for _, generation := range []int{1, 2} {
		s.upgradeTo(generation)
		s.opened[generation] = s.connect("client")
		s.expectOpen(s.opened[0], s.opened[1])
	}
	s.awaitAgents("g0 g1 g2", clientNode, serverNode)
	s.awaitSuccess("4 old agents draining", "check")
	s.awaitSuccess("", "status", "--check")
	// A Gateway closes a silent WebSocket. The TCP connection of generation 1 stays silent throughout.
	for end := time.Now().Add(*drainHold); time.Now().Before(end); {
		<-time.After(min(time.Minute, time.Until(end)))
		s.expectOpen(s.opened[0])
	}
	s.expectOpen(s.opened[0], s.opened[1])
}

// awaitSuccess repeats an aetherctl command until it succeeds and prints want.
func (s *drainScenario) awaitSuccess(want string, args ...string) {
	s.Helper()
	s.Eventually(func(ctx context.Context) string {
		out, err := s.AetherctlCommand(ctx, args...).CombinedOutput()
		if err != nil || !strings.Contains(string(out), want) {
			return fmt.Sprintf("aetherctl %s should succeed and print %q (error: %v):\n%s", args, want, err, out)
		}
		return ""
	})
}

// The rotation finishes only when every agent has renewed its own SVID and those of its pods.
func (s *drainScenario) changeWhileDraining() {
	s.Aetherctl("ca", "rotate", "--wait")
	s.awaitSuccess("4 old agents draining", "check")
	s.expectOpen(s.revoked)
	s.allowOnly("client", "neighbor")
	s.expectCut(s.revoked)
	s.expectOpen(s.opened[0], s.opened[1], s.opened[2])
}

func (s *drainScenario) needSlot() {
	s.upgradeTo(3)
	s.awaitAgents("g1 g2 g3", clientNode, serverNode)
	s.expectCut(s.opened[0])
	s.expectOpen(s.opened[1], s.opened[2])
	s.opened[3] = s.connect("neighbor")
	s.Kubectl("delete", "pods", "--selector=tier=database") // kubectl drain rejects pods without a controller
}

// An anti-affinity stands in for a full node. Generation 3 has no connections on the client's node.
func (s *drainScenario) needCapacity() {
	s.upgradeTo(4, `--set-json=mesh.agent.affinity={"podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution":
		[{"topologyKey": "kubernetes.io/hostname", "labelSelector": {"matchLabels": {"generation": "1"}}}]}}`)
	s.awaitAgents("g2 g4", clientNode)
	s.awaitAgents("g2 g3 g4", serverNode)
	s.expectCut(s.opened[1])
	s.expectOpen(s.opened[2], s.opened[3])
}

func (s *drainScenario) endDrains() {
	current := s.connect("client")
	s.Log(s.Aetherctl("mesh", "end-drain"))
	s.Log(s.Aetherctl("mesh", "end-drain", "--yes", "--node", clientNode))
	s.expectCut(s.opened[2])
	s.expectOpen(s.opened[3])
	s.Log(s.Aetherctl("mesh", "end-drain", "--yes"))
	s.expectCut(s.opened[3])
	s.expectOpen(current)
	s.awaitAgents("g4", clientNode, serverNode)
	s.opened[4] = current
}

func (s *drainScenario) rollBackAndDrainNode() {
	local := s.connect("neighbor")
	must.Get(s.Helm(s.Context(), "rollback", release.Name, "--wait", "--timeout="+release.Timeout.String()))(s)
	s.awaitAgents("g3 g4", clientNode, serverNode)
	s.expectOpen(s.opened[4], local)

	defer s.Kubectl("uncordon", clientNode)
	s.Kubectl("drain", clientNode, "--ignore-daemonsets", "--delete-emptydir-data", "--timeout=5m")
	s.awaitAgents("g3", clientNode)
	s.expectOpen(local)
}

func (s *drainScenario) uninstall() {
	s.awaitAgents("g3 g4", serverNode)
	must.Get(s.Helm(s.Context(), "uninstall", release.Name, "--wait", "--timeout=5m"))(s)
	s.awaitAgents("", clientNode, serverNode)
	s.awaitMeshed("")
	s.awaitOriginalNetwork("server")
	s.awaitCaller(s.from("neighbor"), s.ServiceAddress("server", "80"), "")
}
