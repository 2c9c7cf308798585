// Package linger closes some of Envoy's client connections in stages, as RFC 9112, 9.6 describes (ADR 0100).
//
// Envoy closes a socket once the kernel has taken the last byte. If the client sends more, the kernel resets the
// connection and drops the data that is still on its way. That happens to an upload that gets an early response,
// and to an HTTP/2 download on a drained connection. A Closer gets duplicates of such sockets beforehand, and
// leaves them alone until Envoy has closed its own. It then discards their input until the client closes too.
// A TCP stream that Envoy has cut is reset instead.
package linger

import (
	"context"
	"errors"
	"log/slog"
	"net/http"
	"sync/atomic"
	"syscall"
	"time"

	"golang.org/x/sync/errgroup"
	"golang.org/x/time/rate"

	"aether.io/aether/internal/envoy/bootstrap"
	"aether.io/aether/internal/envoy/wire"
	"aether.io/aether/internal/process/inspect"
	"aether.io/aether/internal/process/logkey"
	"aether.io/aether/internal/process/run"
	"aether.io/aether/internal/proxy/envoyadmin"
)

// Config configures a Closer. All fields are required.
type Config struct {
	AdminSocket string // Envoy's; the Closer's own sockets are next to it
	Mesh        bool   // Envoy belongs to a node agent
	Log         *slog.Logger
}

// Closer gives connections a lingering close. Its methods are safe for concurrent use.
type Closer struct {
	c        Config
	admin    *envoyadmin.Client
	envoy    envoyadmin.SocketClient
	held     *table
	uploads  chan upload // from the HTTP handlers to holdUploads, unbuffered
	draining drainState
	streams  streamPorts
	seen     map[uint64]bool // the cookies of the last search; only holdOld uses it
	pending  atomic.Int64    // the sockets in their lingering close
	warning  rate.Sometimes

	yieldedAt atomic.Pointer[time.Time]
	yielded   run.Broadcast
}

// New returns a Closer. Call Run to start it.
func New(c Config) *Closer {
	return &Closer{
		c: c, admin: envoyadmin.New(c.AdminSocket), envoy: envoyadmin.NewSocketClient(bootstrap.ShedSocket(c.AdminSocket)),
		held: newTable(), uploads: make(chan upload), draining: drainState{begun: run.NewSignal()}, warning: rate.Sometimes{Interval: time.Minute},
		streams: streamPorts{isStream: map[uint16]bool{}},
	}
}

// Run serves Envoy until ctx is done, and then closes all duplicates. It logs failures instead of returning them,
// because Envoy works without it.
func (c *Closer) Run(ctx context.Context) error {
	defer c.admin.Close()
	defer c.envoy.Close()
	defer c.held.clear()
	mux := http.NewServeMux()
	mux.HandleFunc("POST "+wire.LingerPath, c.serveUpload)
	mux.HandleFunc("GET "+drainPath, func(http.ResponseWriter, *http.Request) { c.ExpectDrain() })
	var g errgroup.Group
	g.Go(func() error { return inspect.Serve(ctx, c.c.Log, bootstrap.LingerSocket(c.c.AdminSocket), mux) })
	g.Go(func() error { return run.Loop(ctx, nil, c.receive) })
	g.Go(func() error { return c.holdUploads(ctx) })
	g.Go(func() error { return run.Loop(ctx, c.draining.begun, c.holdDraining) })
	g.Go(func() error { return c.watch(ctx) })
	if c.c.Mesh {
		g.Go(func() error { return run.Loop(ctx, nil, c.holdOld) })
	} else {
		g.Go(func() error { return run.Loop(ctx, nil, c.holdStalled) })
	}
	return g.Wait()
}

// Pending returns the number of sockets that the Closer keeps open.
func (c *Closer) Pending() int { return len(c.held.attached()) + int(c.pending.Load()) }

// receive stores the duplicates that Envoy sends. It returns when to try again after a failure.
func (c *Closer) receive(ctx context.Context) time.Time {
	err := receiveSockets(ctx, bootstrap.ShareSocket(c.c.AdminSocket), c.held.attach)
	c.report(ctx, err)
	return time.Now().Add(time.Second)
}

// hold gets duplicates of the sockets that have none.
func (c *Closer) hold(ctx context.Context, sockets []envoyadmin.Socket, t terms) error {
	missing, limitErr := c.held.expect(sockets, t)
	err := c.envoy.Share(ctx, missing)
	return errors.Join(err, limitErr)
}

func (c *Closer) report(ctx context.Context, err error) {
	exited := errors.Is(err, envoyadmin.ErrAbsent) || errors.Is(err, syscall.ECONNRESET)
	if err == nil || ctx.Err() != nil || exited {
		return
	}
	c.warning.Do(func() {
		c.c.Log.Warn("cannot close Envoy's connections in stages, so a client that is still sending can get a reset instead of its response", logkey.Error, err)
	})
}
