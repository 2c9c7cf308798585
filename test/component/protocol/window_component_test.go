//go:build component

package protocol_test

import (
	"bytes"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"sync"
	"testing"
	"time"

	"golang.org/x/net/http2"

	"aether.io/aether/test/framework/wait"
)

// windowsKiB returns the stream and connection windows that the Gateway advertises.
func (g *testGateway) windowsKiB(t *testing.T) (windows [2]uint32) {
	s := g.session(t)
	defer s.Close()
	for windows[0] == 0 || windows[1] == 0 {
		f, err := s.framer.ReadFrame()
		if err != nil {
			t.Fatal(err)
		}
		switch f := f.(type) {
		case *http2.SettingsFrame:
			if size, ok := f.Value(http2.SettingInitialWindowSize); ok {
				windows[0] = size >> 10
			}
		case *http2.WindowUpdateFrame:
			windows[1] = (65535 + f.Increment) >> 10
		}
	}
	return windows
}

func TestAdvertisedHTTP2Windows(t *testing.T) {
	g := shared(t, "Single").newGateway(t, "", startEcho(t).Port)
	if got, want := g.windowsKiB(t), [2]uint32{1024, 16384}; got != want {
		t.Errorf("by default: got %v KiB, want %v", got, want)
	}
	g.configure(t, "http2: {streamWindowKiB: 64, connectionWindowKiB: 512}")
	wait.Until(t, "the new windows", func() bool { return g.windowsKiB(t) == [2]uint32{64, 512} }, wait.Dump(g.in.Dump))
}

// BenchmarkUpload sends 8 MiB on a new connection with a round trip of 80 ms. The relay has no TCP
// slow start, so the results show only the cost of HTTP flow control.
func BenchmarkUpload(b *testing.B) {
	body := make([]byte, 8<<20)
	backend := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if n, _ := io.Copy(io.Discard, r.Body); n != int64(len(body)) {
			w.WriteHeader(http.StatusBadRequest)
		}
	}))
	defer backend.Close()
	for _, c := range []struct {
		name, clients string
		h2            bool
	}{
		{"HTTP1", "", false},
		{"HTTP2-default", "", true},
		{"HTTP2-64KiB", "http2: {streamWindowKiB: 64, connectionWindowKiB: 1024}", true},
	} {
		b.Run(c.name, func(b *testing.B) {
			g := shared(b, "Single").newGateway(b, c.clients, backend.Listener.Addr().(*net.TCPAddr).Port)
			url := "http://" + startDelayRelay(b, g.address(), 40*time.Millisecond)
			for b.Loop() {
				resp, err := plainClient(b, c.h2).Post(url, "application/octet-stream", bytes.NewReader(body))
				if err != nil || resp.StatusCode != http.StatusOK {
					b.Fatalf("got %v, %v", resp, err)
				}
				_ = resp.Body.Close()
			}
		})
	}
}

// startDelayRelay returns the address of a TCP relay to target that delays each direction.
func startDelayRelay(b *testing.B, target string, delay time.Duration) string {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		b.Fatal(err)
	}
	var wg sync.WaitGroup
	b.Cleanup(func() { _ = l.Close(); wg.Wait() })
	wg.Go(func() {
		for { // until the listener is closed
			client, err := l.Accept()
			if err != nil {
				return
			}
			server, err := net.Dial("tcp", target)
			if err != nil {
				_ = client.Close()
				continue
			}
			wg.Go(func() { copyDelayed(server, client, delay) })
			wg.Go(func() { copyDelayed(client, server, delay) })
		}
	})
	return l.Addr().String()
}

// copyDelayed writes each chunk of src to dst after delay. It closes dst when src ends.
func copyDelayed(dst, src net.Conn, delay time.Duration) {
	defer dst.Close()
	type chunk struct {
		data []byte
		due  <-chan time.Time
	}
	queue := make(chan chunk, 4096)
	go func() {
		defer close(queue)
		for buffer := make([]byte, 64<<10); ; {
			n, err := src.Read(buffer)
			if err != nil {
				return
			}
			queue <- chunk{bytes.Clone(buffer[:n]), time.After(delay)}
		}
	}()
	for c := range queue {
		<-c.due
		_, _ = dst.Write(c.data)
	}
}
