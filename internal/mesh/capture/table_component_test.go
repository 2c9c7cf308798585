//go:build component && linux

package capture

import (
	"errors"
	"net"
	"net/netip"
	"path/filepath"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	"github.com/google/nftables"
	"golang.org/x/sys/unix"

	"aether.io/aether/internal/mesh/netns"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/test/framework/must"
	testnet "aether.io/aether/test/framework/netns"
	"aether.io/aether/test/framework/wait"
)

func ports(all ...netip.AddrPort) []netip.AddrPort { return all }

func destinations(http, tcp []netip.AddrPort, pods []netip.Addr) Destinations {
	return NewDestinations(mesh.Sets{HTTP: http, TCP: tcp, Pods: pods})
}

// services returns n distinct addresses that no test connects to.
func services(n int, port uint16) (all []netip.AddrPort) {
	for i := range n {
		all = append(all, netip.AddrPortFrom(netip.AddrFrom4([4]byte{192, 0, 2, byte(i)}), port+uint16(i>>8)))
	}
	return all
}

func TestSetsChooseTheListener(t *testing.T) {
	p, peer, outside := newPod(t), newPod(t), newPod(t)
	must.NoError(t, p.table.Apply(Rules{Destinations: destinations(
		ports(peer.port(80)), ports(peer.port(80), peer.port(5432)), []netip.Addr{peer.IP, p.IP})}))

	c := p.client()
	c.expect(t, peer.port(80), "http")
	c.expect(t, peer.port(5432), "tcp")
	c.expect(t, peer.port(81), "pod")
	c.expect(t, outside.port(80), "app")
	c.expect(t, p.port(80), "app")
	c.withOption(unix.SO_MARK, mesh.SocketMark).expect(t, peer.port(80), "app")
	c.withOption(unix.SO_MARK, 1).expect(t, peer.port(80), "http")
	peer.client().expect(t, p.port(80), "app")

	for _, port := range []uint16{mesh.HTTPPort, mesh.TCPPort, mesh.PodPort} {
		c.expect(t, loopback(port), refused)
		c.expect(t, netip.AddrPortFrom(netip.IPv4Unspecified(), port), refused)
	}
	c.expect(t, loopback(80), "app")
}

func TestIPv6SetsChooseTheListener(t *testing.T) {
	p, peer, outside := newPod(t), newPod(t), newPod(t)
	at := netip.AddrPortFrom
	own, other, loopback := p.addIPv6(t, "fd00::1"), peer.addIPv6(t, "fd00::2"), netip.IPv6Loopback()
	for port, name := range map[uint16]string{mesh.HTTPPort: "http6", mesh.TCPPort: "tcp6", mesh.PodPort: "pod6"} {
		go serve(p.Listen(t, at(loopback, port).String()), name)
	}
	http, tcp, pods := ports(peer.port(5432), at(other, 80)), ports(at(other, 5432)), []netip.Addr{own, other}
	rules := Rules{Destinations: destinations(http, tcp, pods), Strict: true, IPv6: true}
	must.NoError(t, p.table.Apply(rules))

	c := p.client()
	c.expect(t, at(other, 80), "http6")
	c.expect(t, at(other, 5432), "tcp6")
	c.expect(t, at(other, 81), "pod6")
	c.expect(t, peer.port(80), "app")
	c.expect(t, at(outside.addIPv6(t, "fd00::3"), 80), "app")
	c.expect(t, at(own, 80), "app")
	c.expect(t, at(loopback, mesh.HTTPPort), refused)
	c.withOption(unix.SO_MARK, mesh.SocketMark).expect(t, at(other, 80), "app")
	// This client has yet to resolve the strict pod's address by neighbor discovery.
	outside.client().expect(t, at(own, mesh.InboundPort), "inbound")
	outside.client().expect(t, at(own, 80), refused)

	got, err := p.restart(t).Read()
	must.NoError(t, err)
	if d := got.Destinations.Sets(); !got.IPv6 || !slices.Equal(d.HTTP, http) || !slices.Equal(d.TCP, tcp) || !slices.Equal(d.Pods, pods) {
		t.Errorf("read back IPv6=%t, %v, %v and %v", got.IPv6, d.HTTP, d.TCP, d.Pods)
	}
}

