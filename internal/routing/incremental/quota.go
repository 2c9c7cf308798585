package incremental

import "aether.io/aether/internal/routing/quota"

// Quota connects one quota tracker per key to the graph. A reader is invalidated only when its own
// member is updated, or gains or loses its grant.
type Quota[G, M, I comparable] struct {
	limit    int64
	cost     func(I) int64
	compare  func(a, b M) int
	trackers table[G, tracker[G, M, I]]
}

type tracker[G, M, I comparable] struct {
	*quota.Tracker[grantEntry[G, M, I], I]
	grants table[M, grant[G, M, I]]
	in     *Quota[G, M, I]
}

// grant tracks the node that requests quota for one member, and the nodes that depend on the result.
type grant[G, M, I comparable] struct {
	requested bool
	owner     *Node
	readBy    readers
	of        *entry[G, tracker[G, M, I]]
}

// grantEntry implements dependency and put. It also stands for its member in the tracker, because a pointer
// is smaller than most keys.
type grantEntry[G, M, I comparable] struct{ *entry[M, grant[G, M, I]] }

func (e grantEntry[G, M, I]) readers() *readers { return &e.value.readBy }

func (e grantEntry[G, M, I]) owner() **Node { return &e.value.owner }

func (e grantEntry[G, M, I]) tracker() *tracker[G, M, I] { return &e.value.of.value }

func (e grantEntry[G, M, I]) undo() {
	if e.value.requested {
		e.value.requested = false
		e.invalidate(e.tracker().Remove(e))
		e.dropIfUnused()
	}
}

func (e grantEntry[G, M, I]) dropIfUnused() {
	if a := e.tracker(); !e.value.requested && e.value.readBy.empty() && a.grants.remove(e.entry) && a.grants.empty() {
		a.in.trackers.remove(e.value.of)
	}
}

// invalidate invalidates the readers of this member and of the others.
func (e grantEntry[G, M, I]) invalidate(others []grantEntry[G, M, I]) {
	e.value.readBy.invalidate()
	for _, other := range others {
		other.value.readBy.invalidate()
	}
}

// NewQuota returns an empty Quota. The limit applies to each key separately.
func NewQuota[G, M, I comparable](limit int64, cost func(I) int64, compare func(a, b M) int) *Quota[G, M, I] {
	return &Quota[G, M, I]{limit: limit, cost: cost, compare: compare}
}

func (l *Quota[G, M, I]) ensure(k G, m M) grantEntry[G, M, I] {
	a, added := l.trackers.ensure(k)
	if added {
		a.value.in = l
		a.value.Tracker = quota.New(l.limit, l.cost, func(x, y grantEntry[G, M, I]) int { return l.compare(x.key, y.key) })
	}
	e, _ := a.value.grants.ensure(m)
	e.value.of = a
	return grantEntry[G, M, I]{e}
}

// Put requests quota for m under key k until the node is removed or recomputed without this call.
func (l *Quota[G, M, I]) Put(by *Node, k G, m M, b quota.Request[I]) {
	e := l.ensure(k, m)
	e.value.requested = true
	by.own(e)
	e.invalidate(e.tracker().Put(e, b))
}

// Get reports whether m's request under key k is granted, and returns its cost without sharing.
func (l *Quota[G, M, I]) Get(by *Node, k G, m M) (has bool, alone int64) {
	e := l.ensure(k, m)
	by.read(e)
	return e.tracker().Granted(e), e.tracker().UnsharedCost(e)
}
