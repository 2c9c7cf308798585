// Package shed closes the heaviest connections of a Gateway's Envoy before its memory runs out (ADR 0041).
// Envoy by itself can reset only HTTP/2 streams, or refuse the requests of all clients alike.
package shed

import (
	"context"
	"errors"
	"log/slog"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"aether.io/aether/internal/envoy/bootstrap"
	"aether.io/aether/internal/proxy/envoyadmin"
	"aether.io/aether/internal/proxy/pressure"
)

const (
	// shareFactor gives the connections two thirds of the memory that Envoy has to spare.
	shareFactor = 2

	refresh   = 10 * time.Second
	warnEvery = time.Minute
)

// Config configures a Shedder. All fields are required.
type Config struct {
	Limits     bootstrap.Limits
	Socket     string                                                       // see bootstrap.ShedSocket
	Heap       func(context.Context) (allocated, resident int64, err error) // in bytes
	SetRuntime func(ctx context.Context, key, value string) error           // see envoyadmin.Client
	Yield      func()                                                       // see linger.Closer
	Log        *slog.Logger
	Registerer prometheus.Registerer
}

// Shedder keeps a Gateway's Envoy within its memory limit.
type Shedder struct {
	limits  pressure.Limits
	envoy   envoyadmin.SocketClient
	monitor *pressure.Monitor
	yield   func()
	log     *slog.Logger
	closed  prometheus.Counter

	// Only Run uses the fields below.
	uploads uploads
	streams streamResets
	warned  time.Time
}

// New returns a Shedder. Call Run to start it.
func New(c Config) (*Shedder, error) {
	s := &Shedder{
		limits: pressure.Limits{Memory: c.Limits.Memory, Heap: c.Limits.Heap, ShareFactor: shareFactor},
		envoy:  envoyadmin.NewSocketClient(c.Socket), yield: c.Yield, log: c.Log, streams: streamResets{setRuntime: c.SetRuntime},
		closed: prometheus.NewCounter(prometheus.CounterOpts{
			Name: "aether_proxy_shed_connections_total", Help: "Connections that the proxy closed to keep Envoy within its memory limit.",
		}),
	}
	var err error
	s.monitor, err = pressure.New(pressure.Config{
		Limits: s.limits, Heap: c.Heap, Relieve: s.relieve, Shrink: s.envoy.ShrinkBacklogs, Refresh: refresh, Log: c.Log, Registerer: c.Registerer,
	})
	if err != nil {
		return nil, err
	}
	return s, c.Registerer.Register(s.closed)
}

// Run sheds connections until ctx is done.
func (s *Shedder) Run(ctx context.Context) error {
	defer s.envoy.Close()
	return s.monitor.Run(ctx)
}

func (s *Shedder) relieve(ctx context.Context, u pressure.Usage) (pressure.Usage, error) {
	list, err := s.envoy.List(ctx)
	if errors.Is(err, envoyadmin.ErrAbsent) { // its workers have not started
		return u, nil
	}
	if err != nil {
		return u, err
	}
	s.uploads = s.uploads.next(list)
	candidates := weigh(list.Sockets, s.uploads)
	candidates = fitToHeap(candidates, u.Heap, list.Count)
	u.Kernel = list.Memory + list.Count*pressure.SocketSize
	u.Heaviest = total(candidates, u.Heap)

	chosen, remaining := choose(candidates, s.limits.Excess(u).Memory, s.streams.areTooSlow(s.limits, u))
	if len(chosen) > 0 {
		s.yield()
	}
	closed, err := s.envoy.Abort(ctx, chosen)
	s.closed.Add(float64(closed))
	streamErr := s.streams.free(ctx, u.Heap, remaining)
	if (closed > 0 || remaining > 0) && time.Since(s.warned) > warnEvery {
		s.warned = time.Now()
		s.log.Warn("closing the heaviest connections, because Envoy is short of memory; add replicas or raise its memory limit")
	}
	return u, errors.Join(err, streamErr)
}
