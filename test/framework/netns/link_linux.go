package netns

import (
	"fmt"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"aether.io/aether/test/framework/must"
)

// Link describes the network between one pod and all others. The zero value adds nothing to a veth pair.
// It needs /dev/net/tun, but not netem: a child process carries the frames between two TAP devices.
type Link struct {
	RoundTrip time.Duration
	Loss      float64 // the share of IP packets that each direction drops, from 0 to 1
	Seed      uint64  // selects the packets to drop, by their position
	Rate      int     // bytes per second in each direction; 0 is unlimited
}

func (l Link) String() string {
	text := l.RoundTrip.String()
	if l.Loss > 0 {
		text += fmt.Sprintf(",%g%%loss", 100*l.Loss)
	}
	if l.Rate > 0 {
		text += fmt.Sprintf(",%dkBps", l.Rate/1000)
	}
	return text
}

// connect adds a device to the test's namespace and its peer eth0 to the pod's.
func (l Link) connect(t testing.TB, name string, p *Pod) error {
	if l == (Link{}) {
		return addVeth(name, "eth0", p.Path)
	}
	outer, err := l.openTAP(t, name)
	if err != nil {
		return err
	}
	var inner int
	err = p.Do(func() (err error) {
		inner, err = l.openTAP(t, "eth0")
		return err
	})
	if err != nil {
		return err
	}
	return l.startCarrying(t, outer, inner)
}

// openTAP adds a device to the namespace of the calling thread, until the test ends.
func (l Link) openTAP(t testing.TB, name string) (int, error) {
	fd, err := unix.Open("/dev/net/tun", unix.O_RDWR|unix.O_NONBLOCK|unix.O_CLOEXEC, 0)
	if err != nil {
		return 0, fmt.Errorf("open /dev/net/tun, which needs root or mode 0666: %w", err)
	}
	t.Cleanup(func() { _ = unix.Close(fd) })
	settings := must.OrPanic(unix.NewIfreq(name))
	settings.SetUint16(unix.IFF_TAP | unix.IFF_NO_PI | unix.IFF_VNET_HDR)
	err = unix.IoctlIfreq(fd, unix.TUNSETIFF, settings)
	if err != nil {
		return 0, fmt.Errorf("add TAP device %s: %w", name, err)
	}
	// With segmentation offload, one frame carries 64 KiB. Loss and a rate apply to packets of the real size.
	offloads := unix.TUN_F_CSUM
	if l.Loss == 0 && l.Rate == 0 {
		offloads |= unix.TUN_F_TSO4 | unix.TUN_F_TSO6
	}
	err = unix.IoctlSetInt(fd, unix.TUNSETOFFLOAD, offloads)
	if err != nil {
		return 0, fmt.Errorf("enable offloads on %s: %w", name, err)
	}
	return fd, setQueueLength(name, maxInFlight)
}
