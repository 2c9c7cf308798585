package incremental

import "reflect"

// Input is a map of values that the caller sets. The zero Input is empty.
type Input[K comparable, V any] struct {
	nodes map[K]*inputNode[V]
}

type inputNode[V any] struct {
	readers
	value  V
	exists bool
	drop   func()
}

func (n *inputNode[V]) addReader(c *Node) { n.readers[c] = struct{}{} }

func (n *inputNode[V]) removeReader(c *Node) {
	delete(n.readers, c)
	n.dropIfUnused()
}

func (n *inputNode[V]) dropIfUnused() {
	if len(n.readers) == 0 && !n.exists {
		n.drop()
	}
}

func (i *Input[K, V]) node(k K) *inputNode[V] {
	n := i.nodes[k]
	if n == nil {
		if i.nodes == nil {
			i.nodes = map[K]*inputNode[V]{}
		}
		n = &inputNode[V]{readers: readers{}, drop: func() { delete(i.nodes, k) }}
		i.nodes[k] = n
	}
	return n
}

// Set stores a value and invalidates the nodes that read k.
func (i *Input[K, V]) Set(k K, v V) {
	n := i.node(k)
	n.value, n.exists = v, true
	n.invalidate()
}

// Delete removes a value and invalidates the nodes that read k.
func (i *Input[K, V]) Delete(k K) {
	n := i.nodes[k]
	if n == nil || !n.exists {
		return
	}
	var none V
	n.value, n.exists = none, false
	n.invalidate()
	n.dropIfUnused()
}

// Get returns the value of k. It records the dependency even if k is absent.
func (i *Input[K, V]) Get(by *Node, k K) (V, bool) {
	n := i.node(k)
	by.read(n)
	return n.value, n.exists
}

// Group collects members from many nodes under a key. A member is removed when its node no longer puts
// it. If two nodes put the same member, the later one owns it. The zero Group is empty.
type Group[G, M comparable, V any] struct {
	groups map[G]*members[M, V]
	pinned []pinner[G]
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
	owner *Node
}

type size struct {
	readers
	dropIfUnused func()
}

func (n *members[M, V]) addReader(c *Node) { n.readers[c] = struct{}{} }

func (n *members[M, V]) removeReader(c *Node) {
	delete(n.readers, c)
	n.dropIfUnused()
}

func (n *members[M, V]) dropIfUnused() {
	if len(n.readers) == 0 && len(n.size.readers) == 0 && len(n.all) == 0 {
		n.drop()
	}
}

func (n *size) addReader(c *Node) { n.readers[c] = struct{}{} }

func (n *size) removeReader(c *Node) {
	delete(n.readers, c)
	n.dropIfUnused()
}

// PinKeys pins the node of f for each group key that has members. Call it before the first Put.
func (g *Group[G, M, V]) PinKeys(f pinner[G]) { g.pinned = append(g.pinned, f) }

func (g *Group[G, M, V]) group(k G) *members[M, V] {
	n := g.groups[k]
	if n == nil {
		if g.groups == nil {
			g.groups = map[G]*members[M, V]{}
		}
		n = &members[M, V]{readers: readers{}, all: map[M]member[V]{}, drop: func() { delete(g.groups, k) }}
		n.size = size{readers: readers{}, dropIfUnused: n.dropIfUnused}
		g.groups[k] = n
	}
	return n
}

// Put adds m to group k until the node is removed or recomputed without this call.
func (g *Group[G, M, V]) Put(by *Node, k G, m M, v V) {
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
		n.size.invalidate()
		if len(n.all) == 1 {
			for _, f := range g.pinned {
				f.Pin(k)
			}
		}
	}
	if !known || !reflect.DeepEqual(old.value, v) {
		n.invalidate()
	}
}

func (g *Group[G, M, V]) remove(by *Node, k G, m M) {
	n := g.groups[k]
	if n == nil {
		return
	}
	if old, known := n.all[m]; !known || old.owner != by {
		return
	}
	delete(n.all, m)
	n.size.invalidate()
	n.invalidate()
	if len(n.all) == 0 {
		for _, f := range g.pinned {
			f.Unpin(k)
		}
		n.dropIfUnused()
	}
}

// All returns a copy of the members of group k.
func (g *Group[G, M, V]) All(by *Node, k G) map[M]V {
	n := g.group(k)
	by.read(n)
	all := make(map[M]V, len(n.all))
	for m, v := range n.all {
		all[m] = v.value
	}
	return all
}

// Len returns the size of group k. A change to a member's value does not invalidate the caller.
func (g *Group[G, M, V]) Len(by *Node, k G) int {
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
	Key     K
	Value   V
	Deleted bool
}

// Put publishes a value until the node is removed or recomputed without this call.
func (o *Output[K, V]) Put(by *Node, k K, v V) {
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
	if old, exists := o.all[k]; exists {
		o.touched[k] = &old.value
	}
}

// Drain returns the changes since the previous call, in unspecified order.
func (o *Output[K, V]) Drain() []Change[K, V] {
	var changes []Change[K, V]
	for k, old := range o.touched {
		now, exists := o.all[k]
		switch {
		case !exists && old != nil:
			changes = append(changes, Change[K, V]{Key: k, Deleted: true})
		case exists && (old == nil || !reflect.DeepEqual(*old, now.value)):
			changes = append(changes, Change[K, V]{Key: k, Value: now.value})
		}
	}
	clear(o.touched)
	return changes
}
