package agent

import (
	"fmt"

	"github.com/prometheus/client_golang/prometheus"

	"aether.io/aether/internal/mesh/agent/audit"
	"aether.io/aether/internal/process/telemetry"
)

const (
	connectionsMetric = "envoy_aether_pod_connections_total"
	sentMetric        = "envoy_aether_pod_sent_bytes_total"
	receivedMetric    = "envoy_aether_pod_received_bytes_total"
	// directCluster keeps the agent's series apart from those of Envoy for the same destination.
	directCluster = "aether-egress/direct"
)

// setupDirect adds the outside connections that skip Envoy to Envoy's metrics.
func (a *agent) setupDirect() error {
	a.c.Telemetry.SetAlias(telemetry.Alias{Service: a.c.ClusterName, Names: map[string]string{
		connectionsMetric:  "envoy.aether_pod.connections_total",
		sentMetric:         "envoy.aether_pod.sent_bytes_total",
		receivedMetric:     "envoy.aether_pod.received_bytes_total",
		audit.EgressMetric: "envoy.aether_egress.audited_total",
	}})
	describe := func(name, help string) *prometheus.Desc {
		labels := []string{"source_namespace", "source_pod", "destination_host", "destination_port"}
		return prometheus.NewDesc(name, help, labels, prometheus.Labels{"cluster": directCluster})
	}
	metrics := map[string]*prometheus.Desc{
		connectionsMetric: describe(connectionsMetric, "TCP connections of a pod."),
		sentMetric:        describe(sentMetric, "Bytes that a pod has sent on TCP connections."),
		receivedMetric:    describe(receivedMetric, "Bytes that a pod has received on TCP connections."),
	}
	return a.c.Metrics.Register(prometheus.CollectorFunc(func(out chan<- prometheus.Metric) {
		for s, total := range a.directTotals() {
			if a.reconciler.EmitsPodStats(s.namespace) {
				out <- prometheus.MustNewConstMetric(metrics[s.metric], prometheus.CounterValue, float64(total), s.namespace, s.pod, s.host, fmt.Sprint(s.port))
			}
		}
	}))
}

type directSeries struct {
	metric, namespace, pod, host string
	port                         uint16
}

// directTotals sums the counts by their labels, because a pod of a StatefulSet has the name of its predecessor.
func (a *agent) directTotals() map[directSeries]uint64 {
	totals := map[directSeries]uint64{}
	for _, p := range a.reconciler.DirectPods() {
		for _, n := range p.Tracker.Counts() {
			totals[directSeries{connectionsMetric, p.Namespace, p.Name, n.Host, n.Port}] += n.Connected + n.Refused
		}
		for _, n := range p.Tracker.Bytes() {
			totals[directSeries{sentMetric, p.Namespace, p.Name, n.Host, n.Port}] += n.Sent
			totals[directSeries{receivedMetric, p.Namespace, p.Name, n.Host, n.Port}] += n.Received
		}
	}
	for _, p := range a.auditor.Counts() {
		for to, n := range p.All {
			totals[directSeries{connectionsMetric, p.Namespace, p.Name, to.Host, to.Port}] += n
		}
	}
	return totals
}
