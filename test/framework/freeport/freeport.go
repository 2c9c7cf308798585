// Package freeport reserves TCP ports for processes that a test starts.
//
// Binding port 0 and closing it is racy: another test, or an outgoing connection, can take the
// port first. This package stays below the ephemeral range, and marks each port with an abstract
// Unix socket that other test processes can see. Reservations last until the process exits.
package freeport

import (
	"errors"
	"math/rand/v2"
	"net"
	"slices"
	"strconv"
	"testing"

	"golang.org/x/sys/unix"
)

// One reserves a port.
func One(t testing.TB) int {
	t.Helper()
	port, err := Range(1)
	if err != nil {
		t.Fatal(err)
	}
	return port
}

// Range reserves n consecutive ports and returns the first.
func Range(n int) (int, error) {
	const base = 9000 // avoids the first internal ports, which a controller allocates without reserving
	ports := make([]int, n)
	for i := range ports {
		ports[i] = base + i
	}
	offset, err := Offset(ports...)
	return base + offset, err
}

// Offset finds an offset at which all the given ports are free, and reserves them there.
func Offset(ports ...int) (int, error) {
	const first, count = 10000, 13300
	ports = slices.Compact(slices.Sorted(slices.Values(ports)))
	for range 200 {
		offset := first + rand.IntN(count)
		if !slices.ContainsFunc(ports, func(port int) bool { return !reserve(port + offset) }) {
			return offset, nil
		}
	}
	return 0, errors.New("no free ports")
}

func reserve(port int) bool {
	fd, err := unix.Socket(unix.AF_UNIX, unix.SOCK_STREAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return false
	}
	if err := unix.Bind(fd, &unix.SockaddrUnix{Name: "@aether-test-port-" + strconv.Itoa(port)}); err != nil {
		_ = unix.Close(fd)
		return false
	}
	l, err := net.Listen("tcp", net.JoinHostPort("127.0.0.1", strconv.Itoa(port)))
	return err == nil && l.Close() == nil
}
