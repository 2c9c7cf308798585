package audit

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"strconv"

	"github.com/prometheus/client_golang/prometheus"

	"aether.io/aether/internal/mesh/agent/egresslog"
	"aether.io/aether/internal/mesh/observe"
	"aether.io/aether/internal/mesh/sandbox"
)

// EgressMetric counts the outside connections that enforcement would deny.
const EgressMetric = "envoy_aether_egress_audited_total"

// maxSeries bounds each counter of a pod's egressSignals.
const maxSeries = 200

type auditMetrics struct{ plaintext, egress *prometheus.CounterVec }

func newAuditMetrics(registry prometheus.Registerer) (auditMetrics, error) {
	m := auditMetrics{
		plaintext: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "aether_agent_plaintext_audited_total", Help: "Plaintext connections that a pod accepted only because its policies are in audit mode.",
		}, []string{"destination_namespace", "destination_pod"}),
		// The name and the labels match those of Envoy's metric for denials.
		egress: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: EgressMetric, Help: "Outside connections that a pod's EgressPolicies in audit mode would deny.",
		}, []string{"source_namespace", "source_pod", "destination_host", "destination_port", "protocol"}),
	}
	if err := errors.Join(registry.Register(m.plaintext), registry.Register(m.egress)); err != nil {
		return m, fmt.Errorf("register metrics: %w", err)
	}
	return m, nil
}

func (m auditMetrics) deletePlaintext(p sandbox.Pod) {
	m.plaintext.DeleteLabelValues(p.Namespace, p.Name)
}

func (m auditMetrics) deleteEgress(p sandbox.Pod) {
	m.egress.DeletePartialMatch(prometheus.Labels{"source_namespace": p.Namespace, "source_pod": p.Name})
}

// egressSignals counts the outside connections of a pod.
type egressSignals struct{ all, denied counter }

// Destination holds the labels of a count.
type Destination struct {
	Host, Protocol string
	Port           uint16
}

type counter map[Destination]uint64

func (c counter) add(to Destination) {
	if c[to] > 0 || len(c) < maxSeries {
		c[to]++
	}
}

// signal counts and logs a connection. The caller holds mu.
func (p *auditedPod) signal(d dial, dialed observe.Dial, denied bool) {
	signals := p.egress.signals
	to := Destination{Host: cmp.Or(dialed.Name, dialed.Host), Port: dialed.Port, Protocol: "tcp"}
	if dialed.Sent == observe.SentHTTP || dialed.Sent == observe.SentHTTP10 || dialed.Sent == observe.SentProxy {
		to.Protocol = "http"
	}
	enforced := p.target.Policies.Egress != nil // enforcement has its own count and log
	if !enforced && !d.Later {
		signals.all.add(to)
		if tracker := p.target.Tracker; tracker != nil {
			tracker.Meter(d.Connection, to.Host)
		}
	}
	entry := egresslog.Entry{Client: d.Local.Addr(), Server: d.Remote, Host: to.Host, Protocol: to.Protocol}
	switch {
	case denied:
		signals.denied.add(to)
		if signals.denied[to] > 0 {
			p.metrics.egress.WithLabelValues(p.pod.Namespace, p.pod.Name, to.Host, strconv.Itoa(int(to.Port)), to.Protocol).Inc()
		}
		p.access.Audited(p.target.Log, entry, signals.denied[to] == 1)
	case !enforced:
		p.access.Allowed(p.target.Log, entry)
	}
}

// Counts holds the outside connections of an audited pod.
type Counts struct {
	sandbox.Pod
	Identity string
	All      map[Destination]uint64 // omits the connections under an enforced policy
	Denied   map[Destination]uint64
	Full     bool // further destinations are not counted
}

// Counts does not wait for I/O.
func (a *Auditor) Counts() (list []Counts) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, p := range a.pods {
		p.withEgress(func(e *egress) {
			all, denied := maps.Clone(e.signals.all), maps.Clone(e.signals.denied)
			list = append(list, Counts{Pod: p.pod, Identity: p.target.Log.Identity, All: all, Denied: denied, Full: max(len(all), len(denied)) == maxSeries})
		})
	}
	return list
}
