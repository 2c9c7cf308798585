package core

import (
	"context"
	"fmt"
	"maps"
	"net"
	"net/http"
	"time"

	"aether.io/aether/internal/discovery/health"
	"aether.io/aether/internal/process/healthz"
	"aether.io/aether/internal/process/inspect"
	"aether.io/aether/internal/process/run"
	"aether.io/aether/internal/proxy/metrics"
)

// Probe paths on the health port.
const (
	startPath = "/startz"  // 200 once Envoy may start
	alivePath = "/healthz" // 200 while the process's components respond
)

// dialTimeout bounds the check that the xDS socket is listening.
const dialTimeout = time.Second

// Endpoints is a program's part of the Servers.
type Endpoints struct {
	// State returns the readiness for /readyz. The liveness probe calls it too, so it should read the
	// state of every component that could deadlock.
	State  func() health.State
	Probes map[string]http.Handler // further paths on the health port; optional
	Pages  map[string]inspect.Page // further inspection pages; optional
}

// Servers returns the servers for inspection, probes and metrics.
func (p *Core) Servers(e Endpoints) ([]run.Part, error) {
	page, err := metrics.New(p.c.Metrics, p.Admin, p.c.Log)
	if err != nil {
		return nil, err
	}
	pages := map[string]inspect.Page{
		inspect.ResourcesPath: func(*http.Request) (any, error) { return inspect.Resources("", p.XDS.Held().Resources), nil },
		inspect.TrafficPath:   func(r *http.Request) (any, error) { return p.LiveStats.Read(r.Context()) },
		inspect.RequestsPath: func(r *http.Request) (any, error) {
			return p.Taps.Read(r.Context(), inspect.ParseTapQuery(r.URL.Query()))
		},
	}
	maps.Copy(pages, e.Pages)
	handler := inspect.Handler(p.c.Log, p.Journal, pages, map[string]http.Handler{
		inspect.ReadyPath: health.Handler(e.State), inspect.MetricsPath: inspect.Metrics(p.c.Metrics),
	})
	parts := []run.Part{{Name: "inspection", Run: func(ctx context.Context) error {
		if p.c.InspectSocket == "" {
			return inspect.ServeLoopback(ctx, p.c.InspectPort, handler)
		}
		return inspect.Serve(ctx, p.c.Log, p.c.InspectSocket, handler)
	}}}
	if p.c.HealthAddress != "" {
		parts = append(parts, run.Part{Name: "health port", Run: func(ctx context.Context) error {
			return healthz.Serve(ctx, p.c.Log, p.c.HealthAddress, p.health(e))
		}})
	}
	if p.c.MetricsAddress != "" {
		mux := http.NewServeMux()
		mux.Handle("GET "+inspect.MetricsPath, page)
		parts = append(parts, run.Part{Name: "metrics port", Run: func(ctx context.Context) error {
			return healthz.Serve(ctx, p.c.Log, p.c.MetricsAddress, mux)
		}})
	}
	return parts, nil
}

// health returns the handler for the kubelet's probes and hooks.
func (p *Core) health(e Endpoints) http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("GET "+startPath, p.started)
	// The liveness probe reads each component's state, so a deadlock makes it time out. It ignores
	// external dependencies, which a restart would not fix.
	mux.HandleFunc("GET "+alivePath, func(w http.ResponseWriter, _ *http.Request) {
		_, _ = e.State(), p.XDS.Observed()
		fmt.Fprintln(w, "ok")
	})
	mux.Handle("GET "+inspect.ReadyPath, health.Handler(e.State))
	for path, h := range e.Probes {
		mux.Handle("GET "+path, h)
	}
	return mux
}

// started serves the startup probe. Envoy may start once the xDS socket is listening, because its
// bootstrap file is written before any port opens.
func (p *Core) started(w http.ResponseWriter, r *http.Request) {
	ctx, cancel := context.WithTimeout(r.Context(), dialTimeout)
	defer cancel()
	var d net.Dialer
	c, err := d.DialContext(ctx, "unix", p.c.XDSSocket)
	if err != nil {
		http.Error(w, "the xDS socket is not listening yet", http.StatusServiceUnavailable)
		return
	}
	_ = c.Close()
	fmt.Fprintln(w, "ok")
}
