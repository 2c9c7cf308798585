package agent

import (
	"fmt"

	"github.com/prometheus/client_golang/prometheus"

	"aether.io/aether/internal/mesh/agent/watch"
	"aether.io/aether/internal/process/telemetry"
)

const (
	connectionsMetric = "envoy_aether_pod_connections_total"
	// directCluster keeps the agent's series apart from those of Envoy for the same destination.
	directCluster = "aether-egress/direct"
)

// setupDirect adds the outside connections that skip Envoy to Envoy's metrics.
func (a *agent) setupDirect() error {
	a.c.Telemetry.SetAlias(telemetry.Alias{Service: a.c.ClusterName, Names: map[string]string{
		connectionsMetric:  "envoy.aether_pod.connections_total",
		watch.EgressMetric: "envoy.aether_egress.audited_total",
	}})
	desc := prometheus.NewDesc(connectionsMetric, "TCP connections of a pod.",
		[]string{"source_namespace", "source_pod", "destination_host", "destination_port"}, prometheus.Labels{"cluster": directCluster})
	return a.c.Metrics.Register(prometheus.CollectorFunc(func(out chan<- prometheus.Metric) {
		for labels, total := range a.directTotals() {
			if a.reconciler.EmitsPodStats(labels[0]) {
				out <- prometheus.MustNewConstMetric(desc, prometheus.CounterValue, float64(total), labels[:]...)
			}
		}
	}))
}

// directTotals sums the connections by their labels, because a pod of a StatefulSet has the name of its predecessor.
func (a *agent) directTotals() map[[4]string]uint64 {
	totals := map[[4]string]uint64{}
	for _, p := range a.reconciler.DirectPods() {
		for _, n := range p.Tracker.Counts() {
			totals[[4]string{p.Namespace, p.Name, n.Host, fmt.Sprint(n.Port)}] += n.Connected + n.Refused
		}
	}
	for _, p := range a.auditor.Counts() {
		for to, n := range p.All {
			totals[[4]string{p.Namespace, p.Name, to.Host, fmt.Sprint(to.Port)}] += n
		}
	}
	return totals
}
