// Package pressure watches the memory and the connections of an Envoy. It includes the kernel's socket buffers,
// which cgroup v2 charges to the container and Envoy does not count (ADR 0041). The caller lists and closes the
// sockets. Listing is expensive, so it is rare until the node's totals have grown enough that a limit could be exceeded.
package pressure

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"aether.io/aether/internal/process/logkey"
	"aether.io/aether/internal/process/run"
)

const (
	// Bounds of the time between two checks.
	minInterval = 25 * time.Millisecond
	maxInterval = time.Second
	// shedInterval applies instead after a limit was exceeded. It lets Envoy free the closed connections.
	shedInterval = 5 * time.Millisecond
	// heapTimeout keeps an Envoy that is busy with its configuration from delaying the other checks.
	heapTimeout = 250 * time.Millisecond
	// unseenDivisor gives the part of the remaining memory by which the heap may have grown before Envoy is asked for it.
	unseenDivisor = 4
)

// Config configures a Monitor. All fields are required.
type Config struct {
	Limits Limits
	Heap   func(context.Context) (allocated, resident int64, err error) // in bytes
	// Relieve completes a Usage that has only Heap and Cached, and closes connections to free its Excess.
	Relieve    func(context.Context, Usage) (Usage, error)
	Shrink     func(context.Context) error // makes slow transfers hold less, without ending any
	Refresh    time.Duration               // the longest time between two calls of Relieve
	Log        *slog.Logger
	Registerer prometheus.Registerer
}

// Monitor keeps an Envoy within its limits.
type Monitor struct {
	c                     Config
	kernel, ratio, failed prometheus.Gauge
	shrink                run.Signal

	// Only Run uses the fields below.
	node       node
	allocated  int64 // the result of node.allocated before now.heap was read
	now        gauges
	cached     int64  // see Usage
	lowest     gauges // the minimum of each gauge since measured was taken
	measured   Usage
	measuredAt time.Time // zero after a failure
	failure    run.LastError
}

// New returns a Monitor. Call Run to start it.
func New(c Config) (*Monitor, error) {
	var errs []error
	gauge := func(name, help string) prometheus.Gauge {
		g := prometheus.NewGauge(prometheus.GaugeOpts{Name: name, Help: help})
		errs = append(errs, c.Registerer.Register(g))
		return g
	}
	m := &Monitor{
		c:      c,
		node:   newNode(),
		shrink: run.NewSignal(),
		kernel: gauge("aether_envoy_socket_memory_bytes", "Kernel memory of Envoy's TCP sockets."),
		ratio:  gauge("aether_envoy_connection_memory_ratio", "Memory of Envoy's connections, as a fraction of the amount at which some are closed."),
		failed: gauge("aether_envoy_shedding_failed", "1 while Envoy's sockets cannot be measured or closed, otherwise 0."),
	}
	return m, errors.Join(errs...)
}

// Run enforces the limits until ctx is done.
func (m *Monitor) Run(ctx context.Context) error {
	defer m.node.close()
	var shrinker sync.WaitGroup
	defer shrinker.Wait()
	shrinker.Go(func() { m.shrinkOnDemand(ctx) })
	return run.Loop(ctx, nil, func(ctx context.Context) time.Time {
		began := time.Now()
		wait, err := m.check(ctx)
		if ctx.Err() == nil {
			m.report(err)
		}
		if m.c.Limits.isTight(m.measured) {
			m.shrink.Send()
		}
		if wait < 0 {
			return time.Now().Add(shedInterval)
		}
		return time.Now().Add(max(min(wait-time.Since(began), run.UntilTick(maxInterval)), minInterval))
	})
}

// shrinkOnDemand runs beside the checks until ctx is done, because a busy Envoy must not delay them.
func (m *Monitor) shrinkOnDemand(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-m.shrink:
		}
		err := m.c.Shrink(ctx)
		if err != nil {
			m.c.Log.Debug("shrink the buffers of slow transfers", logkey.Error, err)
		}
		_ = run.Sleep(ctx, maxInterval) // the loop checks ctx
	}
}

