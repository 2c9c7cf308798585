//go:build cluster && long

package overload_test

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"net/http"
	"testing"
	"time"

	"aether.io/aether/test/framework/flood"
	"aether.io/aether/test/framework/instance"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/wait"
)

// transfers is ten times the number of downloads that fill memoryLimit without limits on socket buffers.
const transfers = 850

// A fixed receive buffer bounds each download. This test needs cgroup v2, so only make kernel-test runs it.
func TestKernelMemoryOfADownload(t *testing.T) {
	const downloads, limit = 40, 512 << 10
	g := start(t, memoryLimit)
	must.Get(g.Apply(t.Context(), "parameters.yaml", parameters("backends: {receiveBufferKiB: 320}")))(t)
	via := flood.Transport(new(net.Dialer).DialContext, false)
	if n := flood.Transfer(flood.SlowDownload).Start(t.Context(), via, urlOf(g.plainPort), downloads, downloads); n != downloads {
		t.Fatalf("%d of %d downloads started", n, downloads)
	}
	charged := g.SettledSockets(t)
	t.Logf("%d KiB of socket memory per download", charged/downloads>>10)
	if charged > downloads*limit {
		t.Fatalf("want at most %d KiB", limit>>10)
	}
	wait.For(t, "the metric agrees with the kernel", func() error {
		got, want := g.metric(t, "aether_envoy_socket_memory_bytes"), float64(g.SettledSockets(t))
		return wait.Expect(got > 0.9*want && got < 1.1*want, "got %.0f, want %.0f", got, want)
	})
	if n := g.metric(t, shedMetric); n != 0 {
		t.Errorf("%v connections were closed, although all fit", n)
	}
}

// Only cgroup v2 charges for socket buffers, so make kernel-test repeats this test.
func TestLongSlowTransfersAreShed(t *testing.T) {
	for name, tt := range map[string]struct {
		transfer   flood.Transfer
		http2, tcp bool
		atOnce     int
	}{
		"HTTP1 downloads":       {transfer: flood.SlowDownload},
		"HTTP1 bursts":          {transfer: flood.SlowDownload, atOnce: 100},
		"HTTP1 uploads":         {transfer: flood.SlowUpload},
		"HTTP1 blocked uploads": {transfer: flood.BlockedUpload},
		"HTTP2 downloads":       {transfer: flood.SlowDownload, http2: true},
		"HTTP2 uploads":         {transfer: flood.SlowUpload, http2: true},
		"TCP downloads":         {transfer: flood.SlowDownload, tcp: true},
	} {
		t.Run(name, func(t *testing.T) {
			g := start(t, memoryLimit)
			pid, err := g.PID("envoy")
			must.NoError(t, err)
			url := urlOf(g.plainPort)
			if tt.tcp {
				url = urlOf(g.tcpPort)
			}
			ctx, stop := context.WithCancel(t.Context())
			defer stop()
			others := make(chan error, 1)
			go func() { others <- g.callOtherHost(ctx, t) }()

			started := tt.transfer.Start(t.Context(), flood.Transport(new(net.Dialer).DialContext, tt.http2), url, transfers, cmp.Or(tt.atOnce, 16))
			stop()
			if err := <-others; err != nil {
				t.Errorf("the other host: %v", err)
			}
			if g.OOMKilled(t) || !instance.Alive(pid) {
				t.Fatalf("Envoy exited after %d transfers; OOM-killed: %t", started, g.OOMKilled(t))
			}
			t.Logf("%d of %d transfers started; shed: %v", started, transfers, g.shed(t))
			if started < transfers/20 || len(g.shed(t)) == 0 {
				t.Error("want enough transfers to fill the memory, and that metrics show the shedding")
			}
		})
	}
}

// callOtherHost sends short requests until ctx ends, in turn on a new connection and on one that it keeps.
func (g gateway) callOtherHost(ctx context.Context, t *testing.T) error {
	clients := []*http.Client{{Transport: &http.Transport{}}, {Transport: &http.Transport{DisableKeepAlives: true}}}
	defer clients[0].CloseIdleConnections()
	tick := time.NewTicker(20 * time.Millisecond)
	defer tick.Stop()
	for n := 1; ; n++ {
		<-tick.C
		last := ctx.Err() != nil
		code, body := g.Get(context.WithoutCancel(ctx), clients[n%2], g.plainPort, otherHost, flood.Empty)
		if code != http.StatusOK {
			return fmt.Errorf("request %d: %d %s", n, code, body)
		}
		if last {
			t.Logf("%d short requests succeeded", n)
			return nil
		}
	}
}
