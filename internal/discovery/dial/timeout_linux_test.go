package dial

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"syscall"
	"testing"
	"time"

	discoveryv1 "aether.io/aether/api/discovery/v1"
)

// silentListener returns the address of a listener that never accepts. The kernel completes the TCP
// handshake of one connection, and drops the SYN packets of all later ones.
func silentListener(t *testing.T) string {
	l, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = l.Close() })
	raw, err := l.(*net.TCPListener).SyscallConn()
	if err != nil {
		t.Fatal(err)
	}
	var backlogErr error
	err = raw.Control(func(fd uintptr) { backlogErr = syscall.Listen(int(fd), 0) })
	if err := errors.Join(err, backlogErr); err != nil {
		t.Fatal(err)
	}
	return l.Addr().String()
}

func TestHandshakesTimeOut(t *testing.T) {
	endpoint := Endpoint{hostPort: silentListener(t)}
	for _, want := range []error{ErrHandshake, ErrUnreachable} {
		conn, err := newConn(endpoint, &tls.Config{MinVersion: tls.VersionTLS13}, nil, time.Second)
		if err != nil {
			t.Fatal(err)
		}
		ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
		_, err = discoveryv1.NewDiscoveryClient(conn).Stream(ctx)
		if err = conn.Explain(err); !errors.Is(err, want) {
			t.Errorf("got %v, want %v", err, want)
		}
		cancel()
		_ = conn.Close()
	}
}
