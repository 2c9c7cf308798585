package cache

import (
	"strings"
	"time"

	"aether.io/aether/internal/model/fleet"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/model/snapshot"
	"aether.io/aether/internal/process/logkey"
	"aether.io/aether/internal/process/run"
)

// maxDetail is the maximum number of bytes stored of Envoy's error for a rejected resource.
const maxDetail = 4 << 10

// proxy is one replica's record of a connected or recently disconnected pod in one scope. It is guarded
// by the cache's mutex.
type proxy struct {
	state    *scopeState
	peer     fleet.Peer
	sub      *Subscription      // nil while disconnected, and for a remote proxy
	since    time.Time          // when the proxy last connected or disconnected
	acked    bool               // it sent an ACK or NACK on this stream or one that this stream took over
	answered time.Time          // time of the last ACK or NACK
	seq      uint64             // sequence number covered by the last ACK or NACK; read it with reached
	version  string             // snapshot version at seq
	mark     resource.Watermark // watermark of that snapshot; local proxies only
	// initialDiff is the number of resources changed or removed by the stream's first snapshot.
	initialDiff int
	pending     map[resource.Name]time.Time
	rejected    map[resource.Name]resource.Rejection // an entry applies only while its hash is current
	rejectedAt  map[resource.Name]time.Time          // time of the first NACK; absent if only listed in Subscribe
	ports       []uint32
	status      fleet.Status
	lagReason   string
	lagSince    time.Time // when the lag started

	replica    string     // the replica that reports the proxy; empty if it is this one
	remoteOpen bool       // the proxy is connected to that replica
	ack        *remoteAck // nil before a remote proxy's first ACK or NACK
}

func (p *proxy) remote() bool { return p.replica != "" }

func (p *proxy) connected() bool { return p.sub != nil || p.remoteOpen }

// connect creates a subscription for the peer, superseding any existing one for the same pod.
func (c *Cache) connect(a *scopeState, peer fleet.Peer, have snapshot.ClientState) *Subscription {
	p := a.record(peer.ID, "")
	if p == nil {
		p = a.addRecord(peer.ID, "")
	}
	// A proxy that comes from another replica keeps its reported state until it reports again.
	if last := a.proxies[peer.ID]; last != nil && last.remote() && last.peer.PodUID == peer.PodUID {
		p.ports, p.status, p.rejectedAt = last.ports, last.status, last.rejectedAt
		p.setRejected(last.rejected)
	}
	s := &Subscription{cache: c, state: a, proxy: p, wake: run.NewSignal()}
	known := false
	switch {
	case have.Version == "":
		s.mode = fromNone
	default:
		s.mode = needInventory
		if s.base, known = a.Resume(have.Version); known {
			s.mode = fromBase
		}
	}
	takeover := p.sub != nil
	if takeover {
		p.sub.supersede()
	} else {
		p.since = c.cfg.Now()
	}
	// Keep the ACK state only if this stream takes over from a live stream of the same pod. Otherwise
	// the proxy's state is unknown until it responds.
	if takeover && known && p.peer.PodUID == peer.PodUID {
		p.seq = min(p.seq, s.base)
	} else {
		p.acked, p.seq, p.version, p.pending = false, 0, "", nil
	}
	p.restoreRejected(have.Refused)
	p.peer, p.sub, p.initialDiff = peer, s, 0
	a.subs[s] = struct{}{}
	c.updateLag(p)
	c.settle(p)
	c.report(p, true)
	c.notifyObservers()
	return s
}

// restoreRejected records the rejections listed in a Subscribe message. That message has no error
// details, so earlier details are reused where the hash matches.
func (p *proxy) restoreRejected(rejected []resource.Rejection) {
	now := make(map[resource.Name]resource.Rejection, len(rejected))
	for _, r := range rejected {
		if b, ok := p.rejected[r.Name]; ok && b.Hash == r.Hash {
			r.Detail = b.Detail
		}
		now[r.Name] = r
	}
	p.setRejected(now)
}

