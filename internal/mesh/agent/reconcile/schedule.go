package reconcile

import (
	"context"
	"reflect"
	"sync/atomic"
	"time"

	"aether.io/aether/internal/model/resource"
)

// podSchedule decides which steps visit the node's pods. Most steps only pass an endpoint change to Envoy
// or read its answer, and their cost must not grow with the number of pods.
type podSchedule struct {
	requested atomic.Bool // an input of the pods has changed; the only field that is safe for concurrent use

	at       time.Time         // the pods' next timer; zero if there is none
	envoy    resource.Observed // at the last visit, without the version
	serial   uint64            // the update that includes the pods' latest changes
	answered bool              // a visit has seen Envoy's answer to that update
}

// isChanged reports whether the pods may need other resources than at the last visit.
func (s *podSchedule) isChanged(envoy resource.Observed, now time.Time) bool {
	envoy.Version = ""
	changed := s.requested.Swap(false) || !s.at.IsZero() && !now.Before(s.at) || !reflect.DeepEqual(envoy, s.envoy)
	s.envoy = envoy
	return changed
}

// forwardWakes turns all signals into steps until ctx is done.
func (r *Reconciler) forwardWakes(ctx context.Context) {
	for {
		select {
		case <-r.c.Wake:
			r.schedule.requested.Store(true)
		case <-r.c.RegistryWake:
		case <-r.c.Envoy.Observe():
		case <-ctx.Done():
			return
		}
		r.steps.Send()
	}
}
