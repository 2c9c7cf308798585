package capture

import (
	"fmt"
	"path"

	"github.com/google/nftables"
	"golang.org/x/sys/unix"
)

// The sysctl tcp_tw_reuse, as a path in the proc file system, and two of its values.
const (
	portReuse     = "sys/net/ipv4/tcp_tw_reuse"
	reuseAll      = "1"
	reuseLoopback = "2" // the default
)

// override changes a pod's sysctl from the kernel's default while the pod is in the mesh. Any other value stays.
type override struct{ path, original, value string }

// portReuseOverride lets new connections use the ports of those in TIME_WAIT. Linux does that by default only
// for loopback addresses. All of a pod's connections to a peer share one destination port, and Envoy's
// connections to the application are as local as those over loopback.
func portReuseOverride() override { return override{portReuse, reuseLoopback, reuseAll} }

// earlyDemuxOverride makes the kernel look up a packet's socket only after NAT. The narrower tcp_early_demux would not
// do, because older kernels obey only the node's value of it.
func earlyDemuxOverride() override { return override{"sys/net/ipv4/ip_early_demux", "1", "0"} }

// marker is an empty chain that exists if the agent has changed the sysctl. Other releases read its name.
func (o override) marker() *nftables.Chain {
	return &nftables.Chain{Table: returnTable(), Name: path.Base(o.path) + "_was_" + o.original}
}

func (c *conn) override(o override) error {
	value, err := readSysctl(c.namespace, o.path)
	if err != nil || value != o.original {
		return err
	}
	if err := writeSysctl(c.namespace, o.path, o.value); err != nil {
		return err
	}
	c.nft.AddChain(o.marker())
	c.pending = true
	return c.commit()
}

func (c *conn) restore(o override) error {
	value, err := readSysctl(c.namespace, o.path)
	if err != nil || value != o.value {
		return err
	}
	return writeSysctl(c.namespace, o.path, o.original)
}

// avoidEarlyDemux disables early demux on kernels that need that. It can be repeated.
func (c *conn) avoidEarlyDemux() error {
	var system unix.Utsname
	if err := unix.Uname(&system); err != nil {
		return err
	}
	if undoesEarlyDemux(unix.ByteSliceToString(system.Release[:])) {
		return nil
	}
	return c.override(earlyDemuxOverride())
}

// undoesEarlyDemux reports whether a kernel release looks up the socket again after NAT has changed a source port.
// Before Linux 6.7 (commit e27c3295114b), a plaintext connection whose port clashes with one of Envoy's hangs,
// because its packets reach the other connection's socket.
func undoesEarlyDemux(release string) bool {
	var major, minor int
	_, err := fmt.Sscanf(release, "%d.%d", &major, &minor)
	return err == nil && (major > 6 || major == 6 && minor >= 7)
}
