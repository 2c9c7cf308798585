package instance

import (
	"context"
	"fmt"
	"iter"
	"maps"
	"slices"

	"aether.io/aether/internal/cli/parallel"
	"aether.io/aether/internal/model/slice"
)

const (
	// ParallelReads is the usual number of pods to read at a time. On a cluster, each reading needs a port-forward.
	ParallelReads = 16
	// keptConnections is the number of a Pool's connections that stay open between polls.
	keptConnections = 48
)

// Pool holds proxies and agents by name, and limits the connections to them. A source's Close closes its connection,
// and its next reading opens another. The zero value is empty. It is not safe for concurrent use.
type Pool[S interface{ Close() }] struct {
	byName      map[string]S
	interrupted map[string]bool // the sources that the last poll had not read when its context ended
}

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

// Poll calls read for each source, with at most limit calls at a time. It returns an error only if there are sources
// and all of them fail. read must return soon after ctx is done.
//
// A pod stops recording unless it is read regularly. The order is therefore the same in each poll, except that sources
// come first if the end of the previous poll's context left them unread.
func (p *Pool[S]) Poll(ctx context.Context, limit int, read func(S) error) error {
	names := p.names()
	kept := names[:min(len(names), keptConnections)]
	order := slices.Concat(
		slice.Filter(names, func(name string) bool { return p.interrupted[name] }),
		slice.Filter(names, func(name string) bool { return !p.interrupted[name] }),
	)
	type result struct {
		err         error
		interrupted bool
	}
	results := parallel.Map(order, limit, func(name string) result {
		s := p.byName[name]
		if !slices.Contains(kept, name) {
			defer s.Close()
		}
		err := read(s)
		return result{err, err != nil && ctx.Err() != nil}
	})
	p.interrupted = map[string]bool{}
	for n, r := range results {
		p.interrupted[order[n]] = r.interrupted
	}
	if len(order) == 0 || slices.ContainsFunc(results, func(r result) bool { return r.err == nil }) {
		return nil
	}
	return fmt.Errorf("no proxy or agent can be read: %s: %w", order[0], results[0].err)
}
