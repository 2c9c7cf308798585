package event_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"
	"unicode/utf8"

	"github.com/prometheus/client_golang/prometheus"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"aether.io/aether/internal/kube/event"
)

// sink stores Events in memory.
type sink struct {
	mu     sync.Mutex
	events map[string]event.Written
	writes map[string][]time.Time // by reason
	fail   error
	log    strings.Builder // the Recorder's
}

func (s *sink) Create(_ context.Context, w event.Written) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.fail != nil {
		return s.fail
	}
	s.store(w)
	return nil
}

func (s *sink) Repeat(_ context.Context, w event.Written) (bool, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if _, found := s.events[w.Name]; !found || s.fail != nil {
		return false, s.fail
	}
	s.store(w)
	return true, nil
}

func (s *sink) store(w event.Written) {
	s.events[w.Name] = w
	s.writes[w.Reason] = append(s.writes[w.Reason], time.Now())
}

// counts returns the stored count for each note.
func (s *sink) counts() map[string]int {
	s.mu.Lock()
	defer s.mu.Unlock()
	out := map[string]int{}
	for _, w := range s.events {
		out[w.Note] += w.Count
	}
	return out
}

// expire removes all Events, as an API server does after an hour.
func (s *sink) expire() {
	s.mu.Lock()
	defer s.mu.Unlock()
	clear(s.events)
}

func (s *sink) set(fail error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.fail = fail
}

// withRecorder runs a test with a fake clock, then checks that the writes stayed within the rate limit.
func withRecorder(t *testing.T, test func(*testing.T, *event.Recorder, *sink, *prometheus.Registry)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		s := &sink{events: map[string]event.Written{}, writes: map[string][]time.Time{}}
		metrics := prometheus.NewRegistry()
		r, err := event.New(event.Config{Sink: s, Log: slog.New(slog.NewTextHandler(&s.log, nil)), Registerer: metrics})
		if err != nil {
			t.Fatal(err)
		}
		ctx, cancel := context.WithCancel(t.Context())
		done := make(chan error, 1)
		go func() { done <- r.Run(ctx) }()
		test(t, r, s, metrics)
		cancel()
		if err := <-done; !errors.Is(err, context.Canceled) {
			t.Errorf("Run: %v", err)
		}
		for reason, writes := range s.writes {
			for i, at := range writes {
				if elapsed := at.Sub(writes[0]); float64(i) >= 100+5*elapsed.Seconds() {
					t.Fatalf("%d writes of %s within %s", i+1, reason, elapsed)
				}
			}
		}
	})
}

// advance advances the fake clock.
func advance(d time.Duration) {
	<-time.After(d)
	synctest.Wait()
}

const reason = "BootstrapRejected"

func rejected(note string) event.Event {
	return event.Event{
		Regarding: corev1.ObjectReference{APIVersion: "v1", Kind: "Service", Namespace: "aether-system", Name: "discovery"},
		Type:      corev1.EventTypeWarning, Reason: reason, Note: note,
	}
}

func TestRepeatsAreCountedInOneEvent(t *testing.T) {
	withRecorder(t, func(t *testing.T, r *event.Recorder, s *sink, _ *prometheus.Registry) {
		want := func(writes, events, count int) {
			t.Helper()
			got := s.counts()
			s.mu.Lock()
			defer s.mu.Unlock()
			if len(s.writes[reason]) != writes || len(s.events) != events || got["a"] != count {
				t.Fatalf("%v in %d Events and %d writes, want %d in %d and %d", got, len(s.events), len(s.writes[reason]), count, events, writes)
			}
		}
		r.Record(rejected("a"))
		synctest.Wait()
		want(1, 1, 1)
		for range 10 {
			r.Record(rejected("a"))
			advance(time.Second)
		}
		five := rejected("a")
		five.Count = 5
		advance(49 * time.Second)
		r.Record(five)
		advance(time.Second)
		want(12, 1, 16) // every repeat is written, so the newest Event shows the current state
		r.Record(five)
		advance(time.Minute)
		want(13, 1, 21)
		s.expire()
		r.Record(rejected("a"))
		synctest.Wait()
		want(14, 1, 22) // an expired Event is recreated
	})
}

