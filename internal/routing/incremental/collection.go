package incremental

import "reflect"

// Collection is a set of nodes that one function computes from their keys.
type Collection[K comparable, V any] struct {
	graph   *Graph
	level   int16
	compute func(*Node, K) V
	nodes   table[K, computed[K, V]]
}

type computed[K comparable, V any] struct {
	value V
	node  Node
	in    *Collection[K, V]
}

// computedEntry implements computation.
type computedEntry[K comparable, V any] struct{ *entry[K, computed[K, V]] }

func (e computedEntry[K, V]) compute() bool {
	c := &e.value
	now := c.in.compute(&c.node, e.key)
	// An equal value is discarded, because the readers still share the memory of the old one.
	if !c.node.readBy.empty() && reflect.DeepEqual(c.value, now) {
		return false
	}
	c.value = now
	return true
}

func (e computedEntry[K, V]) forget() { e.value.in.nodes.remove(e.entry) }

// NewCollection adds a collection at the highest level of the graph. Its nodes may read only earlier
// collections and the values that those put. Changes are detected with reflect.DeepEqual.
func NewCollection[K comparable, V any](s *Graph, compute func(*Node, K) V) *Collection[K, V] {
	s.queue = append(s.queue, nil)
	return &Collection[K, V]{graph: s, level: int16(len(s.queue) - 1), compute: compute}
}

// Get returns the value for k, computing it if it is new or stale. It panics unless f was created
// before the reader's collection.
func (f *Collection[K, V]) Get(by *Node, k K) V {
	if by.level <= f.level {
		panic("incremental: a collection may read only collections that were created before it")
	}
	c := f.ensure(k)
	if c.node.queued {
		c.node.run()
	}
	by.read(&c.node)
	return c.value
}

// Pin keeps the node for k up to date even without readers. Each Pin needs its own Unpin.
func (f *Collection[K, V]) Pin(k K) { f.ensure(k).node.pins++ }

// Unpin reverses one call to Pin.
func (f *Collection[K, V]) Unpin(k K) {
	if e := f.nodes.find(k); e != nil && e.value.node.pins > 0 {
		e.value.node.pins--
		e.value.node.dropIfUnused()
	}
}

func (f *Collection[K, V]) ensure(k K) *computed[K, V] {
	e, added := f.nodes.ensure(k)
	if added {
		e.value.in, e.value.node = f, Node{graph: f.graph, level: f.level, self: computedEntry[K, V]{e}}
		f.graph.enqueue(&e.value.node)
	}
	return &e.value
}
