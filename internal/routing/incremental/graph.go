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

// Sheet schedules the recomputation of a set of collections. The zero value is ready to use.
type Sheet struct {
	queue [][]*Cell // stale nodes by level; entries that are no longer queued are skipped
	low   int       // all queues below this level are empty
	loose []*Cell   // nodes that may have lost their last reader
	runs  int
}

// Runs returns the total number of node computations.
func (s *Sheet) Runs() int { return s.runs }

// Settle recomputes all stale nodes, lowest level first, and removes unused ones. It terminates
// because a node reads only from lower levels.
func (s *Sheet) Settle() {
	for {
		if c := s.next(); c != nil {
			c.run()
			continue
		}
		if len(s.loose) == 0 {
			return
		}
		s.sweep()
	}
}

func (s *Sheet) next() *Cell {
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

func (s *Sheet) enqueue(c *Cell) {
	if c.queued {
		return
	}
	c.queued = true
	s.queue[c.level] = append(s.queue[c.level], c)
	s.low = min(s.low, c.level)
}

// sweep removes the nodes that have neither a reader nor a pin.
func (s *Sheet) sweep() {
	loose := s.loose
	s.loose = nil
	for _, c := range loose {
		if c.pins > 0 || len(c.readers) > 0 || c.dropped {
			continue
		}
		c.dropped, c.queued = true, false
		c.forget()
		for _, withdraw := range c.puts {
			withdraw()
		}
		for n := range c.reads {
			n.leave(c)
		}
	}
}

// Cell is one computed value. A compute function passes its node to every Get and Put, which records
// the node's dependencies and outputs.
type Cell struct {
	sheet   *Sheet
	level   int
	compute func() (changed bool)
	forget  func() // removes the node from its collection
	readers readers
	reads   map[node]struct{}
	puts    map[any]func() // undo function for each put, by destination
	pins    int            // a pinned node is retained even without readers
	queued  bool
	dropped bool
}

// node is a value that a [Node] can read.
type node interface {
	join(*Cell)
	leave(*Cell)
}

type readers map[*Cell]struct{}

func (r readers) touch() {
	for c := range r {
		c.sheet.enqueue(c)
	}
}

func (c *Cell) run() {
	c.queued = false
	c.sheet.runs++
	reads, puts := c.reads, c.puts
	c.reads = make(map[node]struct{}, len(reads))
	c.puts = make(map[any]func(), len(puts))
	changed := c.compute()
	for where, withdraw := range puts {
		if _, again := c.puts[where]; !again {
			withdraw()
		}
	}
	for n := range reads {
		if _, again := c.reads[n]; !again {
			n.leave(c)
		}
	}
	if changed {
		c.readers.touch()
	}
}

func (c *Cell) read(n node) {
	if _, known := c.reads[n]; !known {
		c.reads[n] = struct{}{}
		n.join(c)
	}
}

func (c *Cell) join(by *Cell) { c.readers[by] = struct{}{} }

func (c *Cell) leave(by *Cell) {
	delete(c.readers, by)
	c.loosen()
}

func (c *Cell) loosen() {
	if len(c.readers) == 0 && c.pins == 0 {
		c.sheet.loose = append(c.sheet.loose, c)
	}
}

// Formula is a set of nodes that one function computes from their keys.
type Formula[K comparable, V any] struct {
	sheet   *Sheet
	level   int
	compute func(*Cell, K) V
	cells   map[K]*computed[V]
}

type computed[V any] struct {
	Cell
	value V
}

// NewFormula adds a collection at the highest level of the graph. Its nodes may read only earlier
// collections and the values that those put. Changes are detected with reflect.DeepEqual.
func NewFormula[K comparable, V any](s *Sheet, compute func(*Cell, K) V) *Formula[K, V] {
	s.queue = append(s.queue, nil)
	return &Formula[K, V]{sheet: s, level: len(s.queue) - 1, compute: compute, cells: map[K]*computed[V]{}}
}

// Get returns the value for k, computing it if it is new or stale. It panics unless f was created
// before the reader's collection.
func (f *Formula[K, V]) Get(by *Cell, k K) V {
	if by.level <= f.level {
		panic("incremental: a collection may read only collections that were created before it")
	}
	c := f.cells[k]
	if c == nil {
		c = f.add(k)
	}
	if c.queued {
		c.run()
	}
	by.read(&c.Cell)
	return c.value
}

// Pin keeps the node for k up to date even without readers. Each Pin needs its own Unpin.
func (f *Formula[K, V]) Pin(k K) {
	c := f.cells[k]
	if c == nil {
		c = f.add(k)
	}
	c.pins++
}

// Unpin reverses one call to Pin.
func (f *Formula[K, V]) Unpin(k K) {
	if c := f.cells[k]; c != nil && c.pins > 0 {
		c.pins--
		c.loosen()
	}
}

func (f *Formula[K, V]) add(k K) *computed[V] {
	c := &computed[V]{Cell: Cell{sheet: f.sheet, level: f.level, readers: readers{}}}
	c.compute = func() bool {
		before := c.value
		c.value = f.compute(&c.Cell, k)
		return !reflect.DeepEqual(before, c.value)
	}
	c.forget = func() { delete(f.cells, k) }
	f.cells[k] = c
	f.sheet.enqueue(&c.Cell)
	return c
}
