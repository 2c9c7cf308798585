// Package netns gives tests network namespaces that stand in for pods. It needs no root: Main runs the
// test binary again in new user, network and mount namespaces, which end with it. Nothing in them can
// reach the host's network.
package netns

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"sync/atomic"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"

	"aether.io/aether/internal/mesh/netns"
)

// insideVariable marks the process that Main has started.
const insideVariable = "AETHER_TEST_IN_NAMESPACES"

// Main returns only in a process that is root in its own namespaces, with loopback up. Call it first in
// TestMain. The original process waits for that one, and exits with its status.
func Main() {
	if os.Getenv(carrierVariable) != "" {
		err := runCarrier()
		if err != nil {
			fmt.Fprintln(os.Stderr, "carry the test's links:", err)
			os.Exit(1)
		}
		os.Exit(0)
	}
	if os.Getenv(insideVariable) != "" {
		if err := setUp(); err != nil {
			fmt.Fprintln(os.Stderr, "set up the test's network:", err)
			os.Exit(1)
		}
		return
	}
	runtime.LockOSThread() // Pdeathsig follows the thread that starts the child
	// Root needs no user namespace, and can use BPF maps only without one.
	state, err := runInside(&syscall.SysProcAttr{Cloneflags: unix.CLONE_NEWNET, Unshareflags: unix.CLONE_NEWNS})
	if state == nil {
		state, err = runInside(&syscall.SysProcAttr{
			Cloneflags:  unix.CLONE_NEWUSER | unix.CLONE_NEWNET | unix.CLONE_NEWNS,
			UidMappings: []syscall.SysProcIDMap{{HostID: os.Getuid(), Size: 1}},
			GidMappings: []syscall.SysProcIDMap{{HostID: os.Getgid(), Size: 1}},
		})
	}
	if state == nil {
		fmt.Fprintln(os.Stderr, "these tests need root or unprivileged user namespaces:", err)
		os.Exit(1)
	}
	os.Exit(state.ExitCode())
}

// runInside runs this program again. The state is nil if it could not start.
func runInside(attributes *syscall.SysProcAttr) (*os.ProcessState, error) {
	cmd := exec.CommandContext(context.Background(), "/proc/self/exe", os.Args[1:]...)
	cmd.Args[0], cmd.Env = os.Args[0], append(os.Environ(), insideVariable+"=1")
	cmd.Stdin, cmd.Stdout, cmd.Stderr = os.Stdin, os.Stdout, os.Stderr
	cmd.SysProcAttr, attributes.Pdeathsig = attributes, syscall.SIGKILL
	err := cmd.Run()
	return cmd.ProcessState, err
}

const (
	bridge        = "pods"
	prefixLength  = 16
	prefixLength6 = 64
)

// NodeIP returns the address of the test process on the pods' network. It is their default gateway.
func NodeIP() netip.Addr { return netip.AddrFrom4([4]byte{198, 18, 0, 1}) }

// NodeIPv6 is the IPv6 counterpart of NodeIP.
func NodeIPv6() netip.Addr { return ipv6(1) }

// ipv6 returns the nth address of the pods' network. Its text has both a single zero group and a "::".
func ipv6(n uint32) netip.Addr {
	return netip.AddrFrom16([16]byte{0: 0xfd, 5: 0x18, 14: byte(n >> 8), 15: byte(n)})
}

// Families selects the IP families of a pod.
type Families uint8

// Values of Families.
const (
	IPv4Only Families = iota
	IPv6Only
	DualStack
)

func setUp() error {
	if err := unix.Mount("", "/", "", unix.MS_REC|unix.MS_PRIVATE, ""); err != nil {
		return fmt.Errorf("make mounts private: %w", err)
	}
	if err := addBridge(bridge); err != nil {
		return err
	}
	return errors.Join(setUpLink("lo", ""), setUpLink(bridge, ""), addAddress(bridge, NodeIP()), addAddress(bridge, NodeIPv6()))
}

// Pod is a network namespace with loopback and one address per IP family on the pods' network.
type Pod struct {
	netns.Namespace
	IP   netip.Addr // the IPv4 address, unless the pod is IPv6Only
	IPv6 netip.Addr // invalid if the pod is IPv4Only
}

// created counts the pods of the process, so that each has its own address.
var created atomic.Uint32

// New creates an IPv4 pod that is deleted when the test ends. Its namespace is mounted in dir, which
// several pods may share.
func New(t testing.TB, dir string) *Pod {
	t.Helper()
	return NewWith(t, dir, IPv4Only)
}

// NewWith is like New for a pod with the given IP families.
func NewWith(t testing.TB, dir string, families Families) *Pod {
	t.Helper()
	return newPod(t, dir, families, Link{})
}

// NewBehind is like New for a pod whose traffic crosses a link.
func NewBehind(t testing.TB, dir string, link Link) *Pod {
	t.Helper()
	return newPod(t, dir, IPv4Only, link)
}

