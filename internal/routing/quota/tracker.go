// Package quota grants requests from oldest to newest until their total exceeds a limit, and denies
// the rest. An update takes time logarithmic in the number of members, plus time linear in the number
// of grants that change. It is not safe for concurrent use.
package quota

import (
	"cmp"
	"slices"
)

// Request is one member's request for quota.
type Request[I comparable] struct {
	Age   int64 // lower is older
	Own   int64 // cost that is not shared; must not be negative
	Items []I   // distinct items, each charged once however many members use it
}

// Tracker divides one quota among its members.
type Tracker[M, I comparable] struct {
	limit    int64
	cost     func(I) int64
	compare  func(a, b M) int
	requests map[M]Request[I]
	tree     tree[M]        // the members whose request fits the limit by itself
	users    map[I]*tree[M] // the same members, by item
}

// New returns an empty tracker. cost must return a constant, non-negative cost for each item. compare
// orders members of the same age.
func New[M, I comparable](limit int64, cost func(I) int64, compare func(a, b M) int) *Tracker[M, I] {
	return &Tracker[M, I]{
		limit: limit, cost: cost, compare: compare,
		requests: map[M]Request[I]{}, users: map[I]*tree[M]{}, tree: tree[M]{compare: compare},
	}
}

// Len returns the number of members.
func (a *Tracker[M, I]) Len() int { return len(a.requests) }

// unsharedCost returns the cost of a request if no other member shares its items.
func (a *Tracker[M, I]) unsharedCost(b Request[I]) int64 {
	sum := b.Own
	for _, i := range b.Items {
		sum += a.cost(i)
	}
	return sum
}

// UnsharedCost returns the cost of m's request if no other member shares its items.
func (a *Tracker[M, I]) UnsharedCost(m M) int64 { return a.unsharedCost(a.requests[m]) }

// Granted reports whether m's request is granted. A request that exceeds the limit by itself is denied and
// does not count against newer requests.
func (a *Tracker[M, I]) Granted(m M) bool {
	b, exists := a.requests[m]
	if !exists || a.unsharedCost(b) > a.limit {
		return false
	}
	first := a.tree.firstOver(a.limit)
	return first == nil || a.tree.order(position[M]{b.Age, m}, first.at) < 0
}

// Put sets m's request. It returns the other members that gained or lost their grant.
func (a *Tracker[M, I]) Put(m M, b Request[I]) (others []M) {
	if old, exists := a.requests[m]; exists && old.Age == b.Age && old.Own == b.Own && slices.Equal(old.Items, b.Items) {
		return nil
	}
	return a.change(m, func() {
		a.refund(m)
		a.requests[m] = b
		a.charge(m, b)
	})
}

// Remove deletes m's request. It returns the other members that gained or lost their grant.
func (a *Tracker[M, I]) Remove(m M) (others []M) {
	return a.change(m, func() {
		a.refund(m)
		delete(a.requests, m)
	})
}

func (a *Tracker[M, I]) change(m M, do func()) (others []M) {
	before := a.firstDenied()
	do()
	after := a.firstDenied()
	from, to := before, after
	if before == nil || after != nil && a.tree.order(*after, *before) < 0 {
		from, to = after, before
	}
	if from == nil {
		return nil
	}
	a.tree.between(*from, to, func(other M) {
		if other != m {
			others = append(others, other)
		}
	})
	return others
}

// firstDenied returns the position at which the total first exceeds the limit, or nil.
func (a *Tracker[M, I]) firstDenied() *position[M] {
	if n := a.tree.firstOver(a.limit); n != nil {
		return &n.at
	}
	return nil
}

func (a *Tracker[M, I]) charge(m M, b Request[I]) {
	if a.unsharedCost(b) > a.limit {
		return
	}
	at := position[M]{b.Age, m}
	a.tree.add(at, b.Own)
	for _, i := range b.Items {
		users := a.users[i]
		if users == nil {
			users = &tree[M]{compare: a.compare}
			a.users[i] = users
		}
		a.reassignCost(users, a.cost(i), func() { users.add(at, 0) })
	}
}

func (a *Tracker[M, I]) refund(m M) {
	b, exists := a.requests[m]
	if !exists || a.unsharedCost(b) > a.limit {
		return
	}
	at := position[M]{b.Age, m}
	for _, i := range b.Items {
		users := a.users[i]
		a.reassignCost(users, a.cost(i), func() { users.remove(at) })
		if users.root == nil {
			delete(a.users, i)
		}
	}
	a.tree.remove(at)
}

// reassignCost calls do, and moves an item's cost to its oldest user if that user changed.
func (a *Tracker[M, I]) reassignCost(users *tree[M], cost int64, do func()) {
	before := users.first()
	do()
	after := users.first()
	if before != nil && after != nil && before.at == after.at {
		return
	}
	if before != nil {
		a.tree.add(before.at, -cost)
	}
	if after != nil {
		a.tree.add(after.at, cost)
	}
}

// position is the sort key of a member.
type position[M comparable] struct {
	age    int64
	member M
}

func (t *tree[M]) order(a, b position[M]) int {
	return cmp.Or(cmp.Compare(a.age, b.age), t.compare(a.member, b.member))
}
