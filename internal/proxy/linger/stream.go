package linger

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"aether.io/aether/internal/proxy/envoyadmin"
)

// This file finds the TCP streams of a Gateway that Envoy may cut, at the end of a drain or at the idle timeout. Envoy
// closes them normally, so their clients would take partial data for complete.

// stallInterval is added to searchInterval for each of Envoy's sockets, because a search visits them all.
const stallInterval = time.Millisecond

// streamPorts holds the ports whose connections all belong to TCP proxies without TLS termination. It is safe for
// concurrent use.
type streamPorts struct {
	mu       sync.Mutex
	isStream map[uint16]bool
}

// NotePort tells the Closer whether a listener only forwards bytes. It does not block.
func (c *Closer) NotePort(port uint16, forwardsBytes bool) {
	p := &c.streams
	p.mu.Lock()
	defer p.mu.Unlock()
	was, known := p.isStream[port]
	p.isStream[port] = forwardsBytes && (was || !known) // the connections of an earlier listener may be draining
}

func (p *streamPorts) has(port uint16) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.isStream[port]
}

func (p *streamPorts) isEmpty() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return !slices.Contains(slices.Collect(maps.Values(p.isStream)), true)
}

// holdStalled holds the streams whose data waits for a receiver, because they count as idle.
func (c *Closer) holdStalled(ctx context.Context) (again time.Time) {
	if c.streams.isEmpty() {
		return time.Now().Add(searchInterval)
	}
	list, err := c.envoy.List(ctx)
	c.report(ctx, err)
	again = time.Now().Add(searchInterval + time.Duration(list.Count)*stallInterval)
	stalled := slices.DeleteFunc(list.Sockets, func(s envoyadmin.Socket) bool {
		return s.Unsent+s.Unread == 0 || min(s.SentAgo, s.ReceivedAgo) < silence.Milliseconds() || !c.streams.has(s.Port)
	})
	err = c.hold(ctx, stalled, terms{until: again.Add(searchPeriod)})
	c.report(ctx, err)
	return again
}
