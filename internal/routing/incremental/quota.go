package incremental

import "aether.io/aether/internal/routing/quota"

// Quota connects one quota tracker per key to the graph. A reader is invalidated only when its own
// member is updated, or gains or loses its grant.
type Quota[G, M, I comparable] struct {
	limit    int64
	cost     func(I) int64
	compare  func(a, b M) int
	trackers map[G]*tracker[M, I]
}

type tracker[M, I comparable] struct {
	*quota.Tracker[M, I]
	owners map[M]*Node
	grants map[M]*grant
	drop   func()
}

// grant tracks the nodes that depend on whether one member's request is granted.
type grant struct {
	readers
	dropIfUnused func()
}

func (n *grant) addReader(c *Node) { n.readers[c] = struct{}{} }

func (n *grant) removeReader(c *Node) {
	delete(n.readers, c)
	n.dropIfUnused()
}

// NewQuota returns an empty Quota. The limit applies to each key separately.
func NewQuota[G, M, I comparable](limit int64, cost func(I) int64, compare func(a, b M) int) *Quota[G, M, I] {
	return &Quota[G, M, I]{limit: limit, cost: cost, compare: compare, trackers: map[G]*tracker[M, I]{}}
}

func (l *Quota[G, M, I]) tracker(k G) *tracker[M, I] {
	a := l.trackers[k]
	if a == nil {
		a = &tracker[M, I]{
			Tracker: quota.New[M, I](l.limit, l.cost, l.compare),
			owners:  map[M]*Node{}, grants: map[M]*grant{},
			drop: func() { delete(l.trackers, k) },
		}
		l.trackers[k] = a
	}
	return a
}

func (a *tracker[M, I]) dropIfUnused() {
	if a.Len() == 0 && len(a.grants) == 0 {
		a.drop()
	}
}

func (a *tracker[M, I]) invalidate(m M, others []M) {
	for _, o := range append(others, m) {
		if n := a.grants[o]; n != nil {
			n.invalidate()
		}
	}
}

// Put requests quota for m under key k until the node is removed or recomputed without this call.
func (l *Quota[G, M, I]) Put(by *Node, k G, m M, b quota.Request[I]) {
	type where struct {
		in *Quota[G, M, I]
		k  G
		m  M
	}
	a := l.tracker(k)
	by.puts[where{l, k, m}] = func() {
		if a.owners[m] != by {
			return
		}
		delete(a.owners, m)
		a.invalidate(m, a.Remove(m))
		a.dropIfUnused()
	}
	a.owners[m] = by
	a.invalidate(m, a.Tracker.Put(m, b))
}

// Get reports whether m's request under key k is granted, and returns its cost without sharing.
func (l *Quota[G, M, I]) Get(by *Node, k G, m M) (has bool, alone int64) {
	a := l.tracker(k)
	n := a.grants[m]
	if n == nil {
		n = &grant{readers: readers{}}
		n.dropIfUnused = func() {
			if len(n.readers) == 0 {
				delete(a.grants, m)
				a.dropIfUnused()
			}
		}
		a.grants[m] = n
	}
	by.read(n)
	return a.Granted(m), a.UnsharedCost(m)
}
