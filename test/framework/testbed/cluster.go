package testbed

import (
	"fmt"
	"io"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"time"

	"aether.io/aether/internal/identity/svid"
	"aether.io/aether/internal/mesh/agent"
	"aether.io/aether/internal/mesh/cni"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/test/framework/controlplane"
	"aether.io/aether/test/framework/meshnode"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/nameserver"
	"aether.io/aether/test/framework/netns"
	"aether.io/aether/test/framework/programs"
	"aether.io/aether/test/framework/wait"
)

// The ports of the control plane's pod.
const dnsPort, bootstrapPort, controllerPort, registrarPort = 53, 7001, 7002, 7003

// cluster is a mesh with the clients on one node and the backends on another.
type cluster struct {
	*Bed
	plane                   *controlplane.Plane
	control                 *netns.Pod
	dns                     *nameserver.Zone
	clientNode, backendNode *node
	services                map[netip.AddrPort]meshService // by endpoint
	outside                 []mesh.Outside                 // the destinations that the EgressPolicy allows
	started                 int                            // the number of proxy pods so far
}

type node struct {
	name            string
	host            agent.Host
	pods            map[podKey]*netns.Pod
	agent, draining *proxyPod
}

func (b *Bed) newCluster() *cluster {
	c := &cluster{
		Bed: b, plane: controlplane.New(b.t, controlplane.NewCA(b.t, 24*time.Hour)), control: b.pod("control-plane", netns.Link{}),
		clientNode: b.newNode("client-node"), backendNode: b.newNode("backend-node"), services: map[netip.AddrPort]meshService{},
	}
	c.dns = nameserver.Serve(b.t, must.Get(c.control.ListenPacket(b.t.Context(), c.address(dnsPort)))(b.t))
	return c
}

func (b *Bed) newNode(name string) *node {
	return &node{name: name, host: meshnode.NewHost(b.t, filepath.Join(b.dir, name)), pods: map[podKey]*netns.Pod{}}
}

func (c *cluster) address(port int) string { return fmt.Sprint(c.control.IP, ":", port) }

func (c *cluster) resolvConf() string { return filepath.Join(c.dir, "resolv.conf") }

// nodes returns the nodes that have pods.
func (c *cluster) nodes() []*node {
	return slices.DeleteFunc([]*node{c.clientNode, c.backendNode}, func(n *node) bool { return len(n.pods) == 0 })
}

func (c *cluster) start() {
	must.NoError(c.t, os.WriteFile(c.resolvConf(), fmt.Appendln(nil, "nameserver", c.control.IP), 0o600))
	c.plane.Replace(c.records(false))
	c.plane.ServeBootstrap(c.control.Listen(c.t, c.address(bootstrapPort)))
	c.plane.ServeController(c.control.Listen(c.t, c.address(controllerPort)), workloads{c.t, c.plane.CA})
	c.plane.ServeRegistrar(c.control.Listen(c.t, c.address(registrarPort)))
	plugin := cni.Plugin{Stdout: io.Discard, Stderr: c.t.Output(), AddTimeout: time.Minute}.Funcs(c.t.Context())
	for _, n := range c.nodes() {
		c.startAgent(n)
		for _, pod := range n.pods {
			must.NoError(c.t, plugin.Add(meshnode.PluginArgs(n.host, namespace, podName(pod.IP), pod)))
		}
	}
	c.configure()
}

func (c *cluster) startAgent(n *node) {
	n.agent = c.newProxyPod(n.name, netns.New(c.t, c.dir))
	flags := append(meshnode.Flags(n.host), "--pod-name="+n.agent.name, "--node-name="+n.name, "--registrar-address="+c.address(registrarPort),
		"--mesh-config="+n.agent.path("mesh-config.yaml"), fmt.Sprint("--memory-limit=", 512<<20), "--drain-timeout=1h")
	if c.c.Programs == programs.Dir(c.t) { // the chart of 0.4.0 keeps the default
		flags = append(flags, "--envoy-receive-buffer-kib=0")
	}
	if c.c.StreamWindowKiB != 0 {
		flags = append(flags, fmt.Sprint("--envoy-stream-window-kib=", c.c.StreamWindowKiB))
	}
	n.agent.run("aether-agent", svid.AgentAccount, flags...)
}

func (c *cluster) configure() {
	c.plane.Replace(c.records(true))
	c.awaitApplied()
	for _, n := range c.nodes() { // an agent acknowledges a pod's record before Envoy has its listeners
		var names []string
		for _, pod := range n.pods {
			names = append(names, c.recordName(pod.IP))
		}
		n.agent.awaitListeners(names)
	}
}

func (c *cluster) awaitApplied() {
	wait.For(c.t, "the proxies to apply their configuration", func() error {
		for _, p := range c.plane.Cache.Proxies() {
			if p.Connected && (p.Version != c.plane.Cache.Version(p.Scope) || len(p.Pending)+len(p.Refused) > 0) {
				return fmt.Errorf("a subscriber of %s has version %s, awaits %v and has rejected %v", p.Scope, p.Version, p.Pending, p.Refused)
			}
		}
		return nil
	})
}

// drain replaces the agents as a rollout does.
func (c *cluster) drain(exit bool) {
	for _, n := range c.nodes() {
		n.draining = n.agent
		c.startAgent(n)
		n.draining.drain(exit)
	}
}

func (c *cluster) restore() {
	for _, n := range c.nodes() {
		n.draining.stop()
	}
}
