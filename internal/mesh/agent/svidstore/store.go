package svidstore

import (
	"context"
	"errors"
	"log/slog"
	"maps"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	discoveryv1 "aether.io/aether/api/discovery/v1"
	"aether.io/aether/internal/identity/svid"
	"aether.io/aether/internal/process/backoff"
	"aether.io/aether/internal/process/logkey"
	"aether.io/aether/internal/process/run"
)

// Bounds of the delay after a failed request. A pod may be waiting to start, so the limit is well below
// the timeout of a CNI ADD.
const (
	minRetry = 50 * time.Millisecond
	maxRetry = 5 * time.Second
)

// pollInterval bounds each wait, because timers stop while the machine sleeps.
const pollInterval = 10 * time.Second

// Issuer signs the SVID of a pod.
type Issuer interface {
	IssueWorkload(ctx context.Context, pod *discoveryv1.PodRef, csr []byte) (chain [][]byte, err error)
}

// Config configures a Store. All fields are required.
type Config struct {
	Dir      string
	Issuer   Issuer
	Wake     func()                 // called after each request; must not block
	Requests *prometheus.CounterVec // counts requests by result: issued or failed
	Log      *slog.Logger
}

// Store is the Source for the built-in CA. The pods of one identity share an SVID. It is safe for concurrent use.
type Store struct {
	c    Config
	wake run.Signal

	mu      sync.Mutex // guards the fields below and the files
	entries map[string]*entry
	rotation
}

// entry is the state of one identity.
type entry struct {
	svid         *SVID               // nil before the first is issued
	pod          *discoveryv1.PodRef // the pod to request it for; nil if it must not be renewed
	due          time.Time           // time of the next request
	busy         bool                // a request is in progress
	failure      error               // the error of the last request
	failures     backoff.Backoff
	replaceAt    time.Time // earliest time to replace an SVID of a superseded issuer
	replacements backoff.Backoff
}

func newEntry() *entry {
	return &entry{failures: backoff.Jittered(minRetry, maxRetry), replacements: backoff.Jittered(minReplaceRetry, maxReplaceRetry)}
}

// Open restores the persisted SVIDs. They are kept until the first call to Want.
func Open(c Config) (*Store, error) {
	s := &Store{c: c, wake: run.NewSignal(), entries: map[string]*entry{}, rotation: rotation{superseded: map[string]bool{}}}
	restored, err := load(c.Dir, c.Log)
	for _, held := range restored {
		e := newEntry()
		e.svid, e.due = held, held.renewAt()
		s.entries[held.ID] = e
	}
	return s, err
}

// Want implements Source.
func (s *Store) Want(pods []Pod) {
	identities := map[string]*discoveryv1.PodRef{}
	for _, p := range pods {
		// The controller signs only for members. A stable choice keeps the backoff.
		ref := identities[p.Identity]
		if p.Member && (ref == nil || p.UID < ref.GetUid()) {
			ref = &discoveryv1.PodRef{Namespace: p.Namespace, Name: p.Name, Uid: p.UID}
		}
		identities[p.Identity] = ref
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	maps.DeleteFunc(s.entries, func(id string, _ *entry) bool {
		if _, wanted := identities[id]; wanted {
			return false
		}
		if err := remove(fileOf(s.c.Dir, id)); err != nil {
			s.c.Log.Warn("cannot delete an unused SVID", logkey.Identity, id, logkey.Error, err)
		}
		return true
	})
	for id, pod := range identities {
		e := s.entries[id]
		if e == nil {
			e = newEntry()
			s.entries[id] = e
		}
		if e.pod.GetUid() == pod.GetUid() {
			continue
		}
		if e.pod = pod; e.failure != nil { // the failure may have been specific to the other pod
			e.due = time.Time{}
		}
		s.wake.Send()
	}
}

// Roots implements Source.
func (*Store) Roots(builtIn svid.Bundle) (svid.Bundle, error) {
	if builtIn.IsZero() {
		return builtIn, errors.New("the controller has not sent the trust bundle")
	}
	return builtIn, nil
}

// Get implements Source.
func (s *Store) Get(pod Pod) (*SVID, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if e := s.entries[pod.Identity]; e != nil {
		return e.svid, e.failure
	}
	return nil, nil //nolint:nilnil // nothing was requested yet
}

// Run requests SVIDs until ctx is done.
func (s *Store) Run(ctx context.Context) error {
	var requests sync.WaitGroup
	defer requests.Wait()
	return run.Loop(ctx, s.wake, func(ctx context.Context) time.Time {
		s.mu.Lock()
		defer s.mu.Unlock()
		now := time.Now()
		again := now.Add(pollInterval)
		for id, e := range s.entries {
			if e.svid != nil && e.failure == nil && svid.RenewalDue(e.svid.issued, e.due, now) {
				e.due = time.Time{}
			}
			switch pod, due := e.pod, s.due(e); {
			case pod == nil || e.busy:
			case !now.Before(due):
				if e.busy = true; now.Before(e.due) {
					s.startReplacement(e, now)
				}
				requests.Go(func() { s.request(ctx, id, pod, e) })
			case due.Before(again):
				again = due
			}
		}
		return again
	})
}

func (s *Store) request(ctx context.Context, id string, pod *discoveryv1.PodRef, e *entry) {
	issued, err := issue(ctx, s.c.Issuer, id, pod)
	defer s.c.Wake()
	defer s.wake.Send()
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.entries[id] != e || errors.Is(ctx.Err(), context.Canceled) {
		return
	}
	first := e.failure == nil
	e.busy, e.failure = false, err
	if err != nil {
		s.c.Requests.WithLabelValues("failed").Inc()
		e.due = time.Now().Add(e.failures.Next())
		if first {
			s.c.Log.Warn("could not obtain a pod's SVID; retrying", logkey.Identity, id, logkey.Error, err)
		}
		return
	}
	s.c.Requests.WithLabelValues("issued").Inc()
	s.c.Log.Info("pod SVID issued", logkey.Identity, id, logkey.KeyID, issued.Issuer, logkey.NotAfter, issued.NotAfter)
	e.failures.Reset()
	e.svid, e.due = issued, issued.renewAt()
	if !s.superseded[issued.Issuer] {
		e.replaceAt = time.Time{}
		e.replacements.Reset()
	}
	if err := save(fileOf(s.c.Dir, id), issued); err != nil {
		s.c.Log.Error("cannot persist a pod's SVID", logkey.Identity, id, logkey.Error, err)
	}
}
