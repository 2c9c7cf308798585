package connlimit_test

import (
	"errors"
	"io"
	"net"
	"os"
	"syscall"
	"testing"
	"time"

	"aether.io/aether/internal/process/connlimit"
)

// testTimeout bounds operations that should complete immediately.
const testTimeout = 10 * time.Second

// dial connects from the given loopback address.
func dial(t *testing.T, l net.Listener, from string) net.Conn {
	t.Helper()
	d := net.Dialer{LocalAddr: &net.TCPAddr{IP: net.ParseIP(from)}, Timeout: testTimeout}
	c, err := d.DialContext(t.Context(), "tcp", l.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Close() })
	return c
}

// served reports whether the server accepted c. The server writes "hello" to every connection it
// accepts.
func served(t *testing.T, c net.Conn) bool {
	t.Helper()
	if err := c.SetReadDeadline(time.Now().Add(testTimeout)); err != nil {
		t.Fatal(err)
	}
	_, err := io.ReadFull(c, make([]byte, 5))
	if errors.Is(err, os.ErrDeadlineExceeded) {
		t.Fatal("neither served nor closed")
	}
	return err == nil
}

func TestConnectionsOverLimitAreClosed(t *testing.T) {
	inner, err := (&net.ListenConfig{}).Listen(t.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	l := connlimit.New(inner, 3, 2)
	accepted := make(chan net.Conn, 8)
	done := make(chan struct{})
	go func() { // exits when the listener closes
		defer close(done)
		for {
			c, err := l.Accept()
			if err != nil {
				return
			}
			_, _ = c.Write([]byte("hello"))
			accepted <- c
		}
	}()
	t.Cleanup(func() { _ = l.Close(); <-done })

	for range 2 {
		if !served(t, dial(t, inner, "127.0.0.1")) {
			t.Fatal("a connection within the limits was closed")
		}
	}
	if served(t, dial(t, inner, "127.0.0.1")) {
		t.Error("a third connection from one address was accepted")
	}
	if !served(t, dial(t, inner, "127.0.0.2")) {
		t.Error("a connection from another address was closed")
	}
	if served(t, dial(t, inner, "127.0.0.2")) {
		t.Error("a connection over the total limit was accepted although no other address would have more")
	}
	first := <-accepted
	for range 2 { // closing twice must free only one slot
		_ = first.Close()
	}
	if !served(t, dial(t, inner, "127.0.0.3")) {
		t.Error("closing a connection did not free its slot")
	}
	if served(t, dial(t, inner, "127.0.0.4")) {
		t.Error("closing a connection twice freed two slots")
	}
	for range 3 {
		_ = (<-accepted).Close()
	}
}

// Peers with many connections must not lock out a peer that needs only one.
func TestTotalLimitEvictsOldestConnectionOfBusiestPeer(t *testing.T) {
	inner, err := (&net.ListenConfig{}).Listen(t.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	l := connlimit.New(inner, 5, 3)
	done := make(chan struct{})
	var accepted []net.Conn
	go func() { // exits when the listener closes
		defer close(done)
		for {
			c, err := l.Accept()
			if err != nil {
				break
			}
			accepted = append(accepted, c)
			_, _ = c.Write([]byte("hello"))
		}
		for _, c := range accepted {
			_ = c.Close()
		}
	}()
	t.Cleanup(func() { _ = l.Close(); <-done })

	held := map[string][]net.Conn{}
	for _, from := range []string{"127.0.0.1", "127.0.0.2", "127.0.0.2", "127.0.0.2", "127.0.0.1"} {
		c := dial(t, inner, from)
		if !served(t, c) {
			t.Fatal("a connection within the limits was closed")
		}
		held[from] = append(held[from], c)
	}
	if !served(t, dial(t, inner, "127.0.0.3")) {
		t.Error("a new peer was locked out by busier peers")
	}
	if _, err := held["127.0.0.2"][0].Read(make([]byte, 1)); !errors.Is(err, io.EOF) && !errors.Is(err, syscall.ECONNRESET) {
		t.Errorf("read from the busiest peer's oldest connection: %v, want it closed", err)
	}
	if served(t, dial(t, inner, "127.0.0.2")) {
		t.Error("one of the busiest peers evicted another peer's connection")
	}
}
