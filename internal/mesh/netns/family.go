package netns

import (
	"errors"
	"syscall"
)

// KernelHasIPv6 reports whether the kernel can create IPv6 sockets. It cannot if it was built without IPv6
// or booted with ipv6.disable=1. The sysctl disable_ipv6 has no effect on the result.
func KernelHasIPv6() bool {
	fd, err := syscall.Socket(syscall.AF_INET6, syscall.SOCK_STREAM, 0)
	if err == nil {
		_ = syscall.Close(fd)
	}
	return !errors.Is(err, syscall.EAFNOSUPPORT)
}
