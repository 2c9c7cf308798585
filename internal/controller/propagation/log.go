// Package propagation tracks each batch of changes until it is live in the affected proxies, or Envoy
// has rejected it and bisection has finished. It then records in the journal what changed, the outcome
// and how long it took.
package propagation

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"aether.io/aether/internal/controller/pipeline"
	"aether.io/aether/internal/model/fleet"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/model/scope"
	"aether.io/aether/internal/process/journal"
	"aether.io/aether/internal/process/run"
	"aether.io/aether/internal/routing"
)

// Timeout is how long an entry waits for proxies to respond.
const Timeout = 10 * time.Second

// minCheckInterval batches the responses of many proxies into one check.
const minCheckInterval = 20 * time.Millisecond

// maxOpen limits the entries waiting for proxies. Beyond it, the oldest is closed as late.
const maxOpen = 256

// Progress reports which updates proxies have applied.
type Progress interface {
	// Position returns the sequence number of the scope's latest update.
	Position(s scope.Scope) uint64
	// Progress summarizes how the scope's proxies responded to updates up to position, and to the
	// current content of the named resources.
	Progress(s scope.Scope, position uint64, names []resource.Name) fleet.Progress
	Observe() (events <-chan struct{}, stop func())
}

// open is an entry whose outcome is not known yet.
type open struct {
	Entry
	targets map[scope.Scope]target
}

// target holds the changes that a batch made in one scope.
type target struct {
	position uint64
	names    []resource.Name
}

// Log tracks batches. It implements [pipeline.Recorder].
type Log struct {
	progress Progress
	journal  *journal.Journal
	now      func() time.Time

	wake run.Signal // signals a call to SetRejected

	mu          sync.Mutex // guards the fields below
	open        []open     // oldest first
	quarantined map[object.Key]string
	rejected    map[resource.Name]bool // rejected and not being bisected
	candidates  map[object.Key]bool    // see Candidates
	started     bool                   // the source's initial list was recorded
}

// New returns a Log that writes to j.
func New(p Progress, j *journal.Journal, now func() time.Time) *Log {
	return &Log{progress: p, journal: j, now: now, wake: run.NewSignal(), candidates: map[object.Key]bool{}}
}

// Record adds a newly published batch to the log.
func (l *Log) Record(b pipeline.Batch, d routing.Delta) {
	l.mu.Lock()
	defer l.mu.Unlock()
	e := Entry{At: b.Noticed, Cause: b.Cause, Statuses: len(d.Statuses), Compile: l.now().Sub(b.Noticed), Start: b.Synced && !l.started}
	l.started = l.started || b.Synced
	for _, c := range b.Changes {
		if c.Key.Kind == object.Pod {
			continue // pods are not configuration, and would push it out of the journal
		}
		if candidate(c.Key.Kind) && c.Object != nil {
			l.candidates[c.Key] = true
		} else {
			delete(l.candidates, c.Key)
		}
		name := c.Key.String()
		if c.Implied || c.Object == nil && c.Rejection != "" { // implicit object, or rejected with no earlier version
			continue
		}
		if c.Object == nil {
			name = "-" + name
		}
		e.Objects = append(e.Objects, name)
	}
	if len(e.Objects) == 0 && !e.Start {
		return
	}
	slices.Sort(e.Objects)
	targets := map[scope.Scope]target{}
	for s, w := range d.Resources {
		if _, node := s.NodeName(); node || w.IsZero() {
			continue // an agent counts once, in the Mesh scope
		}
		e.Changed += len(w.Changed)
		e.Removed += len(w.Removed)
		t := target{position: l.progress.Position(s)}
		for _, r := range w.Changed {
			t.names = append(t.names, r.Name)
		}
		targets[s] = t
	}
	if len(targets) == 0 {
		e.State = NoEffect
		if e.Quarantined = l.quarantinedAmong(e.Objects); len(e.Quarantined) > 0 {
			e.State = Quarantined
		}
		l.close(e)
		return
	}
	l.open = append(l.open, open{Entry: e, targets: targets})
	if len(l.open) > maxOpen {
		l.open[0].State = Late
		l.close(l.open[0].Entry)
		l.open = l.open[1:]
	}
}

// candidate reports whether objects of a kind get a status only when their references lead to one of
// Aether's GatewayClasses.
func candidate(k object.Kind) bool {
	kind, _ := routing.Describe(k)
	return k == object.Gateway || k == object.ListenerSet || kind.RoutesTraffic()
}