func newPod(t testing.TB, dir string, families Families, link Link) *Pod {
	t.Helper()
	requireInside(t)
	n := created.Add(1) + 1
	name := fmt.Sprintf("pod%d", n)
	p := &Pod{IP: netip.AddrFrom4([4]byte{198, 18, byte(n >> 8), byte(n)})}
	if families != IPv4Only {
		p.IPv6 = ipv6(n)
	}
	if families == IPv6Only {
		p.IP = p.IPv6
	}
	p.Path = filepath.Join(dir, name)
	t.Cleanup(p.Delete)
	if err := p.create(t, name, link); err != nil {
		t.Fatalf("create %s: %v", p.Path, err)
	}
	return p
}

func (p *Pod) create(t testing.TB, name string, link Link) (err error) {
	if err := mountNew(p.Path); err != nil {
		return err
	}
	if p.Namespace, err = netns.At(p.Path); err != nil {
		return err
	}
	if err := link.connect(t, name, p); err != nil {
		return err
	}
	return errors.Join(setUpLink(name, bridge), p.Do(func() error {
		err := errors.Join(setUpLink("lo", ""), setUpLink("eth0", ""))
		if p.IP.Is4() {
			err = errors.Join(err, addAddress("eth0", p.IP), addDefaultRoute(NodeIP()))
		}
		if p.IPv6.IsValid() {
			err = errors.Join(err, addAddress("eth0", p.IPv6), addDefaultRoute(NodeIPv6()))
		}
		return err
	}))
}

// mountNew creates a network namespace and mounts it at path. The thread returns to its own namespace
// instead of ending, which would kill the child processes that it started with Pdeathsig.
func mountNew(path string) error {
	const own = "/proc/thread-self/ns/net"
	if err := os.WriteFile(path, nil, 0o600); err != nil {
		return err
	}
	runtime.LockOSThread()
	home, err := os.Open(own)
	if err != nil {
		return err
	}
	defer home.Close()
	if err := unix.Unshare(unix.CLONE_NEWNET); err != nil {
		return err
	}
	mountErr := unix.Mount(own, path, "", unix.MS_BIND, "")
	if err := unix.Setns(int(home.Fd()), unix.CLONE_NEWNET); err != nil {
		return err
	}
	runtime.UnlockOSThread()
	return mountErr
}

// Delete unmounts the namespace, as a container runtime does. It exists until its last socket is closed.
func (p *Pod) Delete() {
	_ = unix.Unmount(p.Path, unix.MNT_DETACH)
	_ = os.Remove(p.Path)
}

// Disconnect drops all packets between the pod and other pods, as the loss of its node does.
func (p *Pod) Disconnect() error { return setUpLink(filepath.Base(p.Path), "") }

// DialContext connects from the pod. The address must contain an IP, not a hostname.
func (p *Pod) DialContext(ctx context.Context, network, address string) (conn net.Conn, err error) {
	err = p.Do(func() (err error) {
		conn, err = new(net.Dialer).DialContext(ctx, network, address)
		return err
	})
	return conn, err
}

// Listen listens for TCP connections in the pod until the test ends.
func (p *Pod) Listen(t testing.TB, address string) net.Listener {
	t.Helper()
	var l net.Listener
	err := p.Do(func() (err error) {
		l, err = new(net.ListenConfig).Listen(t.Context(), "tcp", address)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = l.Close() })
	return l
}

// ListenPacket opens a UDP socket in the pod. The caller closes it.
func (p *Pod) ListenPacket(ctx context.Context, address string) (conn net.PacketConn, err error) {
	err = p.Do(func() (err error) {
		conn, err = new(net.ListenConfig).ListenPacket(ctx, "udp4", address)
		return err
	})
	return conn, err
}

// Command returns a command that runs in the pod. It needs nsenter.
func (p *Pod) Command(ctx context.Context, program string, args ...string) *exec.Cmd {
	return exec.CommandContext(ctx, "nsenter", append([]string{"--net=" + p.Path, program}, args...)...)
}

// AddLocalAddress gives the test process another address, which only its own network namespace can reach.
func AddLocalAddress(t testing.TB, ip netip.Addr) {
	t.Helper()
	requireInside(t)
	if err := addAddress("lo", ip); err != nil && !errors.Is(err, unix.EEXIST) {
		t.Fatal(err)
	}
}

// ReplaceFile replaces the content of a file until the test ends. Only the test process and its children
// see the change.
func ReplaceFile(t testing.TB, path, content string) {
	t.Helper()
	requireInside(t)
	source := filepath.Join(t.TempDir(), filepath.Base(path))
	if err := errors.Join(os.WriteFile(source, []byte(content), 0o600), unix.Mount(source, path, "", unix.MS_BIND, "")); err != nil {
		t.Fatalf("replace %s: %v", path, err)
	}
	t.Cleanup(func() { _ = unix.Unmount(path, unix.MNT_DETACH) })
}

func requireInside(t testing.TB) {
	t.Helper()
	if os.Getenv(insideVariable) == "" {
		t.Fatal("call netns.Main first in TestMain")
	}
}
