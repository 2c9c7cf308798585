package audit

import (
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"time"

	"aether.io/aether/internal/mesh/agent/egresslog"
	"aether.io/aether/internal/mesh/agent/watch"
	"aether.io/aether/internal/mesh/observe"
	"aether.io/aether/internal/mesh/sandbox"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/process/logkey"
)

const (
	// maxFindings bounds each kind of finding of a pod.
	maxFindings = 256
	// A finding keeps this many exact paths and addresses.
	maxPaths, maxAddresses = 4, 32
	maxPathBytes           = 256
	maxGaps                = 20
)

// The kinds of findings, as a gap names them.
const (
	paths        = "paths and callers"
	plaintext    = "plaintext callers"
	destinations = "outside destinations"
)

// auditedPod is the record of one pod.
type auditedPod struct {
	pod     sandbox.Pod
	log     *slog.Logger
	access  *egresslog.Logger
	metrics auditMetrics

	// Auditor.io guards these fields.
	labels  []string
	deleted time.Time
	wider   *observe.Criteria // may still apply, until the target's policies take effect
	resumed bool              // another process has audited the pod, and this one has yet to take over

	mu       sync.Mutex // guards the fields below; a writer of the first three also holds Auditor.io
	target   watch.Target
	since    time.Time // when Envoy accepted the target's policies; zero until then
	egress   *egress   // nil unless an EgressPolicy is audited
	findings map[observe.Subject]*finding
	entries  map[string]int // the findings by kind
	gaps     map[string]time.Time
	streams  streams
}

type finding struct {
	observe.Finding
	openUntil time.Time // counts as open in readings up to this time
}

func newAuditedPod(t watch.Target, metrics auditMetrics, log *slog.Logger) *auditedPod {
	pod := t.Sandbox.Pod
	log = log.With(logkey.Namespace, pod.Namespace, logkey.Pod, pod.Name)
	return &auditedPod{
		pod: pod, log: log, access: egresslog.New(log), metrics: metrics, target: t, resumed: t.Resumed || !t.Owner,
		findings: map[observe.Subject]*finding{}, entries: map[string]int{}, gaps: map[string]time.Time{}, streams: newStreams(),
	}
}

// update reports whether other policies have taken effect.
func (p *auditedPod) update(t watch.Target, now time.Time) (tookEffect bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if t.Policies != p.target.Policies {
		p.since = time.Time{}
		p.noteEdit(observe.CriteriaOf(*p.target.Policies), observe.CriteriaOf(*t.Policies))
		clear(p.streams.allowed)
	}
	p.target = t
	p.deleted = time.Time{}
	if t.Record != nil {
		p.labels = t.Record.GetAuditLabels()
	}
	switch audited := t.Policies.EgressAudit != nil; {
	case audited && p.egress == nil:
		p.egress = newEgress()
	case !audited && p.egress != nil:
		p.egress = nil
		p.metrics.deleteEgress(p.pod)
	}
	if p.egress != nil {
		p.egress.policies = []*mesh.Egress{t.Policies.Egress, t.Policies.EgressAudit}
	}
	if !p.since.IsZero() || !t.Accepted {
		return false
	}
	p.since = now
	for _, f := range p.findings {
		f.Confirmed = false
		if f.at(now).Check(*t.Policies).Effect == "" {
			p.remove(f.Subject)
		}
	}
	return true
}

func (p *auditedPod) noteEdit(old, next observe.Criteria) {
	switch {
	case next.Covers(old):
	case p.wider == nil:
		p.wider = &old
	case !p.wider.Covers(old): // either may apply
		p.wider = &observe.Criteria{}
	}
}

// release frees the state that only a running pod needs.
func (p *auditedPod) release(hasSuccessor func(*auditedPod) bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.egress != nil && !hasSuccessor(p) {
		p.metrics.deleteEgress(p.pod)
	}
	if p.target.Sandbox.ID != "" {
		p.target = watch.Target{Policies: p.target.Policies}
		p.egress = nil
		p.streams = newStreams()
	}
}

func kindOf(s observe.Subject) string {
	switch {
	case s.Dial.Port != 0:
		return destinations
	case s.Plaintext.Port != 0:
		return plaintext
	}
	return paths
}

// add merges calls into their finding, and returns it. The caller holds mu.
func (p *auditedPod) add(calls observe.Finding, now time.Time) *finding {
	f, kind := p.findings[calls.Subject], kindOf(calls.Subject)
	if f == nil && p.entries[kind] == maxFindings {
		p.gap(fmt.Sprintf("overflow: the agent keeps only %d %s of a pod", maxFindings, kind), now)
		return &finding{}
	}
	if f == nil {
		f = &finding{Finding: observe.Finding{Subject: calls.Subject, First: now}}
		p.findings[f.Subject] = f
		p.entries[kind]++
	}
	f.Count += calls.Count
	if now.After(f.Last) {
		f.Last = now
	}
	f.Names, f.Endpoints = calls.Names, calls.Endpoints
	f.Confirmed = f.Confirmed || calls.Confirmed
	f.Unpolled = f.Unpolled || calls.Unpolled
	allPaths := addSamples(&f.Paths, calls.Paths, maxPaths)
	allAddresses := addSamples(&f.Addresses, calls.Addresses, maxAddresses)
	f.More = f.More || calls.More || !allPaths || !allAddresses
	return f
}

// addSamples only appends, so earlier copies of the list stay valid.
func addSamples[T comparable](list *[]T, values []T, limit int) (fit bool) {
	for _, v := range values {
		switch {
		case slices.Contains(*list, v):
		case len(*list) == limit:
			return false
		default:
			*list = append(*list, v)
		}
	}
	return true
}

// remove needs mu.
func (p *auditedPod) remove(s observe.Subject) {
	delete(p.findings, s)
	p.entries[kindOf(s)]--
}

// gap needs mu.
func (p *auditedPod) gap(reason string, now time.Time) {
	if p.gaps[reason].IsZero() && len(p.gaps) >= maxGaps {
		reason = "further failures occurred"
	}
	p.gaps[reason] = now
}

func (p *auditedPod) addGap(reason string, now time.Time) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.gap(reason, now)
}

func (p *auditedPod) size() int {
	p.mu.Lock()
	defer p.mu.Unlock()
	return len(p.findings) + len(p.gaps)
}

// at returns the finding for a reading. Connections that were only found open count as one.
func (f *finding) at(now time.Time) observe.Finding {
	out := f.Finding
	out.Open = !now.After(f.openUntil)
	out.Count = max(1, f.Count)
	return out
}

func (p *auditedPod) report(now time.Time) observe.AuditedPod {
	p.mu.Lock()
	defer p.mu.Unlock()
	out := observe.AuditedPod{
		Namespace: p.pod.Namespace, Name: p.pod.Name, UID: p.pod.UID, Labels: p.labels, Since: p.since, Deleted: p.deleted, Gaps: maps.Clone(p.gaps),
	}
	for _, f := range p.findings {
		out.Findings = append(out.Findings, f.at(now))
	}
	slices.SortFunc(out.Findings, func(a, b observe.Finding) int { return a.First.Compare(b.First) })
	return out
}
