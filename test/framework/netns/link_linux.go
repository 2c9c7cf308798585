package netns

import (
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"os"
	"sync"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"aether.io/aether/test/framework/must"
)

// Link describes the network between one pod and all others. The zero value adds nothing to a veth pair.
// It needs /dev/net/tun, but not netem: the test process carries the frames between two TAP devices.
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

const (
	virtioHeader = 10 // precedes each frame
	maxFrame     = 65 << 10
	maxInFlight  = 1 << 14                // frames in each direction
	maxQueueing  = 200 * time.Millisecond // a link with a rate drops a frame that would wait longer
)

// connect adds a device to the test's namespace and its peer eth0 to the pod's.
func (l Link) connect(t testing.TB, name string, p *Pod) error {
	if l == (Link{}) {
		return addVeth(name, "eth0", p.Path)
	}
	var running sync.WaitGroup
	t.Cleanup(running.Wait)
	outer, err := l.openTAP(t, name)
	if err != nil {
		return err
	}
	var inner *os.File
	err = p.Do(func() (err error) {
		inner, err = l.openTAP(t, "eth0")
		return err
	})
	if err != nil {
		return err
	}
	for i, ends := range [][2]*os.File{{outer, inner}, {inner, outer}} {
		d := l.newDirection(uint64(i))
		running.Go(func() { d.receive(ends[0]) })
		running.Go(func() { d.deliver(ends[1]) })
	}
	return nil
}

// openTAP adds a device to the namespace of the calling thread, until the test ends.
func (l Link) openTAP(t testing.TB, name string) (*os.File, error) {
	fd, err := unix.Open("/dev/net/tun", unix.O_RDWR|unix.O_NONBLOCK|unix.O_CLOEXEC, 0)
	if err != nil {
		return nil, fmt.Errorf("open /dev/net/tun, which needs root or mode 0666: %w", err)
	}
	settings := must.OrPanic(unix.NewIfreq(name))
	settings.SetUint16(unix.IFF_TAP | unix.IFF_NO_PI | unix.IFF_VNET_HDR)
	err = unix.IoctlIfreq(fd, unix.TUNSETIFF, settings)
	device := os.NewFile(uintptr(fd), name) // Go can poll it only after TUNSETIFF
	t.Cleanup(func() { _ = device.Close() })
	if err != nil {
		return nil, fmt.Errorf("add TAP device %s: %w", name, err)
	}
	// With segmentation offload, one frame carries 64 KiB. Loss and a rate apply to packets of the real size.
	offloads := unix.TUN_F_CSUM
	if l.Loss == 0 && l.Rate == 0 {
		offloads |= unix.TUN_F_TSO4 | unix.TUN_F_TSO6
	}
	err = unix.IoctlSetInt(fd, unix.TUNSETOFFLOAD, offloads)
	if err != nil {
		return nil, fmt.Errorf("enable offloads on %s: %w", name, err)
	}
	return device, setQueueLength(name, maxInFlight)
}

type frame struct {
	data []byte
	due  time.Time
}

// direction carries frames one way, in order.
type direction struct {
	Link
	inFlight chan *frame // receive closes it
	unused   sync.Pool   // of *frame

	// Only receive uses these.
	random    *rand.Rand
	busyUntil time.Time
}

func (l Link) newDirection(index uint64) *direction {
	return &direction{
		Link: l, inFlight: make(chan *frame, maxInFlight), unused: sync.Pool{New: func() any { return new(frame) }}, random: rand.New(rand.NewPCG(l.Seed, index)),
	}
}

// receive returns when the device is closed.
func (d *direction) receive(device *os.File) {
	defer close(d.inFlight)
	buffer := make([]byte, maxFrame)
	for {
		n, err := device.Read(buffer)
		if err != nil {
			return
		}
		due, arrives := d.schedule(buffer[:n], time.Now())
		if arrives {
			f := d.unused.Get().(*frame)
			f.data, f.due = append(f.data[:0], buffer[:n]...), due
			d.inFlight <- f
		}
	}
}

// schedule returns the time at which a frame arrives. ARP always does, because a few losses would make the pod unreachable.
func (d *direction) schedule(data []byte, now time.Time) (due time.Time, arrives bool) {
	const etherType = virtioHeader + 12
	if binary.BigEndian.Uint16(data[etherType:]) == unix.ETH_P_ARP {
		return now, true
	}
	lost := d.random.Float64() < d.Loss
	queueing := max(0, d.busyUntil.Sub(now))
	if lost || queueing > maxQueueing {
		return time.Time{}, false
	}
	if d.Rate > 0 {
		queueing += time.Duration(len(data)-virtioHeader) * time.Second / time.Duration(d.Rate)
	}
	d.busyUntil = now.Add(queueing)
	return d.busyUntil.Add(d.RoundTrip / 2), true
}

// deliver returns after receive. Each wakeup writes all frames that are due.
func (d *direction) deliver(device *os.File) {
	for f := range d.inFlight {
		// Go's timers would round up to a millisecond, which is all of a short link's delay.
		for left := time.Until(f.due); left > 0; left = time.Until(f.due) {
			_ = unix.Nanosleep(new(unix.NsecToTimespec(left.Nanoseconds())), nil) // a signal ends it early
		}
		_, _ = device.Write(f.data) // a device that is down or closed loses the frame
		d.unused.Put(f)
	}
}
