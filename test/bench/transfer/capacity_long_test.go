//go:build component && long

package transfer_test

import (
	"context"
	"fmt"
	"net/http"
	"sync/atomic"
	"testing"
	"time"

	"aether.io/aether/test/cluster/build"
	"aether.io/aether/test/framework/flood"
	"aether.io/aether/test/framework/programs"
	"aether.io/aether/test/framework/testbed"
)

// BenchmarkCapacity adds slow downloads until the first is shed.
func BenchmarkCapacity(b *testing.B) {
	rows := []string{"Path\t" + build.LatestRelease().Version + "\tthis tree"}
	for _, path := range []testbed.Path{testbed.HTTPRoute, testbed.MeshHTTP} {
		for _, protocol := range []testbed.Protocol{testbed.HTTP1, testbed.H2C} {
			r, name := testbed.Route{Path: path, Backend: protocol}, fmt.Sprintf("%s-%s", path, protocol)
			b.Run(name, func(b *testing.B) {
				var before, now int64
				b.Run("released", func(b *testing.B) { before = downloadsKept(b, r, releasedPrograms(b)) })
				b.Run("current", func(b *testing.B) { now = downloadsKept(b, r, programs.Dir(b)) })
				rows = append(rows, fmt.Sprintf("%s\t%d\t%d", name, before, now))
			})
		}
	}
	printTable("Slow downloads that fit with the chart's memory limit.", rows)
}

// downloadsKept counts at the backend, because a slow client notices a reset late.
func downloadsKept(b *testing.B, r testbed.Route, programDir string) int64 {
	const atOnce, most = 16, 4000
	var started, kept atomic.Int64
	handler := http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		started.Add(1)
		new(flood.Server).ServeHTTP(w, req)
		kept.CompareAndSwap(0, started.Load())
	})
	to := testbed.Start(b, testbed.Config{
		Programs: programDir, Routes: []testbed.Route{r},
		Serve: func(backend testbed.Backend) { flood.Serve(b, backend.Listener, handler) },
	}).Through(r)
	ctx, cancel := context.WithTimeout(b.Context(), 3*time.Minute)
	defer cancel()
	// Each download has its own connection, so that closing one ends no other.
	download := flood.Transfer(func(ctx context.Context, _ http.RoundTripper, url string, slowed func()) {
		via := flood.Transport(to.Transport(false).DialContext, r.Backend == testbed.H2C)
		defer via.CloseIdleConnections()
		flood.SlowDownload(ctx, via, url, slowed)
	})
	for n := 0; n < most && kept.Load() == 0; n += atOnce {
		download.Start(ctx, nil, to.URL(), atOnce, atOnce)
	}
	if kept.Load() == 0 || ctx.Err() != nil {
		b.Fatalf("%d downloads started, and none was shed in time", started.Load())
	}
	return kept.Load()
}
