package agent

import (
	"fmt"
	"hash/fnv"

	"github.com/prometheus/client_golang/prometheus"

	"aether.io/aether/internal/mesh/agent/direct"
	"aether.io/aether/internal/process/inspect"
	"aether.io/aether/internal/proxy/livestats"
)

// directCluster keeps the agent's series apart from those of Envoy for the same destination.
const directCluster = "aether-egress/direct"

// setupDirect adds the outside connections that skip Envoy to its per-pod metric.
func (a *agent) setupDirect() error {
	desc := prometheus.NewDesc("envoy_aether_pod_connections_total", "TCP connections of a pod.",
		[]string{"source_namespace", "source_pod", "destination_host", "destination_port"}, prometheus.Labels{"cluster": directCluster})
	return a.c.Metrics.Register(prometheus.CollectorFunc(func(out chan<- prometheus.Metric) {
		totals := map[[4]string]uint64{} // a pod of a StatefulSet has the name of its predecessor
		for _, p := range a.reconciler.DirectPods() {
			if !p.EmitsStats {
				continue
			}
			for _, n := range p.Tracker.Counts() {
				totals[[4]string{p.Namespace, p.Name, n.Host, fmt.Sprint(n.Port)}] += n.Connected + n.Refused
			}
		}
		for labels, total := range totals {
			out <- prometheus.MustNewConstMetric(desc, prometheus.CounterValue, float64(total), labels[:]...)
		}
	}))
}

// addDirectTraffic adds those connections to a reading for "aetherctl top".
func (a *agent) addDirectTraffic(traffic *inspect.Traffic) {
	for _, p := range a.reconciler.DirectPods() {
		counts := p.Tracker.Traffic()
		traffic.Full = traffic.Full || len(counts) == direct.MaxCounts
		for _, n := range counts {
			for _, s := range []inspect.Series{{Count: n.Connected, Open: n.Open}, {Count: n.Refused, Failed: true}} {
				id := fnv.New64a()
				fmt.Fprint(id, p.Sandbox, n.Destination, s.Failed)
				s.ID = id.Sum64()
				s.Flow = inspect.Flow{Client: livestats.ServiceAccount(p.Identity), Host: n.Host, Port: n.Port, TCP: true}
				if s.Count+s.Open > 0 {
					traffic.Series = append(traffic.Series, s)
				}
			}
		}
	}
}