func TestBurstIsDelayedAndNotDropped(t *testing.T) {
	withRecorder(t, func(t *testing.T, r *event.Recorder, s *sink, metrics *prometheus.Registry) {
		for i := range 1000 {
			r.Record(rejected(fmt.Sprint("peer ", i)))
		}
		advance(10*time.Second + time.Millisecond)
		if n := len(s.counts()); n != 150 {
			t.Fatalf("%d Events were written in 10 s, want 150", n)
		}
		advance(3 * time.Minute)
		if n, lost := len(s.counts()), dropped(t, metrics); n != 1000 || lost != 0 {
			t.Errorf("%d Events were written and %g dropped, want 1000 and 0", n, lost)
		}
	})
}

func dropped(t *testing.T, metrics *prometheus.Registry) float64 {
	t.Helper()
	families, err := metrics.Gather()
	if err != nil {
		t.Fatal(err)
	}
	for _, f := range families {
		if f.GetName() == "aether_events_dropped_total" {
			return f.GetMetric()[0].GetCounter().GetValue()
		}
	}
	return 0
}

func TestOnlyTransientErrorsAreRetried(t *testing.T) {
	for name, tt := range map[string]struct {
		err  error
		want int
	}{
		"connection error": {errors.New("connection refused"), 1},
		"throttled":        {apierrors.NewTooManyRequests("busy", 1), 1},
		"forbidden":        {apierrors.NewForbidden(corev1.Resource("events"), "", errors.New("namespace is terminating")), 0},
	} {
		t.Run(name, func(t *testing.T) {
			withRecorder(t, func(t *testing.T, r *event.Recorder, s *sink, _ *prometheus.Registry) {
				s.set(tt.err)
				r.Record(rejected("a"))
				advance(5 * time.Minute)
				s.set(nil)
				advance(time.Minute)
				if got := s.counts()["a"]; got != tt.want {
					t.Errorf("count = %d, want %d", got, tt.want)
				}
			})
		})
	}
}

func TestADeletedNamespaceCausesNoWarning(t *testing.T) {
	terminating := apierrors.NewForbidden(corev1.Resource("events"), "", errors.New("being terminated"))
	terminating.ErrStatus.Details.Causes = []metav1.StatusCause{{Type: corev1.NamespaceTerminatingCause}}
	for err, want := range map[error]bool{
		terminating: false,
		apierrors.NewNotFound(corev1.Resource("namespaces"), "shop"):                 false,
		apierrors.NewForbidden(corev1.Resource("events"), "", errors.New("no role")): true,
	} {
		withRecorder(t, func(t *testing.T, r *event.Recorder, s *sink, _ *prometheus.Registry) {
			s.set(err)
			r.Record(rejected("a"))
			advance(time.Minute)
			if warned := s.log.Len() > 0; warned != want {
				t.Errorf("%v: logged %q, want a warning = %t", err, s.log.String(), want)
			}
		})
	}
}

func TestCountSurvivesLongOutage(t *testing.T) {
	withRecorder(t, func(t *testing.T, r *event.Recorder, s *sink, _ *prometheus.Registry) {
		s.set(errors.New("connection refused"))
		r.Record(rejected("a"))
		advance(10 * time.Minute)
		r.Record(rejected("a"))
		s.set(nil)
		advance(2 * time.Minute)
		if got := s.counts(); got["a"] != 2 {
			t.Errorf("%v", got)
		}
	})
}

func TestNoteIsTruncatedToValidUTF8(t *testing.T) {
	withRecorder(t, func(t *testing.T, r *event.Recorder, s *sink, _ *prometheus.Registry) {
		r.Record(rejected(strings.Repeat("é", 1000)))
		r.Record(rejected("\xff"))
		synctest.Wait()
		if len(s.events) != 2 {
			t.Fatalf("%d Events", len(s.events))
		}
		for note := range s.counts() {
			if len(note) > 1024 || !utf8.ValidString(note) {
				t.Errorf("%d bytes, valid %t", len(note), utf8.ValidString(note))
			}
		}
	})
}

func TestRecordDropsEventsWhenQueueIsFull(t *testing.T) {
	metrics := prometheus.NewRegistry()
	r, err := event.New(event.Config{Sink: &sink{}, Registerer: metrics})
	if err != nil {
		t.Fatal(err)
	}
	for range 1024 + 6 { // Run is not called, so the queue only fills
		r.Record(rejected("a"))
	}
	if got := dropped(t, metrics); got != 6 {
		t.Errorf("%g Events were dropped, want 6", got)
	}
}
