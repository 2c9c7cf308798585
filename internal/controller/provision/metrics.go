package provision

import (
	"github.com/prometheus/client_golang/prometheus"

	"aether.io/aether/internal/routing/infra"
	"aether.io/aether/internal/routing/key"
)

// Collector returns the metric for the readiness of dedicated Gateways. Prometheus alone cannot distinguish
// a Gateway that lost its pods from a deleted one. The metric does not need Run, so every replica has it.
func (e *Engine) Collector() prometheus.Collector {
	return readiness{e, prometheus.NewDesc("aether_dedicated_gateway_ready",
		"1 if the Service of a dedicated Gateway has a ready proxy, otherwise 0.", []string{"gateway_namespace", "gateway"}, nil)}
}

type readiness struct {
	engine *Engine
	desc   *prometheus.Desc
}

// Describe implements [prometheus.Collector].
func (r readiness) Describe(to chan<- *prometheus.Desc) { to <- r.desc }

// Collect implements [prometheus.Collector].
func (r readiness) Collect(to chan<- prometheus.Metric) {
	for gw, value := range r.engine.dedicatedReadiness() {
		to <- prometheus.MustNewConstMetric(r.desc, prometheus.GaugeValue, value, gw.Namespace, gw.Name)
	}
}

// dedicatedReadiness returns 1 or 0 for each Gateway with a dedicated Service, and nothing before the initial sync.
func (e *Engine) dedicatedReadiness() map[key.Name]float64 {
	e.mu.Lock()
	defer e.mu.Unlock()
	if !e.complete {
		return nil
	}
	out := map[key.Name]float64{}
	for gw, spec := range e.desired {
		at := key.Name{Namespace: gw.Namespace, Name: infra.DedicatedName(gw, spec.Class)}
		service := infra.Read(e.seen[at], gw)
		if !service.Exists || service.Superseded {
			continue
		}
		out[gw] = 0
		for _, ready := range e.ready[at] {
			if ready {
				out[gw] = 1
			}
		}
	}
	return out
}
