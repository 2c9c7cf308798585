// Package warning logs warnings about the node's pods, and has the controller record them as Events.
package warning

import (
	"context"
	"log/slog"
	"maps"
	"sync"
	"time"

	discoveryv1 "aether.io/aether/api/discovery/v1"
	"aether.io/aether/internal/process/logkey"
)

const (
	// interval separates the warnings of one namespace and reason, so that it cannot crowd out the Events of others.
	interval  = time.Minute
	queueSize = 64
)

// Pod identifies a pod.
type Pod struct{ Namespace, Name, UID string }

// Recorder records an Event.
type Recorder interface {
	WarnWorkload(ctx context.Context, req *discoveryv1.WarnWorkloadRequest) error
}

// Sender sends warnings. It is safe for concurrent use.
type Sender struct {
	recorder Recorder
	log      *slog.Logger
	queue    chan *discoveryv1.WarnWorkloadRequest // Run receives

	mu   sync.Mutex // guards sent
	sent map[topic]time.Time
}

type topic struct{ namespace, reason string }

// New returns a Sender. Call Run to start it.
func New(recorder Recorder, log *slog.Logger) *Sender {
	return &Sender{recorder: recorder, log: log, queue: make(chan *discoveryv1.WarnWorkloadRequest, queueSize), sent: map[topic]time.Time{}}
}

// Warn reports a problem of a pod, unless its namespace had one with the same reason in the last minute. It
// does not block.
func (s *Sender) Warn(pod Pod, reason, message string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	about := topic{pod.Namespace, reason}
	maps.DeleteFunc(s.sent, func(_ topic, at time.Time) bool { return time.Since(at) >= interval })
	if _, recent := s.sent[about]; recent {
		return
	}
	s.sent[about] = time.Now()
	s.log.Warn("pod warning", logkey.Namespace, pod.Namespace, logkey.Pod, pod.Name, logkey.Reason, reason, logkey.Error, message)
	select {
	case s.queue <- &discoveryv1.WarnWorkloadRequest{Pod: &discoveryv1.PodRef{Namespace: pod.Namespace, Name: pod.Name, Uid: pod.UID}, Reason: reason, Message: message}:
	default: // the controller does not answer, and the log has the warning
	}
}

// Run sends warnings until ctx is done. It does not retry, because a problem that lasts is reported again.
func (s *Sender) Run(ctx context.Context) error {
	for {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case req := <-s.queue:
			if err := s.recorder.WarnWorkload(ctx, req); err != nil && ctx.Err() == nil {
				s.log.Warn("could not record an Event for a pod", logkey.Namespace, req.GetPod().GetNamespace(), logkey.Pod, req.GetPod().GetName(), logkey.Error, err)
			}
		}
	}
}
