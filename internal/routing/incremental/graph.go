// Package incremental implements a dependency graph that recomputes a node only when a value it read
// has changed.
//
// Values enter through an [Input], pass through each [Collection] and [Group], and leave through an
// [Output]. Every read records a dependency, even the read of a missing key, so callers need no
// reverse indexes. Propagation stops at a node whose value is unchanged. Compute functions must be
// pure: the same reads must produce the same value and the same puts.
//
// The types in this package are not safe for concurrent use.
package incremental

import "reflect"

// Graph schedules the recomputation of a set of collections. The zero value is ready to use.
type Graph struct {
	queue   [][]*Node // stale nodes by level; entries that are no longer queued are skipped
	low     int       // all queues below this level are empty
	orphans []*Node   // nodes that may have lost their last reader
	runs    int
}

// Runs returns the total number of node computations.
func (s *Graph) Runs() int { return s.runs }

// Recompute recomputes all stale nodes, lowest level first, and removes unused ones. It terminates
// because a node reads only from lower levels.
func (s *Graph) Recompute() {
	for {
		if c := s.next(); c != nil {
			c.run()
			continue
		}
		if len(s.orphans) == 0 {
			return
		}
		s.sweep()
	}
}

// Read calls read with a temporary node that may read every collection, but must not put values. The
// nodes that were computed only for it are removed afterwards.
func (s *Graph) Read(read func(*Node)) {
	c := &Node{graph: s, level: len(s.queue), reads: map[dependency]struct{}{}}
	read(c)
	for n := range c.reads {
		n.removeReader(c)
	}
	s.Recompute()
}

func (s *Graph) next() *Node {
	for ; s.low < len(s.queue); s.low++ {
		for n := len(s.queue[s.low]); n > 0; n = len(s.queue[s.low]) {
			c := s.queue[s.low][n-1]
			s.queue[s.low] = s.queue[s.low][:n-1]
			if c.queued {
				return c
			}
		}
	}
	return nil
}

func (s *Graph) enqueue(c *Node) {
	if c.queued {
		return
	}
	c.queued = true
	s.queue[c.level] = append(s.queue[c.level], c)
	s.low = min(s.low, c.level)
}

// sweep removes the nodes that have neither a reader nor a pin.
func (s *Graph) sweep() {
	orphans := s.orphans
	s.orphans = nil
	for _, c := range orphans {
		if c.pins > 0 || len(c.readers) > 0 || c.dropped {
			continue
		}
		c.dropped, c.queued = true, false
		c.forget()
		for _, undo := range c.puts {
			undo()
		}
		for n := range c.reads {
			n.removeReader(c)
		}
	}
}

// Node is one computed value. A compute function passes its node to every Get and Put, which records
// the node's dependencies and outputs.
type Node struct {
	graph   *Graph
	level   int
	compute func() (changed bool)
	forget  func() // removes the node from its collection
	readers readers
	reads   map[dependency]struct{}
	puts    map[any]func() // undo function for each put, by destination
	pins    int            // a pinned node is retained even without readers
	queued  bool
	dropped bool
}

// dependency is a value that a [Node] can read.
type dependency interface {
	addReader(*Node)
	removeReader(*Node)
}

type readers map[*Node]struct{}

func (r readers) invalidate() {
	for c := range r {
		c.graph.enqueue(c)
	}
}

func (c *Node) run() {
	c.queued = false
	c.graph.runs++
	reads, puts := c.reads, c.puts
	c.reads = make(map[dependency]struct{}, len(reads))
	c.puts = make(map[any]func(), len(puts))
	changed := c.compute()
	for where, undo := range puts {
		if _, again := c.puts[where]; !again {
			undo()
		}
	}
	for n := range reads {
		if _, again := c.reads[n]; !again {
			n.removeReader(c)
		}
	}
	if changed {
		c.readers.invalidate()
	}
}

func (c *Node) read(n dependency) {
	if _, known := c.reads[n]; !known {
		c.reads[n] = struct{}{}
		n.addReader(c)
	}
}

func (c *Node) addReader(by *Node) { c.readers[by] = struct{}{} }

func (c *Node) removeReader(by *Node) {
	delete(c.readers, by)
	c.markIfOrphaned()
}

func (c *Node) markIfOrphaned() {
	if len(c.readers) == 0 && c.pins == 0 {
		c.graph.orphans = append(c.graph.orphans, c)
	}
}

// Collection is a set of nodes that one function computes from their keys.
type Collection[K comparable, V any] struct {
	graph   *Graph
	level   int
	compute func(*Node, K) V
	nodes   map[K]*computed[V]
}

type computed[V any] struct {
	Node
	value V
}

// NewCollection adds a collection at the highest level of the graph. Its nodes may read only earlier
// collections and the values that those put. Changes are detected with reflect.DeepEqual.
func NewCollection[K comparable, V any](s *Graph, compute func(*Node, K) V) *Collection[K, V] {
	s.queue = append(s.queue, nil)
	return &Collection[K, V]{graph: s, level: len(s.queue) - 1, compute: compute, nodes: map[K]*computed[V]{}}
}

// Get returns the value for k, computing it if it is new or stale. It panics unless f was created
// before the reader's collection.
func (f *Collection[K, V]) Get(by *Node, k K) V {
	if by.level <= f.level {
		panic("incremental: a collection may read only collections that were created before it")
	}
	c := f.nodes[k]
	if c == nil {
		c = f.add(k)
	}
	if c.queued {
		c.run()
	}
	by.read(&c.Node)
	return c.value
}

// Pin keeps the node for k up to date even without readers. Each Pin needs its own Unpin.
func (f *Collection[K, V]) Pin(k K) {
	c := f.nodes[k]
	if c == nil {
		c = f.add(k)
	}
	c.pins++
}

// Unpin reverses one call to Pin.
func (f *Collection[K, V]) Unpin(k K) {
	if c := f.nodes[k]; c != nil && c.pins > 0 {
		c.pins--
		c.markIfOrphaned()
	}
}

func (f *Collection[K, V]) add(k K) *computed[V] {
	c := &computed[V]{Node: Node{graph: f.graph, level: f.level, readers: readers{}}}
	c.compute = func() bool {
		before := c.value
		c.value = f.compute(&c.Node, k)
		return !reflect.DeepEqual(before, c.value)
	}
	c.forget = func() { delete(f.nodes, k) }
	f.nodes[k] = c
	f.graph.enqueue(&c.Node)
	return c
}