// setRejected replaces the proxy's rejections and updates the scope's count of rejecting proxies.
func (p *proxy) setRejected(now map[resource.Name]resource.Rejection) {
	if len(p.rejected) > 0 {
		p.state.rejecting--
	}
	if len(now) > 0 {
		p.state.rejecting++
	}
	p.rejected = now
}

// recordAnswer records the proxy's ACK or NACK of a sent snapshot.
func (p *proxy) recordAnswer(of sent, a snapshot.Response, now time.Time) {
	p.acked, p.answered, p.seq, p.version, p.mark = true, now, of.seq, of.version, of.mark
	pending := make(map[resource.Name]time.Time, len(a.Pending))
	for _, n := range a.Pending {
		if r, _ := p.state.Current(n); r == nil {
			continue
		}
		pending[n] = now
		if t, ok := p.pending[n]; ok {
			pending[n] = t
		}
	}
	p.pending = pending
	rejected, rejectedAt := make(map[resource.Name]resource.Rejection, len(a.Refused)), make(map[resource.Name]time.Time, len(a.Refused))
	for _, r := range a.Refused {
		cur, seq := p.state.Current(r.Name)
		if cur == nil || seq > of.seq {
			continue // the rejected content has since been replaced or removed
		}
		r.Hash = cur.Hash
		if len(r.Detail) > maxDetail {
			r.Detail = strings.ToValidUTF8(r.Detail[:maxDetail], "")
		}
		rejected[r.Name], rejectedAt[r.Name] = r, now
		if t, ok := p.rejectedAt[r.Name]; ok && p.rejected[r.Name].Hash == r.Hash {
			rejectedAt[r.Name] = t
		}
	}
	p.setRejected(rejected)
	p.rejectedAt = rejectedAt
}

// disconnect marks the proxy as disconnected. If the scope then has too many disconnected proxies, it
// drops the oldest.
func (c *Cache) disconnect(p *proxy) {
	p.sub, p.since = nil, c.cfg.Now()
	c.updateLag(p)
	c.report(p, false)
	c.settle(p)
	gone := 0
	var oldest *proxy
	for _, q := range p.state.proxies {
		if !q.connected() {
			gone++
			if oldest == nil || q.since.Before(oldest.since) {
				oldest = q
			}
		}
	}
	if gone > c.cfg.MaxDisconnected {
		c.drop(oldest)
	}
	c.notifyObservers()
}

// updateLag recomputes whether the proxy is lagging. On a change it logs and notifies observers.
func (c *Cache) updateLag(p *proxy) {
	reason, from := p.lag(c.cfg.Now(), c.cfg.AckDeadline)
	was := p.lagReason
	p.lagReason, p.lagSince = reason, from
	if was == reason {
		return
	}
	c.report(p, false)
	switch reason {
	case fleet.LagNoAck, fleet.LagPending:
		c.cfg.Log.Warn("proxy is lagging: it has not applied its configuration within the ACK deadline", logkey.Scope, p.state.scope, logkey.NodeID, p.peer.ID, logkey.Reason, reason)
	case "":
		if was != fleet.LagNotConnected {
			c.cfg.Log.Info("proxy has caught up", logkey.Scope, p.state.scope, logkey.NodeID, p.peer.ID)
		}
	}
	c.notifyObservers()
}

func (p *proxy) lag(now time.Time, deadline time.Duration) (reason string, from time.Time) {
	if p.sub == nil {
		return fleet.LagNotConnected, p.since
	}
	if t := p.sub.waiting; !t.IsZero() && !now.Before(t.Add(deadline)) {
		return fleet.LagNoAck, t
	}
	if t := p.oldestPending(); !t.IsZero() && !now.Before(t.Add(deadline)) {
		return fleet.LagPending, t
	}
	return "", time.Time{}
}

func (p *proxy) oldestPending() time.Time {
	var oldest time.Time
	for _, t := range p.pending {
		if oldest.IsZero() || t.Before(oldest) {
			oldest = t
		}
	}
	return oldest
}
