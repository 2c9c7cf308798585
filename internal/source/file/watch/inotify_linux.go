package watch

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"aether.io/aether/internal/process/run"
)

// mask selects the events to watch. It omits IN_MODIFY, because a file is incomplete until its writer
// closes it. IN_ATTRIB detects an unreadable file becoming readable.
const mask = unix.IN_CLOSE_WRITE | unix.IN_MOVED_TO | unix.IN_MOVED_FROM | unix.IN_CREATE |
	unix.IN_DELETE | unix.IN_ATTRIB | unix.IN_DELETE_SELF | unix.IN_MOVE_SELF | unix.IN_ONLYDIR

// maxQueued limits the events waiting for Take. Beyond it, events are dropped and the tree is
// rescanned, as after a kernel queue overflow.
const maxQueued = 1 << 16

// notifier reads inotify events continuously, so that the kernel's queue does not overflow.
type notifier struct {
	fd   int
	file *os.File
	wake run.Signal // signals queued events
	now  func() time.Time
	done chan struct{} // closed when read returns

	mu       sync.Mutex // guards the fields below
	queue    []event
	first    time.Time // when the oldest event in the queue was read
	overflow bool
}

func newNotifier(now func() time.Time) (*notifier, error) {
	fd, err := unix.InotifyInit1(unix.IN_CLOEXEC | unix.IN_NONBLOCK)
	if errors.Is(err, unix.EMFILE) {
		return nil, fmt.Errorf("open inotify: %w (see fs.inotify.max_user_instances)", err)
	}
	if err != nil {
		return nil, fmt.Errorf("open inotify: %w", err)
	}
	n := &notifier{
		fd: fd, file: os.NewFile(uintptr(fd), "inotify"), now: now,
		wake: run.NewSignal(), done: make(chan struct{}),
	}
	go n.read()
	return n, nil
}

// read queues events until the notifier is closed.
func (n *notifier) read() {
	defer close(n.done)
	buf := make([]byte, 64<<10)
	for {
		size, err := n.file.Read(buf)
		if err != nil {
			return
		}
		n.push(parseEvents(buf[:size]))
	}
}

func (n *notifier) push(events []event) {
	n.mu.Lock()
	if len(n.queue) == 0 && !n.overflow {
		n.first = n.now()
	}
	n.queue = append(n.queue, events...)
	for _, e := range events {
		n.overflow = n.overflow || e.lost
	}
	if len(n.queue) > maxQueued {
		n.queue, n.overflow = nil, true
	}
	n.mu.Unlock()
	n.notify()
}

// notify wakes the consumer without blocking.
func (n *notifier) notify() { n.wake.Send() }

// take returns and clears the queued events.
func (n *notifier) take() (events []event, first time.Time, overflow bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	events, first, overflow = n.queue, n.first, n.overflow
	n.queue, n.first, n.overflow = nil, time.Time{}, false
	return events, first, overflow
}

// add watches a directory, following symlinks. Adding a directory twice returns the same descriptor.
func (n *notifier) add(path string) (int, error) {
	wd, err := unix.InotifyAddWatch(n.fd, path, mask)
	if errors.Is(err, unix.ENOSPC) {
		return 0, fmt.Errorf("watch: %w (see fs.inotify.max_user_watches)", err)
	}
	if err != nil {
		return 0, &os.PathError{Op: "watch", Path: path, Err: err}
	}
	return wd, nil
}

// remove stops a watch. It ignores errors, because deleting a directory also removes its watch.
func (n *notifier) remove(wd int) {
	_, _ = unix.InotifyRmWatch(n.fd, uint32(wd))
}

func (n *notifier) close() {
	_ = n.file.Close()
	<-n.done
}

func parseEvents(buf []byte) []event {
	var out []event
	for len(buf) >= unix.SizeofInotifyEvent {
		wd := int32(binary.NativeEndian.Uint32(buf[0:])) // -1 for an overflow
		bits := binary.NativeEndian.Uint32(buf[4:])
		size := unix.SizeofInotifyEvent + int(binary.NativeEndian.Uint32(buf[12:]))
		if size > len(buf) {
			break
		}
		name, _, _ := bytes.Cut(buf[unix.SizeofInotifyEvent:size], []byte{0})
		buf = buf[size:]
		e := event{wd: int(wd), name: string(name), dir: bits&unix.IN_ISDIR != 0, lost: bits&unix.IN_Q_OVERFLOW != 0}
		switch {
		case bits&(unix.IN_CLOSE_WRITE|unix.IN_MOVED_TO) != 0:
			e.op = written
		case bits&unix.IN_CREATE != 0:
			e.op = created
		case bits&(unix.IN_MOVED_FROM|unix.IN_DELETE) != 0:
			e.op = removed
		case bits&unix.IN_ATTRIB != 0:
			e.op = touched
		case bits&(unix.IN_DELETE_SELF|unix.IN_MOVE_SELF|unix.IN_UNMOUNT) != 0:
			e.op = self
		case bits&unix.IN_IGNORED != 0:
			e.op = ended
		}
		out = append(out, e)
	}
	return out
}

// links returns a file's hard link count.
func links(info fs.FileInfo) uint64 {
	if s, ok := info.Sys().(*syscall.Stat_t); ok {
		return uint64(s.Nlink) //nolint:unconvert // its width differs between architectures
	}
	return 1
}
