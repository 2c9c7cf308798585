//go:build component && linux

package capture

import (
	"bufio"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"syscall"
	"testing"
	"time"

	"github.com/google/nftables"
	"github.com/mdlayher/netlink"
	"golang.org/x/sys/unix"

	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/test/framework/must"
	testnet "aether.io/aether/test/framework/netns"
)

func TestMain(m *testing.M) {
	testnet.Main()
	m.Run()
}

const (
	deadline = 20 * time.Second
	refused  = "refused"
)

// pod runs servers that send their name and then echo: "app" on ports 80, 81 and 5432, and stand-ins
// for Envoy's listeners.
type pod struct {
	*testnet.Pod
	table *Table
}

func newPod(t testing.TB) pod {
	t.Helper()
	p := pod{Pod: testnet.New(t, t.TempDir())}
	p.table = p.restart(t)
	for address, name := range map[string]string{
		":80": "app", ":81": "app", ":5432": "app", fmt.Sprint(":", mesh.InboundPort): "inbound",
		loopback(mesh.HTTPPort).String(): "http", loopback(mesh.TCPPort).String(): "tcp", loopback(mesh.PodPort).String(): "pod",
	} {
		go serve(p.Listen(t, address), name)
	}
	return p
}

// restart returns the table as a new agent sees it.
func (p pod) restart(t testing.TB) *Table {
	table := New(p.Namespace)
	t.Cleanup(func() { must.NoError(t, table.Close()) })
	return table
}

func (p pod) port(port uint16) netip.AddrPort { return netip.AddrPortFrom(p.IP, port) }

func loopback(port uint16) netip.AddrPort {
	return netip.AddrPortFrom(netip.MustParseAddr("127.0.0.1"), port)
}

func serve(l net.Listener, name string) {
	for {
		conn, err := l.Accept()
		if err != nil {
			return
		}
		go func() {
			defer conn.Close()
			fmt.Fprintln(conn, name)
			lines := bufio.NewScanner(conn)
			for lines.Scan() {
				fmt.Fprintln(conn, lines.Text())
			}
		}()
	}
}

// client makes connections from a pod, or from the node if it has none.
type client struct {
	pod    *testnet.Pod
	dialer net.Dialer
}

func (p pod) client() client { return client{pod: p.Pod} }

func (c client) withOption(option, value int) client {
	c.dialer.Control = func(_, _ string, raw syscall.RawConn) (err error) {
		_ = raw.Control(func(fd uintptr) { err = unix.SetsockoptInt(int(fd), unix.SOL_SOCKET, option, value) })
		return err
	}
	return c
}

// connect returns a connection and the name of the server that answered.
func (c client) connect(to netip.AddrPort) (conn net.Conn, name string) {
	dial := func() (err error) {
		ctx, cancel := context.WithTimeout(context.Background(), deadline)
		defer cancel()
		conn, err = c.dialer.DialContext(ctx, "tcp", to.String())
		return err
	}
	var err error
	if c.pod == nil {
		err = dial()
	} else {
		err = c.pod.Do(dial)
	}
	if errors.Is(err, unix.ECONNREFUSED) {
		return nil, refused
	}
	if err != nil {
		return nil, err.Error()
	}
	_ = conn.SetDeadline(time.Now().Add(deadline))
	if _, err := fmt.Fscanln(conn, &name); err != nil {
		return conn, err.Error()
	}
	return conn, name
}

// expect checks which server answers. The connection stays open until the test ends.
func (c client) expect(t *testing.T, to netip.AddrPort, want string) net.Conn {
	t.Helper()
	conn, got := c.connect(to)
	if conn != nil {
		t.Cleanup(func() { conn.Close() })
	}
	if got != want {
		t.Fatalf("connect to %s: got %s, want %s", to, got, want)
	}
	return conn
}

// during connects repeatedly while change runs, and fails on any answer that is not allowed.
func (c client) during(t *testing.T, to netip.AddrPort, allowed map[string]bool, change func()) {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	started, done := make(chan struct{}), make(chan struct{})
	go func() {
		defer close(done)
		close(started)
		for range 20000 { // fewer than the ephemeral ports
			conn, got := c.connect(to)
			if conn != nil {
				conn.Close()
			}
			if !allowed[got] {
				t.Errorf("connect to %s: got %s, want one of %v", to, got, allowed)
			}
			if !allowed[got] || ctx.Err() != nil {
				return
			}
		}
	}()
	defer func() { cancel(); <-done }()
	<-started
	change()
}

func expectAlive(t *testing.T, conns ...net.Conn) {
	t.Helper()
	for _, conn := range conns {
		must.NoError(t, conn.SetDeadline(time.Now().Add(deadline)))
		_, err := io.WriteString(conn, "ping\n")
		if err == nil {
			_, err = io.ReadFull(conn, make([]byte, len("ping\n")))
		}
		if err != nil {
			t.Fatalf("the connection to %s is broken: %v", conn.RemoteAddr(), err)
		}
	}
}

// addIPv6 gives the pod an address that is usable at once. Each test needs its own addresses, because the kernel
// removes namespaces asynchronously, and the pods of an earlier test may still answer.
func (p pod) addIPv6(t *testing.T, address string) netip.Addr {
	t.Helper()
	ip := netip.MustParseAddr(address)
	must.NoError(t, p.Do(func() error {
		link, err := net.InterfaceByName("eth0")
		if err != nil {
			return err
		}
		conn, err := netlink.Dial(unix.NETLINK_ROUTE, nil)
		if err != nil {
			return err
		}
		defer conn.Close()
		header := binary.NativeEndian.AppendUint32([]byte{unix.AF_INET6, 64, unix.IFA_F_NODAD, 0}, uint32(link.Index))
		local, _ := netlink.MarshalAttributes([]netlink.Attribute{{Type: unix.IFA_LOCAL, Data: ip.AsSlice()}})
		_, err = conn.Execute(netlink.Message{
			Header: netlink.Header{Type: unix.RTM_NEWADDR, Flags: netlink.Request | netlink.Acknowledge | netlink.Create},
			Data:   append(header, local...),
		})
		return err
	}))
	return ip
}

// edit changes the pod's nftables as another program would.
func (p pod) edit(t *testing.T, change func(*nftables.Conn)) {
	t.Helper()
	must.NoError(t, p.Do(func() error {
		c := &nftables.Conn{}
		change(c)
		return c.Flush()
	}))
}
