//go:build component && linux

package capture

import (
	"errors"
	"net/netip"
	"os"
	"strings"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"

	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/test/framework/must"
)

// newShared skips the test in a user namespace, where the kernel allows no BPF maps.
func newShared(t *testing.T, s mesh.Sets) *Shared {
	t.Helper()
	shared, err := NewShared()
	if ids, _ := os.ReadFile("/proc/self/uid_map"); errors.Is(err, unix.EPERM) && !strings.Contains(string(ids), "4294967295") {
		t.Skip("shared capture sets need root")
	}
	must.NoError(t, err)
	t.Cleanup(func() { must.NoError(t, shared.Close()) })
	must.NoError(t, shared.Update(s, mesh.Sets{}))
	return shared
}

func TestSharedSetsServeAllPods(t *testing.T) {
	p, observed, peer, node := newPod(t), newPod(t), newPod(t), newPod(t)
	go serve(p.Listen(t, loopback(mesh.NodePort).String()), "node")
	shared := newShared(t, mesh.Sets{
		HTTP: ports(peer.port(80)), TCP: ports(peer.port(5432)), Observed: ports(peer.port(5432)), Refused: ports(peer.port(82)), Pods: []netip.Addr{peer.IP},
		LoadBalancers: ports(node.port(5432)), Nodes: []netip.Addr{node.IP}, NodePorts: ports(netip.AddrPortFrom(netip.IPv4Unspecified(), 81)),
	})
	must.NoError(t, p.table.Apply(Rules{Shared: shared}))
	must.NoError(t, observed.table.Apply(Rules{Shared: shared, Observed: true}))
	for to, want := range map[netip.AddrPort]string{
		peer.port(80): "http", peer.port(5432): "tcp", peer.port(81): "pod", peer.port(82): refused,
		node.port(5432): "tcp", node.port(81): "node", node.port(80): "app", observed.port(81): "app",
	} {
		p.client().expect(t, to, want)
	}
	observed.client().expect(t, peer.port(5432), "http")
	must.NoError(t, observed.restart(t).Verify(Rules{Shared: shared, Observed: true}))

	must.NoError(t, shared.Update(mesh.Sets{Pods: []netip.Addr{node.IP}}, mesh.Sets{Pods: []netip.Addr{peer.IP}}))
	for _, from := range []pod{p, observed} {
		from.client().expect(t, peer.port(81), "app")
		from.client().expect(t, node.port(80), "pod")
	}
}

func TestSharedSetsFindThePortAfterIPOptions(t *testing.T) {
	p, peer := newPod(t), newPod(t)
	p.addIPv6(t, "fd00::41")
	other := peer.addIPv6(t, "fd00::42")
	go serve(p.Listen(t, netip.AddrPortFrom(netip.IPv6Loopback(), mesh.HTTPPort).String()), "http6")
	must.NoError(t, p.table.Apply(Rules{IPv6: true, Shared: newShared(t, mesh.Sets{HTTP: ports(peer.port(80), netip.AddrPortFrom(other, 80))})}))
	with := func(level, option int, value string) client {
		c := p.client()
		c.dialer.Control = func(_, _ string, raw syscall.RawConn) (err error) {
			_ = raw.Control(func(fd uintptr) { err = unix.SetsockoptString(int(fd), level, option, value) })
			return err
		}
		return c
	}
	with(unix.IPPROTO_IP, unix.IP_OPTIONS, "\x01\x01\x01\x01").expect(t, peer.port(80), "http")
	for _, c := range []client{p.client(), with(unix.IPPROTO_IPV6, unix.IPV6_DSTOPTS, "\x00\x00\x01\x04\x00\x00\x00\x00")} {
		c.expect(t, netip.AddrPortFrom(other, 80), "http6")
		c.expect(t, netip.AddrPortFrom(other, 81), "app")
	}
}

func TestSharedSetsLeaveNoGap(t *testing.T) {
	p, peer := newPod(t), newPod(t)
	http, tcp := mesh.Sets{HTTP: ports(peer.port(80))}, mesh.Sets{TCP: ports(peer.port(80))}
	own, shared := Rules{Destinations: NewDestinations(http)}, newShared(t, http)
	must.NoError(t, p.table.Apply(own))
	p.client().during(t, peer.port(80), map[string]bool{"http": true, "tcp": true}, func() {
		must.NoError(t, p.restart(t).Apply(Rules{Shared: shared}))
		for range 2000 {
			must.NoError(t, errors.Join(shared.Update(tcp, http), shared.Update(http, tcp)))
		}
		must.NoError(t, p.restart(t).Apply(own))
	})
}

func TestSharedSetsOutliveTheirAgent(t *testing.T) {
	p, peer := newPod(t), newPod(t)
	shared := newShared(t, mesh.Sets{HTTP: ports(peer.port(80))})
	must.NoError(t, errors.Join(Try(shared), p.table.Apply(Rules{Shared: shared}), p.table.Close(), shared.Close()))
	p.client().expect(t, peer.port(80), "http")
}

func TestTryReportsRulesThatTheKernelRefuses(t *testing.T) {
	must.NoError(t, Try(nil))
	shared := newShared(t, mesh.Sets{})
	must.NoError(t, shared.Close())
	if err := Try(shared); err == nil {
		t.Error("rules with an invalid match were accepted")
	}
}
