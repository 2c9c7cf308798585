package agent

import (
	"context"
	"fmt"
	"hash/fnv"

	"github.com/prometheus/client_golang/prometheus"

	"aether.io/aether/internal/mesh/capture"
	"aether.io/aether/internal/process/inspect"
	"aether.io/aether/internal/proxy/livestats"
)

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

// readTraffic adds the refused plaintext connections and the audited outside ones, which Envoy does not see, to Envoy's traffic.
func (a *agent) readTraffic(ctx context.Context) (inspect.Traffic, error) {
	traffic, err := a.LiveStats.Read(ctx)
	if err != nil {
		return traffic, err
	}
	a.addDirectTraffic(&traffic)
	for _, p := range a.reconciler.Refusals() {
		traffic.Full = traffic.Full || len(p.Callers) >= capture.MaxCallers
		for c, n := range p.Callers {
			id := fnv.New64a()
			fmt.Fprint(id, p.Sandbox, c)
			flow := inspect.Flow{Address: c.Source.String(), Peer: livestats.ServiceAccount(p.Identity), Port: c.Port, TCP: true}
			traffic.Denials = append(traffic.Denials, inspect.Series{ID: id.Sum64(), Flow: flow, Count: n})
		}
	}
	a.auditor.AddTraffic(&traffic)
	return traffic, nil
}
