package instance

import (
	"fmt"
	"iter"
	"maps"
	"slices"

	"aether.io/aether/internal/cli/slice"
)

// On a cluster each connection is a port-forward, so their number is at most the sum of these limits.
const (
	parallelReads   = 16
	keptConnections = 48 // stay open between polls
)

// Pool holds proxies and agents by name, and limits the connections to them. A source's Close closes its connection,
// and its next reading opens another. The zero value is empty. It is not safe for concurrent use.
type Pool[S interface{ Close() }] struct{ byName map[string]S }

// Set replaces the sources. A source whose name is already known is kept instead of the new one.
func (p *Pool[S]) Set(byName map[string]S) {
	next := maps.Clone(byName)
	for name, s := range p.byName {
		if _, kept := next[name]; kept {
			next[name] = s
		} else {
			s.Close()
		}
	}
	p.byName = next
}

func (p *Pool[S]) names() []string { return slices.Sorted(maps.Keys(p.byName)) }

// All returns the sources, sorted by name.
func (p *Pool[S]) All() iter.Seq2[string, S] {
	return func(yield func(string, S) bool) {
		for _, name := range p.names() {
			if !yield(name, p.byName[name]) {
				return
			}
		}
	}
}

// Poll calls read for each source, in parallel. It returns an error only if there are sources and all of them fail.
func (p *Pool[S]) Poll(read func(S) error) error {
	names := p.names()
	kept := names[:min(len(names), keptConnections)]
	errs := slice.ParallelMap(names, parallelReads, func(name string) error {
		s := p.byName[name]
		if !slices.Contains(kept, name) {
			defer s.Close()
		}
		return read(s)
	})
	if len(names) == 0 || slices.Contains(errs, nil) {
		return nil
	}
	return fmt.Errorf("no proxy or agent can be read: %s: %w", names[0], errs[0])
}
