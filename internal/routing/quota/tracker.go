// Package quota grants requests from oldest to newest until their total exceeds a limit, and denies
// the rest. An update takes time logarithmic in the number of members, plus time linear in the number
// of grants that change. It is not safe for concurrent use.
package quota

import (
	"cmp"
	"slices"
)

// Bid is one member's request for quota.
type Bid[I comparable] struct {
	Age   int64 // lower is older
	Own   int64 // cost that is not shared; must not be negative
	Items []I   // distinct items, each charged once however many members use it
}

// Account divides one quota among its members.
type Account[M, I comparable] struct {
	bound   int64
	cost    func(I) int64
	compare func(a, b M) int
	bids    map[M]Bid[I]
	tree    tree[M]        // the members whose request fits the limit by itself
	users   map[I]*tree[M] // the same members, by item
}

// New returns an empty tracker. cost must return a constant, non-negative cost for each item. compare
// orders members of the same age.
func New[M, I comparable](bound int64, cost func(I) int64, compare func(a, b M) int) *Account[M, I] {
	return &Account[M, I]{
		bound: bound, cost: cost, compare: compare,
		bids: map[M]Bid[I]{}, users: map[I]*tree[M]{}, tree: tree[M]{compare: compare},
	}
}

// Len returns the number of members.
func (a *Account[M, I]) Len() int { return len(a.bids) }

// alone returns the cost of a request if no other member shares its items.
func (a *Account[M, I]) alone(b Bid[I]) int64 {
	sum := b.Own
	for _, i := range b.Items {
		sum += a.cost(i)
	}
	return sum
}

// Alone returns the cost of m's request if no other member shares its items.
func (a *Account[M, I]) Alone(m M) int64 { return a.alone(a.bids[m]) }

// Has reports whether m's request is granted. A request that exceeds the limit by itself is denied and
// does not count against newer requests.
func (a *Account[M, I]) Has(m M) bool {
	b, there := a.bids[m]
	if !there || a.alone(b) > a.bound {
		return false
	}
	first := a.tree.over(a.bound)
	return first == nil || a.tree.order(place[M]{b.Age, m}, first.at) < 0
}

// Put sets m's request. It returns the other members that gained or lost their grant.
func (a *Account[M, I]) Put(m M, b Bid[I]) (others []M) {
	if old, there := a.bids[m]; there && old.Age == b.Age && old.Own == b.Own && slices.Equal(old.Items, b.Items) {
		return nil
	}
	return a.change(m, func() {
		a.withdraw(m)
		a.bids[m] = b
		a.enter(m, b)
	})
}

// Remove deletes m's request. It returns the other members that gained or lost their grant.
func (a *Account[M, I]) Remove(m M) (others []M) {
	return a.change(m, func() {
		a.withdraw(m)
		delete(a.bids, m)
	})
}

func (a *Account[M, I]) change(m M, do func()) (others []M) {
	before := a.cut()
	do()
	after := a.cut()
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

// cut returns the position at which the total first exceeds the limit, or nil.
func (a *Account[M, I]) cut() *place[M] {
	if n := a.tree.over(a.bound); n != nil {
		return &n.at
	}
	return nil
}

func (a *Account[M, I]) enter(m M, b Bid[I]) {
	if a.alone(b) > a.bound {
		return
	}
	at := place[M]{b.Age, m}
	a.tree.add(at, b.Own)
	for _, i := range b.Items {
		users := a.users[i]
		if users == nil {
			users = &tree[M]{compare: a.compare}
			a.users[i] = users
		}
		a.pass(users, a.cost(i), func() { users.add(at, 0) })
	}
}

func (a *Account[M, I]) withdraw(m M) {
	b, there := a.bids[m]
	if !there || a.alone(b) > a.bound {
		return
	}
	at := place[M]{b.Age, m}
	for _, i := range b.Items {
		users := a.users[i]
		a.pass(users, a.cost(i), func() { users.remove(at) })
		if users.root == nil {
			delete(a.users, i)
		}
	}
	a.tree.remove(at)
}

// pass calls do, and moves an item's cost to its oldest user if that user changed.
func (a *Account[M, I]) pass(users *tree[M], cost int64, do func()) {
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

// place is the sort key of a member.
type place[M comparable] struct {
	age    int64
	member M
}

func (t *tree[M]) order(a, b place[M]) int {
	return cmp.Or(cmp.Compare(a.age, b.age), t.compare(a.member, b.member))
}
