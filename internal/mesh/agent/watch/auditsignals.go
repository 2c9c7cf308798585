package watch

import (
	"cmp"
	"errors"
	"fmt"
	"hash/fnv"
	"strconv"

	"github.com/prometheus/client_golang/prometheus"
	"golang.org/x/time/rate"

	"aether.io/aether/internal/envoy/hcm"
	"aether.io/aether/internal/mesh/observe"
	"aether.io/aether/internal/mesh/sandbox"
	"aether.io/aether/internal/process/inspect"
	"aether.io/aether/internal/proxy/livestats"
)

const (
	maxSeries         = 200    // of a pod, in each counter of egressSignals
	logRate, logBurst = 5, 100 // entries of a pod, per second and at once
)

type auditMetrics struct{ plaintext, egress *prometheus.CounterVec }

func newAuditMetrics(registry prometheus.Registerer) (auditMetrics, error) {
	m := auditMetrics{
		plaintext: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "aether_agent_plaintext_audited_total", Help: "Plaintext connections that a pod accepted only because its policies are in audit mode.",
		}, []string{"destination_namespace", "destination_pod"}),
		// The name and the labels match those of Envoy's metric for denials.
		egress: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "envoy_aether_egress_audited_total", Help: "Outside connections that a pod's EgressPolicies in audit mode would deny.",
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
type egressSignals struct {
	all, denied counter
	logs        *rate.Limiter
}

func newEgressSignals() egressSignals {
	return egressSignals{all: counter{}, denied: counter{}, logs: rate.NewLimiter(logRate, logBurst)}
}

type series struct {
	host, protocol string
	port           uint16
}

type counter map[series]uint64

func (c counter) add(s series) {
	if c[s] > 0 || len(c) < maxSeries {
		c[s]++
	}
}

// signal counts a connection, and logs it with the fields of Envoy's access log. The caller holds mu.
func (p *auditedPod) signal(d dial, to observe.Dial, denied bool) {
	signals := p.egress.signals
	s := series{host: cmp.Or(to.Name, to.Host), port: to.Port, protocol: "tcp"}
	if to.Sent == observe.SentHTTP || to.Sent == observe.SentHTTP10 || to.Sent == observe.SentProxy {
		s.protocol = "http"
	}
	if p.target.Policies.Egress == nil { // enforcement has its own count
		signals.all.add(s)
	}
	if !denied {
		return
	}
	signals.denied.add(s)
	if signals.denied[s] > 0 {
		p.metrics.egress.WithLabelValues(p.pod.Namespace, p.pod.Name, s.host, strconv.Itoa(int(s.port)), s.protocol).Inc()
	}
	withinRate := signals.logs.Allow()
	if withinRate || signals.denied[s] == 1 {
		p.log.Warn("audit: enforcing the pod's policies would deny an outside connection", "egress_audit", hcm.Denied, "direction", "outbound",
			"source_identity", p.target.Record.GetIdentity(), "source_namespace", p.pod.Namespace, "source_pod", p.pod.Name, "client_address", d.Local.Addr().String(),
			"destination_host", s.host, "destination_port", s.port, "destination_address", d.Remote.String(), "protocol", s.protocol)
	}
}

// AddTraffic adds the outside connections of the audited pods, which do not pass Envoy, to a reading for "aetherctl top".
func (a *Auditor) AddTraffic(t *inspect.Traffic) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, p := range a.pods {
		p.withEgress(func(e *egress) {
			t.Series = append(t.Series, p.series(e.signals.all, false)...)
			t.Denials = append(t.Denials, p.series(e.signals.denied, true)...)
			t.Full = t.Full || len(e.signals.all) == maxSeries || len(e.signals.denied) == maxSeries
		})
	}
}

func (p *auditedPod) series(c counter, audited bool) (list []inspect.Series) {
	for s, n := range c {
		id := fnv.New64a()
		fmt.Fprint(id, p.pod.UID, s)
		flow := inspect.Flow{Client: livestats.ServiceAccount(p.target.Record.GetIdentity()), Host: s.host, Port: s.port, TCP: true}
		list = append(list, inspect.Series{ID: id.Sum64(), Flow: flow, Audited: audited, Count: n})
	}
	return list
}
