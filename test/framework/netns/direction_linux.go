package netns

import (
	"encoding/binary"
	"math/rand/v2"
	"os"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"aether.io/aether/test/framework/must"
)

const (
	virtioHeader = 10 // precedes each frame
	maxFrame     = 65 << 10
	maxInFlight  = 1 << 14                // frames in each direction
	minSleep     = 100 * time.Microsecond // lets one wakeup deliver several frames
	maxQueueing  = 200 * time.Millisecond // a link with a rate drops a frame that would wait longer
)

type frame struct {
	data []byte
	due  time.Time
}

// direction carries frames one way, in order.
type direction struct {
	Link
	inFlight chan *frame // receive closes it
	unused   sync.Pool   // holds *frame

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
	// Go's timers would round up to a millisecond, which is all of a short link's delay.
	fd := must.OrPanic(unix.TimerfdCreate(unix.CLOCK_MONOTONIC, unix.TFD_NONBLOCK|unix.TFD_CLOEXEC))
	timer, expirations := os.NewFile(uintptr(fd), "timer"), make([]byte, 8)
	defer timer.Close()
	for f := range d.inFlight {
		if left := time.Until(f.due); left > 0 {
			_ = unix.TimerfdSettime(fd, 0, &unix.ItimerSpec{Value: unix.NsecToTimespec(max(left, minSleep).Nanoseconds())}, nil) // the arguments are valid
			_, _ = timer.Read(expirations)
		}
		_, _ = device.Write(f.data) // a device that is down or closed loses the frame
		d.unused.Put(f)
	}
}
