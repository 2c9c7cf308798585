package podnet

import "sync"

// Gate lets Workers write only while the agent owns the node. The zero value is closed.
type Gate struct {
	mu   sync.RWMutex // a Worker holds it for reading throughout a step
	term uint64
}

// Set admits the writes of one Spec.Term, or none if term is 0. It waits for the writes in progress.
func (g *Gate) Set(term uint64) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.term = term
}

// enter returns the admitted term, which stays the same until leave is called.
func (g *Gate) enter() (term uint64, leave func()) {
	g.mu.RLock()
	return g.term, g.mu.RUnlock
}
