// Package lostpeer resets Envoy's connections whose peer has stopped answering, as after the loss of a node (ADR 0103).
// Linux sends no keepalive probes while data is unacknowledged, and retransmits for about 15 minutes. This package
// applies a socket's total keepalive time to that case too.
//
// TCP_USER_TIMEOUT cannot do that, because it also closes a connection whose receiver is alive but not reading.
package lostpeer

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"syscall"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"aether.io/aether/internal/envoy/bootstrap"
	"aether.io/aether/internal/process/logkey"
	"aether.io/aether/internal/process/run"
	"aether.io/aether/internal/proxy/envoyadmin"
)

// interval is the time between two searches. With wire.QuickKeepalive, a peer is given up within 30 s.
const interval = 3 * time.Second

// Config configures a Closer. All fields but Mesh are required.
type Config struct {
	AdminSocket string // Envoy's
	Mesh        bool   // Envoy serves a node. A Gateway keeps the connections of its clients, whose networks may be unreliable.
	Log         *slog.Logger
	Registerer  prometheus.Registerer
}

// Closer resets the connections to lost peers.
type Closer struct {
	c       Config
	envoy   envoyadmin.SocketClient
	closed  prometheus.Counter
	failure run.LastError // only Run uses it
}

// New returns a Closer. Call Run to start it.
func New(c Config) (*Closer, error) {
	closed := prometheus.NewCounter(prometheus.CounterOpts{
		Name: "aether_envoy_lost_connections_total", Help: "Connections of Envoy that were reset because their peer had stopped answering.",
	})
	return &Closer{c: c, envoy: envoyadmin.NewSocketClient(bootstrap.ShedSocket(c.AdminSocket)), closed: closed}, c.Registerer.Register(closed)
}

// Run searches for lost peers until ctx is done.
func (c *Closer) Run(ctx context.Context) error {
	defer c.envoy.Close()
	return run.Loop(ctx, nil, func(ctx context.Context) time.Time {
		err := c.closeLost(ctx)
		if ctx.Err() == nil {
			c.report(err)
		}
		return run.NextTick(interval)
	})
}

func (c *Closer) closeLost(ctx context.Context) error {
	lost, err := c.find(ctx)
	if err != nil {
		return err
	}
	closed, err := c.envoy.Abort(ctx, lost)
	c.closed.Add(float64(closed))
	if closed > 0 {
		c.c.Log.Info("reset connections whose peer stopped answering", logkey.Count, closed, logkey.Addr, lost[0].Peer)
	}
	return err
}

func (c *Closer) find(ctx context.Context) ([]envoyadmin.Socket, error) {
	lost, err := c.envoy.Lost(ctx)
	if err != nil || len(lost) == 0 || c.c.Mesh {
		return lost, err
	}
	all, err := c.envoy.List(ctx)
	if err != nil {
		return nil, err
	}
	return slices.DeleteFunc(lost, func(s envoyadmin.Socket) bool { return slices.Contains(all.Ports, s.Port) }), nil
}

// report ignores an Envoy that is absent or busy, which the liveness check covers.
func (c *Closer) report(err error) {
	exited := errors.Is(err, envoyadmin.ErrAbsent) || errors.Is(err, syscall.ECONNRESET)
	if exited || errors.Is(err, context.DeadlineExceeded) {
		return
	}
	isNew := c.failure.Changed(err)
	if isNew && err != nil {
		c.c.Log.Warn("cannot reset connections to lost peers, so they can stay open for 15 minutes", logkey.Error, err)
	}
}
