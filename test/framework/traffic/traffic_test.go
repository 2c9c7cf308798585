package traffic_test

import (
	"context"
	"net"
	"slices"
	"strconv"
	"sync/atomic"
	"testing"

	"aether.io/aether/test/framework/echo"
	"aether.io/aether/test/framework/traffic"
	"aether.io/aether/test/framework/wait"
)

// recorder records a failure without failing the real test.
type recorder struct {
	testing.TB
	failed bool
}

func (r *recorder) Errorf(string, ...any) { r.failed = true }
func (r *recorder) Error(...any)          { r.failed = true }

func start(t *testing.T, port int) *echo.Server {
	t.Helper()
	s, err := echo.Start(t.Context(), echo.Config{Name: "backend", Port: port})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(s.Close)
	return s
}

func TestHealthyServerLosesNoRequests(t *testing.T) {
	s := start(t, 0)
	f := traffic.Start(t, net.JoinHostPort("127.0.0.1", strconv.Itoa(s.Port)), "example.com")
	wait.For(t, "every kind sends a request", func() error {
		return wait.Expect(len(f.Counts()) >= len(traffic.Kinds), "got %v", f.Counts())
	})
	f.Stop(t)
}

func TestFinishCountsRequestsInFlight(t *testing.T) {
	s := start(t, 0)
	var failing atomic.Bool
	inFlight, fail := make(chan struct{}, 2), make(chan struct{})
	dial := func(ctx context.Context, network, address string) (net.Conn, error) {
		if !failing.Load() {
			return (&net.Dialer{}).DialContext(ctx, network, address)
		}
		select {
		case inFlight <- struct{}{}:
		default: // the test has stopped receiving
		}
		<-fail
		return nil, net.ErrClosed
	}
	f := traffic.StartFrom(t, dial, net.JoinHostPort("127.0.0.1", strconv.Itoa(s.Port)), "example.com", traffic.Fresh)
	failing.Store(true)
	<-inFlight
	go close(fail)
	if f.Finish(); f.Losses() == 0 {
		t.Error("the request in flight was not counted as lost")
	}
}

func TestEveryKindDetectsStoppedServer(t *testing.T) {
	for _, kind := range append(slices.Clone(traffic.Kinds), traffic.Once, traffic.GRPC) {
		t.Run(string(kind), func(t *testing.T) {
			s := start(t, 0)
			f := traffic.Start(t, net.JoinHostPort("127.0.0.1", strconv.Itoa(s.Port)), "example.com", kind)
			s.Close()
			wait.Until(t, "the client counts a failed request", func() bool { return f.Losses() > 0 })
			r := &recorder{TB: t}
			if f.Stop(r); !r.failed {
				t.Error("Stop did not fail the test")
			}
		})
	}
}
