package capture

import (
	"errors"
	"net"
	"net/netip"
	"syscall"
	"testing"
	"time"

	"github.com/google/nftables"
	"golang.org/x/sys/unix"

	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/test/framework/must"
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
	if got, err := readPortReuse(p.Namespace); got != want {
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
	must.NoError(t, errors.Join(p.table.Apply(rules), p.table.PortReuseError()))
	works()
	p.expectReuse(t, reuseAll)

	for _, damage := range []func(){
		func() {},
		func() { must.NoError(t, p.Do(func() error { return changeReturnRoute(unix.AF_INET, false) })) },
		func() { p.edit(t, func(c *nftables.Conn) { c.FlushChain(returnChain().Chain) }) },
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
		must.NoError(t, errors.Join(writePortReuse(p.Namespace, own), p.table.Apply(Rules{})))
		p.expectReuse(t, own)
		must.NoError(t, p.table.Delete())
		p.expectReuse(t, own)
	}
}
