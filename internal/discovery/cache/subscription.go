package cache

import (
	"fmt"
	"slices"
	"time"

	"aether.io/aether/internal/model/fleet"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/model/snapshot"
	"aether.io/aether/internal/process/run"
)

// mode determines how a subscription's next snapshot is computed.
type mode uint8

const (
	fromBase       mode = iota // send the changes since base
	fromNone                   // send everything, because the subscriber has no resources
	needInventory              // request the subscriber's inventory
	awaitInventory             // wait for the requested inventory
	fromInventory              // send the difference from the inventory
)

// Subscription is one stream's view of its scope. Only one goroutine may call Next. The other methods
// are safe for concurrent use.
type Subscription struct {
	cache *Cache
	state *scopeState
	proxy *proxy

	// wake (capacity 1) signals that Next may have a result. Only the goroutine that calls Next
	// receives from it.
	wake run.Signal

	// The fields below are guarded by the cache's mutex.
	mode       mode
	base       uint64 // sequence number that the subscriber has reached
	version    string // version at base; empty before the first ACK or NACK
	refs       []snapshot.Ref
	nonce      uint64 // nonce of the last snapshot sent
	inFlight   *sent  // snapshot awaiting an ACK or NACK, if any
	done       sent   // last snapshot that was ACKed or NACKed
	waiting    time.Time
	superseded bool
	closed     bool

	onSuperseded func() // optional
}

// sent identifies a snapshot returned by Next.
type sent struct {
	nonce   uint64
	version string
	seq     uint64
	mark    resource.Watermark
}

// Next returns the next snapshot to send. If there is none, it returns a channel that signals when to
// call it again. That happens when nothing has changed, the previous snapshot awaits an ACK or NACK,
// or the changes are throttled. The first snapshot is returned immediately, even if it is empty.
//
// Next returns snapshot.ErrUnknownVersion once when the caller must request the subscriber's
// inventory. It returns snapshot.ErrSuperseded or snapshot.ErrClosed after the subscription ends.
func (s *Subscription) Next() (snap snapshot.Snapshot, wait <-chan struct{}, err error) {
	s.cache.mu.Lock()
	defer s.cache.mu.Unlock()
	if err := s.err(); err != nil {
		return snapshot.Snapshot{}, nil, err
	}
	if s.inFlight != nil || s.mode == awaitInventory || s.upToDate() || s.throttled() {
		return snapshot.Snapshot{}, s.wake, nil
	}
	u, ok := s.update()
	s.startDeadline()
	if !ok {
		s.mode = awaitInventory
		return snapshot.Snapshot{}, nil, snapshot.ErrUnknownVersion
	}
	if s.nonce == 0 {
		s.proxy.initialDiff = len(u.Changed) + len(u.Removed)
	}
	s.nonce++
	s.mode, s.refs = fromBase, nil
	s.inFlight = &sent{nonce: s.nonce, version: s.state.Version(), seq: s.state.Seq(), mark: u.Mark}
	s.state.MarkSent()
	return snapshot.Snapshot{Nonce: s.nonce, Update: u}, nil, nil
}

// upToDate reports whether the subscriber has the current version. If the scope changed and then
// reverted to that version, it advances the subscriber's sequence number without a snapshot.
func (s *Subscription) upToDate() bool {
	if s.nonce == 0 || s.mode != fromBase || s.version != s.state.Version() {
		return false
	}
	if s.base != s.state.Seq() {
		s.base, s.done.seq = s.state.Seq(), s.state.Seq()
		s.proxy.seq = s.state.Seq()
		s.cache.notifyObservers()
	}
	return true
}

// throttled reports whether the throttle is delaying all unsent changes. The first snapshot is never
// throttled.
func (s *Subscription) throttled() bool {
	return s.nonce != 0 && s.mode == fromBase && s.base >= s.state.released
}

// update computes the next update. ok is false if the subscriber's inventory is needed first.
func (s *Subscription) update() (u resource.Update, ok bool) {
	u = resource.Update{Version: s.state.Version(), Mark: s.cache.mark}
	var d resource.Delta
	switch s.mode {
	case fromNone:
		u.Full, u.Changed = true, s.state.All()
		return u, true
	case fromInventory:
		d = s.state.Diff(s.refs)
	case fromBase:
		if d, ok = s.state.Since(s.base); !ok {
			return u, false
		}
		d.Changed = slices.DeleteFunc(d.Changed, func(r *resource.Resource) bool {
			rejection, ok := s.proxy.rejected[r.Name]
			return ok && rejection.Hash == r.Hash // reverted to content that the proxy already rejected
		})
	case needInventory, awaitInventory:
		return u, false
	}
	u.Changed, u.Removed = d.Changed, d.Removed
	return u, true
}