// Both connections have the same addresses after the redirect, unless the kernel changes a source port.
func TestOneSourcePortReachesTwoServices(t *testing.T) {
	p, all := newPod(t), services(2, 80)
	must.NoError(t, p.table.Apply(Rules{Destinations: destinations(all, nil, nil)}))
	c := p.client().withOption(unix.SO_REUSEADDR, 1)
	c.dialer.LocalAddr = net.TCPAddrFromAddrPort(p.port(40000))
	expectAlive(t, c.expect(t, all[0], "http"), c.expect(t, all[1], "http"))
}

func TestStrictRefusesPlaintext(t *testing.T) {
	p, peer, prober := newPod(t), newPod(t), newPod(t)
	own6, prober6 := p.addIPv6(t, "fd00::11"), prober.addIPv6(t, "fd00::13")
	peer.addIPv6(t, "fd00::12")
	port6 := func(port uint16) netip.AddrPort { return netip.AddrPortFrom(own6, port) }
	rules := Rules{
		Destinations: destinations(ports(peer.port(80)), nil, nil),
		Strict:       true, ProbeSources: []netip.Addr{testnet.NodeIP(), prober6}, ProbePorts: []uint16{81},
	}
	must.NoError(t, p.table.Apply(rules))

	for _, to := range ports(p.port(80), p.port(81), port6(80), port6(81), port6(mesh.InboundPort)) {
		peer.client().expect(t, to, refused)
	}
	peer.client().withOption(unix.SO_MARK, mesh.SocketMark).expect(t, p.port(80), refused)
	peer.client().expect(t, p.port(mesh.InboundPort), "inbound")
	node := client{}
	node.expect(t, p.port(81), "app")
	node.expect(t, p.port(80), refused)
	prober.client().expect(t, port6(81), "app")
	prober.client().expect(t, port6(80), refused)
	for _, to := range ports(p.port(80), port6(80), loopback(80), peer.port(81)) {
		p.client().expect(t, to, "app")
	}
	p.client().expect(t, peer.port(80), "http")
	p.client().expect(t, loopback(mesh.HTTPPort), refused)

	rules.ProbePorts = []uint16{80}
	must.NoError(t, p.table.Apply(rules))
	node.expect(t, p.port(80), "app")
	node.expect(t, p.port(81), refused)

	rules.Strict = false
	must.NoError(t, p.table.Apply(rules))
	peer.client().expect(t, p.port(81), "app")
}

func TestOpenConnectionsSurviveJoiningAndLeaving(t *testing.T) {
	p, peer := newPod(t), newPod(t)
	outbound, inbound := p.client().expect(t, peer.port(80), "app"), peer.client().expect(t, p.port(80), "app")

	must.NoError(t, p.table.Apply(Rules{Strict: true, Destinations: destinations(ports(peer.port(80)), nil, []netip.Addr{peer.IP})}))
	redirected := p.client().expect(t, peer.port(80), "http")
	expectAlive(t, outbound, inbound, redirected)

	must.NoError(t, p.restart(t).Apply(Rules{}))
	direct := p.client().expect(t, peer.port(80), "app")
	expectAlive(t, outbound, inbound, redirected, direct)

	for range 2 {
		must.NoError(t, p.table.Delete())
	}
	expectAlive(t, outbound, inbound, direct)
	p.client().expect(t, loopback(mesh.HTTPPort), "http")
	if _, err := p.table.Read(); !errors.Is(err, ErrNoTable) {
		t.Errorf("Read returns %v after Delete, want ErrNoTable", err)
	}
}

// Each round adopts the table, moves the destination to another set, and replaces more elements than
// fit in one transaction.
func TestAdoptionAndLargeChangesLeaveNoGap(t *testing.T) {
	p, peer := newPod(t), newPod(t)
	states := []Rules{
		{Strict: true, Destinations: destinations(append(services(2500, 1000), peer.port(80)), nil, nil)},
		{Strict: true, Destinations: destinations(nil, append(services(2500, 2000), peer.port(80)), nil)},
	}
	must.NoError(t, p.table.Apply(states[0]))
	p.client().during(t, peer.port(80), map[string]bool{"http": true, "tcp": true}, func() {
		peer.client().during(t, p.port(80), map[string]bool{refused: true}, func() {
			for round := range 8 {
				table, want := p.restart(t), states[round/2%2]
				must.NoError(t, table.Apply(want))
				must.NoError(t, table.Verify(want))
			}
		})
	})
}

