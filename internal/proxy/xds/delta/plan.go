package delta

import (
	"maps"
	"slices"

	discoveryv3 "github.com/envoyproxy/go-control-plane/envoy/service/discovery/v3"

	"aether.io/aether/internal/proxy/xds/kind"
)

const (
	maxResponse        = 4 << 20 // payload bytes per response; a single resource may exceed it
	maxInflight        = 8       // responses per kind; only secrets and warming clusters can have more than one
	maxMissingClusters = 64      // with more new clusters than this, assume that every scope and listener uses one
)

// Next returns the responses that are ready. They must be sent in order.
//
// Additions and changes come first: clusters, their endpoints, scopes, filters, then listeners. A scope,
// filter or listener waits until Envoy has every cluster it refers to. Each kind waits for the ACK or
// NACK of its previous response.
//
// Removals follow in reverse order, one kind at a time.
func (b *Tracker) Next() []*discoveryv3.DeltaDiscoveryResponse {
	if !b.serving() {
		return nil
	}
	var out []*discoveryv3.DeltaDiscoveryResponse
	for k := range kind.Kind(kind.Count) {
		for t := b.nextBatch(k); t != nil; t = b.nextBatch(k) { // until the kind is busy or has nothing to send
			out = append(out, b.send(k, t))
		}
	}
	if b.readyForRemovals() {
		for _, k := range []kind.Kind{kind.Listeners, kind.Filters, kind.Scopes, kind.Clusters, kind.Endpoints, kind.Secrets, kind.Runtime} {
			if t := b.kinds[k].takeRemovals(); t != nil {
				return append(out, b.send(k, t))
			}
		}
	}
	return out
}

// Settled reports whether Envoy has ACKed or NACKed everything that can currently be sent. It is
// meaningful only after a call to Next.
func (b *Tracker) Settled() bool {
	if !b.serving() || b.scopesDue || !b.kinds[kind.Clusters].answered || !b.kinds[kind.Listeners].answered {
		return false
	}
	for k := range kind.Kind(kind.Count) {
		if s := &b.kinds[k]; len(s.groups) > 0 || s.awaitingReply() {
			return false
		}
	}
	return true
}

// readyForRemovals reports whether all additions and changes are complete, so that removals can be sent.
func (b *Tracker) readyForRemovals() bool {
	for k := range kind.Kind(kind.Count) {
		if len(b.kinds[k].dirty) > 0 {
			return false
		}
	}
	return b.Settled()
}

// busy reports whether the next response must wait for an ACK or NACK.
func (s *state) busy() bool {
	return s.kind != kind.Secrets && s.awaitingReply() || len(s.inflight) >= maxInflight
}

// awaitingReply reports whether an ACK or NACK is outstanding, other than one delayed by warming.
func (s *state) awaitingReply() bool {
	return slices.ContainsFunc(s.inflight, func(t *batch) bool { return !t.held })
}

// nextBatch dequeues the next batch of additions and changes for a kind, or returns nil if none is ready.
func (b *Tracker) nextBatch(k kind.Kind) *batch {
	s := &b.kinds[k]
	if !s.subscribed || s.busy() {
		return nil
	}
	late := k == kind.Scopes || k == kind.Filters || k == kind.Listeners
	if scopes := &b.kinds[kind.Scopes]; k == kind.Listeners &&
		(scopes.busy() || len(scopes.dirty) > 0 && b.kinds[kind.Clusters].busy()) || late && !b.kinds[kind.Clusters].answered {
		return nil // send dependencies first: clusters before scopes, and scopes before listeners
	}
	var fresh [][]byte
	if late {
		fresh = b.missingClusters()
	}
	t := &batch{items: s.take(fresh)}
	if k == kind.Listeners && len(t.items) > 0 {
		t.items = b.paceListeners(t.items)
		if len(t.items) == 0 {
			return b.nextBatch(k) // the delayed listeners may have filled the response
		}
	}
	if len(t.items) > 0 && len(s.dirty) == 0 {
		s.dirty = map[string]bool{} // iteration costs as much as a map's largest size
	}
	if len(t.items) == 0 && (s.answered || k.Named() || len(s.dirty) > 0) {
		return nil
	}
	if k == kind.Clusters {
		b.pushEndpoints(t.items)
	}
	if k == kind.Listeners {
		t.removed = s.replaced(t.items)
		t = s.closeSocketsFirst(t)
		t.scopesSubscribed = b.kinds[kind.Scopes].subscribed
	}
	return t
}

// take dequeues the items for one response. Bisection groups take priority over dirty resources.
func (s *state) take(fresh [][]byte) []item {
	for len(s.groups) > 0 {
		names := s.groups[0]
		s.groups = s.groups[1:]
		if items := s.pick(names, fresh); len(items) > 0 {
			return items
		}
	}
	return s.pick(slices.Sorted(maps.Keys(s.dirty)), fresh)
}

func (s *state) pick(names []string, fresh [][]byte) []item {
	var items []item
	size := 0
	for _, n := range names {
		t := s.entries[n].target()
		if t == nil && !s.kind.Named() {
			s.touch(n, false)
			continue
		}
		if t != nil {
			if kind.Mentions(t.Payload, fresh) {
				s.dirty[n] = true // a name from a bisection group may not be dirty yet
				continue
			}
			// Send secrets one at a time. Envoy remembers a secret that it rejected in a batch, and
			// would ACK it without validation if it were resent alone.
			size += len(t.Payload)
			if len(items) > 0 && (size > maxResponse || s.kind == kind.Secrets) {
				s.dirty[n] = true
				continue
			}
		}
		delete(s.dirty, n)
		items = append(items, item{name: n, res: t})
	}
	return items
}

