package incremental

import "slices"

// Node is one computed value. A compute function passes its node to every Get and Put, which records
// the node's dependencies and outputs.
type Node struct {
	edges
	graph   *Graph
	self    computation // nil for the temporary node of [Graph.Read]
	readBy  readers
	pins    int32 // a pinned node is retained even without readers
	level   int16
	queued  bool
	dropped bool
}

// computation connects a [Node] to its collection, key and value.
type computation interface {
	compute() (changed bool)
	// forget removes the node from its collection.
	forget()
}

// edges holds the reads and the puts of one run of a node.
type edges struct {
	reads []dependency
	puts  []put
}

// dependency is a value that a [Node] can read.
type dependency interface {
	readers() *readers
	// dropIfUnused frees the value if nothing needs it. It may be called again for a freed value.
	dropIfUnused()
}

// put is a value that a [Node] has put.
type put interface {
	// owner returns the field that holds the node that put the value last.
	owner() **Node
	// undo removes the value. It may be called again for a removed value.
	undo()
}

type readers struct{ table[*Node, struct{}] }

func (r *readers) invalidate() {
	for e := range r.all() {
		e.key.graph.enqueue(e.key)
	}
}

func (c *Node) run() {
	c.queued = false
	c.graph.runs++
	before := c.detach()
	c.edges = edges{make([]dependency, 0, len(before.reads)), make([]put, 0, len(before.puts))}
	changed := c.self.compute()
	c.edges = edges{compact(c.reads), compact(c.puts)}
	before.dropUnused()
	if changed {
		c.readBy.invalidate()
	}
}

// compact returns list without much spare capacity.
func compact[T any](list []T) []T {
	if cap(list)-len(list) < 2 {
		return list
	}
	return slices.Clone(list)
}

// detach removes the node as the reader and as the owner of its values, and returns them. The values stay in
// place until dropUnused, so a put that the next run repeats changes nothing.
func (c *Node) detach() edges {
	old := c.edges
	c.edges = edges{}
	for _, d := range old.reads {
		d.readers().delete(c)
	}
	old.puts = slices.DeleteFunc(old.puts, func(p put) bool { return *p.owner() != c })
	for _, p := range old.puts {
		*p.owner() = nil
	}
	return old
}

// dropUnused removes the detached values that no node has put or read again.
func (old edges) dropUnused() {
	for _, p := range old.puts {
		if *p.owner() == nil {
			p.undo()
		}
	}
	for _, d := range old.reads {
		d.dropIfUnused()
	}
}

func (c *Node) read(d dependency) {
	if _, added := d.readers().ensure(c); added {
		c.reads = append(c.reads, d)
	}
}

func (c *Node) own(p put) {
	if owner := p.owner(); *owner != c {
		*owner = c
		c.puts = append(c.puts, p)
	}
}

func (c *Node) readers() *readers { return &c.readBy }

// dropIfUnused leaves the removal to [Graph.sweep], because another node may still read this one.
func (c *Node) dropIfUnused() {
	if c.readBy.empty() && c.pins == 0 {
		c.graph.orphans = append(c.graph.orphans, c)
	}
}
