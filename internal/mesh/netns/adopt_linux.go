package netns

import (
	"errors"
	"fmt"
	"syscall"

	"golang.org/x/sys/unix"
)

// Adopt replaces a new TCP or UDP socket with one inside the namespace. Call it from the Control function of a
// net.Dialer. Unlike dialing within [Namespace.Do], it occupies no thread while the connection is pending.
func (n Namespace) Adopt(socket syscall.RawConn) error {
	var inner error
	outer := socket.Control(func(fd uintptr) {
		inner = n.Do(func() error { return replaceSocket(int(fd)) })
	})
	return errors.Join(outer, inner)
}

func replaceSocket(fd int) error {
	family, familyErr := unix.GetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_DOMAIN)
	kind, kindErr := unix.GetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_TYPE)
	if err := errors.Join(familyErr, kindErr); err != nil {
		return fmt.Errorf("read the type of a socket: %w", err)
	}
	inside, err := unix.Socket(family, kind|unix.SOCK_NONBLOCK|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return fmt.Errorf("open a socket: %w", err)
	}
	err = unix.Dup3(inside, fd, unix.O_CLOEXEC)
	return errors.Join(err, unix.Close(inside))
}
