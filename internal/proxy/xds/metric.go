package xds

import (
	"math"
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
	expiry    prometheus.Gauge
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
		expiry:    gauge("mesh_certificate_expiry_timestamp_seconds", "Unix time at which Envoy's first mesh certificate from the built-in CA expires, or +Inf if none is known."),
	}
	m.setExpiry(time.Time{})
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

// setExpiry exports when the first mesh certificate expires. The zero time means that there is none.
func (m *metrics) setExpiry(at time.Time) {
	seconds := math.Inf(1)
	if !at.IsZero() {
		seconds = float64(at.Unix())
	}
	m.expiry.Set(seconds)
}
