package webhook

import (
	"errors"

	"github.com/prometheus/client_golang/prometheus"
)

type metrics struct {
	requests *prometheus.CounterVec
}

func newMetrics(to prometheus.Registerer, notAfter func() float64) (metrics, error) {
	m := metrics{requests: prometheus.NewCounterVec(prometheus.CounterOpts{
		Name: "aether_webhook_requests_total",
		Help: "MeshConfig admission reviews by result: allowed, warned (allowed with warnings) or denied. Requests counted as malformed or busy were not validated.",
	}, []string{"result"})}
	for _, r := range results() {
		m.requests.WithLabelValues(r)
	}
	if to == nil {
		return m, nil
	}
	return m, errors.Join(to.Register(m.requests), to.Register(prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "aether_webhook_certificate_expiry_seconds",
		Help: "Expiry of the webhook certificate, as a Unix timestamp. 0 means there is no valid certificate and all handshakes fail.",
	}, notAfter)))
}
