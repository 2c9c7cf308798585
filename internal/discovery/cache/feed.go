package cache

import (
	"aether.io/aether/internal/model/fleet"
	"aether.io/aether/internal/model/scope"
	"aether.io/aether/internal/process/run"
)

// feed collects the changes to this replica's own clients for one other replica. It is guarded by the
// cache's mutex.
type feed struct {
	started bool
	dirty   map[clientKey]bool // true if the client's details changed too
	changed run.Signal
}

type clientKey struct {
	scope scope.Scope
	id    string
}

// Reports subscribes to the state of this replica's own clients. The first call of next returns a full
// report, and each later call returns the clients that have changed since. changed is signaled when
// there are any. The caller must call stop.
func (c *Cache) Reports() (next func() fleet.Report, changed <-chan struct{}, stop func()) {
	f := &feed{dirty: map[clientKey]bool{}, changed: run.NewSignal()}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.feeds[f] = struct{}{}
	return func() fleet.Report { return c.nextReport(f) }, f.changed, func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		delete(c.feeds, f)
	}
}

// report queues a changed record for the other replicas, unless it came from one of them.
func (c *Cache) report(p *proxy, details bool) {
	if p.remote() {
		return
	}
	key := clientKey{p.state.scope, p.peer.ID}
	for f := range c.feeds {
		f.dirty[key] = f.dirty[key] || details
		f.changed.Send()
	}
}

func (c *Cache) nextReport(f *feed) fleet.Report {
	c.mu.Lock()
	defer c.mu.Unlock()
	r := fleet.Report{Full: !f.started}
	if r.Full {
		f.started = true
		for s, a := range c.scopes {
			for id := range a.records {
				if a.record(id, "") != nil {
					f.dirty[clientKey{s, id}] = true
				}
			}
		}
	}
	for key, details := range f.dirty {
		client := fleet.Client{Scope: key.scope, ID: key.id, Removed: true}
		if a := c.scopes[key.scope]; a != nil {
			if p := a.record(key.id, ""); p != nil {
				client = p.client(details)
			}
		}
		r.Clients = append(r.Clients, client)
	}
	clear(f.dirty)
	return r
}

// client exports a local record. It shares the record's maps, which are replaced but never modified.
func (p *proxy) client(details bool) fleet.Client {
	out := fleet.Client{
		Scope: p.state.scope, ID: p.peer.ID, Connected: p.connected(), Since: p.since,
		Version: p.version, Mark: p.mark, Answered: p.answered, InitialDiff: p.initialDiff,
		Pending: p.pending, Rejected: p.rejected, RejectedAt: p.rejectedAt, Lag: p.lagReason, LagSince: p.lagSince,
	}
	if details {
		out.Details = &fleet.Details{Peer: p.peer, BoundPorts: p.ports, Status: p.status}
	}
	return out
}
