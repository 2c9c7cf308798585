package agent

import "github.com/prometheus/client_golang/prometheus"

// setupRefusals registers the metric of refused plaintext connections. Each scrape reads it from the kernel.
func (a *agent) setupRefusals() error {
	desc := prometheus.NewDesc("aether_agent_plaintext_denied_total", "Plaintext connections that a strict pod refused.",
		[]string{"destination_namespace", "destination_pod"}, nil)
	return a.c.Metrics.Register(prometheus.CollectorFunc(func(out chan<- prometheus.Metric) {
		totals := map[[2]string]uint64{} // a pod of a StatefulSet has the name of its predecessor
		for _, p := range a.reconciler.Refusals() {
			totals[[2]string{p.Namespace, p.Name}] += p.Total
		}
		for labels, total := range totals {
			out <- prometheus.MustNewConstMetric(desc, prometheus.CounterValue, float64(total), labels[:]...)
		}
	}))
}
