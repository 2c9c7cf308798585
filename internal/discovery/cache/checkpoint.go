package cache

import (
	"slices"
	"sort"
	"time"

	"aether.io/aether/internal/model/resource"
)

// Sequence numbers are local to a replica. A remote client's progress is therefore reported as a version
// and a watermark, and translated here (ADR 0051).

// checkpoint describes a scope after one change.
type checkpoint struct {
	seq     uint64
	version string
	mark    resource.Watermark
	at      time.Time
}

// remoteAck is a snapshot that clients of another replica have acknowledged. They share it, so that it
// is translated once for all of them.
type remoteAck struct {
	version string
	mark    resource.Watermark
	lagging bool // the clients are disconnected or past the ACK deadline

	resolvedAt uint64 // the cache's sequence number when seq and found were computed
	seq        uint64
	found      bool
}

// apply changes a scope at the current sequence number and reports whether its content changed. The
// caller must hold mu.
func (c *Cache) apply(a *scopeState, d resource.Delta) bool {
	if !a.Apply(d, c.seq) {
		return false
	}
	now := c.cfg.Now()
	a.checkpoints = append(a.checkpoints, checkpoint{a.Seq(), a.Version(), c.mark, now})
	// An ACK for a version that was replaced more than a deadline ago comes from a lagging client.
	for len(a.checkpoints) > 1 && (len(a.checkpoints) > c.cfg.Versions || now.Sub(a.checkpoints[1].at) > c.cfg.AckDeadline) {
		a.checkpoints[0] = checkpoint{}
		a.checkpoints = a.checkpoints[1:]
	}
	if a.remote > 0 {
		c.notifyObservers() // remote clients may have acknowledged this change already
	}
	return true
}

// reached returns the sequence number that the proxy has acknowledged. A remote proxy keeps its
// previous number while its ACK matches no checkpoint.
func (p *proxy) reached() uint64 {
	if ack := p.ack; ack != nil && p.acked {
		if c := p.state.cache; ack.resolvedAt != c.seq {
			ack.seq, ack.found = p.state.resolve(ack, c.initial)
			ack.resolvedAt = c.seq
		}
		if ack.found {
			p.seq = ack.seq
		}
	}
	return p.seq
}

// resolve returns the latest checkpoint with the acknowledged content. If this replica has never had
// that content, it returns the latest checkpoint whose source events the acknowledged snapshot includes.
func (a *scopeState) resolve(ack *remoteAck, initial resource.Watermark) (seq uint64, found bool) {
	for _, cp := range slices.Backward(a.checkpoints) {
		if cp.version == ack.version {
			return cp.seq, true
		}
	}
	if ack.lagging {
		initial = resource.Watermark{}
	}
	n := sort.Search(len(a.checkpoints), func(i int) bool { return !includes(ack.mark, a.checkpoints[i].mark, initial) })
	if n == 0 {
		return 0, false
	}
	return a.checkpoints[n-1].seq, true
}

// includes reports whether a replica at mark has applied the events up to want. It ignores the positions
// of this replica's initial list: they are not events, and a replica that started earlier reaches them
// only with its next bookmark.
func includes(mark, want, initial resource.Watermark) bool {
	if mark.Epoch != want.Epoch {
		return mark.Epoch > want.Epoch
	}
	for kind, position := range want.Positions {
		if have, watched := mark.Positions[kind]; watched && have < position && position != initial.Positions[kind] {
			return false
		}
	}
	return true
}
