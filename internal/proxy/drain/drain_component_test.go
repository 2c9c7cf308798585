//go:build component

package drain_test

import (
	"context"
	"log/slog"
	"net/http"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"aether.io/aether/internal/process/inspect"
	"aether.io/aether/internal/proxy/drain"
	"aether.io/aether/internal/proxy/envoyadmin"
	"aether.io/aether/test/framework/echo"
	"aether.io/aether/test/framework/wait"
)

// running is a running Drain and its socket.
type running struct {
	*drain.Drain
	socket string
	phases chan drain.Phase
}

func startDrain(t *testing.T, e *envoy, timing drain.Timing) *running {
	t.Helper()
	r := &running{socket: filepath.Join(e.dir, "drain.sock"), phases: make(chan drain.Phase, 4)}
	log := slog.New(slog.DiscardHandler)
	var err error
	r.Drain, err = drain.New(drain.Config{
		Envoy: e, Absent: envoyadmin.ErrAbsent, Timing: timing, Log: log,
		OnChange: func(s drain.State) { r.phases <- s.Phase },
	})
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan struct{}, 2)
	go func() { _ = r.Run(ctx); ended <- struct{}{} }()
	go func() { _ = inspect.Serve(ctx, log, r.socket, drain.Handler(r.Drain)); ended <- struct{}{} }()
	t.Cleanup(func() { cancel(); <-ended; <-ended })
	return r
}

// request requests a drain as "aether-proxy drain" does.
func (r *running) request(t *testing.T) <-chan error {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.WithoutCancel(t.Context()), testTimeout)
	done := make(chan error, 1)
	go func() {
		defer cancel()
		done <- wait.Poll(ctx, func(ctx context.Context) error { return drain.Request(ctx, r.socket) }) // the socket may not exist yet
	}()
	return done
}

func (r *running) reaches(t *testing.T, want drain.Phase) {
	t.Helper()
	deadline := time.After(testTimeout)
	for {
		select {
		case p := <-r.phases:
			if p == want {
				return
			}
		case <-deadline:
			t.Fatalf("timed out waiting for phase %s: %+v", want, r.State())
		}
	}
}

func startBackend(t *testing.T) *echo.Server {
	t.Helper()
	backend, err := echo.Start(t.Context(), echo.Config{Name: "backend"})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(backend.Close)
	return backend
}

// Simulates a rolling update: new connections move to the new pod some time after the old one reports
// not ready.
func TestRollingUpdateLosesNoRequests(t *testing.T) {
	backend := startBackend(t)
	before, after := startEnvoy(t, backend), startEnvoy(t, backend)
	service := &fakeService{}
	service.to.Store(before)
	old := startDrain(t, before, drain.Timing{Delay: time.Second, Timeout: testTimeout})

	one, two := send(t, service, 4, false), send(t, service, 2, true)
	one.awaitRequests(t, 100)
	two.awaitRequests(t, 100)
	slow := make(chan error, 1)
	slowClient := &http.Client{Transport: &http.Transport{DialContext: service.dial}}
	go func() { slow <- post(context.WithoutCancel(t.Context()), slowClient, "3s") }()
	wait.Until(t, "the slow request", func() bool { return before.connections() == 7 })

	asked := old.request(t)
	old.reaches(t, drain.Leaving)
	one.awaitRequests(t, 100) // traffic still goes to the old proxy
	two.awaitRequests(t, 100)
	if n := after.connections(); n != 0 {
		t.Errorf("the new proxy already has %d connections", n)
	}
	service.to.Store(after)
	if err := <-asked; err != nil {
		t.Fatal(err)
	}
	if s := old.State(); s.Phase != drain.Drained || s.Cut || s.Connections != 0 {
		t.Fatalf("%+v", s)
	}
	if err := <-slow; err != nil {
		t.Errorf("the slow request: %v", err)
	}
	if err := before.cmd.Process.Signal(syscall.SIGTERM); err != nil {
		t.Fatal(err)
	}
	if err := before.cmd.Wait(); err != nil {
		t.Errorf("Envoy exited with %v", err)
	}
	one.awaitRequests(t, 100)
	two.awaitRequests(t, 100)
	one.expectNoFailures(t)
	two.expectNoFailures(t)
}

// A WebSocket cannot be asked to reconnect elsewhere, so it is served until the drain times out.
func TestWebSocketSurvivesUntilDrainTimeout(t *testing.T) {
	backend := startBackend(t)
	e := startEnvoy(t, backend)
	d := startDrain(t, e, drain.Timing{Delay: 10 * time.Millisecond, Timeout: 3 * time.Second})
	ws := openWebSocket(t, e.address)
	asked := d.request(t)
	d.reaches(t, drain.Closing)
	messages := 0
	for d.State().Phase != drain.Drained {
		if err := ws.echoes("hello"); err != nil {
			t.Fatalf("after %d messages: %v", messages, err)
		}
		messages++
	}
	if err := <-asked; err != nil {
		t.Fatal(err)
	}
	if s := d.State(); !s.Cut || s.Connections != 1 || messages == 0 {
		t.Errorf("%+v after %d messages, want a timeout with one connection left", s, messages)
	}
	if err := ws.echoes("still there"); err != nil {
		t.Errorf("the drain closed the WebSocket: %v", err)
	}
}

func TestDrainCompletesWhenEnvoyIsNotRunning(t *testing.T) {
	backend := startBackend(t)
	e := startEnvoy(t, backend)
	if err := e.cmd.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	_ = e.cmd.Wait()
	d := startDrain(t, e, drain.Timing{Delay: 10 * time.Millisecond, Timeout: testTimeout})
	if err := <-d.request(t); err != nil {
		t.Fatal(err)
	}
	if s := d.State(); s.Cut || s.Phase != drain.Drained {
		t.Errorf("%+v", s)
	}
}

// A proxy that restarts during a drain returns to Serving, and so must its Envoy.
func TestRestartedProxyCancelsDrain(t *testing.T) {
	backend := startBackend(t)
	e := startEnvoy(t, backend)
	client := &http.Client{Transport: &http.Transport{DialContext: func() *fakeService { f := &fakeService{}; f.to.Store(e); return f }().dial}}
	closes := func() bool {
		req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "http://web.test/", http.NoBody)
		if err != nil {
			t.Fatal(err)
		}
		resp, err := client.Do(req)
		if err != nil {
			t.Fatal(err)
		}
		defer resp.Body.Close()
		return resp.Close
	}
	if closes() {
		t.Fatal("Envoy closes connections before the drain")
	}
	if err := e.StartDraining(t.Context()); err != nil {
		t.Fatal(err)
	}
	for range 2 {
		if !closes() {
			t.Fatal("Envoy keeps connections open during the drain")
		}
	}
	startDrain(t, e, drain.Timing{Timeout: time.Second})
	wait.Until(t, "connections are kept", func() bool { return !closes() })
	client.CloseIdleConnections()
}
