// Package audit records the traffic that the policies in audit mode would deny (ADR 0092). It reads the pods' packets
// and Envoy's calls, and produces the record for "aetherctl policy audit", logs and metrics.
package audit

import (
	"cmp"
	"context"
	"maps"
	"net"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"aether.io/aether/internal/mesh/agent/hostnames"
	"aether.io/aether/internal/mesh/agent/watch"
	"aether.io/aether/internal/mesh/observe"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/slice"
	"aether.io/aether/internal/process/run"
)

const (
	// tick is the time between steps while a pod is audited.
	tick = time.Second
	// scanInterval is the time between listings of the open connections.
	scanInterval = 30 * time.Second
	// lateCalls is how long Envoy may still report the calls of a deleted pod.
	lateCalls = 10 * time.Second
	// maxOfDeleted bounds the findings and gaps of all deleted pods of a node.
	maxOfDeleted = 5000
)

// Auditor records the traffic that the enforcement of the pods' policies would deny (ADR 0092). It also logs and counts
// the part that Envoy does not see. It is safe for concurrent use.
type Auditor struct {
	c        watch.Config
	changed  func()
	wake     run.Signal
	started  time.Time
	metrics  auditMetrics
	lookups  *hostnames.Resolver
	progress atomic.Pointer[map[string]Progress] // by sandbox ID

	io                sync.Mutex // serializes steps and readings, and guards the fields below; taken before mu
	inbound, outbound watch.Taps
	cluster           cluster
	losses            *uint64 // Envoy's losses at the last scan
	scanned           time.Time
	discarded         map[string]time.Time // see observe.Audit
	phases            phases
	present           map[string]bool // the UIDs of the pods with known policies at the last step

	mu   sync.Mutex             // guards the fields below; a writer also holds io; taken before the mutex of a pod
	pods map[string]*auditedPod // by UID; includes deleted pods
	byIP map[netip.Addr]*auditedPod
}

// Progress is the state of a pod's audit.
type Progress struct {
	Policies *mesh.Policies // the policies for which the Auditor has tried to open the taps
	Running  bool           // the traffic is checked against them
}

// New returns an Auditor, which does not use Config.Stream. It calls changed, which must not block, when a
// Progress changes. It does no I/O.
func New(c watch.Config, registry prometheus.Registerer, changed func()) (*Auditor, error) {
	metrics, err := newAuditMetrics(registry)
	if err != nil {
		return nil, err
	}
	a := &Auditor{
		c: c, changed: changed, wake: run.NewSignal(), started: time.Now(), metrics: metrics, cluster: newCluster(c),
		discarded: map[string]time.Time{}, pods: map[string]*auditedPod{}, byIP: map[netip.Addr]*auditedPod{},
	}
	a.lookups = hostnames.New(hostnames.Config{Lookup: net.DefaultResolver.LookupNetIP, Wake: a.wake.Send, Log: c.Log})
	a.inbound = watch.Taps{Node: c.Node, Config: a.inboundConfig, Closed: metrics.deletePlaintext}
	a.outbound = watch.Taps{Node: c.Node, Config: a.outboundConfig}
	a.phases = phases{dropped: map[string]time.Time{}}
	a.progress.Store(&map[string]Progress{})
	return a, nil
}

// Wake reports a change of the Targets. It does not block.
func (a *Auditor) Wake() { a.wake.Send() }

// Progress returns the state of the pod with a sandbox. It does not block.
func (a *Auditor) Progress(sandboxID string) Progress { return (*a.progress.Load())[sandboxID] }

// Run observes the audited pods until ctx is done.
func (a *Auditor) Run(ctx context.Context) error {
	defer a.lookups.Wait()
	defer func() {
		a.io.Lock()
		defer a.io.Unlock()
		a.inbound.Close()
		a.outbound.Close()
	}()
	return run.Loop(ctx, a.wake, a.step)
}

func (a *Auditor) step(ctx context.Context) (again time.Time) {
	a.io.Lock()
	defer a.io.Unlock()
	now, targets := time.Now(), a.c.Targets()
	audited := slice.Filter(targets, isAudited)
	edited := a.setPods(targets, now)
	tapped := append(a.justDeleted(now), audited...)
	a.inbound.Set(ctx, slice.Filter(tapped, func(t watch.Target) bool { return t.Plaintext && t.Owner }))
	a.outbound.Set(ctx, slice.Filter(tapped, func(t watch.Target) bool { return t.Policies.EgressAudit != nil && t.Owner }))
	a.lookUp(ctx, audited)
	if edited {
		a.cluster.expire()
	}
	a.checkDials(now.Add(-tick))
	if edited || now.Sub(a.scanned) >= scanInterval {
		a.scan(ctx, now)
	}
	a.publish(audited, now)
	waiting := a.discard(now)
	if len(audited) == 0 && !waiting {
		a.cluster = newCluster(a.c) // releases its memory
		return time.Time{}
	}
	return now.Add(tick)
}

func isAudited(t watch.Target) bool {
	return t.Policies != nil && (t.Policies.Audit != nil || t.Policies.EgressAudit != nil)
}

