package svidstore

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"path/filepath"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	delegatedv1 "github.com/spiffe/spire-api-sdk/proto/spire/api/agent/delegatedidentity/v1"

	"aether.io/aether/internal/identity/spireapi"
	"aether.io/aether/internal/identity/svid"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/process/logkey"
	"aether.io/aether/internal/process/run"
)

var errNoAnswer = errors.New("the SPIRE agent has not answered yet")

// SPIREConfig configures a SPIRE source. All fields are required.
type SPIREConfig struct {
	Socket      string // the SPIRE agent's admin socket, as unix:///path
	TrustDomain svid.TrustDomain
	Node        string
	Dir         string
	Wake        func()                 // called after each change; must not block
	Requests    *prometheus.CounterVec // counts answers by result: issued or failed
	Log         *slog.Logger
}

// SPIRE is the Source for SPIRE's Delegated Identity API. It has one subscription for each pod, because
// a registration entry can select a single pod. It is safe for concurrent use.
type SPIRE struct {
	c    SPIREConfig
	wake run.Signal

	mu         sync.Mutex               // guards the fields below and the files
	pods       map[string]*subscription // by UID
	restored   map[string]*SVID         // by file, until the first call to Want
	roots      svid.Bundle
	rootsError error // nil while the bundle stream works
}

// subscription is the state of one pod. A change to the pod replaces it.
type subscription struct {
	pod     Pod
	svid    *SVID
	failure *Failure
	cancel  context.CancelFunc // nil until Run has subscribed
}

// OpenSPIRE restores the persisted trust bundle and SVIDs. It does not connect to SPIRE.
func OpenSPIRE(c SPIREConfig) (s *SPIRE, err error) {
	s = &SPIRE{c: c, wake: run.NewSignal(), pods: map[string]*subscription{}, rootsError: errNoAnswer}
	if s.restored, err = load(s.podsDir(), c.Log); err != nil {
		return nil, err
	}
	s.restoreRoots()
	return s, nil
}

// podsDir has one file for each pod. A file for each identity would give a pod without a registration
// entry the SVID of another pod during an outage.
func (s *SPIRE) podsDir() string { return filepath.Join(s.c.Dir, "pods") }

// Want implements Source.
func (s *SPIRE) Want(pods []Pod) {
	s.mu.Lock()
	defer s.mu.Unlock()
	before := s.pods
	s.pods = make(map[string]*subscription, len(pods))
	for _, pod := range pods {
		sub := before[pod.UID]
		if sub == nil || sub.pod != pod {
			sub = &subscription{pod: pod, svid: s.held(pod, sub), failure: unavailable(errNoAnswer)}
			delete(s.restored, fileOf(s.podsDir(), pod.UID))
			s.wake.Send()
		}
		s.pods[pod.UID] = sub
	}
	for uid, sub := range before {
		if s.pods[uid] != sub && sub.cancel != nil {
			sub.cancel()
		}
		if s.pods[uid] == nil {
			s.discard(fileOf(s.podsDir(), uid))
		}
	}
	for file := range s.restored {
		s.discard(file)
	}
	s.restored = nil
}

// held returns the SVID that a pod has from its last subscription, or else from an earlier process.
func (s *SPIRE) held(pod Pod, last *subscription) *SVID {
	var held *SVID
	if last != nil {
		held = last.svid
	} else if s.restored != nil {
		held = s.restored[fileOf(s.podsDir(), pod.UID)]
	}
	if held == nil || held.ID != pod.Identity {
		return nil
	}
	return held
}

func (s *SPIRE) discard(file string) {
	if err := remove(file); err != nil {
		s.c.Log.Warn("cannot delete an unused SVID", logkey.Path, file, logkey.Error, err)
	}
}

// Get implements Source. Its error is a *Failure.
func (s *SPIRE) Get(pod Pod) (*SVID, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	sub := s.pods[pod.UID]
	switch {
	case s.roots.IsZero(): // a wrong trust domain must not look like a missing entry
		return nil, unavailable(s.rootsError)
	case sub == nil || sub.failure == nil || sub.pod.Identity != pod.Identity:
		return s.held(pod, sub), nil
	}
	return sub.svid, sub.failure
}

// Run keeps the subscriptions open until ctx is done.
func (s *SPIRE) Run(ctx context.Context) error {
	conn, err := spireapi.Dial(s.c.Socket)
	if err != nil {
		return fmt.Errorf("SPIRE's admin socket: %w", err)
	}
	defer conn.Close()
	client := delegatedv1.NewDelegatedIdentityClient(conn)
	var streams sync.WaitGroup
	defer streams.Wait()
	streams.Go(func() { s.watchRoots(ctx, client) })
	return run.Loop(ctx, s.wake, func(ctx context.Context) time.Time {
		s.mu.Lock()
		defer s.mu.Unlock()
		for _, sub := range s.pods {
			if sub.pod.Member && sub.cancel == nil {
				podCtx, cancel := context.WithCancel(ctx)
				sub.cancel = cancel
				streams.Go(func() { s.watchPod(podCtx, client, sub) })
			}
		}
		return time.Time{}
	})
}

// update records an answer of SPIRE, or the lack of one. Only a rejection takes the pod's SVID away.
func (s *SPIRE) update(sub *subscription, next *SVID, failure *Failure) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.pods[sub.pod.UID] != sub || failure != nil && sub.failure != nil && *failure == *sub.failure {
		return
	}
	defer s.c.Wake()
	file, log := fileOf(s.podsDir(), sub.pod.UID), s.c.Log.With(logkey.Namespace, sub.pod.Namespace, logkey.Pod, sub.pod.Name)
	switch sub.failure = failure; {
	case failure != nil:
		s.c.Requests.WithLabelValues("failed").Inc()
		log.Warn("no new SVID from SPIRE for a pod", logkey.Reason, failure.Reason, logkey.Error, failure)
		if failure.Rejected {
			sub.svid = nil
			s.discard(file)
		}
	case !next.equal(sub.svid):
		s.c.Requests.WithLabelValues("issued").Inc()
		log.Info("pod SVID issued", logkey.Identity, next.ID, logkey.KeyID, next.Issuer, logkey.NotAfter, next.NotAfter)
		sub.svid = next
		if err := save(file, next); err != nil {
			log.Error("cannot persist a pod's SVID", logkey.Error, err)
		}
	}
}

func unavailable(err error) *Failure {
	return &Failure{Reason: mesh.ReasonSPIREUnavailable, Message: err.Error()}
}
