package livestats

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	dto "github.com/prometheus/client_model/go"
	"go.uber.org/goleak"

	"aether.io/aether/internal/envoy/hcm"
	"aether.io/aether/internal/process/inspect"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// fakeEnvoy has only the admin layer of the runtime.
type fakeEnvoy struct {
	mu        sync.Mutex
	recording bool
	failures  int // how many of the next calls to SetRuntime fail
}

func (e *fakeEnvoy) Families(context.Context, string) ([]*dto.MetricFamily, error) {
	return nil, nil
}

func (e *fakeEnvoy) Runtime(context.Context, string) (string, error) {
	if !e.isRecording() {
		return "", nil
	}
	return "100", nil
}

func (e *fakeEnvoy) SetRuntime(_ context.Context, _, value string) error {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.failures--; e.failures >= 0 {
		return errors.New("timed out")
	}
	e.recording = value != ""
	return nil
}

func (e *fakeEnvoy) isRecording() bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.recording
}

func TestRecordingLastsOnlyWhileItIsRead(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		envoy := &fakeEnvoy{recording: true, failures: 1}
		r := New(envoy, slog.New(slog.DiscardHandler))
		go func() { _ = r.Run(t.Context()) }() // ends with the test
		after := func(d time.Duration, want bool, why string) {
			t.Helper()
			<-time.After(d)
			if synctest.Wait(); envoy.isRecording() != want {
				t.Fatalf("%s: recording is %t", why, !want)
			}
		}
		read := func() inspect.Traffic {
			t.Helper()
			traffic, err := r.Read(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			return traffic
		}
		after(expiry+checkInterval, false, "left on by a previous process")

		first := read()
		after(expiry-time.Second, true, "before the expiry")
		if second := read(); !second.Since.Equal(first.Since) || second.Elapsed != expiry-time.Second {
			t.Errorf("got %+v after %+v, want the same recording", second, first)
		}
		after(expiry-time.Second, true, "after another reading")

		_ = envoy.SetRuntime(t.Context(), hcm.LiveStats, "") // as a restart of Envoy does
		if third := read(); third.Since.Equal(first.Since) || !envoy.isRecording() {
			t.Errorf("got %+v after a restart of Envoy, want a new recording", third)
		}
		after(expiry+checkInterval, false, "after the expiry")
	})
}

func TestNamesAreParsed(t *testing.T) {
	for _, c := range []struct{ route, cluster, want string }{
		{"shop/a.b/0/1", "shop/cart/80", "HTTPRoute shop/a.b shop/cart 80"},
		{"grpc:shop/rpc/list/0/preflight", "shop/cart/80/h2@edge/web", "GRPCRoute shop/rpc shop/cart 80"},
		{"ingress:shop/web/0.1/0", "shop/cart/80/h2/unverified/retry~shop/ingress:web", "Ingress shop/web shop/cart 80"},
		{"default", "tcp/cart/80", "  tcp/cart 80"},
		{"", "tcp/tcp/db/5432", "  tcp/db 5432"},
		{"edge/web/set/https|*|404", "pods", "   0"},
	} {
		f := tags{hcm.TagRoute: c.route, hcm.TagCluster: c.cluster}.flow()
		if got := fmt.Sprintf("%s %s %s %d", f.RouteKind, f.Route, f.Service, f.Port); got != c.want {
			t.Errorf("%s and %s: got %q, want %q", c.route, c.cluster, got, c.want)
		}
	}
}

func TestLimitOnSeriesIsReported(t *testing.T) {
	for size, want := range map[int]bool{hcm.MaxLiveHistograms - 1: false, hcm.MaxLiveHistograms: true} {
		family := &dto.MetricFamily{Name: new("envoy_aether_top_latency_us"), Type: dto.MetricType_HISTOGRAM.Enum(), Metric: make([]*dto.Metric, size)}
		if got := convert([]*dto.MetricFamily{family}).Full; got != want {
			t.Errorf("%d histograms: full is %t", size, got)
		}
	}
}
