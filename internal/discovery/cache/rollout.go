package cache

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"aether.io/aether/internal/model/fleet"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/model/scope"
)

// maxListed is the maximum length of each list of proxies in a [fleet.Verdict].
const maxListed = 10

// unbound is the reason reported for a proxy that has the configuration but has not bound the port.
const unbound = "Unbound"

// Proxies lists the connected and recently disconnected proxies of all replicas, sorted by scope and pod
// name. An agent is listed once, in the Mesh scope.
func (c *Cache) Proxies() []fleet.Proxy {
	return slices.DeleteFunc(c.Clients(), func(p fleet.Proxy) bool { return p.Scope == scope.Trust() })
}

// Clients is like Proxies, but also lists the registrars, in the Trust scope.
func (c *Cache) Clients() []fleet.Proxy {
	c.mu.Lock()
	defer c.mu.Unlock()
	var out []fleet.Proxy
	for _, a := range c.scopes {
		if a.isNode() {
			continue
		}
		for _, id := range a.ids {
			out = append(out, c.withNodeStream(a.proxies[id].observed()))
		}
	}
	slices.SortStableFunc(out, func(x, y fleet.Proxy) int {
		return cmp.Or(strings.Compare(x.ScopeName, y.ScopeName), strings.Compare(x.ID, y.ID))
	})
	return out
}

// Reported returns the current resources that any proxy rejects, and a counter of changes to bound
// ports. Scopes without rejections are skipped without visiting their proxies.
func (c *Cache) Reported() fleet.Reported {
	c.mu.Lock()
	defer c.mu.Unlock()
	out := fleet.Reported{Bindings: c.bindings}
	for s, a := range c.scopes {
		if a.rejecting == 0 {
			continue
		}
		known := map[resource.Name]bool{}
		for _, id := range a.ids {
			p := a.proxies[id]
			for n, r := range p.rejected {
				if !known[n] && p.rejects(n) {
					known[n] = true
					out.Refused = append(out.Refused, fleet.ScopeRejection{Scope: s, Rejection: r})
				}
			}
		}
	}
	slices.SortFunc(out.Refused, func(x, y fleet.ScopeRejection) int {
		return cmp.Or(strings.Compare(x.Scope.String(), y.Scope.String()), x.Compare(y.Name))
	})
	return out
}

func (p *proxy) observed() fleet.Proxy {
	a := p.state
	out := fleet.Proxy{
		Peer: p.peer, Scope: a.scope, ScopeName: a.scope.String(),
		Replica: cmp.Or(p.replica, a.cache.cfg.Replica), Remote: p.remote(),
		Connected: p.connected(), Since: p.since,
		Version: p.version, Current: p.acked && (p.version == a.Version() || p.remote() && p.reached() == a.Seq()) && len(p.pending) == 0,
		Laggard: p.lagReason, LaggardFrom: p.lagSince,
		Pending:    slices.SortedFunc(maps.Keys(p.pending), resource.Name.Compare),
		BoundPorts: p.ports, Status: p.status,
	}
	if v := p.status.EnvoyVersion; v != "" { // more recent than the version in Subscribe
		out.EnvoyVersion = v
	}
	for _, r := range p.rejected {
		if p.rejects(r.Name) {
			out.Refused = append(out.Refused, r)
		}
	}
	slices.SortFunc(out.Refused, func(x, y resource.Rejection) int { return x.Compare(y.Name) })
	return out
}

// rejects reports whether the proxy rejects the current content of the named resource.
func (p *proxy) rejects(n resource.Name) bool {
	r, ok := p.rejected[n]
	if !ok {
		return false
	}
	cur, _ := p.state.Current(n)
	return cur != nil && cur.Hash == r.Hash
}

// holdsRejected reports whether a remote proxy rejects any content of the named resources. If that is not
// the current content, the proxy does not have the current content, whatever its watermark says: the
// replicas differ in a quarantine entry.
func (p *proxy) holdsRejected(names []resource.Name) bool {
	return p.remote() && len(p.rejected) > 0 && slices.ContainsFunc(names, func(n resource.Name) bool {
		_, ok := p.rejected[n]
		return ok
	})
}

