package events

import (
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"golang.org/x/time/rate"
	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	"k8s.io/apimachinery/pkg/types"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/process/run"
	"aether.io/aether/internal/routing"
)

// The API stores no conditions for an Ingress, so each cause of a failed condition becomes an Event.

const (
	// These limits are below those of the recorder, so that its queue stays free for other Events.
	ingressEventsPerSecond = 4
	ingressEventBurst      = 50
	// largeUpdate is the number of statuses above which an update's Events yield to those of later edits.
	largeUpdate = 100
)

// warning is the content of one Event.
type warning struct{ reason, note string }

// ingressWarnings holds the current warnings of one Ingress.
type ingressWarnings struct {
	uid      types.UID
	list     []warning
	reported map[warning]bool
}

// ingresses decides which warning to report next. Reporter.mu guards it.
type ingresses struct {
	wake     run.Signal
	warnings map[object.Key]*ingressWarnings
	leading  bool      // RunIngresses is running; the queues are empty otherwise
	edited   fairQueue // Ingresses with a new warning
	backlog  fairQueue // Ingresses from large updates, and those whose Events are repeated
}

// UpdateIngresses takes changed statuses from the routing graph.
func (r *Reporter) UpdateIngresses(statuses []routing.Status) {
	r.mu.Lock()
	defer r.mu.Unlock()
	in := &r.ingresses
	queue := &in.edited
	if len(statuses) > largeUpdate {
		queue = &in.backlog
	}
	for _, s := range statuses {
		if s.Key.Kind == object.Ingress && in.set(s) && in.leading {
			queue.push(s.Key)
			in.wake.Send()
		}
	}
}

// set replaces the warnings of an Ingress, and reports whether it has any.
func (in *ingresses) set(s routing.Status) bool {
	if s.Value == nil || len(s.Causes) == 0 {
		delete(in.warnings, s.Key)
		return false
	}
	before, now := in.warnings[s.Key], &ingressWarnings{uid: s.UID, reported: map[warning]bool{}}
	for _, c := range s.Causes {
		w := warning{c.Reason, strings.TrimPrefix(c.Path+": "+c.Message, ": ")}
		now.list = append(now.list, w)
		if before != nil && before.uid == s.UID && before.reported[w] {
			now.reported[w] = true
		}
	}
	in.warnings[s.Key] = now
	return true
}

// next returns a warning that has not been reported, and marks it as reported. The reference is nil if there is none.
func (in *ingresses) next() (*corev1.ObjectReference, warning) {
	for _, queue := range []*fairQueue{&in.edited, &in.backlog} {
		for k, ok := queue.pop(); ok; k, ok = queue.pop() {
			of := in.warnings[k]
			if of == nil {
				continue
			}
			if i := slices.IndexFunc(of.list, func(w warning) bool { return !of.reported[w] }); i >= 0 {
				of.reported[of.list[i]] = true
				queue.push(k)
				return &corev1.ObjectReference{
					APIVersion: networkingv1.SchemeGroupVersion.String(), Kind: string(k.Kind), Namespace: k.Namespace, Name: k.Name, UID: of.uid,
				}, of.list[i]
			}
		}
	}
	return nil, warning{}
}

// repeat queues all warnings again.
func (in *ingresses) repeat() {
	for _, k := range slices.SortedFunc(maps.Keys(in.warnings), object.Key.Compare) {
		clear(in.warnings[k].reported)
		in.backlog.push(k)
	}
}

// RunIngresses emits a Warning Event for each cause in the status of an Ingress, and repeats it while the cause
// remains. Only the leader calls it. It returns when ctx is done.
func (r *Reporter) RunIngresses(ctx context.Context) error {
	in := &r.ingresses
	r.mu.Lock()
	in.leading = true
	in.repeat()
	r.mu.Unlock()
	defer func() {
		r.mu.Lock()
		defer r.mu.Unlock()
		in.leading, in.edited, in.backlog = false, fairQueue{}, fairQueue{}
	}()
	limit, period := rate.NewLimiter(ingressEventsPerSecond, ingressEventBurst), time.NewTicker(repeatPeriod)
	defer period.Stop()
	for {
		r.mu.Lock()
		about, w := in.next()
		r.mu.Unlock()
		if about != nil {
			r.Warn(*about, w.reason, w.note)
			if err := run.Sleep(ctx, limit.Reserve().Delay()); err != nil {
				return err
			}
			continue
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-in.wake:
		case <-period.C: // only while idle, so that a long backlog is finished first
			r.mu.Lock()
			in.repeat()
			r.mu.Unlock()
		}
	}
}
