package status

import (
	"fmt"

	"github.com/prometheus/client_golang/prometheus"
)

type metrics struct {
	writes  *prometheus.CounterVec
	pending prometheus.Collector
}

func newMetrics(pending func() float64) *metrics {
	return &metrics{
		writes: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "aether_status_writes_total",
			Help: "Status writes by kind and result: written, restored (after another writer removed the status), unchanged, removed or failed.",
		}, []string{"kind", "result"}),
		pending: prometheus.NewGaugeFunc(prometheus.GaugeOpts{
			Name: "aether_status_pending", Help: "Objects whose status is waiting to be evaluated, written or retried.",
		}, pending),
	}
}

func (m *metrics) register(r prometheus.Registerer) error {
	for _, c := range []prometheus.Collector{m.writes, m.pending} {
		if err := r.Register(c); err != nil {
			return fmt.Errorf("register status metrics: %w", err)
		}
	}
	return nil
}

func (m *metrics) count(w write, wrote bool, err error) {
	result := "unchanged"
	switch {
	case err != nil:
		result = "failed"
	case w.doc == nil:
		result = "removed"
	case wrote && w.restore:
		result = "restored"
	case wrote:
		result = "written"
	}
	m.writes.WithLabelValues(string(w.key.Kind), result).Inc()
}
