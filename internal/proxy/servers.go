package proxy

import (
	"context"
	"net/http"

	"github.com/prometheus/client_golang/prometheus"

	"aether.io/aether/internal/discovery/health"
	"aether.io/aether/internal/process/inspect"
	"aether.io/aether/internal/process/run"
	"aether.io/aether/internal/proxy/core"
	"aether.io/aether/internal/proxy/drain"
)

// servingPath is like /readyz, but still answers 200 during the drain delay.
const servingPath = "/servingz"

// servers returns the servers for inspection, drain requests, probes and metrics.
func (p *proxy) servers() ([]run.Part, error) {
	if err := p.c.Metrics.Register(p.servingGauge()); err != nil {
		return nil, err
	}
	pages := map[string]inspect.Page{ // without the local secrets
		inspect.ResourcesPath: func(*http.Request) (any, error) { return inspect.Resources("", p.secrets.Held().Resources), nil },
	}
	parts, err := p.Servers(core.Endpoints{State: p.state, Pages: pages, Probes: map[string]http.Handler{
		servingPath: health.Handler(p.serving), drain.DonePath: drain.DoneHandler(p.drain),
	}})
	if err != nil || p.c.DrainSocket == "" {
		return parts, err
	}
	return append(parts, run.Part{Name: "drain socket", Run: func(ctx context.Context) error {
		return inspect.Serve(ctx, p.c.Log, p.c.DrainSocket, drain.Handler(p.drain))
	}}), nil
}

// streamState returns the readiness of a proxy that is not draining.
func (p *proxy) streamState() health.State {
	if p.spire != nil {
		return p.spire.gate(p.stream.State())
	}
	return p.stream.State()
}

// state returns the readiness that /readyz reports.
func (p *proxy) state() health.State {
	s := p.streamState()
	if d := p.drain.State(); d.Phase != drain.Serving {
		s = s.WhileDraining(d.Begun)
	}
	return s
}

// serving returns the readiness for the kubelet. A deleted pod leaves the ready endpoints whatever its
// probe says. With externalTrafficPolicy Local, kube-proxy still forwards a load balancer's traffic to
// it, but only while the probe passes, so the probe must pass throughout the drain delay.
func (p *proxy) serving() health.State {
	if p.drain.State().Phase == drain.Leaving {
		return p.streamState()
	}
	return p.state()
}

// servingGauge exports the result of the readiness probe.
func (p *proxy) servingGauge() prometheus.Collector {
	opts := prometheus.GaugeOpts{Name: "aether_proxy_serving", Help: "1 if the proxy passes its readiness probe, otherwise 0."}
	return prometheus.NewGaugeFunc(opts, func() float64 {
		if p.serving().State == health.NotReady {
			return 0
		}
		return 1
	})
}