// Candidates returns the existing Gateways, ListenerSets, routes and Ingresses, in no particular order. A candidate
// without a status is not attached to one of Aether's GatewayClasses and has no effect.
func (l *Log) Candidates() []object.Key {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.AppendSeq(make([]object.Key, 0, len(l.candidates)), maps.Keys(l.candidates))
}

// SetRejected records the quarantined objects, and the rejected resources not being bisected.
func (l *Log) SetRejected(quarantined map[object.Key]string, rejected map[resource.Name]bool) {
	l.mu.Lock()
	l.quarantined, l.rejected = quarantined, rejected
	l.mu.Unlock()
	l.wake.Send()
}

// quarantinedAmong returns the quarantined objects in a sorted list. The caller holds mu.
func (l *Log) quarantinedAmong(objects []string) []string {
	var out []string
	for k := range l.quarantined {
		if _, is := slices.BinarySearch(objects, k.String()); is {
			out = append(out, k.String())
		}
	}
	slices.Sort(out)
	return out
}

// Run closes entries as proxies answer, until ctx is done.
func (l *Log) Run(ctx context.Context) error {
	events, stop := l.progress.Observe()
	defer stop()
	timer := time.NewTimer(time.Second)
	defer timer.Stop()
	var next time.Time // earliest next check, on the real clock rather than l.now
	for {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-events:
		case <-l.wake:
		case <-timer.C:
			next = time.Time{}
		}
		if wait := time.Until(next); wait > 0 {
			timer.Reset(wait)
			continue
		}
		l.closeFinished()
		next = time.Now().Add(minCheckInterval)
		timer.Reset(time.Second) // to time out entries that get no response
	}
}

// closeFinished closes the entries whose outcome is known.
func (l *Log) closeFinished() {
	now := l.now()
	l.mu.Lock()
	defer l.mu.Unlock()
	l.open = slices.DeleteFunc(l.open, func(o open) bool {
		var progress fleet.Progress
		for s, t := range o.targets {
			in := l.progress.Progress(s, t.position, t.names)
			progress.Connected, progress.Reached, progress.Running = progress.Connected+in.Connected, progress.Reached+in.Reached, progress.Running+in.Running
			progress.Refused, progress.Differed = append(progress.Refused, in.Refused...), max(progress.Differed, in.Differed)
			if in.At.After(progress.At) {
				progress.At = in.At
			}
		}
		e := o.Entry
		e.State = l.state(progress, now.Sub(e.At) >= Timeout)
		if e.State == "" {
			return false
		}
		e.Proxies = progress.Running
		if e.State == Live {
			e.LiveAfter = liveAt(progress, e.At, now).Sub(e.At)
			if e.Quarantined = l.quarantinedAmong(e.Objects); len(e.Quarantined) > 0 {
				e.State = Quarantined
			}
		}
		if e.State == Rejected {
			for _, n := range progress.Refused {
				e.Refused = append(e.Refused, n.String())
			}
		}
		if e.Start { // after a restart, proxies may already have most resources
			e.Changed, e.Removed = progress.Differed, 0
		}
		l.close(e)
		return true
	})
}

// liveAt returns when the last proxy applied the change, which is slightly before it is noticed.
func liveAt(progress fleet.Progress, changed, now time.Time) time.Time {
	if progress.At.Before(changed) || progress.At.After(now) {
		return now // proxies already had this content, or the clock was adjusted
	}
	return progress.At
}

// state returns the outcome of a batch, or "" if it is not known yet.
func (l *Log) state(progress fleet.Progress, late bool) State {
	rejected := len(progress.Refused) > 0
	// Wait for bisection, which may show that only part of the batch is at fault.
	decided := !slices.ContainsFunc(progress.Refused, func(n resource.Name) bool { return !l.rejected[n] })
	switch {
	case progress.Connected > 0 && progress.Running == progress.Connected:
		return Live
	case progress.Connected > 0 && progress.Reached == progress.Connected && rejected && decided:
		return Rejected
	case !late:
		return ""
	case progress.Connected == 0:
		return NoProxies
	case rejected:
		return Rejected
	}
	return Late
}

func (l *Log) close(e Entry) { l.journal.Add(l.now(), journal.Change, e.String(), e) }
