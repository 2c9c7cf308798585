// Package unixsocket opens Unix sockets that only their owner can connect to.
package unixsocket

import (
	"errors"
	"fmt"
	"net"
	"os"

	"aether.io/aether/internal/process/filelock"
)

// Socket is a listening Unix socket, with a lock file that excludes other processes.
type Socket struct {
	net.Listener
	path string
	lock *os.File
}

// Listen opens a socket at path, atomically replacing a stale one. It fails if another process serves
// the path or it is not a socket. The socket has mode 0600 before it appears at path.
func Listen(path string) (*Socket, error) {
	lock, err := os.OpenFile(path+".lock", os.O_CREATE|os.O_RDWR, 0o600)
	if err != nil {
		return nil, fmt.Errorf("lock %s: %w", path, err)
	}
	l, err := bind(path, lock)
	if err != nil {
		return nil, errors.Join(fmt.Errorf("listen on %s: %w", path, err), lock.Close())
	}
	return &Socket{Listener: l, path: path, lock: lock}, nil
}

func bind(path string, lock *os.File) (net.Listener, error) {
	if err := filelock.Try(lock); err != nil {
		return nil, fmt.Errorf("the socket is in use by another process: %w", err)
	}
	if fi, err := os.Lstat(path); err == nil && fi.Mode().Type() != os.ModeSocket {
		return nil, errors.New("the path exists and is not a socket")
	}
	tmp := path + ".new"
	if err := os.RemoveAll(tmp); err != nil {
		return nil, err
	}
	l, err := net.ListenUnix("unix", &net.UnixAddr{Name: tmp, Net: "unix"})
	if err != nil {
		return nil, err
	}
	l.SetUnlinkOnClose(false)
	err = os.Chmod(tmp, 0o600)
	if err == nil {
		err = os.Rename(tmp, path)
	}
	if err != nil {
		return nil, errors.Join(err, l.Close())
	}
	return l, nil
}

// Release removes the socket and releases the lock.
func (s *Socket) Release() error {
	err := os.Remove(s.path)
	if errors.Is(err, os.ErrNotExist) {
		err = nil
	}
	if cerr := s.Close(); !errors.Is(cerr, net.ErrClosed) {
		err = errors.Join(err, cerr)
	}
	if err = errors.Join(err, s.lock.Close()); err != nil {
		return fmt.Errorf("release %s: %w", s.path, err)
	}
	return nil
}
