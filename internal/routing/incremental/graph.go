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

import "slices"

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
	c := &Node{graph: s, level: int16(len(s.queue))}
	read(c)
	c.detach().dropUnused()
	s.Recompute()
}

func (s *Graph) next() *Node {
	for ; s.low < len(s.queue); s.low++ {
		for n := len(s.queue[s.low]); n > 0; n = len(s.queue[s.low]) {
			c := s.queue[s.low][n-1]
			s.queue[s.low] = slices.Delete(s.queue[s.low], n-1, n)
			if c.queued {
				return c
			}
		}
		s.queue[s.low] = nil // the queue may have held every node of its level
	}
	return nil
}

func (s *Graph) enqueue(c *Node) {
	if c.queued {
		return
	}
	c.queued = true
	s.queue[c.level] = append(s.queue[c.level], c)
	s.low = min(s.low, int(c.level))
}

// sweep removes the nodes that have neither a reader nor a pin.
func (s *Graph) sweep() {
	orphans := s.orphans
	s.orphans = nil
	for _, c := range orphans {
		if c.pins > 0 || !c.readBy.empty() || c.dropped {
			continue
		}
		c.dropped, c.queued = true, false
		c.self.forget()
		c.detach().dropUnused()
	}
}
