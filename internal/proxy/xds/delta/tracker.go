// Package delta is the delta xDS state machine for one Envoy. It tracks the desired, sent, accepted
// and rejected version of each resource and decides what to send next. It uses no I/O, clock, logger
// or goroutine.
//
// Its inputs are updates, restored state and Envoy's requests. Next returns the responses in the order
// in which they must be sent.
package delta

import (
	"maps"
	"slices"

	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/proxy/xds/kind"
	"aether.io/aether/internal/proxy/xds/lastgood"
)

// Tracker holds the protocol state for one Envoy. Create it with New. It is not safe for concurrent use.
type Tracker struct {
	// DeferRequests leaves a request for an unknown cluster open until an update adds or removes that cluster.
	DeferRequests bool
	requests      []resource.Name // see TakeRequests

	// CopyBudget limits the bytes that Envoy spends on replaced listeners. Zero means no limit.
	CopyBudget int64
	shortfall  int64 // the part of CopyBudget that is not free in Envoy's heap
	copies     int64 // see paceListeners

	// Truncated means that the restored state lacks its last updates.
	Truncated bool

	epoch string // version prefix, unique to this process
	nonce uint64 // nonce of the latest response

	loaded          bool // a configuration, possibly empty, was received or restored
	restored        bool // that configuration was restored, and no update has followed
	ahead           bool // see Ahead
	open            bool // Envoy is connected
	scopesDue       bool // a newly accepted listener may be about to subscribe to scopes
	listenerReplies uint64

	kinds     [kind.Count]state
	own       map[resource.Name]*resource.Resource // desired resources that are not sent to Envoy
	undo      map[resource.Name]*resource.Resource // desired versions before the current update; nil if absent
	touched   map[resource.Name]struct{}           // changed since the last Commit
	rejected  map[resource.Name]resource.Rejection // desired resources that Envoy rejected
	retryable map[resource.Name]struct{}           // rejected for a transient reason
}

// state tracks one resource kind. The fields from subscribed onward are reset for each stream.
type state struct {
	kind     kind.Kind
	entries  map[string]*entry
	leftover map[string]struct{} // names that Envoy may still have from an earlier stream
	tainted  map[string]struct{} // scopes that Envoy may wrongly skip as unchanged; see kind.Mark

	subscribed bool                     // Envoy has subscribed to this kind
	answered   bool                     // Envoy has ACKed or NACKed at least one response
	claimed    map[string]string        // initial resource versions that Envoy reported
	names      map[string]struct{}      // names that Envoy has subscribed to
	have       map[string]resource.Hash // hash accepted on this stream, or absent or unknown
	dirty      map[string]bool          // to be sent; true forces a resend even if Envoy has it
	removals   map[string]struct{}      // to be removed
	delayed    map[string]struct{}      // to be sent later; see paceListeners
	due        map[string]struct{}      // delayed long enough, so that a busier listener cannot starve them
	groups     [][]string               // parts of a rejected response, queued for bisection
	inflight   []*batch                 // sent and awaiting an ACK or NACK, oldest first
}

// batch is one response.
type batch struct {
	nonce            string
	items            []item
	removed          []string
	scopesSubscribed bool // listeners only: Envoy was already subscribed to scopes
	// held means that Envoy is delaying its ACK until clusters finish warming.
	held    bool
	warming map[string]struct{}
}

// item is one resource in a response. A nil res reports that the resource does not exist.
type item struct {
	name string
	res  *resource.Resource
}

// Sentinel values for state.have.
var (
	absent  = resource.Hash{}               // reported to Envoy as nonexistent
	unknown = resource.Hash{0: 1, 31: 0xff} // Envoy may have some version
)

// New returns a Tracker that serves nothing until Update or Restore. epoch must differ from that of
// every earlier process.
func New(epoch string) *Tracker {
	b := &Tracker{
		epoch:     epoch,
		own:       map[resource.Name]*resource.Resource{},
		undo:      map[resource.Name]*resource.Resource{},
		touched:   map[resource.Name]struct{}{},
		rejected:  map[resource.Name]resource.Rejection{},
		retryable: map[resource.Name]struct{}{},
	}
	for k := range kind.Kind(kind.Count) {
		b.kinds[k] = state{kind: k, entries: map[string]*entry{}, leftover: map[string]struct{}{}, tainted: map[string]struct{}{}}
		b.kinds[k].reset()
	}
	return b
}

func (s *state) reset() {
	s.subscribed, s.answered, s.groups, s.inflight, s.claimed = false, false, nil, nil, nil
	s.names, s.have = map[string]struct{}{}, map[string]resource.Hash{}
	s.dirty, s.removals = map[string]bool{}, map[string]struct{}{}
	s.delayed, s.due = map[string]struct{}{}, map[string]struct{}{}
}

// Restore loads the last known good state. Call it before any other method.
func (b *Tracker) Restore(im *lastgood.Image) {
	b.loaded, b.restored = true, true
	for n, r := range im.Resources {
		k, ok := kind.Of(n.TypeURL)
		if !ok {
			b.own[n] = r
			continue
		}
		e := &entry{want: r}
		f, refused := im.Refused[n]
		if live := im.Fallback[n]; live != nil {
			e.accept(k, live)
		} else if !refused {
			e.accept(k, r)
		}
		if refused {
			e.reject(f.Hash, f.Detail)
			b.rejected[n] = f
			if kind.Transient(f.Detail) {
				b.retryable[n] = struct{}{}
			}
		}
		b.kinds[k].entries[n.Name] = e
	}
}

