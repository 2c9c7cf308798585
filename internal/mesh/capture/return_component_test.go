//go:build component && linux

package capture

import (
	"errors"
	"net"
	"net/netip"
	"slices"
	"syscall"
	"testing"
	"time"

	"github.com/google/nftables"
	"github.com/google/nftables/expr"
	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/wait"
)

// asEnvoy returns a client that connects from a caller's address, as Envoy does.
func (p pod) asEnvoy(caller netip.Addr, limit time.Duration) client {
	c := p.client()
	c.dialer = net.Dialer{Timeout: limit, LocalAddr: net.TCPAddrFromAddrPort(netip.AddrPortFrom(caller, 0))}
	c.dialer.Control = func(_, _ string, raw syscall.RawConn) (err error) {
		_ = raw.Control(func(fd uintptr) {
			err = errors.Join(unix.SetsockoptInt(int(fd), unix.SOL_SOCKET, unix.SO_MARK, mesh.SocketMark), unix.SetsockoptInt(int(fd), unix.SOL_IP, unix.IP_TRANSPARENT, 1))
		})
		return err
	}
	return c
}

func (p pod) expectReuse(t *testing.T, want string) {
	t.Helper()
	if got, err := readSysctl(p.Namespace, portReuse); got != want {
		t.Errorf("tcp_tw_reuse is %q, want %q; error %v", got, want, err)
	}
}

func TestTheReturnPathIsAddedRepairedAndRemoved(t *testing.T) {
	p, caller := newPod(t), newPod(t)
	own6, caller6 := p.addIPv6(t, "fd00::21"), caller.addIPv6(t, "fd00::22")
	rules := Rules{Strict: true, IPv6: true}
	works := func() {
		t.Helper()
		p.asEnvoy(caller.IP, deadline).expect(t, p.port(80), "app")
		p.asEnvoy(caller6, deadline).expect(t, netip.AddrPortFrom(own6, 80), "app")
	}
	must.NoError(t, errors.Join(p.table.Apply(rules), p.table.Warning()))
	works()
	p.expectReuse(t, reuseAll)

	for _, damage := range []func(){
		func() {},
		func() { must.NoError(t, p.Do(func() error { return deleteReturnRoute(unix.AF_INET) })) },
		func() { p.edit(t, func(c *nftables.Conn) { c.FlushChain(returnChain().Chain) }) },
		func() { p.edit(t, func(c *nftables.Conn) { c.FlushChain(zoneChain()) }) },
	} {
		damage()
		_, err := p.table.Repair(rules)
		must.NoError(t, err)
		works()
	}

	must.NoError(t, p.restart(t).Delete())
	p.expectReuse(t, reuseLoopback)
	must.NoError(t, p.Do(func() error {
		tables, err := new(nftables.Conn).ListTables()
		if len(tables) > 0 {
			t.Errorf("the table %s remains", tables[0].Name)
		}
		return err
	}))
	// With the routing rule, a marked packet would stay in the pod.
	p.client().withOption(unix.SO_MARK, returnMark).expect(t, caller.port(80), "app")
	if _, got := p.asEnvoy(caller.IP, 100*time.Millisecond).connect(p.port(80)); got == "app" {
		t.Error("replies still return")
	}
}

func TestAPodsOwnPortReuseSettingStays(t *testing.T) {
	for _, own := range []string{"0", reuseAll} {
		p := newPod(t)
		must.NoError(t, errors.Join(writeSysctl(p.Namespace, portReuse, own), p.table.Apply(Rules{})))
		p.expectReuse(t, own)
		must.NoError(t, p.table.Delete())
		p.expectReuse(t, own)
	}
}

