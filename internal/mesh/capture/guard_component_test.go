//go:build component && linux

package capture

import (
	"errors"
	"net"
	"net/netip"
	"os"
	"testing"

	"github.com/google/nftables"
	"github.com/google/nftables/expr"
	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/test/framework/must"
)

const nodePort = 30080

// publish does for a node what kube-proxy does for a NodePort Service with the policy Cluster.
func publish(t *testing.T, node pod, backend netip.AddrPort) {
	must.NoError(t, writeSysctl(node.Namespace, "sys/net/ipv4/ip_forward", "1"))
	node.edit(t, func(c *nftables.Conn) {
		proxy := c.AddTable(&nftables.Table{Family: nftables.TableFamilyIPv4, Name: "proxy"})
		add := func(name string, hook *nftables.ChainHook, r rule) {
			ch := c.AddChain(&nftables.Chain{Table: proxy, Name: name, Type: nftables.ChainTypeNAT, Hooknum: hook, Priority: nftables.ChainPriorityNATDest})
			c.AddRule(&nftables.Rule{Table: proxy, Chain: ch, Exprs: r.exprs})
		}
		dnat := newRule("", tcp(), is(destinationPort(firstWord), big16(nodePort)), []expr.Any{
			&expr.Immediate{Register: 1, Data: backend.Addr().AsSlice()}, &expr.Immediate{Register: 2, Data: big16(backend.Port())},
			&expr.NAT{Type: expr.NATTypeDestNAT, Family: unix.NFPROTO_IPV4, RegAddrMin: 1, RegProtoMin: 2},
		})
		add("in", nftables.ChainHookPrerouting, dnat)
		add("local", nftables.ChainHookOutput, dnat)
		translated := maskedIs(&expr.Ct{Key: expr.CtKeySTATUS, Register: firstWord}, native32(statusDNAT), native32(statusDNAT))
		add("out", nftables.ChainHookPostrouting, newRule("", translated, []expr.Any{&expr.Masq{}}))
	})
}

func TestOnlyTheNodesOwnConnectionsAreProbes(t *testing.T) {
	p, node, outside := newPod(t), newPod(t), newPod(t)
	publish(t, node, p.port(81))
	own6, node6 := p.addIPv6(t, "fd00::51"), node.addIPv6(t, "fd00::52")
	must.NoError(t, p.table.Apply(Rules{Strict: true, ProbeSources: []netip.Addr{node.IP, node6}, ProbePorts: []uint16{81}}))
	expect := func(relayed string) {
		t.Helper()
		outside.client().expect(t, node.port(nodePort), relayed)
		node.client().expect(t, node.port(nodePort), relayed)
		node.client().expect(t, p.port(81), "app")
		node.client().expect(t, netip.AddrPortFrom(own6, 81), "app")
	}
	start := func() (*Guard, *Claim) {
		g := NewGuard(node.Namespace, node.IP, node6)
		t.Cleanup(func() { must.NoError(t, g.Close()) })
		claim := g.Claim([]netip.Addr{p.IP, own6})
		return g, claim
	}
	expect("app")
	guard, claim := start()
	must.NoError(t, claim.Protect(true))
	expect(refused)

	before := must.Get(guard.conn.readGeneration())(t)
	must.NoError(t, guard.Repair())
	if after := must.Get(guard.conn.readGeneration())(t); after != before {
		t.Error("a correct table was written again")
	}
	node.edit(t, func(c *nftables.Conn) { c.FlushTable(guardTable()) })
	must.NoError(t, guard.Repair())
	expect(refused)

	guard, claim = start() // a new agent that does not know the pod's settings yet
	must.NoError(t, guard.Repair())
	expect(refused)
	claim.Release()
	must.NoError(t, guard.Delete())
	if left, err := guard.conn.find(guardTable()); left != nil || err != nil {
		t.Errorf("the table remains: %v", err)
	}
}

// connectDirectly joins two namespaces by a link that needs no ARP.
func connectDirectly(t *testing.T, name string, a, b pod) {
	mac := net.HardwareAddr{2, 0, 0, 0, 0, 1}
	peer := must.Get(os.Open(b.Path))(t)
	defer peer.Close()
	must.NoError(t, a.Do(func() error {
		return netlink.LinkAdd(&netlink.Veth{
			LinkAttrs: netlink.LinkAttrs{Name: name, HardwareAddr: mac}, PeerName: name, PeerHardwareAddr: mac, PeerNamespace: netlink.NsFd(peer.Fd()),
		})
	}))
	for _, p := range []pod{a, b} {
		must.NoError(t, errors.Join(writeSysctl(p.Namespace, "sys/net/ipv4/conf/all/rp_filter", "0"), p.Do(func() error {
			link := &netlink.Veth{LinkAttrs: netlink.LinkAttrs{Name: name}}
			return errors.Join(netlink.LinkSetARPOff(link), netlink.LinkSetUp(link))
		}), writeSysctl(p.Namespace, "sys/net/ipv4/conf/"+name+"/rp_filter", "0")))
	}
}

func (p pod) route(t *testing.T, to netip.Addr, device string, r netlink.Route) {
	must.NoError(t, p.Do(func() error {
		link, err := netlink.LinkByName(device)
		if err != nil {
			return err
		}
		r.LinkIndex, r.Dst = link.Attrs().Index, netlink.NewIPNet(to.AsSlice())
		return netlink.RouteAdd(&r)
	}))
}