// Verdict reports how many proxies run all of the named resources and, if port is not 0, have bound
// it. A resource that is not in the scope is not live on any proxy.
//
// A proxy is counted if it is connected, has sent at least one ACK or NACK, has not missed the ACK
// deadline, and has none of the named resources warming for longer than that deadline. A resource that
// never finishes warming therefore does not affect the result for other resources.
func (c *Cache) Verdict(s scope.Scope, names []resource.Name, port uint32) fleet.Verdict {
	return c.verdict(s, names, port, false)
}

// LocalVerdict is like Verdict, but counts only the proxies that this replica serves. Use it for
// resources that other replicas do not publish.
func (c *Cache) LocalVerdict(s scope.Scope, names []resource.Name, port uint32) fleet.Verdict {
	return c.verdict(s, names, port, true)
}

func (c *Cache) verdict(s scope.Scope, names []resource.Name, port uint32, local bool) fleet.Verdict {
	c.mu.Lock()
	defer c.mu.Unlock()
	v := fleet.Verdict{At: c.cfg.Now()}
	a := c.scopes[s]
	if a == nil {
		return v
	}
	present, need := true, uint64(0)
	for _, n := range names {
		r, seq := a.Current(n)
		present = present && r != nil
		need = max(need, seq)
	}
	for _, id := range a.ids {
		p := a.proxies[id]
		if local && p.remote() {
			continue
		}
		if lag, ok := p.excluded(names, v.At.Add(-c.cfg.AckDeadline)); ok {
			v.Laggards = appendBounded(v.Laggards, lag)
			continue
		}
		if v.Total++; !p.status.KnowsRules {
			v.WithoutRules++
		}
		if !p.status.KnowsExtensions {
			v.WithoutExtensions++
		}
		runs, rejects := present && p.reached() >= need && !p.warming(names) && !p.holdsRejected(names), false
		for _, n := range names {
			if len(p.rejected) > 0 && p.rejects(n) {
				runs, rejects = false, true
				if len(v.Refused) < maxListed {
					v.Refused = append(v.Refused, fleet.ProxyRejection{Proxy: id, Rejection: p.rejected[n]})
				}
			}
		}
		switch {
		case rejects:
			v.Refusing++
		case !runs:
		case port != 0 && !p.bound(port):
			v.Unbound = appendBounded(v.Unbound, fleet.Laggard{Proxy: id, Reason: unbound, Since: p.since})
		default:
			v.Live++
		}
	}
	return v
}

// excluded reports whether, and why, the proxy is left out of the rollout counts. Resources that have
// been warming since cutoff or earlier are overdue.
func (p *proxy) excluded(names []resource.Name, cutoff time.Time) (fleet.Laggard, bool) {
	lag := fleet.Laggard{Proxy: p.peer.ID, Reason: p.lagReason, Since: p.lagSince}
	switch {
	case p.lagReason == fleet.LagNotConnected, p.lagReason == fleet.LagNoAck:
		return lag, true
	case !p.acked:
		lag.Reason, lag.Since = fleet.LagNoAck, p.since
		return lag, true
	case len(p.pending) == 0:
		return lag, false
	}
	for _, n := range names {
		if t, ok := p.pending[n]; ok && !t.After(cutoff) {
			lag.Reason, lag.Since = fleet.LagPending, t
			return lag, true
		}
	}
	return lag, false
}

func (p *proxy) warming(names []resource.Name) bool {
	if len(p.pending) == 0 {
		return false
	}
	return slices.ContainsFunc(names, func(n resource.Name) bool {
		_, ok := p.pending[n]
		return ok
	})
}

func (p *proxy) bound(port uint32) bool {
	_, ok := slices.BinarySearch(p.ports, port)
	return ok
}

func appendBounded(list []fleet.Laggard, l fleet.Laggard) []fleet.Laggard {
	if len(list) < maxListed {
		list = append(list, l)
	}
	return list
}