func TestEnvoyMayChooseThePortOfAPlaintextConnection(t *testing.T) {
	p, caller := newPod(t), newPod(t)
	own6, caller6 := p.addIPv6(t, "fd00::31"), caller.addIPv6(t, "fd00::32")
	var open []net.Conn
	connect := func(c client, port uint16) {
		t.Helper()
		for from, to := range map[netip.Addr]netip.Addr{caller.IP: p.IP, caller6: own6} {
			c.dialer.LocalAddr = net.TCPAddrFromAddrPort(netip.AddrPortFrom(from, port))
			open = append(open, c.expect(t, netip.AddrPortFrom(to, 80), "app"))
		}
	}
	envoy := p.asEnvoy(caller.IP, deadline)
	connect(caller.client(), 40000) // idle from before the table
	must.NoError(t, errors.Join(p.table.Apply(Rules{IPv6: true}), p.table.Warning()))
	connect(envoy, 40000)
	connect(caller.client(), 40001)
	connect(envoy, 40001)
	connect(envoy, 40002)
	connect(caller.client(), 40002)
	expectAlive(t, open...)

	// The Envoy of 0.2.0 connects from the pod's own address, and its agent has no return path.
	p.edit(t, func(c *nftables.Conn) { c.DelTable(returnTable()) })
	old := p.client().withOption(unix.SO_MARK, mesh.SocketMark).expect(t, p.port(80), "app")
	must.NoError(t, p.restart(t).Apply(Rules{IPv6: true}))
	expectAlive(t, old)
}

func TestDeletionWaitsForPlaintextConnectionsWithAChangedPort(t *testing.T) {
	p, caller := newPod(t), newPod(t)
	own6, caller6 := p.addIPv6(t, "fd00::61"), caller.addIPv6(t, "fd00::62")
	connect := func(c client, port uint16) (open []net.Conn) {
		t.Helper()
		for from, to := range map[netip.Addr]netip.Addr{caller.IP: p.IP, caller6: own6} {
			c.dialer.LocalAddr = net.TCPAddrFromAddrPort(netip.AddrPortFrom(from, port))
			open = append(open, c.expect(t, netip.AddrPortFrom(to, 80), "app"))
		}
		return open
	}
	closeAll := func(conns []net.Conn) {
		for _, conn := range conns {
			must.NoError(t, errors.Join(conn.(*net.TCPConn).SetLinger(0), conn.Close()))
		}
	}
	released := func() bool { return must.Get(p.table.ReleaseFlows())(t) }
	must.NoError(t, p.table.Apply(Rules{IPv6: true}))
	envoy := p.asEnvoy(caller.IP, deadline)
	envoys := slices.Concat(connect(envoy, 40000), connect(envoy, 40001))
	changed, unchanged := connect(caller.client(), 40000), connect(caller.client(), 40002)
	closeAll(envoys)
	for range 3 {
		if released() {
			t.Fatal("the table is released while connections with a changed port are open")
		}
	}
	expectAlive(t, changed...)

	afterRelease := connect(caller.client(), 40001) // Envoy's closed connections no longer clash
	closeAll(changed)
	wait.Until(t, "the table to be released", released)
	must.NoError(t, p.table.Delete())
	expectAlive(t, slices.Concat(unchanged, afterRelease)...)
}

// VPN clients and firewalls in a pod make changes like these.
func TestRepliesReturnDespiteThePodsOwnRules(t *testing.T) {
	p, caller := newPod(t), newPod(t)
	must.NoError(t, p.table.Apply(Rules{}))
	p.edit(t, func(c *nftables.Conn) {
		ch := baseChain("marks", nftables.ChainTypeRoute, nftables.ChainHookOutput, nftables.ChainPriorityMangle)
		ch.Table = c.AddTable(&nftables.Table{Family: nftables.TableFamilyINet, Name: "own"})
		c.AddRule(&nftables.Rule{Table: ch.Table, Chain: c.AddChain(ch), Exprs: []expr.Any{
			&expr.Immediate{Register: firstWord, Data: native32(7)},
			&expr.Ct{Key: expr.CtKeyMARK, Register: firstWord, SourceRegister: true}, &expr.Meta{Key: expr.MetaKeyMARK, Register: firstWord, SourceRegister: true},
		}})
	})
	addRule := func(priority int) {
		t.Helper()
		rule := netlink.NewRule()
		rule.Priority, rule.Table = priority, unix.RT_TABLE_MAIN
		must.NoError(t, p.Do(func() error { return netlink.RuleAdd(rule) }))
	}
	addRule(100)
	p.asEnvoy(caller.IP, deadline).expect(t, p.port(80), "app")

	addRule(-1) // without a priority
	must.Get(p.table.Repair(Rules{}))(t)
	p.asEnvoy(caller.IP, deadline).expect(t, p.port(80), "app")

	must.NoError(t, errors.Join(p.table.Delete(), p.Do(func() error {
		rules, err := netlink.RuleList(unix.AF_INET)
		if len(rules) != 5 {
			t.Errorf("want the three default rules and the pod's own, got %v", rules)
		}
		return err
	})))
}
