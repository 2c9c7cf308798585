//go:build cluster

package overload_test

import (
	"errors"
	"io"
	"net"
	"net/http"
	"syscall"
	"testing"
	"time"

	"aether.io/aether/internal/envoy/bootstrap"
	"aether.io/aether/internal/proxy/envoyadmin"
	"aether.io/aether/test/framework/flood"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/netns"
	"aether.io/aether/test/framework/wait"
)

// pausedDownload returns an endless body that only a close delimits. It first reads enough to make the buffers grow.
func pausedDownload(t *testing.T, port int, http2 bool) io.Reader {
	t.Helper()
	client := http.Client{Transport: flood.Transport(new(net.Dialer).DialContext, http2)}
	resp, err := client.Get(urlOf(port) + flood.Unframed)
	must.NoError(t, err)
	t.Cleanup(func() { _ = resp.Body.Close() })
	_, _ = io.CopyN(io.Discard, resp.Body, 4<<20) // a later read repeats the error
	return resp.Body
}

func TestAShutdownResetsTheTransfersThatOutlastIt(t *testing.T) {
	g := start(t, memoryLimit)
	body := pausedDownload(t, g.tcpPort, false)
	must.NoError(t, g.Stop())
	_, err := io.Copy(io.Discard, body)
	if !errors.Is(err, syscall.ECONNRESET) {
		t.Errorf("the stream ended with %v, want a reset", err)
	}
}

func TestShedHTTP2DownloadsEndWithAnError(t *testing.T) {
	g := start(t, 2*memoryLimit) // one growing buffer must not use up the reserve for Envoy's resets
	var bodies []io.Reader
	for len(g.shed(t)) == 0 && len(bodies) < 400 {
		bodies = append(bodies, pausedDownload(t, g.plainPort, true))
	}
	t.Logf("%d downloads; shed: %v", len(bodies), g.shed(t))
	cut := 0
	for i, body := range bodies {
		_, err := io.CopyN(io.Discard, body, 4<<20)
		if errors.Is(err, io.EOF) {
			t.Errorf("download %d ended as if it were complete", i)
		}
		if err != nil {
			cut++
		}
	}
	if cut == 0 {
		t.Error("no download was shed")
	}
}

func TestAShrunkenBufferKeepsItsDownload(t *testing.T) {
	const small = 400 << 10
	// Linux grows a buffer to a multiple of the data per round trip, which can stay small on loopback.
	pod := netns.NewBehind(t, t.TempDir(), netns.Link{RoundTrip: 40 * time.Millisecond})
	backend := pod.Listen(t, pod.IP.String()+":80")
	go func() { _ = http.Serve(backend, new(flood.Server)) }() // flood.Serve would limit that data

	g := startWith(t, backend.Addr().(*net.TCPAddr), 1<<30) // with free memory, only the test shrinks buffers
	envoy := envoyadmin.NewSocketClient(bootstrap.ShedSocket(g.State.AdminSocket()))
	defer envoy.Close()
	body := pausedDownload(t, g.plainPort, false)
	// proceed returns the backlog after the download has moved on and paused again.
	proceed := func(bytes int64) (unread int64) {
		must.Get(io.CopyN(io.Discard, body, bytes))(t)
		wait.Until(t, "the backend has stalled", func() bool {
			for _, s := range must.Get(envoy.List(t.Context()))(t).Sockets {
				if s.Unread > 0 && s.ReceivedAgo > 200 {
					unread = s.Unread
				}
			}
			return unread > 0
		})
		return unread
	}
	var grown int64
	wait.For(t, "the buffer has grown", func() error {
		grown = proceed(16 << 20)
		return wait.Expect(grown > 2*small, "the backlog is %d KiB", grown>>10)
	})
	must.NoError(t, envoy.ShrinkBacklogs(t.Context()))
	unread := proceed(grown + 40<<20) // the client's own buffer may have grown too
	t.Logf("backlog: %d KiB, then %d KiB", grown>>10, unread>>10)
	if unread > small {
		t.Errorf("the backlog is %d KiB, want at most %d", unread>>10, small>>10)
	}
}
