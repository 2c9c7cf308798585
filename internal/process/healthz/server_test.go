package healthz

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"strings"
	"testing"
	"time"

	"go.uber.org/goleak"

	"aether.io/aether/test/framework/wait"
)

func TestMain(m *testing.M) {
	// After rejecting a request, net/http keeps the connection's goroutine for half a second.
	goleak.VerifyTestMain(m, goleak.IgnoreAnyFunction("net/http.(*conn).closeWriteAndWait"))
}

const testTimeout = 20 * time.Second

// start serves h until the test ends and returns the address.
func start(t *testing.T, h http.Handler) string {
	t.Helper()
	var lc net.ListenConfig
	l, err := lc.Listen(t.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan error, 1)
	go func() { done <- serve(ctx, slog.New(slog.DiscardHandler), l, h) }()
	t.Cleanup(func() {
		cancel()
		if err := <-done; !errors.Is(err, context.Canceled) {
			t.Errorf("serve: %v", err)
		}
	})
	return l.Addr().String()
}

// dial opens a connection with a deadline. It is closed when the test ends.
func dial(t *testing.T, address string) net.Conn {
	t.Helper()
	d := net.Dialer{Timeout: testTimeout}
	c, err := d.DialContext(t.Context(), "tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Close() })
	if err := c.SetDeadline(time.Now().Add(testTimeout)); err != nil {
		t.Fatal(err)
	}
	return c
}

// send sends a request and returns the response status, or 0 if the connection was closed.
func send(t *testing.T, c net.Conn, request string) int {
	t.Helper()
	if _, err := io.WriteString(c, request); err != nil {
		return 0
	}
	resp, err := http.ReadResponse(bufio.NewReader(c), nil)
	if err != nil {
		return 0
	}
	_ = resp.Body.Close()
	return resp.StatusCode
}

var ok = http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, "ok") })

func TestConnectionsPerAddressAreLimited(t *testing.T) {
	address := start(t, ok)
	const request = "GET / HTTP/1.1\r\nHost: x\r\n\r\n"
	var conns []net.Conn
	for range maxPerAddress {
		c := dial(t, address)
		if code := send(t, c, request); code != http.StatusOK {
			t.Fatalf("connection %d: %d", len(conns), code)
		}
		conns = append(conns, c)
	}
	if code := send(t, dial(t, address), request); code != 0 {
		t.Fatalf("a connection over the limit got status %d, want it closed", code)
	}
	_ = conns[0].Close()
	// The server notices the close asynchronously.
	wait.Equal(t, "the status in the freed slot", http.StatusOK, func() int { return send(t, dial(t, address), request) })
}

func TestRequestBodyAndOversizedHeaderAreRejected(t *testing.T) {
	address := start(t, ok)
	for name, request := range map[string]string{
		"fixed-length body": "POST / HTTP/1.1\r\nHost: x\r\nContent-Length: 5\r\n\r\nhello",
		"chunked body":      "POST / HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n",
		"big header":        "GET / HTTP/1.1\r\nHost: x\r\nX: " + strings.Repeat("x", 2*maxHeader) + "\r\n\r\n",
	} {
		if code := send(t, dial(t, address), request); code < 400 {
			t.Errorf("%s: %d", name, code)
		}
	}
}

func TestShutdownCancelsInFlightRequests(t *testing.T) {
	entered, ended := make(chan struct{}), make(chan struct{})
	t.Run("serving", func(t *testing.T) {
		address := start(t, http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
			close(entered)
			<-r.Context().Done()
			close(ended)
		}))
		if _, err := io.WriteString(dial(t, address), "GET / HTTP/1.1\r\nHost: x\r\n\r\n"); err != nil {
			t.Fatal(err)
		}
		<-entered
	})
	select {
	case <-ended:
	case <-time.After(testTimeout):
		t.Fatal("the request was not canceled")
	}
}

func TestValidateAddress(t *testing.T) {
	for address, good := range map[string]bool{
		":8080": true, "0.0.0.0:8082": true, "[::]:8080": true, "127.0.0.1:0": true,
		"8080": false, "": false, "localhost:8080": false, ":x": false, ":70000": false, "::1:80": false,
	} {
		if err := ValidateAddress(address); (err == nil) != good {
			t.Errorf("%q: %v", address, err)
		}
	}
}