// Inventory supplies the list of resources that the subscriber has. It returns snapshot.ErrUnexpectedResponse if
// no inventory was requested.
func (s *Subscription) Inventory(refs []snapshot.Ref) error {
	s.cache.mu.Lock()
	defer s.cache.mu.Unlock()
	if err := s.err(); err != nil {
		return err
	}
	if s.mode != awaitInventory {
		return fmt.Errorf("inventory: %w", snapshot.ErrUnexpectedResponse)
	}
	s.mode, s.refs = fromInventory, refs
	s.waiting = time.Time{}
	s.cache.updateLag(s.proxy)
	s.wake.Send()
	return nil
}

// Answer records an ACK or NACK for the snapshot in flight, or replaces the previous response to the
// last completed snapshot. Responses to older snapshots are ignored. It returns snapshot.ErrUnexpectedResponse for
// a snapshot that was never sent.
func (s *Subscription) Answer(a snapshot.Response) error {
	s.cache.mu.Lock()
	defer s.cache.mu.Unlock()
	if err := s.err(); err != nil {
		return err
	}
	of := s.done
	if s.inFlight != nil && a.Nonce == s.inFlight.nonce {
		of = *s.inFlight
	}
	switch {
	case a.Nonce == 0 || a.Nonce > of.nonce:
		return fmt.Errorf("nonce %d: %w", a.Nonce, snapshot.ErrUnexpectedResponse)
	case a.Nonce < of.nonce:
		return nil
	case a.Version != of.version:
		return fmt.Errorf("nonce %d, version %q: %w", a.Nonce, a.Version, snapshot.ErrUnexpectedResponse)
	}
	if s.inFlight != nil && of.nonce == s.inFlight.nonce {
		s.inFlight, s.done = nil, of
		s.base, s.version = of.seq, of.version
		s.waiting = time.Time{}
		s.wake.Send()
	}
	first := !s.proxy.acked
	s.proxy.recordAnswer(of, a, s.cache.cfg.Now())
	if first {
		s.cache.settle(s.proxy)
	}
	s.cache.report(s.proxy, false)
	s.cache.updateLag(s.proxy)
	s.cache.armPending(s.proxy)
	s.cache.notifyObservers()
	return nil
}

// Report replaces the proxy's bound ports and self-reported status. ports must be sorted. It has no
// effect after the subscription ends.
func (s *Subscription) Report(ports []uint32, status fleet.Status) {
	s.cache.mu.Lock()
	defer s.cache.mu.Unlock()
	if s.err() != nil || (slices.Equal(ports, s.proxy.ports) && sameStatus(status, s.proxy.status)) {
		return
	}
	s.proxy.ports, s.proxy.status = slices.Clone(ports), status
	s.cache.settle(s.proxy)
	s.cache.report(s.proxy, true)
	s.cache.notifyObservers()
}

// Close ends the subscription. The proxy is marked as disconnected, unless a newer stream has taken
// over.
func (s *Subscription) Close() {
	s.cache.mu.Lock()
	defer s.cache.mu.Unlock()
	if s.closed {
		return
	}
	s.closed = true
	s.wake.Send()
	delete(s.state.subs, s)
	if s.proxy.sub == s {
		s.cache.disconnect(s.proxy)
	}
}

// supersede ends the subscription because a newer one has replaced it.
func (s *Subscription) supersede() {
	s.superseded = true
	delete(s.state.subs, s)
	s.wake.Send()
	if s.onSuperseded != nil {
		s.onSuperseded()
	}
}

// err returns the reason the subscription ended, or nil while it is active.
func (s *Subscription) err() error {
	switch {
	case s.superseded:
		return snapshot.ErrSuperseded
	case s.closed:
		return snapshot.ErrClosed
	}
	return nil
}

// startDeadline starts the deadline for the subscriber's response.
func (s *Subscription) startDeadline() {
	s.waiting = s.cache.cfg.Now()
	s.cache.arm(s.waiting.Add(s.cache.cfg.AckDeadline))
}

func sameStatus(a, b fleet.Status) bool {
	return a.SVIDSerial == b.SVIDSerial && a.IssuerKeyID == b.IssuerKeyID && a.SVIDNotAfter.Equal(b.SVIDNotAfter) &&
		a.EnvoyVersion == b.EnvoyVersion && a.KnowsRules == b.KnowsRules && a.KnowsExtensions == b.KnowsExtensions && slices.Equal(a.WorkloadIssuers, b.WorkloadIssuers) &&
		slices.Equal(a.MountedRoots, b.MountedRoots) && slices.Equal(a.PushedRoots, b.PushedRoots) &&
		slices.EqualFunc(a.Checks, b.Checks, func(x, y fleet.Check) bool {
			return x.Name == y.Name && x.State == y.State && x.Reason == y.Reason && x.Since.Equal(y.Since)
		})
}
