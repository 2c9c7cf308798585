//go:build component && linux

package netns_test

import (
	"encoding/binary"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/mdlayher/netlink"
	"golang.org/x/sys/unix"

	"aether.io/aether/internal/mesh/netns"
	"aether.io/aether/test/framework/must"
	testnet "aether.io/aether/test/framework/netns"
	"aether.io/aether/test/framework/wait"
)

func TestMain(m *testing.M) {
	testnet.Main()
	m.Run()
}

// create sends an rtnetlink message in the pod.
func create(t *testing.T, p *testnet.Pod, kind netlink.HeaderType, header []byte, attributes ...netlink.Attribute) {
	t.Helper()
	must.NoError(t, p.Do(func() error {
		conn, err := netlink.Dial(unix.NETLINK_ROUTE, nil)
		if err != nil {
			return err
		}
		defer conn.Close()
		body, _ := netlink.MarshalAttributes(attributes)
		_, err = conn.Execute(netlink.Message{
			Header: netlink.Header{Type: kind, Flags: netlink.Request | netlink.Acknowledge | netlink.Create},
			Data:   append(header, body...),
		})
		return err
	}))
}

func eth0(t *testing.T, p *testnet.Pod) uint32 {
	t.Helper()
	var link *net.Interface
	must.NoError(t, p.Do(func() (err error) {
		link, err = net.InterfaceByName("eth0")
		return err
	}))
	return uint32(link.Index)
}

func addAddress(t *testing.T, p *testnet.Pod, ip netip.Addr) {
	t.Helper()
	header := []byte{unix.AF_INET, byte(ip.BitLen()), unix.IFA_F_NODAD, 0}
	if ip.Is6() {
		header[0] = unix.AF_INET6
	}
	create(t, p, unix.RTM_NEWADDR, binary.NativeEndian.AppendUint32(header, eth0(t, p)), netlink.Attribute{Type: unix.IFA_LOCAL, Data: ip.AsSlice()})
}

func TestDoRunsInsideAndReturns(t *testing.T) {
	p := testnet.New(t, t.TempDir())
	const thread = "/proc/thread-self/ns/net"
	home, err := netns.At(thread)
	must.NoError(t, err)
	failure := errors.New("failure")
	for range 50 {
		var inside netns.Namespace
		err := p.Do(func() error {
			inside, _ = netns.At(thread)
			return failure
		})
		if inside.Inode != p.Inode || !errors.Is(err, failure) {
			t.Fatalf("ran in inode %d and returned %v, want inode %d and the function's error", inside.Inode, err, p.Inode)
		}
	}
	threads, err := filepath.Glob("/proc/self/task/*/ns/net")
	must.NoError(t, err)
	for _, path := range threads {
		if n, err := netns.At(path); err == nil && n.Inode != home.Inode {
			t.Errorf("%s is still in another namespace", path)
		}
	}
}

func TestDeletedOrReplacedNamespaceIsGone(t *testing.T) {
	p, other := testnet.New(t, t.TempDir()), testnet.New(t, t.TempDir())
	must.NoError(t, p.Verify())
	expectGone := func(when string) {
		t.Helper()
		if err := p.Do(func() error { return nil }); !errors.Is(err, netns.ErrGone) || !errors.Is(p.Verify(), netns.ErrGone) {
			t.Errorf("%s: got %v, want ErrGone", when, err)
		}
	}
	must.NoError(t, unix.Unmount(p.Path, unix.MNT_DETACH))
	expectGone("unmounted")
	must.NoError(t, unix.Mount(other.Path, p.Path, "", unix.MS_BIND, ""))
	expectGone("replaced")
	p.Delete()
	expectGone("deleted")
}

