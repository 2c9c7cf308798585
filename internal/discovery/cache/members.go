package cache

import (
	"aether.io/aether/internal/model/fleet"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/model/scope"
)

// Members lists the scope's connected and recently disconnected proxies, sorted by pod name. Each entry
// shows the proxy's progress toward position and the current content of the named resources. Lagging
// proxies are included.
func (c *Cache) Members(s scope.Scope, names []resource.Name, position uint64) []fleet.Member {
	c.mu.Lock()
	defer c.mu.Unlock()
	a := c.scopes[s]
	if a == nil {
		return nil
	}
	out := make([]fleet.Member, 0, len(a.ids))
	for _, id := range a.ids {
		out = append(out, a.proxies[id].member(names, position))
	}
	return out
}

func (p *proxy) member(names []resource.Name, position uint64) fleet.Member {
	m := fleet.Member{Name: p.peer.ID, UID: p.peer.PodUID, Connected: p.connected()}
	if p.acked {
		m.Reached = min(p.reached(), position)
	}
	for _, n := range names {
		if len(p.rejected) > 0 && p.rejects(n) {
			m.Lag, m.Since, m.Detail = fleet.LagRejected, p.rejectedAt[n], p.rejected[n].Detail
			return m
		}
	}
	for _, n := range names {
		if t, ok := p.pending[n]; ok {
			m.Lag, m.Since = fleet.LagPending, t
			return m
		}
	}
	switch {
	case p.acked && p.reached() >= position:
	case !p.connected():
		m.Lag, m.Since = fleet.LagNotConnected, p.since
	case !p.acked:
		m.Lag, m.Since = fleet.LagNoAck, p.since
	case p.remote():
		m.Lag, m.Since = fleet.LagNoAck, p.lagSince
	default:
		m.Lag, m.Since = fleet.LagNoAck, p.sub.waiting
	}
	return m
}
