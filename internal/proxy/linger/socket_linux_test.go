package linger

import (
	"errors"
	"io"
	"net"
	"syscall"
	"testing"
	"time"

	"aether.io/aether/internal/proxy/envoyadmin"
	"aether.io/aether/test/framework/must"
)

// connect returns both ends of a connection, and a duplicate of the server's socket.
func connect(t *testing.T) (client, server *net.TCPConn, duplicate descriptor) {
	t.Helper()
	l := must.Get(net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)}))(t)
	defer l.Close()
	client = must.Get(net.DialTCP("tcp", nil, l.Addr().(*net.TCPAddr)))(t)
	server = must.Get(l.AcceptTCP())(t)
	t.Cleanup(func() { _ = client.Close() })
	t.Cleanup(func() { _ = server.Close() })
	must.NoError(t, client.SetDeadline(time.Now().Add(time.Minute)))
	raw := must.Get(server.SyscallConn())(t)
	must.NoError(t, raw.Control(func(fd uintptr) { duplicate = descriptor(must.OrPanic(syscall.Dup(int(fd)))) }))
	return client, server, duplicate
}

// largeUpload exceeds the buffers of both sockets.
const largeUpload = 64 << 20

func TestAnUploadEndsAfterItsEarlyAnswer(t *testing.T) {
	client, server, duplicate := connect(t)
	must.Get(io.WriteString(server, "answer"))(t)
	must.NoError(t, server.Close())
	go duplicate.linger(t.Context(), true)

	must.Get(client.Write(make([]byte, largeUpload)))(t)
	got, err := io.ReadAll(client)
	if string(got) != "answer" || err != nil {
		t.Errorf("got %q, %v; want the answer and a normal end", got, err)
	}
}

func TestOtherDataIsNotDiscardedSilently(t *testing.T) {
	client, server, duplicate := connect(t)
	must.NoError(t, server.Close())
	go duplicate.linger(t.Context(), false)

	_, err := client.Write(make([]byte, largeUpload))
	if !errors.Is(err, syscall.ECONNRESET) && !errors.Is(err, syscall.EPIPE) {
		t.Errorf("the write ended with %v, want a reset", err)
	}
}

func TestAResetStaysAReset(t *testing.T) {
	client, server, duplicate := connect(t)
	must.NoError(t, server.SetLinger(0))
	must.NoError(t, server.Close())
	duplicate.linger(t.Context(), true)

	_, err := io.ReadAll(client)
	if !errors.Is(err, syscall.ECONNRESET) {
		t.Errorf("the read ended with %v, want a reset", err)
	}
}

func TestOnlyACutStreamIsReset(t *testing.T) {
	for halfClosed, want := range map[bool]error{true: nil, false: syscall.ECONNRESET} {
		client, server, duplicate := connect(t)
		if halfClosed {
			must.NoError(t, client.CloseWrite())
			must.Get(io.ReadAll(server))(t)
		}
		must.Get(io.WriteString(server, "data"))(t)
		must.NoError(t, server.Close())
		duplicate.endStream(t.Context())

		got, err := io.ReadAll(client)
		if string(got) != "data" || !errors.Is(err, want) {
			t.Errorf("half-closed %t: got %q, %v; want the data and %v", halfClosed, got, err, want)
		}
	}
}

func TestAResetOvertakesTheFINOfACutStream(t *testing.T) {
	client, server, duplicate := connect(t)
	var full error
	for data := make([]byte, 1<<20); full == nil; {
		_, full = syscall.Write(int(duplicate), data)
	}
	must.NoError(t, server.CloseWrite())
	must.NoError(t, server.Close())
	duplicate.endStream(t.Context())

	_, err := io.Copy(io.Discard, client)
	if !errors.Is(err, syscall.ECONNRESET) {
		t.Errorf("the read ended with %v, want a reset", err)
	}
}

func TestAFullTableKeepsNoFurtherSocketOpen(t *testing.T) {
	client, server, duplicate := connect(t)
	held := newTable()
	held.limit = 1
	missing, err := held.expect([]envoyadmin.Socket{{Cookie: duplicate.cookie() + 1}, {Cookie: duplicate.cookie()}}, terms{})
	if len(missing) != 1 || !errors.Is(err, errFull) {
		t.Fatalf("got %v, %v; want one socket and %v", missing, err, errFull)
	}
	held.attach(duplicate)
	must.NoError(t, server.Close())
	must.Get(io.ReadAll(client))(t)
}
