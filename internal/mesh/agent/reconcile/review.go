package reconcile

import (
	"context"
	"time"

	"aether.io/aether/internal/mesh/agent/lifecycle"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/process/logkey"
)

// A change that narrows a stream ends its TCP connections only if one of them is no longer allowed (ADR 0053).
// The agent asks Envoy for them until no further connection can join the stream.

const (
	reviewInterval = 5 * time.Second
	// reviewPeriod outlasts the handshake, and the connection to the application, of a caller that Envoy accepted
	// before the change.
	reviewPeriod = 25 * time.Second
)

// review is the progress of checking a pod's narrowed streams.
type review struct {
	accepted time.Time // since when Envoy has the pod's current access; zero until then
	last     time.Time // when the latest census that was applied began
}

// isCurrent reports whether a census has seen the connections that were open when the change took effect.
func (v review) isCurrent() bool { return !v.accepted.IsZero() && !v.last.Before(v.accepted) }

// due returns when the next census should begin, or the zero time if none is needed.
func (v review) due() time.Time {
	switch {
	case v.accepted.IsZero():
		return v.last.Add(reviewInterval)
	case !v.isCurrent():
		return v.accepted
	case v.last.Before(v.accepted.Add(reviewPeriod)):
		return v.last.Add(reviewInterval)
	}
	return time.Time{}
}

// census is a reading of Envoy's inbound TCP connections. Its goroutine owns open until it closes done.
type census struct {
	began time.Time
	done  chan struct{}
	open  []mesh.OpenStream
}

func (p *pod) hasNarrowed() bool { return p.Access != nil && len(p.Access.Narrowed) > 0 }

// applyCensus removes the narrowed streams that must not stay.
func (r *Reconciler) applyCensus() {
	var finished *census
	if r.census != nil {
		select {
		case <-r.census.done:
			finished, r.census = r.census, nil
		default:
		}
	}
	for _, p := range r.pods {
		switch {
		case !p.hasNarrowed():
		case p.want.Listeners == lifecycle.NoListeners:
			p.Access = p.Access.Review(nil)
		case finished != nil:
			byChain := map[string][]mesh.Grant{}
			for _, s := range finished.open {
				if s.Namespace == p.Namespace && s.Pod == p.Name {
					byChain[s.Chain] = append(byChain[s.Chain], mesh.Grant{Principal: s.Caller, Port: s.Port})
				}
			}
			p.Access, p.review.last = p.Access.Review(byChain), finished.began
		}
	}
}

// scheduleCensus begins a census if a pod needs one. It returns when the next is due.
func (r *Reconciler) scheduleCensus(ctx context.Context, now time.Time) time.Time {
	var next deadline
	for _, p := range r.pods {
		if !p.hasNarrowed() {
			continue
		}
		if p.review.accepted.IsZero() && r.hasAccess(p) {
			p.review.accepted = now
		}
		next.add(p.review.due())
	}
	if r.census != nil {
		return time.Time{}
	}
	if next.at.IsZero() || now.Before(next.at) {
		return next.at
	}
	c := &census{began: now, done: make(chan struct{})}
	r.census = c
	r.tasks.Go(func() {
		open, err := r.c.OpenStreams(ctx)
		if ctx.Err() != nil { // the next process repeats the review
			return
		}
		if c.open = open; err != nil {
			r.c.Log.Warn("cannot list the pods' TCP connections, so a narrower policy ends them all", logkey.Error, err)
		}
		close(c.done)
		r.c.Wake.Send()
	})
	return time.Time{}
}