// justDeleted returns the pods whose taps stay open for a moment, because the kernel batches their last packets.
func (a *Auditor) justDeleted(now time.Time) (targets []watch.Target) {
	for _, p := range a.pods {
		if now.Sub(p.deleted) < tick/2 {
			targets = append(targets, p.target)
		}
	}
	return targets
}

// setPods creates and updates the records. It reports whether the policies of a pod have taken effect.
func (a *Auditor) setPods(targets []watch.Target, now time.Time) (edited bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	present := map[string]bool{}
	for _, t := range targets {
		uid := t.Sandbox.Pod.UID
		if a.pods[uid] == nil && isAudited(t) {
			a.pods[uid] = newAuditedPod(t, a.metrics, a.c.Log)
			if a.present[uid] || t.Record.GetStarted() != 0 { // it has run without this audit
				a.pods[uid].wider = &observe.Criteria{}
			}
		}
		for _, ip := range t.Sandbox.IPs { // any pod may have taken the address of a deleted one
			a.byIP[ip] = a.pods[uid]
		}
		if t.Policies == nil {
			continue
		}
		present[uid] = true
		if p := a.pods[uid]; p != nil {
			tookEffect := p.update(t, now)
			edited = edited || tookEffect
		}
	}
	for uid, p := range a.pods {
		if !present[uid] && p.deleted.IsZero() {
			p.deleted = now
			a.phases.end(p, observe.CriteriaOf(*p.target.Policies), now)
		}
		if p.wider != nil && (!p.since.IsZero() || !p.deleted.IsZero()) {
			a.phases.end(p, *p.wider, now)
			p.wider = nil
		}
	}
	a.present = present
	return edited
}

func (a *Auditor) publish(audited []watch.Target, now time.Time) {
	next := map[string]Progress{}
	for _, t := range audited {
		p := a.pods[t.Sandbox.Pod.UID]
		// A kernel that cannot report plaintext callers leaves a gap, but Envoy still audits the other calls.
		running := !p.since.IsZero() && (t.Policies.EgressAudit == nil || !t.Owner || a.outbound.IsOpen(t))
		next[t.Sandbox.ID] = Progress{Policies: t.Policies, Running: running}
		if p.resumed {
			p.addGap("the agent restarted or was replaced, and lacks the earlier record", now)
			p.resumed = !running || !t.Owner
		}
	}
	last := a.progress.Swap(&next)
	if !maps.Equal(*last, next) {
		a.changed()
	}
}

// discard drops the records that are not needed or do not fit. It reports whether a deleted pod awaits late calls.
func (a *Auditor) discard(now time.Time) (waiting bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	var deleted []*auditedPod
	for uid, p := range a.pods {
		switch {
		case !isAudited(p.target):
			delete(a.pods, uid)
		case p.deleted.IsZero():
		case now.Sub(p.deleted) < lateCalls:
			waiting = true
		default:
			p.release(a.hasSuccessor)
			deleted = append(deleted, p)
		}
	}
	slices.SortFunc(deleted, func(p, q *auditedPod) int { return q.deleted.Compare(p.deleted) })
	total := 0
	for _, p := range deleted {
		size := p.size()
		total += size
		if size == 0 || total > maxOfDeleted {
			delete(a.pods, p.pod.UID)
		}
		if size > 0 && total > maxOfDeleted && p.deleted.After(a.discarded[p.pod.Namespace]) {
			a.discarded[p.pod.Namespace] = p.deleted
		}
	}
	maps.DeleteFunc(a.byIP, func(_ netip.Addr, p *auditedPod) bool { return p == nil || a.pods[p.pod.UID] != p })
	return waiting
}

// hasSuccessor reports whether a running pod has the name of a deleted one, as in a StatefulSet.
func (a *Auditor) hasSuccessor(deleted *auditedPod) bool {
	return slices.ContainsFunc(a.live(), func(p *auditedPod) bool { return p.pod.String() == deleted.pod.String() })
}

// live needs io.
func (a *Auditor) live() []*auditedPod {
	return slices.DeleteFunc(slices.Collect(maps.Values(a.pods)), func(p *auditedPod) bool { return !p.deleted.IsZero() })
}

// Read returns the record of a namespace, or of all for "".
func (a *Auditor) Read(ctx context.Context, namespace string) observe.Audit {
	a.io.Lock()
	defer a.io.Unlock()
	now := time.Now()
	a.checkDials(now)
	a.scan(context.WithoutCancel(ctx), now) // a reader that gives up must leave no gap
	out := observe.Audit{Started: a.started, Time: now, Pods: []observe.AuditedPod{}, Discarded: maps.Clone(a.discarded), Phases: a.phases.in(namespace)}
	for _, uid := range slices.Sorted(maps.Keys(a.pods)) {
		p := a.pods[uid]
		if cmp.Or(namespace, p.pod.Namespace) != p.pod.Namespace {
			continue
		}
		t, record := p.target, p.report(now)
		record.Egress = a.outbound.IsOpen(t)
		record.Access = p.deleted.IsZero() && t.Owner && t.Policies.Audit != nil && !p.since.IsZero() && (!t.Plaintext || a.inbound.IsOpen(t))
		out.Pods = append(out.Pods, record)
	}
	return out
}
