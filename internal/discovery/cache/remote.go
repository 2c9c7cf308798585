package cache

import (
	"slices"

	"aether.io/aether/internal/model/fleet"
	"aether.io/aether/internal/model/scope"
)

// Merge applies another replica's report, after which every query includes that replica's clients.
// Clients that a full report omits become disconnected, so an empty full report records that the
// replica is gone. replica must not be empty.
func (c *Cache) Merge(replica string, r fleet.Report) {
	c.mu.Lock()
	defer c.mu.Unlock()
	type ackKey struct {
		scope   scope.Scope
		version string
		lagging bool
	}
	acks := map[ackKey]*remoteAck{}
	reported := make(map[*proxy]bool, len(r.Clients))
	for i := range r.Clients {
		client := &r.Clients[i]
		p := c.mergeClient(replica, client)
		if p == nil {
			continue
		}
		reported[p] = true
		key := ackKey{client.Scope, client.Version, client.Lag != ""}
		if p.acked && acks[key] == nil {
			acks[key] = &remoteAck{version: client.Version, mark: client.Mark, lagging: key.lagging}
		}
		p.ack = acks[key]
		c.settle(p)
	}
	if r.Full {
		c.disconnectOthers(replica, reported)
	}
	c.notifyObservers()
}

// mergeClient updates the record of a remote client. It returns nil if there is no record afterwards.
func (c *Cache) mergeClient(replica string, client *fleet.Client) *proxy {
	a := c.scopes[client.Scope]
	var p *proxy
	if a != nil {
		p = a.record(client.ID, replica)
	}
	switch {
	case client.Removed && p != nil:
		c.drop(p)
		c.pruneNode(a)
		return nil
	case client.Removed, p == nil && client.Details == nil: // the record has expired here first
		return nil
	case a == nil:
		a = c.ensureScope(client.Scope)
		a.unpublished = true
	}
	if p == nil {
		p = a.addRecord(client.ID, replica)
	}
	if d := client.Details; d != nil {
		if d.Peer.PodUID != p.peer.PodUID {
			p.seq = 0
		}
		p.peer, p.ports, p.status = d.Peer, d.BoundPorts, d.Status
	}
	if p.acked = client.Version != ""; !p.acked {
		p.seq = 0
	}
	p.reached() // resolves the previous ACK, in case the new one matches no checkpoint
	p.remoteOpen, p.since = client.Connected, client.Since
	p.version, p.answered, p.initialDiff = client.Version, client.Answered, client.InitialDiff
	p.pending, p.rejectedAt = client.Pending, client.RejectedAt
	p.lagReason, p.lagSince = client.Lag, client.LagSince
	p.setRejected(client.Rejected)
	return p
}

// disconnectOthers marks a replica's clients as disconnected, except for the reported ones.
func (c *Cache) disconnectOthers(replica string, reported map[*proxy]bool) {
	now := c.cfg.Now()
	for _, a := range c.scopes {
		for id := range a.records {
			if p := a.record(id, replica); p != nil && p.remoteOpen && !reported[p] {
				p.remoteOpen, p.since = false, now
				p.lagReason, p.lagSince = fleet.LagNotConnected, now
				c.settle(p)
			}
		}
	}
}

// A pod has one record per replica that has served it. Queries see only the listed one.

// record returns the record that a replica has of a pod, or nil. The empty name is this replica.
func (a *scopeState) record(id, replica string) *proxy {
	for _, p := range a.records[id] {
		if p.replica == replica {
			return p
		}
	}
	return nil
}

// addRecord creates an empty record. The caller must fill it in and call settle.
func (a *scopeState) addRecord(id, replica string) *proxy {
	p := &proxy{state: a, replica: replica, peer: fleet.Peer{ID: id}}
	a.records[id] = append(a.records[id], p)
	if p.remote() {
		a.remote++
	}
	return p
}

// settle updates the list after a record has changed. It drops a disconnected record if the pod is
// deleted, and otherwise schedules its expiry.
func (c *Cache) settle(p *proxy) {
	if !p.connected() {
		if _, deleted := c.deleted[p.peer.PodUID]; deleted {
			c.drop(p)
			return
		}
		c.arm(p.since.Add(c.cfg.Retention))
	}
	c.relist(p.state, p.peer.ID)
}

func (c *Cache) drop(p *proxy) {
	a, id := p.state, p.peer.ID
	p.setRejected(nil)
	if p.remote() {
		a.remote--
	}
	a.records[id] = slices.DeleteFunc(slices.Clone(a.records[id]), func(q *proxy) bool { return q == p })
	c.relist(a, id)
	c.report(p, false)
}

// relist selects the record that represents a pod in queries.
func (c *Cache) relist(a *scopeState, id string) {
	var best *proxy
	for _, p := range a.records[id] {
		if best == nil || p.supersedes(best) {
			best = p
		}
	}
	i, listed := slices.BinarySearch(a.ids, id)
	if best == nil {
		delete(a.records, id)
		delete(a.proxies, id)
		delete(a.ports, id)
		if listed {
			a.ids = slices.Delete(a.ids, i, i+1)
		}
		return
	}
	if !listed {
		a.ids = slices.Insert(a.ids, i, id)
	}
	if a.proxies[id] = best; !slices.Equal(a.ports[id], best.ports) {
		a.ports[id] = best.ports
		c.bindings++
	}
}

// supersedes reports whether p describes the pod better than q. While a pod has streams to two
// replicas, the older stream represents it until the newer one has been acknowledged.
func (p *proxy) supersedes(q *proxy) bool {
	switch {
	case p.connected() != q.connected():
		return p.connected()
	case p.connected() && p.acked != q.acked && p.peer.PodUID == q.peer.PodUID:
		return p.acked
	}
	return p.since.After(q.since)
}

// Forget removes the clients of a terminating or deleted pod, as soon as they are disconnected.
func (c *Cache) Forget(podUID string) {
	if podUID == "" {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	now := c.cfg.Now()
	for uid, at := range c.deleted {
		if now.Sub(at) > c.cfg.Retention {
			delete(c.deleted, uid)
		}
	}
	c.deleted[podUID] = now
	for _, a := range c.scopes {
		for _, records := range a.records {
			for _, p := range records {
				if p.peer.PodUID == podUID && !p.connected() {
					c.drop(p)
					c.notifyObservers()
				}
			}
		}
		c.pruneNode(a)
	}
}
