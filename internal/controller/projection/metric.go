package projection

import (
	"github.com/prometheus/client_golang/prometheus"
)

type metrics struct {
	writes  *prometheus.CounterVec
	omitted prometheus.Gauge
}

func newMetrics() *metrics {
	return &metrics{
		writes: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "aether_projection_writes_total", Help: "Writes to the mesh configuration ConfigMap, by result: written or failed.",
		}, []string{"result"}),
		omitted: prometheus.NewGauge(prometheus.GaugeOpts{
			Name: "aether_projection_left_out", Help: "Number of MeshConfigs that do not fit in the mesh configuration ConfigMap.",
		}),
	}
}

func (m *metrics) register(r prometheus.Registerer) error {
	for _, c := range []prometheus.Collector{m.writes, m.omitted} {
		if err := r.Register(c); err != nil {
			return err
		}
	}
	return nil
}

// count records the outcome of one sync.
func (m *metrics) count(wrote bool, err error) {
	switch {
	case err != nil:
		m.writes.WithLabelValues("failed").Inc()
	case wrote:
		m.writes.WithLabelValues("written").Inc()
	}
}