// check returns how long no limit can be exceeded.
func (m *Monitor) check(ctx context.Context) (time.Duration, error) {
	if err := m.readKernel(); err != nil {
		return maxInterval, err
	}
	fresh := time.Since(m.measuredAt) < m.c.Refresh
	if m.c.Limits.Memory > 0 {
		allocated := m.node.allocated()
		if wait := m.safeWithoutHeap(allocated); wait >= minInterval && fresh {
			return wait, nil
		}
		m.readHeap(ctx, allocated)
		if err := m.readKernel(); err != nil { // Envoy may have been slow to answer
			return maxInterval, err
		}
	}
	if wait := m.c.Limits.SafeFor(m.bound()); wait >= 0 && fresh {
		return wait, nil
	}
	usage, err := m.c.Relieve(ctx, Usage{Heap: m.now.heap, Cached: m.cached})
	m.measured, m.lowest = usage, m.now
	if err != nil {
		m.measuredAt = time.Time{}
		return maxInterval, err
	}
	m.measuredAt = time.Now()
	return m.c.Limits.SafeFor(usage), nil
}

// safeWithoutHeap returns how long no limit can be exceeded, even if Envoy has filled its free heap and got every page
// that the node has allocated since the heap was read. It returns 0 if Envoy should be asked instead.
func (m *Monitor) safeWithoutHeap(allocated int64) time.Duration {
	if m.allocated == 0 || allocated < m.allocated {
		return 0
	}
	u := m.bound()
	unseen := u.Cached + allocated - m.allocated
	if unseen > (m.c.Limits.share(u)-u.Heaviest)/unseenDivisor {
		return 0
	}
	u.Heap += unseen
	u.Heaviest += unseen
	return m.c.Limits.SafeFor(u)
}

// readHeap keeps the last values while Envoy does not answer.
func (m *Monitor) readHeap(ctx context.Context, allocated int64) {
	ctx, cancel := context.WithTimeout(ctx, heapTimeout)
	defer cancel()
	heap, resident, err := m.c.Heap(ctx)
	if err != nil {
		return
	}
	m.now.heap, m.cached, m.allocated = heap, max(0, resident-heap), allocated
	m.lowest.heap = min(m.lowest.heap, heap)
}

func (m *Monitor) readKernel() error {
	kernel, sockets, err := m.node.tcp()
	if err != nil {
		return err
	}
	m.now.kernel, m.now.sockets = kernel, sockets
	m.lowest.kernel, m.lowest.sockets = min(m.lowest.kernel, kernel), min(m.lowest.sockets, sockets)
	return nil
}

// bound assumes that all growth since the last measurement belongs to the heaviest connections.
func (m *Monitor) bound() Usage {
	u, kernel, sockets := m.measured, m.now.kernel-m.lowest.kernel, m.now.sockets-m.lowest.sockets
	kernel += sockets * SocketSize
	return Usage{
		Heap: m.now.heap, Cached: m.cached, Kernel: u.Kernel + kernel, Heaviest: u.Heaviest + kernel + m.now.heap - m.lowest.heap,
		Connections: u.Connections + sockets, Sockets: u.Sockets + sockets,
	}
}

func (m *Monitor) report(err error) {
	m.kernel.Set(float64(m.measured.Kernel))
	if share := m.c.Limits.share(m.measured); share > 0 {
		m.ratio.Set(float64(m.measured.Heaviest) / float64(share))
	}
	isNew := m.failure.Changed(err)
	if err == nil {
		m.failed.Set(0)
		return
	}
	m.failed.Set(1)
	if isNew {
		m.c.Log.Error("cannot shed Envoy's heaviest connections, so an overload would affect all of them", logkey.Error, err)
	}
}
