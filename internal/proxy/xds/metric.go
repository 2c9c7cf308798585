package xds

import (
	"time"

	"github.com/prometheus/client_golang/prometheus"
)

// metrics holds the local xDS server's metrics.
type metrics struct {
	answers   *prometheus.CounterVec
	connects  prometheus.Counter
	connected prometheus.Gauge
	refused   prometheus.Gauge
	pending   prometheus.Gauge
	lastGood  prometheus.Gauge
	expiry    *prometheus.GaugeVec // has no labels, and at most one series
}

func newMetrics(reg prometheus.Registerer) (*metrics, error) {
	gauge := func(name, help string) prometheus.Gauge {
		return prometheus.NewGauge(prometheus.GaugeOpts{Name: "aether_xds_" + name, Help: help})
	}
	m := &metrics{
		answers: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "aether_xds_answers_total",
			Help: "ACKs and NACKs from Envoy, by resource type and result (accepted, refused).",
		}, []string{"type", "result"}),
		connects: prometheus.NewCounter(prometheus.CounterOpts{
			Name: "aether_xds_envoy_connections_total", Help: "Number of xDS streams that Envoy has opened.",
		}),
		connected: gauge("envoy_connected", "1 while Envoy has a stream open."),
		refused:   gauge("refused_resources", "Number of resources that Envoy currently rejects."),
		pending:   gauge("pending_resources", "Resources that Envoy accepted and that are still warming."),
		lastGood:  gauge("last_good_bytes", "Size of the last known good configuration file, in bytes."),
		expiry: prometheus.NewGaugeVec(prometheus.GaugeOpts{
			Name: "aether_xds_mesh_certificate_expiry_timestamp_seconds",
			Help: "Unix time at which Envoy's first mesh certificate from the built-in CA expires. Absent if none is known.",
		}, nil),
	}
	if reg == nil {
		return m, nil
	}
	for _, c := range []prometheus.Collector{m.answers, m.connects, m.connected, m.refused, m.pending, m.lastGood, m.expiry} {
		if err := reg.Register(c); err != nil {
			return nil, err //nolint:wrapcheck // the error names the metric
		}
	}
	return m, nil
}

// setExpiry exports when the first mesh certificate expires. The zero time removes the series. +Inf would become a
// string in OTLP's JSON, which consumers that expect numbers reject.
func (m *metrics) setExpiry(at time.Time) {
	if at.IsZero() {
		m.expiry.Reset()
		return
	}
	m.expiry.WithLabelValues().Set(float64(at.Unix()))
}
