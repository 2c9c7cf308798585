package xds

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strconv"
	"time"

	discoveryv3 "github.com/envoyproxy/go-control-plane/envoy/service/discovery/v3"
	"golang.org/x/sync/errgroup"
	"google.golang.org/grpc"
	"google.golang.org/grpc/keepalive"

	"aether.io/aether/internal/process/logkey"
	"aether.io/aether/internal/process/unixsocket"
	"aether.io/aether/internal/proxy/xds/delta"
	"aether.io/aether/internal/proxy/xds/lastgood"
)

// maxRequest limits a request from Envoy, in bytes. It is large because a reconnecting Envoy lists all
// its resources.
const maxRequest = 64 << 20

// Run opens the socket, restores the last known good configuration and serves until ctx is done. Call
// it once. After it returns, Envoy keeps its current configuration.
//
// It runs an event loop that owns all protocol state, a poller that queries the kernel and Envoy's
// admin API, and a gRPC server. Each stream has two goroutines that pass messages to and from the
// loop.
func (s *Server) Run(ctx context.Context) (err error) {
	defer close(s.stopped)
	restored := false
	defer func() {
		if !restored {
			close(s.restored)
		}
	}()
	sock, err := unixsocket.Listen(s.cfg.Socket)
	if err != nil {
		return fmt.Errorf("local xDS server: %w", err)
	}
	defer func() { err = errors.Join(err, sock.Release()) }()

	tracker := delta.New(strconv.FormatInt(time.Now().UnixNano(), 36))
	tracker.DeferRequests = s.cfg.DeferRequests
	tracker.CopyBudget = int64(s.cfg.MemoryLimit / 4)
	store, err := s.restore(ctx, tracker)
	if err != nil {
		return fmt.Errorf("local xDS server: %w", err)
	}
	if store != nil {
		defer func() { err = errors.Join(err, store.Close()) }()
	}
	restored = true
	close(s.restored)

	l := newLoop(s, tracker, store)
	g := grpc.NewServer(grpc.MaxRecvMsgSize(maxRequest), grpc.MaxConcurrentStreams(16),
		grpc.ConnectionTimeout(10*time.Second),
		// Allow keepalive pings at any rate. By default, gRPC disconnects a client that pings more
		// than once in 5 minutes.
		grpc.KeepaliveEnforcementPolicy(keepalive.EnforcementPolicy{MinTime: time.Nanosecond, PermitWithoutStream: true}))
	discoveryv3.RegisterAggregatedDiscoveryServiceServer(g, service{Server: s})
	if s.cfg.Register != nil {
		s.cfg.Register(g)
	}
	parts, ctx := errgroup.WithContext(ctx)
	parts.Go(func() error {
		l.run(ctx)
		g.Stop()
		return nil
	})
	parts.Go(func() error {
		s.poll(ctx, l.polls, l.results)
		return nil
	})
	parts.Go(func() error {
		if err := g.Serve(sock); err != nil && !errors.Is(err, grpc.ErrServerStopped) {
			return fmt.Errorf("local xDS server: serve %s: %w", s.cfg.Socket, err)
		}
		return nil
	})
	return parts.Wait() //nolint:wrapcheck // wrapped above
}

// restore loads the last known good configuration into tracker and s.image. It returns a nil store if
// persistence is off.
func (s *Server) restore(ctx context.Context, tracker *delta.Tracker) (*lastgood.Store, error) {
	if s.cfg.StateDir == "" {
		return nil, nil //nolint:nilnil // the store is optional
	}
	store, im, lost, err := lastgood.Open(s.cfg.StateDir)
	if err != nil {
		return nil, err //nolint:wrapcheck // the error already has context
	}
	store.Compress = s.cfg.CompressState
	if lost > 0 {
		s.log.LogAttrs(ctx, slog.LevelWarn, "discarded damaged data at the end of the last known good configuration file",
			slog.Int64(logkey.Count, lost), slog.String(logkey.Path, s.cfg.StateDir))
	}
	s.met.lastGood.Set(float64(store.Size()))
	if im.IsZero() {
		return store, nil
	}
	tracker.Restore(im)
	tracker.Truncated = lost > 0
	s.mu.Lock()
	s.image = im
	s.observed.Version, s.observed.Refused = im.Version, tracker.Rejected()
	s.mesh.update(im, slices.Collect(maps.Keys(im.Resources)))
	s.observed.Mesh = s.mesh.trust()
	s.mu.Unlock()
	s.met.setExpiry(s.Observed().Mesh.NotAfter)
	s.log.LogAttrs(ctx, slog.LevelInfo, "restored the last known good configuration",
		slog.String(logkey.Version, im.Version), slog.Int(logkey.Count, len(im.Resources)))
	return store, nil
}
