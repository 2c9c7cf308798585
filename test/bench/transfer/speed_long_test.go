//go:build component && long

package transfer_test

import (
	"context"
	"crypto/rand"
	"fmt"
	"io"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"aether.io/aether/test/cluster/build"
	"aether.io/aether/test/framework/bulk"
	"aether.io/aether/test/framework/netns"
	"aether.io/aether/test/framework/nginx"
	"aether.io/aether/test/framework/testbed"
)

const largeWindowKiB = 8192

// stream is a row of the table.
type stream struct {
	name          string
	protocol      testbed.Protocol
	gateway, mesh testbed.Path
	nginx         nginx.Mode

	direction string
	roundTrip time.Duration
}

func streams() (all []stream) {
	for _, direction := range []string{"download", "upload"} {
		for _, s := range []stream{
			{name: "HTTP1", protocol: testbed.HTTP1, gateway: testbed.HTTPRoute, mesh: testbed.MeshHTTP, nginx: nginx.HTTP11},
			{name: "TCP", protocol: testbed.HTTP1, gateway: testbed.TCPRoute, mesh: testbed.MeshTCP, nginx: nginx.TCP},
			{name: "HTTP2", protocol: testbed.H2C, gateway: testbed.HTTPRoute, mesh: testbed.MeshHTTP, nginx: nginx.HTTP2},
			{name: "gRPC", protocol: testbed.GRPC, gateway: testbed.HTTPRoute, mesh: testbed.MeshHTTP, nginx: nginx.GRPC},
		} {
			for _, ms := range []time.Duration{2, 20, 100} {
				s.direction, s.roundTrip = direction, ms*time.Millisecond
				all = append(all, s)
			}
		}
	}
	return all
}

func (s stream) String() string { return fmt.Sprint(s.direction, "-", s.name, "-", s.roundTrip) }

func (s stream) route(path testbed.Path) testbed.Route {
	return testbed.Route{Path: path, Backend: s.protocol, BackendLink: netns.Link{RoundTrip: s.roundTrip}}
}

// comparison measures one stream at a time.
type comparison struct {
	released, current, largeWindow *testbed.Bed
	uploads                        sync.Map // maps a name to its *counter
}

// BenchmarkSpeed measures one stream to a distant backend.
func BenchmarkSpeed(b *testing.B) {
	var routes []testbed.Route
	for _, s := range streams() {
		routes = append(routes, s.route(s.gateway), s.route(s.mesh))
	}
	c := &comparison{}
	serve := bulk.Server{T: b, Sink: c.sink}.Serve
	c.released = testbed.Start(b, testbed.Config{Routes: routes, Serve: serve, Programs: releasedPrograms(b)})
	c.current = testbed.Start(b, testbed.Config{Routes: routes, Serve: serve})
	c.largeWindow = testbed.Start(b, testbed.Config{Routes: routes, Serve: serve, StreamWindowKiB: largeWindowKiB})
	rows := []string{fmt.Sprintf("Stream\tDirect\tnginx\tGateway: %s\tthis tree\t/ nginx\t/ %[1]s\tMesh: %[1]s\tthis tree\t/ nginx\t/ %[1]s", build.LatestRelease().Version)}
	for _, s := range streams() {
		b.Run(s.String(), func(b *testing.B) { rows = append(rows, c.rows(b, s)...) })
	}
	printTable("One stream in MB/s, by the round trip to the backend. For HTTP2, nginx uses HTTP/1.1 toward the backend.", rows)
}

func (c *comparison) rows(b *testing.B, s stream) []string {
	backend, pod := c.current.Direct(s.route(s.gateway)), netns.New(b, b.TempDir())
	front := backend
	front.Address = pod.IP.String() + ":80"
	nginx.Start(b, nginx.Config{Mode: s.nginx, Pod: pod, Listen: front.Address, Backend: backend.Address})
	direct := c.speed(b, s, backend)
	reference := c.speed(b, s, front)
	routes := []testbed.Route{s.route(s.gateway), s.route(s.mesh)}
	released := map[testbed.Route]float64{}
	for _, r := range routes {
		released[r] = c.speed(b, s, c.released.Through(r))
	}
	row := func(name string, bed *testbed.Bed) string {
		text := fmt.Sprintf("%s\t%.1f\t%.1f", name, direct, reference)
		for _, r := range routes {
			speed := c.speed(b, s, bed.Through(r))
			text += fmt.Sprintf("\t%.1f\t%.1f\t%.0f%%\t%.1fx", released[r], speed, 100*speed/reference, speed/released[r])
		}
		return text
	}
	rows := []string{row(s.String(), c.current)}
	if s.protocol != testbed.HTTP1 && s.direction == "download" {
		rows = append(rows, row(fmt.Sprintf("  window of %d KiB", largeWindowKiB), c.largeWindow))
	}
	return rows
}

// speed returns the MB/s that the receiver gets after TCP's slow start.
func (c *comparison) speed(b *testing.B, s stream, to testbed.Target) float64 {
	ctx, cancel := context.WithCancel(b.Context())
	defer cancel()
	received, ended := &counter{}, make(chan error, 1)
	go func() { ended <- c.transfer(ctx, s, to, received) }()
	sampleAfter := func(d time.Duration) (int64, time.Time) {
		select {
		case err := <-ended:
			b.Fatalf("the transfer with %s ended early: %v", to.Address, err)
		case <-time.After(d):
		}
		return received.Load(), time.Now()
	}
	before, start := sampleAfter(200*time.Millisecond + 18*s.roundTrip)
	after, end := sampleAfter(600*time.Millisecond + 12*s.roundTrip)
	return float64(after-before) / 1e6 / end.Sub(start).Seconds()
}

func (c *comparison) transfer(ctx context.Context, s stream, to testbed.Target, received *counter) error {
	const size = 64 << 30 // outlasts the measurement
	client := bulk.Client{Target: to, Protocol: s.protocol}
	if s.direction == "download" {
		return client.Download(ctx, size, received)
	}
	name := rand.Text()
	c.uploads.Store(name, received)
	return client.Upload(ctx, size, name)
}

func (c *comparison) sink(name string) io.Writer {
	received, _ := c.uploads.Load(name)
	return received.(*counter)
}

type counter struct{ atomic.Int64 }

func (c *counter) Write(p []byte) (int, error) {
	c.Add(int64(len(p)))
	return len(p), nil
}