// Update applies an update from the controller to the desired state. The update is relative to the
// last Commit or Checkpoint; any update since then is rolled back first.
func (b *Tracker) Update(u resource.Update) {
	b.loaded, b.restored, b.ahead = true, false, false
	stale := b.undo
	b.undo = map[resource.Name]*resource.Resource{}
	for n, r := range stale {
		b.want(n, r)
	}
	clear(b.undo)
	in := make(map[resource.Name]struct{}, len(u.Changed))
	for _, r := range u.Changed {
		in[r.Name] = struct{}{}
		b.want(r.Name, r)
	}
	for _, n := range u.Removed {
		known := b.wanted(n) != nil
		if b.want(n, nil); !known && n.TypeURL == kind.Clusters.TypeURL() {
			b.kinds[kind.Clusters].refuse(n.Name)
		}
	}
	if !u.Full {
		return
	}
	drop := func(n resource.Name) {
		if _, ok := in[n]; !ok {
			b.want(n, nil)
		}
	}
	for n := range b.own {
		drop(n)
	}
	for k := range kind.Kind(kind.Count) {
		for n := range b.kinds[k].entries {
			drop(resource.Name{TypeURL: k.TypeURL(), Name: n})
		}
	}
}

// want sets the desired version of n. A nil r deletes it.
func (b *Tracker) want(n resource.Name, r *resource.Resource) {
	old := b.wanted(n)
	if old == r || old != nil && r != nil && old.Hash == r.Hash {
		return // unchanged, so any rejection still applies
	}
	if _, ok := b.undo[n]; !ok {
		b.undo[n] = old
	}
	b.touched[n] = struct{}{}
	k, ok := kind.Of(n.TypeURL)
	if !ok {
		if r == nil {
			delete(b.own, n)
		} else {
			b.own[n] = r
		}
		return
	}
	s := &b.kinds[k]
	e := s.entries[n.Name]
	if e == nil {
		e = &entry{}
		s.entries[n.Name] = e
	}
	e.want = r
	b.syncRejections(s, n.Name)
	s.touch(n.Name, false)
}

func (b *Tracker) wanted(n resource.Name) *resource.Resource {
	k, ok := kind.Of(n.TypeURL)
	if !ok {
		return b.own[n]
	}
	if e := b.kinds[k].entries[n.Name]; e != nil {
		return e.want
	}
	return nil
}

// Commit makes the desired state the base for later updates. It returns the changes since the last
// Commit as a record to persist. The caller sets the record's Version and Mark.
func (b *Tracker) Commit() lastgood.Record {
	var rec lastgood.Record
	for _, n := range slices.SortedFunc(maps.Keys(b.touched), resource.Name.Compare) {
		w := b.wanted(n)
		if w == nil {
			rec.Removed = append(rec.Removed, n)
			continue
		}
		rec.Resources = append(rec.Resources, w)
		if f, ok := b.rejected[n]; ok {
			rec.Refused = append(rec.Refused, f)
		}
		if k, ok := kind.Of(n.TypeURL); ok {
			if live := b.kinds[k].entries[n.Name].live; live != nil && live.Hash != w.Hash {
				rec.Fallback = append(rec.Fallback, live) // Envoy rejected w or has not validated it yet
			}
		}
	}
	// Iterating over a cleared map would cost as much as its largest size, which is the whole configuration.
	b.touched, b.undo = map[resource.Name]struct{}{}, map[resource.Name]*resource.Resource{}
	return rec
}

// Checkpoint makes the desired state the base for later updates, although Envoy has not acknowledged it. The
// next Commit includes its changes.
func (b *Tracker) Checkpoint() { clear(b.undo) }

// Unacknowledged returns the desired resources that have changed since the last Commit, sorted.
func (b *Tracker) Unacknowledged() []resource.Name {
	var out []resource.Name
	for n := range b.touched {
		if b.wanted(n) != nil {
			out = append(out, n)
		}
	}
	slices.SortFunc(out, resource.Name.Compare)
	return out
}

// Uncommitted reports whether there are changes since the last Commit.
func (b *Tracker) Uncommitted() bool { return len(b.touched) > 0 }

// Rejected returns the desired resources that Envoy rejected, sorted.
func (b *Tracker) Rejected() []resource.Rejection {
	return slices.SortedFunc(maps.Values(b.rejected), func(x, y resource.Rejection) int { return x.Compare(y.Name) })
}

// Pending returns the warming clusters, the resources that wait for them, and the delayed listeners, sorted.
func (b *Tracker) Pending() []resource.Name {
	var out []resource.Name
	add := func(k kind.Kind, n string) { out = append(out, resource.Name{TypeURL: k.TypeURL(), Name: n}) }
	for _, t := range b.kinds[kind.Clusters].inflight {
		for n := range t.warming {
			add(kind.Clusters, n)
		}
	}
	for _, k := range []kind.Kind{kind.Scopes, kind.Filters, kind.Listeners} {
		for n := range b.kinds[k].dirty {
			add(k, n)
		}
	}
	for n := range b.kinds[kind.Listeners].delayed {
		add(kind.Listeners, n)
	}
	slices.SortFunc(out, resource.Name.Compare)
	return slices.Compact(out)
}

// ListenerReplies returns the number of listener responses that Envoy has ACKed or NACKed.
func (b *Tracker) ListenerReplies() uint64 { return b.listenerReplies }

// Ports returns the TCP ports of the accepted listeners that are still desired, sorted.
func (b *Tracker) Ports() []uint32 {
	var ports []uint32
	for _, e := range b.kinds[kind.Listeners].entries {
		if e.live != nil && e.want != nil && e.rejection(e.live.Hash) == nil {
			ports = append(ports, kind.PortsOf(e.live)...)
		}
	}
	slices.Sort(ports)
	return slices.Compact(ports)
}