// The table of 0.2.0 lacks some sets. Recreating it would empty the others for several transactions.
func TestMissingSetsAreAddedWithoutAGap(t *testing.T) {
	p, peer := newPod(t), newPod(t)
	rules := Rules{Destinations: destinations(append(services(5000, 1000), peer.port(80)), nil, nil)}
	must.NoError(t, p.table.Apply(rules))
	p.client().during(t, peer.port(80), map[string]bool{"http": true}, func() {
		for range 3 {
			p.edit(t, func(c *nftables.Conn) {
				outbound := chains(content{})[0]
				c.FlushChain(outbound.Chain)
				i := slices.IndexFunc(outbound.rules, func(r rule) bool { return r.comment == "to HTTP Services" })
				c.AddRule(&nftables.Rule{Table: table(), Chain: outbound.Chain, Exprs: outbound.rules[i].exprs})
				for id := setRefused4; !id.isOptional(); id++ {
					c.DelSet(id.set())
				}
			})
			table := p.restart(t)
			must.NoError(t, errors.Join(table.Apply(rules), table.Verify(rules)))
		}
	})
}

func TestReadReturnsTheAppliedRules(t *testing.T) {
	p := newPod(t)
	many := services(12000, 1000)
	for _, http := range [][]netip.AddrPort{many[:10000], many[2000:], many[5:6], nil} {
		want := Rules{
			Destinations: destinations(http, many[:3], []netip.Addr{p.IP}),
			Strict:       len(http) > 1, ProbeSources: []netip.Addr{testnet.NodeIP(), netip.MustParseAddr("fe80::1")}, ProbePorts: []uint16{80, 8080},
		}
		must.NoError(t, p.table.Apply(want))
		got, err := p.restart(t).Read()
		must.NoError(t, err)
		d := got.Destinations.Sets()
		if !slices.Equal(d.HTTP, slices.SortedFunc(slices.Values(http), netip.AddrPort.Compare)) ||
			!slices.Equal(d.TCP, many[:3]) || !slices.Equal(d.Pods, []netip.Addr{p.IP}) {
			t.Errorf("read %d HTTP ports, want %d; TCP ports %v; pods %v", len(d.HTTP), len(http), d.TCP, d.Pods)
		}
		if diff := cmp.Diff(want, got, cmpopts.EquateComparable(netip.Addr{}), cmpopts.IgnoreTypes(got.Destinations)); diff != "" {
			t.Errorf("rules (-want +got):\n%s", diff)
		}
	}
}

func TestRepairUndoesForeignChanges(t *testing.T) {
	outbound, inbound := chains(content{})[0].Chain, chains(content{})[1].Chain
	for name, damage := range map[string]func(*nftables.Conn){
		"ruleset flushed": (*nftables.Conn).FlushRuleset,
		"rules flushed":   func(c *nftables.Conn) { c.FlushChain(inbound) },
		"set flushed":     func(c *nftables.Conn) { c.FlushSet(setHTTP4.set()) },
		"element added":   func(c *nftables.Conn) { c.SetAddElements(setProbePorts.set(), []nftables.SetElement{{Key: big16(80)}}) },
		"rule inserted":   func(c *nftables.Conn) { c.InsertRule(&nftables.Rule{Table: table(), Chain: inbound, Exprs: accept()}) },
		"chain deleted":   func(c *nftables.Conn) { c.FlushChain(outbound); c.DelChain(outbound) },
		"set deleted":     func(c *nftables.Conn) { c.FlushChain(outbound); c.DelSet(setPods4.set()) },
		"policy changed": func(c *nftables.Conn) {
			c.AddChain(&nftables.Chain{Table: table(), Name: inbound.Name, Policy: new(nftables.ChainPolicyDrop)})
		},
	} {
		t.Run(name, func(t *testing.T) {
			p, service := newPod(t), services(1, 80)
			rules := Rules{Strict: true, Destinations: destinations(service, nil, nil), ProbeSources: []netip.Addr{testnet.NodeIP()}}
			repair := func(want bool) {
				t.Helper()
				if differed, err := p.table.Repair(rules); err != nil || differed != want {
					t.Fatalf("Repair returns %t, %v, want %t", differed, err, want)
				}
			}
			repair(true)
			repair(false)
			p.edit(t, damage)
			repair(true)
			repair(false)
			p.edit(t, damage)
			if p.table.Verify(rules) == nil {
				t.Error("Verify accepts the damaged table")
			}
			repair(true)
			p.client().expect(t, service[0], "http")
			client{}.expect(t, p.port(80), refused)
		})
	}
}

