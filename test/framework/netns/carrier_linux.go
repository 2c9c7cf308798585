package netns

import (
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
	"sync"
	"testing"

	"golang.org/x/sys/unix"

	"aether.io/aether/test/framework/must"
)

// One child process carries the frames of all links. In the test's process, busy goroutines would delay them by seconds.
// Each message on its stdin is a Link with three descriptors: two devices, and a pipe whose close ends the link.

// carrierVariable marks that process.
const carrierVariable = "AETHER_TEST_CARRIES_LINKS"

// carrier starts the process, and returns the socket to it.
var carrier = sync.OnceValues(func() (int, error) {
	pair, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_SEQPACKET|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return 0, err
	}
	stdin := os.NewFile(uintptr(pair[1]), "links")
	defer stdin.Close()
	cmd := exec.Command("/proc/self/exe")
	cmd.Stdin, cmd.Stderr, cmd.Env = stdin, os.Stderr, []string{carrierVariable + "=1"}
	return pair[0], cmd.Start()
})

// startCarrying joins two TAP devices until the test ends.
func (l Link) startCarrying(t testing.TB, a, b int) error {
	socket, err := carrier()
	if err != nil {
		return fmt.Errorf("start the process that carries links: %w", err)
	}
	r, w, err := os.Pipe()
	if err != nil {
		return err
	}
	defer r.Close()
	t.Cleanup(func() { _ = w.Close() })
	return unix.Sendmsg(socket, must.OrPanic(json.Marshal(l)), unix.UnixRights(a, b, int(r.Fd())), nil, 0)
}

// runCarrier returns when the test's process has exited.
func runCarrier() error {
	message, control := make([]byte, 1024), make([]byte, 1024)
	for {
		n, controlSize, _, _, err := unix.Recvmsg(unix.Stdin, message, control, 0)
		if err != nil || n == 0 {
			return err
		}
		var l Link
		err = json.Unmarshal(message[:n], &l)
		if err != nil {
			return err
		}
		rights := must.OrPanic(unix.ParseSocketControlMessage(control[:controlSize]))
		go l.carry(must.OrPanic(unix.ParseUnixRights(&rights[0])))
	}
}

func (l Link) carry(fds []int) {
	a, b, pipe := os.NewFile(uintptr(fds[0]), "tap"), os.NewFile(uintptr(fds[1]), "tap"), os.NewFile(uintptr(fds[2]), "pipe")
	defer a.Close()
	defer b.Close()
	defer pipe.Close()
	for i, ends := range [][2]*os.File{{a, b}, {b, a}} {
		d := l.newDirection(uint64(i))
		go d.receive(ends[0])
		go d.deliver(ends[1])
	}
	_, _ = io.Copy(io.Discard, pipe)
}
