package kube

import (
	"context"
	"fmt"
	"maps"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/rest"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/process/backoff"
	"aether.io/aether/internal/process/logkey"
	"aether.io/aether/internal/process/run"
	"aether.io/aether/internal/source"
)

// epochState tracks the discovery epoch. Restoring etcd from a backup makes resourceVersions go
// backwards, so the source then increments the epoch and lists everything again. The batcher's mutex
// guards all fields.
type epochState struct {
	epoch      uint64
	known      bool          // epoch is up to date
	relisting  bool          // a restore was detected; changes are held until every kind is listed again
	round      uint64        // incremented by each restore, to recognize reflectors from before it
	roundEnded run.Broadcast // sent when the round ends
	restored   run.Broadcast // sent when a restore is detected or another epoch is adopted
	wake       run.Signal    // wakes runEpochSync
}

func newEpochState(epoch uint64) epochState {
	return epochState{epoch: epoch, known: true, wake: run.NewSignal()}
}

// Restored returns a channel that is closed when the source next detects an etcd restore, or adopts an
// epoch that another replica or an operator has raised. Watches outside the source must then list again.
func (s *Source) Restored() <-chan struct{} {
	s.batcher.mu.Lock()
	defer s.batcher.mu.Unlock()
	return s.batcher.epochState.restored.Next()
}

// EpochStore stores the epoch for all controller replicas. After an etcd restore, the stored value may be
// lower than the value that a running replica has.
type EpochStore interface {
	// Load returns the stored epoch, or 0 if there is none.
	Load(ctx context.Context) (uint64, error)
	// Save stores an epoch that is higher than the current one.
	Save(ctx context.Context, epoch uint64) error
}

// epochSyncInterval is how often the source checks whether the stored epoch was incremented or
// deleted.
const epochSyncInterval = 30 * time.Second

// beginRelist handles an etcd restore by listing every kind again. It returns false if that is already
// in progress.
func (in *batcher) beginRelist() (began bool) {
	in.mu.Lock()
	defer in.mu.Unlock()
	if in.epochState.relisting {
		return false
	}
	in.epochState.relisting, in.epochState.known = true, false
	in.nextRound()
	in.epochState.restored.Send()
	in.epochState.wake.Send()
	return true
}

// nextRound restarts all reflectors and clears their positions. The caller must hold mu.
func (in *batcher) nextRound() {
	in.epochState.round++
	in.epochState.roundEnded.Send()
	in.awaited = maps.Clone(in.watched)
	clear(in.positions)
	clear(in.applied)
}

// currentRound returns the current round and a channel that is closed when it ends.
func (in *batcher) currentRound() (round uint64, ends <-chan struct{}) {
	in.mu.Lock()
	defer in.mu.Unlock()
	return in.epochState.round, in.epochState.roundEnded.Next()
}

// setEpoch sets the epoch. A new value is emitted in the next batch even if no position has changed.
func (in *batcher) setEpoch(epoch uint64) {
	in.mu.Lock()
	defer in.mu.Unlock()
	if in.epochState.known && epoch == in.epochState.epoch {
		return
	}
	if in.epochState.known {
		in.epochState.restored.Send()
	}
	in.epochState.epoch, in.epochState.known, in.moved = epoch, true, true
	in.notify()
}

// invalidateEpoch holds back the initial sync until setEpoch is called.
func (in *batcher) invalidateEpoch() {
	in.mu.Lock()
	defer in.mu.Unlock()
	in.epochState.known = false
}

func (in *batcher) currentEpoch() (epoch uint64, known bool) {
	in.mu.Lock()
	defer in.mu.Unlock()
	return in.epochState.epoch, in.epochState.known
}

// runEpochSync keeps the local and the stored epoch equal until ctx is done.
func (s *Source) runEpochSync(ctx context.Context) {
	tick := time.NewTicker(epochSyncInterval)
	defer tick.Stop()
	retry := backoff.Exact(minBackoff, maxBackoff)
	for {
		if err := s.syncEpoch(ctx); err != nil {
			s.batcher.fault("epoch", source.Warning, fmt.Sprintf("cannot synchronize the discovery epoch: %v", err))
			if retry.Wait(ctx) != nil {
				return
			}
			continue
		}
		retry.Reset()
		s.batcher.fault("epoch", source.Warning, "")
		select {
		case <-ctx.Done():
			return
		case <-s.batcher.epochState.wake:
		case <-tick.C:
		}
	}
}

// syncEpoch sets the local and the stored epoch to the higher of the two. After a restore it first
// increments the local epoch. Replicas that detect the same restore therefore reach the same value in
// any order.
func (s *Source) syncEpoch(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	stored, err := s.epochs.Load(ctx)
	if err != nil {
		return err
	}
	own, known := s.batcher.currentEpoch()
	if !known && s.batcher.isRelisting() {
		own++
	}
	if own > stored {
		if err := s.epochs.Save(ctx, own); err != nil {
			return err
		}
		s.log.Warn("discovery epoch changed", logkey.Version, own)
	}
	s.batcher.setEpoch(max(own, stored))
	return nil
}

func (in *batcher) isRelisting() bool {
	in.mu.Lock()
	defer in.mu.Unlock()
	return in.epochState.relisting
}

// currentVersion returns the API server's resourceVersion, or "" if the source detects no restores.
func (s *Source) currentVersion(ctx context.Context, client rest.Interface, k kind) (string, error) {
	if s.epochs == nil {
		return "", nil
	}
	// Omit resourceVersion to get a consistent read instead of a cached one.
	options := &metav1.ListOptions{Limit: 1}
	if _, byName := k.Selector.RequiresExactMatch(metav1.ObjectNameField); byName {
		options.FieldSelector = k.Selector.String() // RBAC may allow only this name; other selectors would cause a scan
	}
	request := get(client, k).VersionedParams(options, metav1.ParameterCodec)
	now, err := list(ctx, request, k, func(object.Object) error { return nil })
	return now.ResourceVersion, err
}

// handleRestore starts a relist of every kind, after the watch of k has found the API server at an
// earlier version.
func (s *Source) handleRestore(k kind, version string) {
	if s.batcher.beginRelist() {
		s.log.Warn("resourceVersion went backwards, probably after an etcd restore; listing all objects again", logkey.Type, k.subject(),
			logkey.Version, version)
	}
}
