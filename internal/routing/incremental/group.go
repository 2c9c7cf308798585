package incremental

import (
	"iter"
	"reflect"
)

// Group collects members from many nodes under a key. A member is removed when its node no longer puts
// it. If two nodes put the same member, the later one owns it. The zero Group is empty.
type Group[G, M comparable, V any] struct {
	groups table[G, group[G, M, V]]
	pinned []pinner[G]
}

// pinner is a [Collection] of any value type.
type pinner[K comparable] interface {
	Pin(K)
	Unpin(K)
}

// group is the content of one key. Readers of only its size are tracked separately.
type group[G, M comparable, V any] struct {
	members            table[M, member[G, M, V]]
	readBy, sizeReadBy readers
	in                 *Group[G, M, V]
}

type member[G, M comparable, V any] struct {
	value V
	owner *Node
	of    *entry[G, group[G, M, V]]
}

// groupEntry implements dependency for the members of a group.
type groupEntry[G, M comparable, V any] struct{ *entry[G, group[G, M, V]] }

func (e groupEntry[G, M, V]) readers() *readers { return &e.value.readBy }

func (e groupEntry[G, M, V]) dropIfUnused() {
	if n := &e.value; n.readBy.empty() && n.sizeReadBy.empty() && n.members.empty() {
		n.in.groups.remove(e.entry)
	}
}

// groupSize implements dependency for the size of a group.
type groupSize[G, M comparable, V any] struct{ groupEntry[G, M, V] }

func (e groupSize[G, M, V]) readers() *readers { return &e.value.sizeReadBy }

// memberEntry implements put.
type memberEntry[G, M comparable, V any] struct{ *entry[M, member[G, M, V]] }

func (e memberEntry[G, M, V]) owner() **Node { return &e.value.owner }

func (e memberEntry[G, M, V]) undo() {
	of := e.value.of
	n := &of.value
	if !n.members.remove(e.entry) {
		return
	}
	n.sizeReadBy.invalidate()
	n.readBy.invalidate()
	if n.members.empty() {
		for _, f := range n.in.pinned {
			f.Unpin(of.key)
		}
		groupEntry[G, M, V]{of}.dropIfUnused()
	}
}

// PinKeys pins the node of f for each group key that has members. Call it before the first Put.
func (g *Group[G, M, V]) PinKeys(f pinner[G]) { g.pinned = append(g.pinned, f) }

func (g *Group[G, M, V]) ensure(k G) groupEntry[G, M, V] {
	e, _ := g.groups.ensure(k)
	e.value.in = g
	return groupEntry[G, M, V]{e}
}

// Put adds m to group k until the node is removed or recomputed without this call.
func (g *Group[G, M, V]) Put(by *Node, k G, m M, v V) {
	of := g.ensure(k)
	n := &of.value
	if n.members.empty() {
		for _, f := range g.pinned {
			f.Pin(k)
		}
	}
	e, added := n.members.ensure(m)
	by.own(memberEntry[G, M, V]{e})
	if added {
		e.value.of = of.entry
		n.sizeReadBy.invalidate()
	}
	if added || !reflect.DeepEqual(e.value.value, v) {
		e.value.value = v
		n.readBy.invalidate()
	}
}

// All returns a copy of the members of group k.
func (g *Group[G, M, V]) All(by *Node, k G) map[M]V {
	of := g.ensure(k)
	by.read(of)
	all := make(map[M]V, of.value.members.len())
	for e := range of.value.members.all() {
		all[e.key] = e.value.value
	}
	return all
}

// Each is like All without the copy. The order is unspecified, and the caller must not put into group k
// while it iterates.
func (g *Group[G, M, V]) Each(by *Node, k G) iter.Seq2[M, V] {
	of := g.ensure(k)
	by.read(of)
	return func(yield func(M, V) bool) {
		for e := range of.value.members.all() {
			if !yield(e.key, e.value.value) {
				return
			}
		}
	}
}

// Get returns member m of group k. Like All, it depends on every member of the group.
func (g *Group[G, M, V]) Get(by *Node, k G, m M) (v V, exists bool) {
	of := g.ensure(k)
	by.read(of)
	if e := of.value.members.find(m); e != nil {
		return e.value.value, true
	}
	return v, false
}

// Len returns the size of group k. A change to a member's value does not invalidate the caller.
func (g *Group[G, M, V]) Len(by *Node, k G) int {
	of := g.ensure(k)
	by.read(groupSize[G, M, V]{of})
	return of.value.members.len()
}
