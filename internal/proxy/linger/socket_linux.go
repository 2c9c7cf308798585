package linger

import (
	"context"
	"errors"
	"io"
	"math"
	"net"
	"os"
	"time"

	"golang.org/x/sys/unix"

	"aether.io/aether/internal/process/run"
	"aether.io/aether/internal/proxy/envoyadmin"
)

const (
	// lingerTime is how long a client may take to close, as in nginx. It starts again while the client has yet to
	// receive some data, up to maxLingerTime.
	lingerTime    = 30 * time.Second
	maxLingerTime = 5 * time.Minute

	// maxControlBytes covers the window updates of an HTTP/2 download. More input is data that its sender must
	// not take for delivered.
	maxControlBytes = 128 << 10
)

// descriptor is a duplicate of one of Envoy's TCP sockets. Go's poller does not know it, because each packet for
// Envoy would wake it.
type descriptor int

const noDescriptor descriptor = -1

func (d descriptor) close() { _ = unix.Close(int(d)) }

// cookie returns 0 after an error.
func (d descriptor) cookie() uint64 {
	cookie, _ := unix.GetsockoptUint64(int(d), unix.SOL_SOCKET, unix.SO_COOKIE)
	return cookie
}

// port returns the local port, or 0 after an error.
func (d descriptor) port() uint16 {
	address, _ := unix.Getsockname(int(d))
	switch a := address.(type) {
	case *unix.SockaddrInet4:
		return uint16(a.Port)
	case *unix.SockaddrInet6:
		return uint16(a.Port)
	}
	return 0
}

// wantsReset reports whether Envoy has passed on the reset of a backend.
func (d descriptor) wantsReset() bool {
	l, err := unix.GetsockoptLinger(int(d), unix.SOL_SOCKET, unix.SO_LINGER)
	return err != nil || l.Onoff != 0
}

// isHalfClosed reports whether one side has ended its direction. Only Envoy's TCP proxy does that before it closes.
func (d descriptor) isHalfClosed() bool { return d.state() != unix.BPF_TCP_ESTABLISHED }

func (d descriptor) state() uint8 {
	info, err := unix.GetsockoptTCPInfo(int(d), unix.IPPROTO_TCP, unix.TCP_INFO)
	if err != nil {
		return unix.BPF_TCP_CLOSE
	}
	return info.State
}

func (d descriptor) hasReceived(period time.Duration) bool {
	info, err := unix.GetsockoptTCPInfo(int(d), unix.IPPROTO_TCP, unix.TCP_INFO)
	return err == nil && int64(info.Last_data_recv) < period.Milliseconds()
}

func (d descriptor) hasBacklog() bool {
	unread, err := unix.IoctlGetInt(int(d), unix.SIOCINQ)
	return err == nil && unread > maxControlBytes
}

func (d descriptor) isDelivered() bool {
	queued, err := unix.IoctlGetInt(int(d), unix.SIOCOUTQ)
	return err != nil || queued == 0
}

// linger ends the output of a socket that Envoy has closed, discards its input for a while, and closes it.
func (d descriptor) linger(ctx context.Context, upload bool) {
	if d.wantsReset() || !upload && d.isHalfClosed() {
		d.close()
		return
	}
	_ = unix.Shutdown(int(d), unix.SHUT_WR) // after an error, the read fails too
	file := os.NewFile(uintptr(d), "client")
	defer file.Close()
	stop := context.AfterFunc(ctx, func() { _ = file.Close() })
	defer stop()
	input := &io.LimitedReader{R: file, N: maxControlBytes}
	if upload {
		input.N = math.MaxInt64
	}
	for range maxLingerTime / lingerTime {
		_ = file.SetReadDeadline(time.Now().Add(lingerTime))
		_, err := io.Copy(io.Discard, input)
		if !errors.Is(err, os.ErrDeadlineExceeded) || d.isDelivered() {
			return
		}
	}
}

// endStream closes the socket of a TCP proxy. A stream is complete only after its client's half-close, so any other
// was cut. Its client gets the queued data and a reset.
//
// If the kernel takes all of Envoy's buffer at a cut, Envoy queues a FIN behind it. The reset must then overtake both.
func (d descriptor) endStream(ctx context.Context) {
	defer d.close()
	state := d.state()
	isCut := state == unix.BPF_TCP_ESTABLISHED || state == unix.BPF_TCP_FIN_WAIT1
	if d.wantsReset() || !isCut {
		return
	}
	_ = unix.SetsockoptLinger(int(d), unix.SOL_SOCKET, unix.SO_LINGER, &unix.Linger{Onoff: 1}) // it fails only for invalid arguments
	ctx, cancel := context.WithTimeout(ctx, lingerTime)
	defer cancel()
	for ctx.Err() == nil && !d.isHalfClosed() && !d.isDelivered() {
		_ = run.Sleep(ctx, minInterval) // the loop checks ctx
	}
}

// receiveSockets passes on each descriptor that arrives at a Unix socket with mode 0600, until ctx is done or it fails.
func receiveSockets(ctx context.Context, path string, take func(descriptor)) error {
	_ = os.Remove(path) // an earlier process has left it
	conn, err := net.ListenUnixgram("unixgram", &net.UnixAddr{Name: path})
	if err != nil {
		return err
	}
	defer conn.Close()
	stop := context.AfterFunc(ctx, func() { _ = conn.Close() })
	defer stop()
	err = os.Chmod(path, 0o600)
	if err != nil {
		return err
	}
	control := make([]byte, unix.CmsgSpace(4*envoyadmin.MaxShared))
	for {
		_, n, _, _, err := conn.ReadMsgUnix(nil, control)
		if err != nil {
			return err
		}
		messages, _ := unix.ParseSocketControlMessage(control[:n]) // the kernel has written them
		for i := range messages {
			fds, _ := unix.ParseUnixRights(&messages[i])
			for _, fd := range fds {
				take(descriptor(fd))
			}
		}
	}
}

// openFiles returns the process's limit of file descriptors.
func openFiles() int {
	var limit unix.Rlimit
	_ = unix.Getrlimit(unix.RLIMIT_NOFILE, &limit) // it fails only for invalid arguments
	return int(min(limit.Cur, math.MaxInt32))
}