// pushEndpoints queues the endpoints of the given clusters. After each cluster change, Envoy waits for
// the endpoints again without requesting them. Until its first reply to a cluster response, it accepts
// only endpoints that it has subscribed to.
func (b *Tracker) pushEndpoints(clusters []item) {
	s := &b.kinds[kind.Endpoints]
	if !s.subscribed {
		return
	}
	for _, c := range clusters {
		n := kind.EndpointsOf(c.res)
		if n == "" {
			continue
		}
		if _, asked := s.names[n]; asked || b.kinds[kind.Clusters].answered {
			s.touch(n, true)
		}
	}
}

// replaced dequeues the removals of listeners whose port an added listener takes over. Envoy reuses
// the socket if both changes are in one response.
func (s *state) replaced(added []item) []string {
	if len(s.removals) == 0 {
		return nil
	}
	taken := map[uint32]struct{}{}
	for _, i := range added {
		for _, p := range kind.PortsOf(i.res) {
			taken[p] = struct{}{}
		}
	}
	var out []string
	for _, n := range slices.Sorted(maps.Keys(s.removals)) {
		e := s.entries[n]
		if e == nil || e.live == nil {
			continue
		}
		if slices.ContainsFunc(kind.PortsOf(e.live), func(p uint32) bool { _, ok := taken[p]; return ok }) {
			out = append(out, n)
			s.have[n] = unknown
			delete(s.removals, n)
		}
	}
	return out
}

// takeRemovals dequeues all removals of a kind as one batch.
func (s *state) takeRemovals() *batch {
	if !s.subscribed || len(s.removals) == 0 {
		return nil
	}
	t := &batch{}
	for _, n := range slices.Sorted(maps.Keys(s.removals)) {
		if s.kind.Named() {
			t.items = append(t.items, item{name: n})
		} else {
			t.removed = append(t.removed, n)
			s.have[n] = unknown // forces a resend if it is added again before the ACK
		}
	}
	clear(s.removals)
	return t
}

// missingClusters returns the desired clusters that Envoy does not have yet, encoded by kind.Field. If there are
// too many, it returns a single nil field, which matches every payload.
func (b *Tracker) missingClusters() [][]byte {
	s := &b.kinds[kind.Clusters]
	names := map[string]struct{}{}
	add := func(n string) {
		if have, known := s.have[n]; !known || have == unknown {
			names[n] = struct{}{}
		}
	}
	for _, g := range append(slices.Clip(s.groups), slices.Collect(maps.Keys(s.dirty))) {
		for _, n := range g {
			add(n)
		}
	}
	for _, t := range s.inflight {
		for _, i := range t.items {
			if _, warms := t.warming[i.name]; warms || !t.held {
				add(i.name)
			}
		}
	}
	if len(names) > maxMissingClusters {
		return [][]byte{nil}
	}
	var out [][]byte
	for n := range names {
		out = append(out, kind.Field(n))
	}
	return out
}

// SetWarming records which clusters are warming, so that the ACK that Envoy delays for them does not block
// unrelated resources.
func (b *Tracker) SetWarming(warming []string) {
	for _, t := range b.kinds[kind.Clusters].inflight {
		t.held, t.warming = true, map[string]struct{}{}
		for _, i := range t.items {
			if slices.Contains(warming, i.name) {
				t.warming[i.name] = struct{}{}
			}
		}
	}
	// Warming shows that Envoy has processed the first response, even without its ACK.
	b.kinds[kind.Clusters].answered = b.kinds[kind.Clusters].answered || len(b.kinds[kind.Clusters].inflight) > 0
}

// Unanswered reports whether cluster responses, and whether other responses, are in flight.
func (b *Tracker) Unanswered() (clusters, others bool) {
	for k := range kind.Kind(kind.Count) {
		sent := len(b.kinds[k].inflight) > 0
		clusters, others = clusters || sent && k == kind.Clusters, others || sent && k != kind.Clusters
	}
	return clusters, others
}

// ClustersAnswered reports whether Envoy has left its initialization of clusters, and answered every cluster response.
func (b *Tracker) ClustersAnswered() bool {
	clusters := &b.kinds[kind.Clusters]
	return clusters.answered && len(clusters.inflight) == 0 && b.kinds[kind.Listeners].answered
}

// StopAwaitingScopes stops waiting for the accepted listeners to subscribe to scopes.
func (b *Tracker) StopAwaitingScopes() { b.scopesDue = false }

// Retry requeues the resources that Envoy rejected for a transient reason.
func (b *Tracker) Retry() {
	for n := range b.retryable {
		k, _ := kind.Of(n.TypeURL)
		e := b.kinds[k].entries[n.Name]
		for i := range e.rejections {
			e.rejections[i].retry = e.rejections[i].retry || kind.Transient(e.rejections[i].detail)
		}
		b.kinds[k].touch(n.Name, false)
	}
}

// HasRetryable reports whether Retry has any resources to requeue.
func (b *Tracker) HasRetryable() bool { return len(b.retryable) > 0 }
