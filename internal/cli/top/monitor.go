// Package top computes and prints the figures of "aetherctl top". Its input is the cumulative readings of
// proxies and agents, and its output is rates and latency percentiles over all of them.
package top

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"aether.io/aether/internal/process/inspect"
)

// On a cluster each connection is a port-forward, so their number is at most the sum of these limits.
const (
	parallelReads   = 16
	keptConnections = 48 // stay open between polls
)

// Source is a proxy or an agent.
type Source interface {
	Read(ctx context.Context) (inspect.Traffic, error)
	// Close closes the connection. The next Read opens another.
	Close()
}

// Monitor holds the recent readings of sources. The zero value has none. It is not safe for concurrent use.
type Monitor struct{ sources map[string]*source }

type source struct {
	Source
	window
	err error // result of the last poll
}

// SetSources replaces the sources. One whose name is already known keeps its connection and readings.
func (m *Monitor) SetSources(byName map[string]Source) {
	next := make(map[string]*source, len(byName))
	for name, s := range byName {
		if next[name] = m.sources[name]; next[name] == nil {
			next[name] = &source{Source: s}
		}
	}
	for name, s := range m.sources {
		if next[name] == nil {
			s.Close()
		}
	}
	m.sources = next
}

// Close closes all connections.
func (m *Monitor) Close() { m.SetSources(nil) }

func (m *Monitor) names() []string { return slices.Sorted(maps.Keys(m.sources)) }

// Poll reads each source once. It returns an error only if there are sources and all of them fail.
func (m *Monitor) Poll(ctx context.Context) error {
	names := m.names()
	slots := make(chan struct{}, parallelReads)
	var reads sync.WaitGroup
	for n, name := range names {
		s := m.sources[name]
		slots <- struct{}{}
		reads.Go(func() {
			defer func() { <-slots }()
			var reading inspect.Traffic
			if reading, s.err = s.Read(ctx); s.err == nil {
				s.add(&reading)
			}
			if n >= keptConnections {
				s.Close()
			}
		})
	}
	reads.Wait()
	if len(names) == 0 || slices.ContainsFunc(names, func(name string) bool { return m.sources[name].err == nil }) {
		return nil
	}
	return fmt.Errorf("no proxy or agent can be read: %s: %w", names[0], m.sources[names[0]].err)
}

// Report returns the figures as of the last Poll.
func (m *Monitor) Report(now time.Time, f Filter) Report {
	r := Report{Time: now, Incomplete: []Gap{}}
	sums := tables{routes: table{}, services: table{}, tcp: table{}}
	for _, name := range m.names() {
		s := m.sources[name]
		if gap := s.gap(); gap != "" {
			r.Incomplete = append(r.Incomplete, Gap{Source: name, Message: gap})
		}
		if s.err == nil && len(s.steps) > 0 {
			sums.addWindow(&s.window)
			r.Sources++
			r.WindowSeconds = max(r.WindowSeconds, s.length().Round(time.Millisecond).Seconds())
		}
	}
	if !f.NoRoutes {
		r.Routes = sums.routes.requestRows(f)
	}
	if !f.NoServices {
		r.Services, r.TCP = sums.services.requestRows(f), sums.tcp.connectionRows(f)
	}
	return r
}

// gap returns the reason why the figures omit traffic of the source, or "".
func (s *source) gap() string {
	switch {
	case errors.Is(s.err, inspect.ErrNoPage):
		return "runs a version without aetherctl top; upgrade it"
	case s.err != nil:
		return fmt.Sprintf("unreachable: %.300s", s.err)
	case len(s.steps) == 0:
		return "has just started recording"
	case s.last.Full:
		return "has reached its limit on series, so some routes or callers are missing"
	}
	return ""
}