func TestFindRefusesAmbiguousMatches(t *testing.T) {
	dir := t.TempDir()
	plain, victim, impostor, reused := testnet.New(t, dir), testnet.New(t, dir), testnet.New(t, dir), testnet.New(t, dir)
	plain6, absent := netip.MustParseAddr("fd00::1"), netip.MustParseAddr("192.0.2.1")
	addAddress(t, plain, plain6)
	addAddress(t, impostor, victim.IP)
	addAddress(t, impostor, absent)
	// Neither a second path nor a leftover mount point is another namespace.
	must.NoError(t, os.Symlink(plain.Path, filepath.Join(dir, "second")))
	must.NoError(t, os.WriteFile(filepath.Join(dir, "leftover"), nil, 0o600))

	got, err := netns.Find(dir, map[string][]netip.Addr{
		"plain": {plain.IP, plain6}, "victim": {victim.IP}, "impostor": {impostor.IP}, "absent victim": {absent},
		"old": {reused.IP}, "new": {reused.IP},
		"unknown": {netip.MustParseAddr("192.0.2.2")}, "no address": nil, "loopback": {netip.MustParseAddr("127.0.0.1")},
	})
	must.NoError(t, err)
	if want := (netns.Match{Namespace: plain.Namespace}); got["plain"] != want {
		t.Errorf("plain: got %v, want %v", got["plain"], want)
	}
	for want, pods := range map[error][]string{
		netns.ErrAmbiguous: {"victim", "impostor", "absent victim", "old", "new"},
		netns.ErrNotFound:  {"unknown", "no address", "loopback"},
	} {
		for _, pod := range pods {
			if m := got[pod]; !errors.Is(m.Err, want) || m.Namespace != (netns.Namespace{}) {
				t.Errorf("%s: got %v, want %v", pod, m, want)
			}
		}
	}
}

func TestListenersAndConnections(t *testing.T) {
	p, other := testnet.New(t, t.TempDir()), testnet.New(t, t.TempDir())
	other.Listen(t, "127.0.0.1:18002")
	l := p.Listen(t, "127.0.0.1:18001")
	if err := p.CheckListeners(18001, 18002); err == nil || !strings.Contains(err.Error(), "[18002]") {
		t.Errorf("got %v, want an error for port 18002 only", err)
	}
	p.Listen(t, "127.0.0.1:18002")
	must.NoError(t, p.CheckListeners(18001, 18002))

	expectOpen := func(want int, ports ...uint16) {
		t.Helper()
		wait.Equal(t, fmt.Sprint("connections to ports ", ports), want, func() int { return must.Get(p.OpenConnections(ports...))(t) })
	}
	client, err := p.DialContext(t.Context(), "tcp", l.Addr().String())
	must.NoError(t, err)
	server, err := l.Accept()
	must.NoError(t, errors.Join(err, l.Close()))
	if p.CheckListeners(18001) == nil {
		t.Error("a connection counts as a listener")
	}
	expectOpen(1, 18001, 18002)
	expectOpen(0, 18002)
	must.NoError(t, server.(*net.TCPConn).CloseWrite())
	expectOpen(1, 18001)
	must.NoError(t, errors.Join(client.Close(), server.Close()))
	expectOpen(0, 18001)
}

func TestDefaultGateways(t *testing.T) {
	p := testnet.New(t, t.TempDir())
	route := func(family, prefixLength byte, attributes ...netlink.Attribute) {
		t.Helper()
		header := []byte{family, prefixLength, 0, 0, unix.RT_TABLE_MAIN, unix.RTPROT_BOOT, 0, unix.RTN_UNICAST, 0, 0, 0, 0}
		create(t, p, unix.RTM_NEWROUTE, header, attributes...)
	}
	via := func(ip netip.Addr) netlink.Attribute {
		return netlink.Attribute{Type: unix.RTA_GATEWAY, Data: ip.AsSlice()}
	}
	link := binary.NativeEndian.AppendUint32(nil, eth0(t, p))
	want := []netip.Addr{testnet.NodeIP(), netip.MustParseAddr("198.18.9.1"), netip.MustParseAddr("198.18.9.2"), netip.MustParseAddr("fe80::1")}

	var hops []byte
	for _, ip := range want[1:3] {
		gateway, _ := netlink.MarshalAttributes([]netlink.Attribute{via(ip)})
		length := binary.NativeEndian.AppendUint16(nil, uint16(unix.SizeofRtNexthop+len(gateway)))
		hops = slices.Concat(hops, length, []byte{0, 0}, link, gateway)
	}
	route(unix.AF_INET, 0, netlink.Attribute{Type: unix.RTA_MULTIPATH, Data: hops})
	route(unix.AF_INET6, 0, via(want[3]), netlink.Attribute{Type: unix.RTA_OIF, Data: link})
	route(unix.AF_INET, 24, via(netip.MustParseAddr("198.18.9.3")), netlink.Attribute{Type: unix.RTA_DST, Data: []byte{192, 0, 2, 0}})

	if got, err := p.DefaultGateways(); err != nil || !slices.Equal(got, want) {
		t.Errorf("got %v, %v, want %v", got, err, want)
	}
}
