package ingress

import (
	"context"
	"errors"
	"fmt"
	"time"

	"aether.io/aether/internal/process/run"
	"aether.io/aether/test/bench/rig"
)

// Add creates the objects of a host on the idle server, and returns the time until the host is live. The host's Secret
// is created beforehand.
func (s *Server) Add(ctx context.Context, h Host) (time.Duration, error) {
	if err := s.createSecret(ctx, h); err != nil {
		return 0, err
	}
	if err := s.AwaitIdle(ctx); err != nil {
		return 0, err
	}
	objects, created, began := s.objects(h), make(chan error, 1), time.Now()
	go func() {
		created <- s.rig.API.CreateAll(ctx, len(objects), func(i int) rig.Object { return objects[i] })
	}()
	err := s.awaitLive(ctx, h)
	took := time.Since(began)
	if err := errors.Join(<-created, err); err != nil {
		return 0, err
	}
	return took, s.AwaitIdle(ctx)
}

// awaitAll waits until every host is live.
func (s *Server) awaitAll(ctx context.Context, hosts []Host) error {
	// One client polls during the start, which leaves the CPU to the server.
	if err := s.awaitLive(ctx, hosts[0]); err != nil {
		return err
	}
	return rig.Each(ctx, len(hosts), func(ctx context.Context, i int) error { return s.awaitLive(ctx, hosts[i]) })
}

// awaitLive waits for a host's first 200 response. A host with its own certificate must give it over HTTPS, with that
// certificate. The pauses between attempts add up to 2% to the time.
func (s *Server) awaitLive(ctx context.Context, h Host) error {
	var c *connection
	defer func() { c.close() }()
	for began := time.Now(); ; {
		var err error
		if c == nil {
			c, err = s.connect(ctx, h, h.OwnCertificate())
		}
		if err == nil {
			if err = c.get(); err == nil {
				return nil
			}
		}
		// A TLS connection keeps the listener that its handshake selected.
		if !errors.Is(err, errStatus) || h.OwnCertificate() {
			c.close()
			c = nil
		}
		waited := time.Since(began)
		if waited > waitTimeout {
			return fmt.Errorf("%s is not live after %s: %w", h.Name, waitTimeout, err)
		}
		if err := run.Sleep(ctx, max(500*time.Microsecond, waited/50)); err != nil {
			return err
		}
	}
}
