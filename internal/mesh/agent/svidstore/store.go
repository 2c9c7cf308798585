// Package svidstore obtains and renews the SVIDs of the node's pods, one for each identity. It persists
// them, so that a restarted agent needs no controller. The directory must be in memory, because it holds
// private keys.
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

// Store holds the SVIDs. It is safe for concurrent use.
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
	for _, svid := range restored {
		e := newEntry()
		e.svid, e.due = svid, svid.renewAt()
		s.entries[svid.ID] = e
	}
	return s, err
}

// Want sets the identities in use, each with a pod to request its SVID for. A nil pod keeps the current
// SVID without renewing it. The keys of all other identities are deleted.
func (s *Store) Want(identities map[string]*discoveryv1.PodRef) {
	s.mu.Lock()
	defer s.mu.Unlock()
	maps.DeleteFunc(s.entries, func(id string, _ *entry) bool {
		if _, wanted := identities[id]; wanted {
			return false
		}
		if err := remove(s.c.Dir, id); err != nil {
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

// Get returns the newest SVID of an identity, which may be nil or expired, and the error of the last
// request for it.
func (s *Store) Get(identity string) (*SVID, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if e := s.entries[identity]; e != nil {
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
	svid, err := issue(ctx, s.c.Issuer, id, pod)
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
	s.c.Log.Info("pod SVID issued", logkey.Identity, id, logkey.KeyID, svid.Issuer, logkey.NotAfter, svid.NotAfter)
	e.failures.Reset()
	e.svid, e.due = svid, svid.renewAt()
	if !s.superseded[svid.Issuer] {
		e.replaceAt = time.Time{}
		e.replacements.Reset()
	}
	if err := save(s.c.Dir, svid); err != nil {
		s.c.Log.Error("cannot persist a pod's SVID", logkey.Identity, id, logkey.Error, err)
	}
}
