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

const (
	memoryLimit = 128 << 20
	offered     = 400 // slow downloads
)

// BenchmarkCapacity offers more slow downloads than fit in Envoy's memory, and counts those that it keeps.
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
	printTable(fmt.Sprintf("Slow downloads that remain of %d, with %d MiB for each Envoy.", offered, memoryLimit>>20), rows)
}

// downloadsKept counts at the backend, because a slow client notices a reset late.
func downloadsKept(b *testing.B, r testbed.Route, programDir string) int64 {
	const atOnce, settle = 16, 5 * time.Second
	var open atomic.Int64
	handler := http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		open.Add(1)
		defer open.Add(-1)
		new(flood.Server).ServeHTTP(w, req)
	})
	to := testbed.Start(b, testbed.Config{
		Programs: programDir, Routes: []testbed.Route{r}, MemoryLimit: memoryLimit,
		Serve: func(backend testbed.Backend) { flood.Serve(b, backend.Listener, handler) },
	}).Through(r)
	ctx, cancel := context.WithTimeout(b.Context(), time.Minute)
	defer cancel()
	// Each download has its own connection, so that closing one ends no other.
	download := flood.Transfer(func(ctx context.Context, _ http.RoundTripper, url string, slowed func()) {
		via := flood.Transport(to.Transport(false).DialContext, r.Backend == testbed.H2C)
		defer via.CloseIdleConnections()
		flood.SlowDownload(ctx, via, url, slowed)
	})
	started := download.Start(ctx, nil, to.URL(), offered, atOnce)
	<-time.After(settle)
	if started == 0 || ctx.Err() != nil {
		b.Fatalf("%d downloads started, and the others failed or stalled", started)
	}
	return open.Load()
}
