package incremental

import "reflect"

// Input is a map of values that the caller sets. The zero Input is empty.
type Input[K comparable, V any] struct {
	cells map[K]*given[V]
}

type given[V any] struct {
	readers
	value V
	there bool
	drop  func()
}

func (n *given[V]) join(c *Cell) { n.readers[c] = struct{}{} }

func (n *given[V]) leave(c *Cell) {
	delete(n.readers, c)
	n.tidy()
}

func (n *given[V]) tidy() {
	if len(n.readers) == 0 && !n.there {
		n.drop()
	}
}

func (i *Input[K, V]) cell(k K) *given[V] {
	n := i.cells[k]
	if n == nil {
		if i.cells == nil {
			i.cells = map[K]*given[V]{}
		}
		n = &given[V]{readers: readers{}, drop: func() { delete(i.cells, k) }}
		i.cells[k] = n
	}
	return n
}

// Set stores a value and invalidates the nodes that read k.
func (i *Input[K, V]) Set(k K, v V) {
	n := i.cell(k)
	n.value, n.there = v, true
	n.touch()
}

// Delete removes a value and invalidates the nodes that read k.
func (i *Input[K, V]) Delete(k K) {
	n := i.cells[k]
	if n == nil || !n.there {
		return
	}
	var none V
	n.value, n.there = none, false
	n.touch()
	n.tidy()
}

// Get returns the value of k. It records the dependency even if k is absent.
func (i *Input[K, V]) Get(by *Cell, k K) (V, bool) {
	n := i.cell(k)
	by.read(n)
	return n.value, n.there
}

// Group collects members from many nodes under a key. A member is removed when its node no longer puts
// it. If two nodes put the same member, the later one owns it. The zero Group is empty.
type Group[G, M comparable, V any] struct {
	groups map[G]*members[M, V]
	wants  []pinner[G]
}

// pinner is a [Collection] of any value type.
type pinner[K comparable] interface {
	Pin(K)
	Unpin(K)
}

// members is the content of one group. Readers of only its size are tracked separately.
type members[M comparable, V any] struct {
	readers
	size size
	all  map[M]member[V]
	drop func()
}

type member[V any] struct {
	value V
	owner *Cell
}

type size struct {
	readers
	tidy func()
}

func (n *members[M, V]) join(c *Cell) { n.readers[c] = struct{}{} }

func (n *members[M, V]) leave(c *Cell) {
	delete(n.readers, c)
	n.tidy()
}

func (n *members[M, V]) tidy() {
	if len(n.readers) == 0 && len(n.size.readers) == 0 && len(n.all) == 0 {
		n.drop()
	}
}

func (n *size) join(c *Cell) { n.readers[c] = struct{}{} }

func (n *size) leave(c *Cell) {
	delete(n.readers, c)
	n.tidy()
}

// Want pins the node of f for each group key that has members. Call it before the first Put.
func (g *Group[G, M, V]) Want(f pinner[G]) { g.wants = append(g.wants, f) }

func (g *Group[G, M, V]) group(k G) *members[M, V] {
	n := g.groups[k]
	if n == nil {
		if g.groups == nil {
			g.groups = map[G]*members[M, V]{}
		}
		n = &members[M, V]{readers: readers{}, all: map[M]member[V]{}, drop: func() { delete(g.groups, k) }}
		n.size = size{readers: readers{}, tidy: n.tidy}
		g.groups[k] = n
	}
	return n
}

// Put adds m to group k until the node is removed or recomputed without this call.
func (g *Group[G, M, V]) Put(by *Cell, k G, m M, v V) {
	type where struct {
		in *Group[G, M, V]
		k  G
		m  M
	}
	by.puts[where{g, k, m}] = func() { g.remove(by, k, m) }
	n := g.group(k)
	old, known := n.all[m]
	n.all[m] = member[V]{value: v, owner: by}
	if !known {
		n.size.touch()
		if len(n.all) == 1 {
			for _, f := range g.wants {
				f.Pin(k)
			}
		}
	}
	if !known || !reflect.DeepEqual(old.value, v) {
		n.touch()
	}
}

func (g *Group[G, M, V]) remove(by *Cell, k G, m M) {
	n := g.groups[k]
	if n == nil {
		return
	}
	if old, known := n.all[m]; !known || old.owner != by {
		return
	}
	delete(n.all, m)
	n.size.touch()
	n.touch()
	if len(n.all) == 0 {
		for _, f := range g.wants {
			f.Unpin(k)
		}
		n.tidy()
	}
}

// All returns a copy of the members of group k.
func (g *Group[G, M, V]) All(by *Cell, k G) map[M]V {
	n := g.group(k)
	by.read(n)
	all := make(map[M]V, len(n.all))
	for m, v := range n.all {
		all[m] = v.value
	}
	return all
}

// Len returns the size of group k. A change to a member's value does not invalidate the caller.
func (g *Group[G, M, V]) Len(by *Cell, k G) int {
	n := g.group(k)
	by.read(&n.size)
	return len(n.all)
}

// Output holds the values that nodes publish, and tracks changes between calls to Drain. The zero
// Output is empty.
type Output[K comparable, V any] struct {
	all     map[K]member[V]
	touched map[K]*V // value at the last Drain; nil if absent
}

// Change is a value that has changed since the last Drain.
type Change[K comparable, V any] struct {
	Key   K
	Value V
	Gone  bool
}

// Put publishes a value until the node is removed or recomputed without this call.
func (o *Output[K, V]) Put(by *Cell, k K, v V) {
	type where struct {
		in *Output[K, V]
		k  K
	}
	by.puts[where{o, k}] = func() {
		if o.all[k].owner == by {
			o.touch(k)
			delete(o.all, k)
		}
	}
	o.touch(k)
	if o.all == nil {
		o.all = map[K]member[V]{}
	}
	o.all[k] = member[V]{value: v, owner: by}
}

// Get returns the most recently published value of k, or the zero value.
func (o *Output[K, V]) Get(k K) V { return o.all[k].value }

func (o *Output[K, V]) touch(k K) {
	if _, known := o.touched[k]; known {
		return
	}
	if o.touched == nil {
		o.touched = map[K]*V{}
	}
	o.touched[k] = nil
	if old, there := o.all[k]; there {
		o.touched[k] = &old.value
	}
}

// Drain returns the changes since the previous call, in unspecified order.
func (o *Output[K, V]) Drain() []Change[K, V] {
	var changes []Change[K, V]
	for k, old := range o.touched {
		now, there := o.all[k]
		switch {
		case !there && old != nil:
			changes = append(changes, Change[K, V]{Key: k, Gone: true})
		case there && (old == nil || !reflect.DeepEqual(*old, now.value)):
			changes = append(changes, Change[K, V]{Key: k, Value: now.value})
		}
	}
	clear(o.touched)
	return changes
}
