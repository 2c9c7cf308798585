package direct

import (
	"errors"
	"slices"
	"sync"
	"syscall"
	"time"

	"golang.org/x/time/rate"
	"k8s.io/utils/lru"

	"aether.io/aether/internal/mesh/sockdiag"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/process/logkey"
)

const (
	maxMetered         = 4096  // open connections per pod, and as many closed ones
	maxClosedPerSecond = 10000 // The kernel drops the reports of further sockets.
)

// meter counts the bytes of the connections that skip Envoy, when they end. The agent learns separately that a connection
// skips Envoy and that it has ended, in either order. It is safe for concurrent use.
type meter struct {
	reader *sockdiag.ClosedReader
	stop   chan struct{}
	done   chan struct{}
	totals traffic

	mu     sync.Mutex // makes the use of both caches one step
	open   *lru.Cache // from sockdiag.Connection to Destination
	closed *lru.Cache // from sockdiag.Connection to sockdiag.Closed
}

// setMeter starts or stops the meter. The caller holds mu. A failure affects only metrics.
func (t *Tracker) setMeter(on bool) {
	switch m := t.meter.Load(); {
	case m != nil && !on:
		t.meter.Store(nil)
		close(m.stop)
		m.reader.Close()
		<-m.done
	case m == nil && on:
		reader, err := sockdiag.OpenClosedReader(t.c.Pod)
		if err != nil {
			t.warnOfBytes(err)
			return
		}
		m = &meter{reader: reader, stop: make(chan struct{}), done: make(chan struct{}), open: lru.New(maxMetered), closed: lru.New(maxMetered)}
		t.meter.Store(m)
		go t.readClosed(m)
	}
}

// readClosed returns when the meter is stopped or its reader fails.
func (t *Tracker) readClosed(m *meter) {
	defer close(m.done)
	limit := rate.NewLimiter(maxClosedPerSecond, maxClosedPerSecond)
	reserved := mesh.ReservedPorts()
	for {
		select {
		case <-m.stop:
			return
		case <-time.After(limit.Reserve().Delay()):
		}
		list, err := m.reader.Read()
		if err != nil && t.meter.Load() == m {
			t.warnOfBytes(err)
		}
		if err != nil && !errors.Is(err, syscall.ENOBUFS) {
			return
		}
		for _, c := range list {
			if !slices.Contains(reserved, c.Local.Port()) && !slices.Contains(reserved, c.Remote.Port()) {
				m.end(c)
			}
		}
	}
}

func (t *Tracker) warnOfBytes(err error) {
	t.meterWarnings.Do(func() { t.c.Log.Warn("the pod's metrics lack bytes of outside connections", logkey.Error, err) })
}

// Meter counts the bytes of a connection for a host, if [Spec.CountBytes] is set. It does not wait for I/O.
func (t *Tracker) Meter(c sockdiag.Connection, host string) {
	if m := t.meter.Load(); m != nil {
		m.begin(c, Destination{Host: host, Port: c.Remote.Port()})
	}
}

// Bytes returns the totals of the connections that were passed to Meter and have ended. It does not wait for I/O.
func (t *Tracker) Bytes() []Count {
	m := t.meter.Load()
	if m == nil {
		return nil
	}
	m.totals.expire(nil, time.Now())
	return m.totals.list()
}

func (m *meter) begin(c sockdiag.Connection, to Destination) {
	m.mu.Lock()
	defer m.mu.Unlock()
	closed, hasEnded := m.closed.Get(c)
	if !hasEnded {
		m.open.Add(c, to)
		return
	}
	m.closed.Remove(c)
	m.count(closed.(sockdiag.Closed), to)
}

func (m *meter) end(c sockdiag.Closed) {
	m.mu.Lock()
	defer m.mu.Unlock()
	to, hasBegun := m.open.Get(c.Connection)
	if !hasBegun {
		m.closed.Add(c.Connection, c)
		return
	}
	m.open.Remove(c.Connection)
	m.count(c, to.(Destination))
}

func (m *meter) count(c sockdiag.Closed, to Destination) {
	m.totals.add(Count{Destination: to, Sent: c.Sent, Received: c.Received}, time.Now())
}
