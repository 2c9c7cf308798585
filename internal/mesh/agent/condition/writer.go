// Package condition has the controller write the Meshed condition of the node's pods. It sends one
// request at a time for each pod, and retries until the condition is stored.
package condition

import (
	"context"
	"log/slog"
	"sync"
	"time"

	discoveryv1 "aether.io/aether/api/discovery/v1"
	meshv1 "aether.io/aether/api/mesh/v1"
	"aether.io/aether/internal/mesh/agent/lifecycle"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/process/backoff"
	"aether.io/aether/internal/process/logkey"
	"aether.io/aether/internal/process/run"
)

const (
	minRetry = 50 * time.Millisecond
	maxRetry = 5 * time.Second
	// echoWait is how long a stored condition overrides the Workload record, which lags behind it.
	echoWait = 5 * time.Second
)

// Reporter stores a condition.
type Reporter interface {
	ReportWorkload(ctx context.Context, req *discoveryv1.ReportWorkloadRequest) error
}

// Config configures a Writer. All fields are required.
type Config struct {
	Reporter Reporter
	Wake     func() // called when the result of Current may have changed; must not block
	Log      *slog.Logger
}

// Writer writes conditions. It is safe for concurrent use.
type Writer struct {
	c    Config
	wake run.Signal

	mu   sync.Mutex // guards pods
	pods map[string]*write
}

// write is the state of one pod, from the first Set until its Workload record has caught up.
type write struct {
	pod      *discoveryv1.PodRef
	want     *lifecycle.Condition // nil if there is nothing to write
	stored   *lifecycle.Condition // the last successful write, until due
	due      time.Time            // time of the next attempt, or the end of echoWait
	busy     bool                 // a request is in progress
	failure  error                // the error of the last request
	failures backoff.Backoff
}

// New returns a Writer. Call Run to start it.
func New(c Config) *Writer {
	return &Writer{c: c, wake: run.NewSignal(), pods: map[string]*write{}}
}

// Current returns a pod's condition, and the error of the last attempt to change it.
func (w *Writer) Current(pod *meshv1.Workload) (lifecycle.Condition, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.current(pod)
}

func (w *Writer) current(pod *meshv1.Workload) (lifecycle.Condition, error) {
	e := pod.GetEnrollment()
	ips, _ := mesh.ParseSandboxIPs(e.GetSandboxIps()) // the controller sends only valid ones
	recorded := lifecycle.Condition{Meshed: e.GetMeshed(), Reason: e.GetReason(), Message: e.GetMessage(), SandboxIPs: ips}
	p := w.pods[pod.GetUid()]
	switch {
	case p == nil:
		return recorded, nil
	case p.stored != nil:
		return *p.stored, p.failure
	}
	return recorded, p.failure
}

// Set writes want unless the pod has it already. A nil want cancels an unfinished write.
func (w *Writer) Set(pod *meshv1.Workload, want *lifecycle.Condition) {
	w.mu.Lock()
	defer w.mu.Unlock()
	p := w.pods[pod.GetUid()]
	if have, _ := w.current(pod); want == nil || *want == have {
		if p != nil && p.want != nil {
			p.want, p.failure = nil, nil
			w.wake.Send()
		}
		return
	}
	if p == nil {
		p = &write{
			pod:      &discoveryv1.PodRef{Namespace: pod.GetNamespace(), Name: pod.GetName(), Uid: pod.GetUid()},
			failures: backoff.Jittered(minRetry, maxRetry),
		}
		w.pods[pod.GetUid()] = p
	}
	if p.want == nil || *p.want != *want {
		p.want, p.due = want, time.Time{}
		w.wake.Send()
	}
}

// Forget cancels the unfinished write for a pod that has no Workload record.
func (w *Writer) Forget(uid string) { w.Set(&meshv1.Workload{Uid: uid}, nil) }

// Run writes conditions until ctx is done.
func (w *Writer) Run(ctx context.Context) error {
	var requests sync.WaitGroup
	defer requests.Wait()
	return run.Loop(ctx, w.wake, func(ctx context.Context) (again time.Time) {
		w.mu.Lock()
		defer w.mu.Unlock()
		now := time.Now()
		for uid, p := range w.pods {
			switch want := p.want; {
			case p.busy:
			case now.Before(p.due):
				if again.IsZero() || p.due.Before(again) {
					again = p.due
				}
			case want == nil:
				delete(w.pods, uid)
				w.c.Wake()
			default:
				p.busy = true
				requests.Go(func() { w.request(ctx, p, *want) })
			}
		}
		return again
	})
}

func (w *Writer) request(ctx context.Context, p *write, c lifecycle.Condition) {
	err := w.c.Reporter.ReportWorkload(ctx, &discoveryv1.ReportWorkloadRequest{
		Pod: p.pod, Meshed: c.Meshed, Reason: c.Reason, Message: c.Message, SandboxIps: c.SandboxIPs.Strings(),
	})
	defer w.c.Wake()
	defer w.wake.Send()
	w.mu.Lock()
	defer w.mu.Unlock()
	first := p.failure == nil
	p.busy, p.failure = false, err
	if err != nil {
		p.due = time.Now().Add(p.failures.Next())
		if first && ctx.Err() == nil {
			w.c.Log.Warn("could not write a pod's Meshed condition; retrying", logkey.Namespace, p.pod.GetNamespace(), logkey.Pod, p.pod.GetName(), logkey.Error, err)
		}
		return
	}
	p.failures.Reset()
	p.stored = &c
	if p.want == nil || *p.want == c {
		p.want, p.due = nil, time.Now().Add(echoWait)
	}
}
