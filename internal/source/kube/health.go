package kube

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"aether.io/aether/internal/model/abridge"
)

// Health describes the state of the source's watches.
type Health struct {
	Synced  bool     // the first complete batch has been emitted
	Missing []string // kinds, or kinds in a namespace, that have not been listed yet; sorted
	Faults  []Fault  // current faults, sorted
}

// Fault is a reason why the configuration may be out of date: a failed or stalled watch, or a CRD that
// is missing or from an unsupported release.
type Fault struct {
	Subject string // the affected resource or CRD
	Message string
	Since   time.Time
}

// Health returns the current health. It is safe for concurrent use and does not block.
func (s *Source) Health() Health { return s.batcher.health() }

// CheckSynced returns why the initial sync is incomplete, or nil once it is complete. Later watch failures
// do not count, because the controller can keep serving the objects it has.
func (s *Source) CheckSynced() error {
	h := s.Health()
	if h.Synced {
		return nil
	}
	var reason []string
	for _, f := range h.Faults {
		reason = append(reason, f.Subject+" "+f.Message)
	}
	if len(h.Missing) > 0 {
		reason = append(reason, "not listed yet: "+abridge.Names(h.Missing, maxListed))
	}
	if len(reason) == 0 {
		reason = []string{"CRDs have not been listed yet"}
	}
	return fmt.Errorf("waiting for the Kubernetes API: %s", strings.Join(reason, "; "))
}

// maxListed limits the number of kinds named in one message.
const maxListed = 15

func (in *batcher) health() Health {
	in.mu.Lock()
	defer in.mu.Unlock()
	h := Health{Synced: in.synced}
	for k := range in.awaited {
		h.Missing = append(h.Missing, k.String())
	}
	slices.Sort(h.Missing)
	for about, p := range in.problems {
		if in.faults[about] {
			h.Faults = append(h.Faults, Fault{Subject: about, Message: p.Message, Since: p.Since})
		}
	}
	slices.SortFunc(h.Faults, func(a, b Fault) int { return strings.Compare(a.Subject, b.Subject) })
	return h
}

// metrics is a Prometheus collector that reads the batcher on each scrape.
type metrics struct {
	batcher *batcher
	heard   *prometheus.Desc
	synced  *prometheus.Desc
	lists   *prometheus.Desc
	errors  *prometheus.Desc
	faults  *prometheus.Desc
	reached *prometheus.Desc
}

func newMetrics(in *batcher) *metrics {
	kind := []string{"kind"}
	return &metrics{
		batcher: in,
		heard:   prometheus.NewDesc("aether_source_last_heard_seconds", "Seconds since the last list, event or bookmark for a watched kind. The API server sends a bookmark about once a minute.", kind, nil),
		synced:  prometheus.NewDesc("aether_source_synced", "1 once the initial list of every kind is complete, 0 before.", nil, nil),
		lists:   prometheus.NewDesc("aether_source_lists_total", "Full lists of a kind. One is expected at startup, and one whenever a watch cannot resume.", kind, nil),
		errors:  prometheus.NewDesc("aether_source_errors_total", "Failed list and watch requests for a kind.", kind, nil),
		faults:  prometheus.NewDesc("aether_source_faults", "Current number of failed or stalled watches and of missing or mismatched CRDs.", nil, nil),
		reached: prometheus.NewDesc("aether_source_position", "Latest resourceVersion processed for a resource. The label is RESOURCE/NAMESPACE when only some namespaces are watched.", []string{"resource"}, nil),
	}
}

// Describe implements prometheus.Collector.
func (m *metrics) Describe(out chan<- *prometheus.Desc) {
	for _, d := range []*prometheus.Desc{m.heard, m.synced, m.lists, m.errors, m.faults, m.reached} {
		out <- d
	}
}

// Collect implements prometheus.Collector.
func (m *metrics) Collect(out chan<- prometheus.Metric) {
	h, heard := m.batcher.health(), m.batcher.freshness()
	synced := 0.0
	if h.Synced {
		synced = 1
	}
	out <- prometheus.MustNewConstMetric(m.synced, prometheus.GaugeValue, synced)
	out <- prometheus.MustNewConstMetric(m.faults, prometheus.GaugeValue, float64(len(h.Faults)))
	for k, age := range heard {
		out <- prometheus.MustNewConstMetric(m.heard, prometheus.GaugeValue, age.Seconds(), string(k))
	}
	m.batcher.mu.Lock()
	defer m.batcher.mu.Unlock()
	for k, n := range m.batcher.lists {
		out <- prometheus.MustNewConstMetric(m.lists, prometheus.CounterValue, float64(n), string(k))
	}
	for k, n := range m.batcher.failures {
		out <- prometheus.MustNewConstMetric(m.errors, prometheus.CounterValue, float64(n), string(k))
	}
	for resource, at := range m.batcher.positions {
		out <- prometheus.MustNewConstMetric(m.reached, prometheus.GaugeValue, float64(at), resource)
	}
}