// routeThroughVPC routes as the AWS VPC CNI does for a pod with a security group: packets between the node and
// the pod leave the node, and pass through it again on a trunk interface.
func routeThroughVPC(t *testing.T, node, p pod) {
	const podTable = 101
	vpc := newPod(t)
	connectDirectly(t, "trunk", node, vpc)
	connectDirectly(t, "branch", node, p)
	node.route(t, p.IP, "eth0", netlink.Route{Gw: vpc.IP.AsSlice()})
	vpc.route(t, p.IP, "trunk", netlink.Route{})
	node.route(t, p.IP, "branch", netlink.Route{Table: podTable})
	p.route(t, node.IP, "branch", netlink.Route{})
	node.route(t, node.IP, "trunk", netlink.Route{Table: podTable})
	lookup := func(priority, table int, from string) *netlink.Rule {
		r := netlink.NewRule()
		r.Priority, r.Table, r.IifName = priority, table, from
		return r
	}
	must.NoError(t, node.Do(func() error {
		return errors.Join(netlink.RuleAdd(lookup(10, podTable, "trunk")), netlink.RuleAdd(lookup(10, podTable, "branch")),
			netlink.RuleAdd(lookup(20, unix.RT_TABLE_LOCAL, "")), netlink.RuleDel(lookup(0, unix.RT_TABLE_LOCAL, "")))
	}))
	must.NoError(t, errors.Join(writeSysctl(vpc.Namespace, "sys/net/ipv4/ip_forward", "1"), writeSysctl(node.Namespace, "sys/net/ipv4/tcp_early_demux", "0")))
}

func TestProbesMayLeaveTheNodeAndReturn(t *testing.T) {
	p, node, outside := newPod(t), newPod(t), newPod(t)
	publish(t, node, p.port(81))
	routeThroughVPC(t, node, p)
	must.NoError(t, p.table.Apply(Rules{Strict: true, ProbeSources: []netip.Addr{node.IP}, ProbePorts: []uint16{81}}))
	outside.client().expect(t, node.port(nodePort), "app")

	// The second Guard must also replace the rules of the first.
	for _, step := range []struct {
		source netip.Addr
		probe  string
	}{{outside.IP, refused}, {node.IP, "app"}} {
		guard := NewGuard(node.Namespace, step.source)
		must.NoError(t, errors.Join(guard.Claim([]netip.Addr{p.IP}).Protect(true), guard.Close()))
		node.client().expect(t, p.port(81), step.probe)
		node.client().expect(t, node.port(nodePort), refused)
		outside.client().expect(t, node.port(nodePort), refused)
	}
}

func TestTheProbeSourceIsTheAddressThatTheKernelChooses(t *testing.T) {
	p, node := newPod(t), newPod(t)
	other := netip.MustParseAddr("192.0.2.77")
	must.NoError(t, node.Do(func() error {
		link, err := netlink.LinkByName("eth0")
		if err != nil {
			return err
		}
		return errors.Join(netlink.AddrAdd(link, &netlink.Addr{IPNet: netlink.NewIPNet(other.AsSlice())}),
			netlink.RouteAdd(&netlink.Route{LinkIndex: link.Attrs().Index, Dst: netlink.NewIPNet(p.IP.AsSlice()), Src: net.IP(other.AsSlice())}))
	}))
	if got := must.Get(node.SourceFor(p.IP))(t); got != other {
		t.Errorf("the source is %s, want %s", got, other)
	}
}

func TestAWideEphemeralRangeOmitsEnvoysPorts(t *testing.T) {
	const own = "80,9000-9010"
	p, peer := newPod(t), newPod(t)
	must.NoError(t, p.table.Apply(Rules{}))
	// The runtime applies the pod's own sysctls later.
	must.NoError(t, errors.Join(writeSysctl(p.Namespace, reservedPorts, own), writeSysctl(p.Namespace, "sys/net/ipv4/ip_local_port_range", "18008 18009")))
	must.Get(p.table.Repair(Rules{}))(t)
	for _, port := range []uint16{80, 81, 5432, mesh.InboundPort} {
		if from := p.client().expect(t, peer.port(port), map[bool]string{false: "app", true: "inbound"}[port == mesh.InboundPort]).LocalAddr(); from.String() != p.port(18009).String() {
			t.Errorf("a connection comes from %s", from)
		}
	}
	must.NoError(t, p.table.Delete())
	if got := must.Get(readSysctl(p.Namespace, reservedPorts))(t); got != own {
		t.Errorf("the reserved ports are %q after the pod has left, want %q", got, own)
	}
}

// An open connection that is not a probe loses access when its pod turns strict.
func TestOpenConnectionsThroughANodePortAreRelayed(t *testing.T) {
	p, node, outside := newPod(t), newPod(t), newPod(t)
	publish(t, node, p.port(81))
	guard := NewGuard(node.Namespace)
	for name, c := range map[string]struct {
		from    pod
		to      netip.AddrPort
		relayed bool
	}{
		"a probe":                   {node, p.port(81), false},
		"a client of the node port": {outside, node.port(nodePort), true},
		"the node at its own port":  {node, node.port(nodePort), true},
		"a client on another route": {outside, p.port(81), false},
	} {
		conn := c.from.client().expect(t, c.to, "app")
		seen := netip.MustParseAddrPort(conn.LocalAddr().String())
		if c.relayed { // the node masquerades, and keeps the port
			seen = netip.AddrPortFrom(node.IP, seen.Port())
		}
		if got := guard.IsRelayed(seen, p.port(81)); got != c.relayed {
			t.Errorf("%s: relayed is %t", name, got)
		}
	}
	node.Delete()
	if !guard.IsRelayed(node.port(1), p.port(81)) {
		t.Error("a connection counts as a probe although the node's table cannot be read")
	}
}
