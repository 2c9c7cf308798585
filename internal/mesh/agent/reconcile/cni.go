package reconcile

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"aether.io/aether/internal/mesh/agent/lifecycle"
	"aether.io/aether/internal/mesh/agent/podnet"
	"aether.io/aether/internal/mesh/sandbox"
)

var errDeleted = errors.New("the sandbox was deleted or replaced")

// addition is a CNI ADD call.
type addition struct {
	sandbox sandbox.Sandbox
	done    chan error // capacity 1
}

// Add records a new sandbox and returns once its pod may start. If ctx ends first, the error names the
// unfinished step, and enrollment continues.
func (r *Reconciler) Add(ctx context.Context, b sandbox.Sandbox) (err error) {
	if isStatic(b.Pod.UID) {
		return nil
	}
	defer func(start time.Time) { r.metrics.added(time.Since(start), err) }(time.Now())
	a := &addition{sandbox: b, done: make(chan error, 1)}
	r.mu.Lock()
	r.additions = append(r.additions, a)
	r.mu.Unlock()
	r.c.Wake.Send()
	select {
	case err := <-a.done:
		return err
	case <-ctx.Done():
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	is := func(other *addition) bool { return other == a }
	r.additions = slices.DeleteFunc(r.additions, is)
	waiting := "aether-agent to start"
	if p := r.pods[b.Pod.UID]; p != nil && p.SandboxID == b.ID && p.waiting != "" {
		p.waiters, waiting = slices.DeleteFunc(p.waiters, is), p.waiting
	}
	return fmt.Errorf("still waiting for %s", waiting)
}

// isStatic reports whether a UID is the hash that the kubelet gives a static pod. The controller knows
// such a pod only by the UID of its mirror pod, so it joins once it is running.
func isStatic(uid string) bool { return len(uid) == 32 && !strings.Contains(uid, "-") }

func (r *Reconciler) takeAdditions(ctx context.Context, now time.Time) {
	for _, a := range r.additions {
		p := r.pods[a.sandbox.Pod.UID]
		if p == nil || p.SandboxID != a.sandbox.ID || p.sandbox.NetNS != a.sandbox.NetNS {
			p = r.attach(ctx, a.sandbox, lifecycle.Added(now), now)
		}
		p.waiters = append(p.waiters, a)
	}
	r.additions = nil
}

// finishAdditions lets the pods start that wait for nothing.
func (r *Reconciler) finishAdditions() {
	for _, p := range r.pods {
		if p.waiting == "" {
			p.finish(nil)
		}
	}
}

// finish answers the pod's ADD calls.
func (p *pod) finish(err error) {
	for _, a := range p.waiters {
		a.done <- err
	}
	p.waiters = nil
}

// Check returns an error if an enrolled sandbox lacks its listeners or rules.
func (r *Reconciler) Check(_ context.Context, id string) error {
	r.mu.Lock()
	p := r.bySandbox(id)
	if p == nil || p.State.Phase != lifecycle.Enrolled || p.facts.Rules == nil && p.facts.RulesError == "" {
		r.mu.Unlock()
		return nil
	}
	worker := p.worker
	r.mu.Unlock()
	return worker.Check()
}

// Delete releases a sandbox. The pod keeps its condition, because it may get another sandbox. The runtime
// removes the pod's interface next, so this is the last moment at which peers can learn that their connections end.
func (r *Reconciler) Delete(_ context.Context, id string) error {
	var worker *podnet.Worker
	r.mu.Lock()
	if p := r.bySandbox(id); p != nil {
		worker = p.worker
		r.detach(p, time.Now())
	}
	r.mu.Unlock()
	if worker != nil {
		worker.CloseConnections()
	}
	r.c.Wake.Send()
	return r.c.Sandboxes.Delete(id)
}

func (r *Reconciler) bySandbox(id string) *pod {
	for _, p := range r.pods {
		if p.worker != nil && p.SandboxID == id {
			return p
		}
	}
	return nil
}
