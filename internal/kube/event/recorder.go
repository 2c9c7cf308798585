package event

import (
	"context"
	"errors"
	"log/slog"
	"math"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"golang.org/x/time/rate"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/tools/record"

	"aether.io/aether/internal/process/backoff"
	"aether.io/aether/internal/process/logkey"
	"aether.io/aether/internal/process/run"
)

const (
	queueSize       = 1024 // Events waiting for Run; further ones are dropped
	cacheSize       = 4096 // distinct Events whose count is tracked
	writesPerSecond = 5    // after the burst; further Events wait in the queue
	writeBurst      = 100
	maxAttempts     = 12 // for each write; about 6 minutes with backoff
)

// Config configures a Recorder.
type Config struct {
	Sink       Sink                  // required
	Log        *slog.Logger          // optional
	Registerer prometheus.Registerer // optional
}

// Recorder queues Events and writes them in the background.
type Recorder struct {
	c                Config
	queue            chan *corev1.Event
	written, dropped *prometheus.CounterVec

	// Only Run uses the fields below.
	correlator *record.EventCorrelator
	limit      *rate.Limiter
	lastErr    run.LastError
}

// New validates c and returns a Recorder. Nothing is written until Run is called.
func New(c Config) (*Recorder, error) {
	if c.Sink == nil {
		return nil, errors.New("event recorder: Sink is required")
	}
	if c.Log == nil {
		c.Log = slog.New(slog.DiscardHandler)
	}
	counter := func(name, help string, labels ...string) *prometheus.CounterVec {
		return prometheus.NewCounterVec(prometheus.CounterOpts{Name: "aether_events_" + name + "_total", Help: help}, labels)
	}
	r := &Recorder{
		c: c, queue: make(chan *corev1.Event, queueSize), limit: rate.NewLimiter(writesPerSecond, writeBurst),
		written: counter("written", "Attempts to write a Kubernetes Event, by reason and result (ok, failed).", "reason", "result"),
		dropped: counter("dropped", "Kubernetes Events dropped because of a full queue or write errors, by reason.", "reason"),
		correlator: record.NewEventCorrelatorWithOptions(record.CorrelatorOptions{
			LRUCacheSize: cacheSize,
			// By default, Events that differ only in their note would be combined.
			KeyFunc: func(e *corev1.Event) (string, string) { return key(e), "" },
			// The built-in spam filter would discard an Event before its Count is added.
			BurstSize: math.MaxInt32,
		}),
	}
	if c.Registerer != nil {
		if err := errors.Join(c.Registerer.Register(r.written), c.Registerer.Register(r.dropped)); err != nil {
			return nil, err
		}
	}
	return r, nil
}

// key identifies Events with the same object, type, reason and note.
func key(e *corev1.Event) string {
	group, note := record.EventAggregatorByReasonFunc(e)
	return group + "/" + note
}

// Record queues e, or drops it if the queue is full. It never blocks and is safe for concurrent use.
func (r *Recorder) Record(e Event) {
	now := metav1.Now()
	select {
	case r.queue <- &corev1.Event{
		ObjectMeta:     metav1.ObjectMeta{Name: newName(e.Regarding.Name)},
		InvolvedObject: e.Regarding, Type: e.Type, Reason: e.Reason, Message: truncate(e.Note),
		Count: int32(max(e.Count, 1)), FirstTimestamp: now, LastTimestamp: now,
	}:
	default:
		r.dropped.WithLabelValues(e.Reason).Inc()
	}
}

// Run writes queued Events until ctx is done. Call it from one goroutine only.
func (r *Recorder) Run(ctx context.Context) error {
	for {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case e := <-r.queue:
			w, repeat := r.correlate(e)
			if !r.deliver(ctx, w, repeat) {
				r.dropped.WithLabelValues(e.Reason).Inc()
			}
		}
	}
}

// correlate merges e with earlier identical Events and reports whether there were any.
func (r *Recorder) correlate(e *corev1.Event) (w Written, repeat bool) {
	if result, err := r.correlator.EventCorrelate(e); err == nil && result.Patch != nil {
		result.Event.Count += e.Count - 1 // the correlator adds only 1
		e, repeat = result.Event, true
		r.correlator.UpdateState(e)
	}
	return Written{
		Event: Event{Regarding: e.InvolvedObject, Type: e.Type, Reason: e.Reason, Note: e.Message, Count: int(e.Count)},
		Name:  e.Name, First: e.FirstTimestamp, Last: e.LastTimestamp,
	}, repeat
}

// deliver writes w, retrying transient errors, and reports whether it succeeded.
func (r *Recorder) deliver(ctx context.Context, w Written, repeat bool) bool {
	retry := backoff.Exact(time.Second, time.Minute)
	for attempt := 1; r.limit.Wait(ctx) == nil; attempt++ {
		// An attempt that timed out may still have created the Event.
		err := r.write(ctx, w, repeat || attempt > 1)
		if r.lastErr.Changed(err) && err != nil && ctx.Err() == nil && !namespaceDeleted(err) {
			r.c.Log.Warn("cannot write Kubernetes Event", logkey.Reason, w.Reason, logkey.Error, err)
		}
		if err == nil {
			r.written.WithLabelValues(w.Reason, "ok").Inc()
			return true
		}
		r.written.WithLabelValues(w.Reason, "failed").Inc()
		if permanent(err) || attempt == maxAttempts || retry.Wait(ctx) != nil {
			break
		}
	}
	return false
}

// write updates the Event if it exists and creates it otherwise.
func (r *Recorder) write(ctx context.Context, w Written, mayExist bool) error {
	if mayExist {
		if found, err := r.c.Sink.Repeat(ctx, w); found || err != nil {
			return err
		}
	}
	return r.c.Sink.Create(ctx, w)
}