// Otherwise every periodic Repair in a changing mesh would read all sets.
func TestOwnChangesAreNotMistakenForForeignOnes(t *testing.T) {
	p, all := newPod(t), services(3000, 1000)
	must.NoError(t, p.table.Apply(Rules{}))
	for i, http := range [][]netip.AddrPort{all[:1], all[1:2], all, all, nil} {
		must.NoError(t, p.table.Apply(Rules{Strict: i%2 == 0, Destinations: destinations(http, nil, nil)}))
		if !p.table.undisturbed() {
			t.Fatalf("change %d counts as foreign", i)
		}
	}
}

func TestRedirectedConnectionSurvivesARecreatedTable(t *testing.T) {
	p, service := newPod(t), services(1, 80)
	rules := Rules{Destinations: destinations(service, nil, nil)}
	must.NoError(t, p.table.Apply(rules))
	conn := p.client().expect(t, service[0], "http")
	p.edit(t, func(c *nftables.Conn) { c.AddChain(&nftables.Chain{Table: table(), Name: "unknown"}) })
	must.NoError(t, p.restart(t).Apply(rules))
	must.NoError(t, p.table.Verify(rules))
	expectAlive(t, conn)
}

func TestApplyRecoversFromAForeignChange(t *testing.T) {
	p, all := newPod(t), services(2, 80)
	must.NoError(t, p.table.Apply(Rules{Destinations: destinations(all[:1], nil, nil)}))
	p.edit(t, (*nftables.Conn).FlushRuleset)
	must.NoError(t, p.table.Apply(Rules{Strict: true, Destinations: destinations(all, nil, nil)}))
	p.client().expect(t, all[0], "http")
}

func TestOtherTablesAreUntouched(t *testing.T) {
	p := newPod(t)
	other := &nftables.Table{Family: nftables.TableFamilyINet, Name: "other"}
	p.edit(t, func(c *nftables.Conn) {
		ch := *chains(content{})[1].Chain
		ch.Table = c.AddTable(other)
		c.AddRule(&nftables.Rule{Table: other, Chain: c.AddChain(&ch), Exprs: slices.Concat(syn(), reset())})
	})
	must.NoError(t, errors.Join(p.table.Apply(Rules{Strict: true}), p.table.Apply(Rules{}), p.table.Verify(Rules{}), p.table.Delete()))
	client{}.expect(t, p.port(80), refused)
}

func TestCloseReleasesTheNamespace(t *testing.T) {
	p := testnet.New(t, t.TempDir())
	table := New(p.Namespace)
	must.NoError(t, table.Apply(Rules{}))
	veth := filepath.Base(p.Path) // the kernel deletes it with the namespace
	_, err := net.InterfaceByName(veth)
	must.NoError(t, err)
	p.Delete()
	must.NoError(t, table.Close())

	wait.Until(t, "link "+veth+" is deleted", func() bool { _, err := net.InterfaceByName(veth); return err != nil })
	if err := table.Apply(Rules{}); !errors.Is(err, netns.ErrGone) {
		t.Errorf("Apply returns %v, want ErrGone", err)
	}
}

func BenchmarkOneChangeAmong10000(b *testing.B) {
	p, all := newPod(b), services(10001, 1000)
	states := []Rules{{Destinations: destinations(all, nil, nil)}, {Destinations: destinations(all[1:], nil, nil)}}
	must.NoError(b, p.table.Apply(states[1]))
	for i := 0; b.Loop(); i++ {
		must.NoError(b, p.table.Apply(states[i%2]))
	}
}
