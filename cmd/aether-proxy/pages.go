package main

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"time"

	"aether.io/aether/internal/discovery/health"
	"aether.io/aether/internal/process/inspect"
	"aether.io/aether/internal/proxy/drain"
)

// Probe paths on the health port.
const (
	startPath = "/startz"  // 200 once Envoy may start
	alivePath = "/healthz" // 200 while the proxy's components respond
)

// dialTimeout bounds the check that the xDS socket is listening.
const dialTimeout = time.Second

// state returns the readiness that /readyz reports.
func (p *proxy) state() health.State {
	s := p.stream.State()
	if d := p.drain.State(); d.Phase != drain.Serving {
		s = s.WhileDraining(d.Begun)
	}
	return s
}

// health returns the handler for the kubelet's probes and hooks.
func (p *proxy) health() http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("GET "+startPath, p.started)
	mux.HandleFunc("GET "+alivePath, p.alive)
	mux.Handle("GET "+inspect.ReadyPath, health.Handler(p.state))
	mux.Handle("GET "+drain.DonePath, p.drain.DoneHandler())
	return mux
}

// started serves the startup probe. Envoy may start once the xDS socket is listening, because its
// bootstrap file is written before any port opens.
func (p *proxy) started(w http.ResponseWriter, r *http.Request) {
	ctx, cancel := context.WithTimeout(r.Context(), dialTimeout)
	defer cancel()
	var d net.Dialer
	c, err := d.DialContext(ctx, "unix", p.f.xdsSocket)
	if err != nil {
		http.Error(w, "the xDS socket is not listening yet", http.StatusServiceUnavailable)
		return
	}
	_ = c.Close()
	fmt.Fprintln(w, "ok")
}

// alive serves the liveness probe. It reads each component's state, so a deadlock makes the probe time
// out. It ignores external dependencies, which a restart would not fix.
func (p *proxy) alive(w http.ResponseWriter, _ *http.Request) {
	_, _, _ = p.stream.State(), p.xds.Observed(), p.drain.State()
	fmt.Fprintln(w, "ok")
}
