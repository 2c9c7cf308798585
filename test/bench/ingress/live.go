package ingress

import (
	"context"
	"errors"
	"fmt"
	"time"

	"aether.io/aether/internal/process/run"
	"aether.io/aether/test/bench/rig"
)

// Addition holds the times that were measured for a new host.
type Addition struct {
	Live     time.Duration // until the host was live
	Endpoint time.Duration // the slowest endpoint change meanwhile; 0 if there was none
}

// Add creates the objects of a host on the idle server, and waits until the host is live. The host's Secret is created beforehand.
func (s *Server) Add(ctx context.Context, h Host) (took Addition, err error) {
	if err := s.createSecret(ctx, h); err != nil {
		return took, err
	}
	if err := s.AwaitIdle(ctx); err != nil {
		return took, err
	}
	add := func() (err error) {
		took.Live, err = s.timeHost(ctx, h)
		return err
	}
	if s.ChangeEndpoints && h.OwnCertificate() {
		took.Endpoint, err = s.changeEndpointsDuring(ctx, add)
	} else {
		err = add()
	}
	if err != nil {
		return took, err
	}
	return took, s.AwaitIdle(ctx)
}

// timeHost creates the objects of a host, and returns the time until it is live with every protocol.
func (s *Server) timeHost(ctx context.Context, h Host) (time.Duration, error) {
	objects, created, began := s.objects(h), make(chan error, 1), time.Now()
	go func() {
		created <- s.rig.API.CreateAll(ctx, len(objects), func(i int) rig.Object { return objects[i] })
	}()
	err := s.awaitLive(ctx, h)
	if err == nil {
		err = s.awaitHTTP3(ctx, h, began)
	}
	took := time.Since(began)
	return took, errors.Join(<-created, err)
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
// certificate.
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
		if stopped := pause(ctx, began); stopped != nil {
			return fmt.Errorf("%s is not live: %w: %w", h.Name, stopped, err)
		}
	}
}

// pause separates two attempts, and adds up to 2% to the time since began. It fails after waitTimeout.
func pause(ctx context.Context, began time.Time) error {
	waited := time.Since(began)
	if waited > waitTimeout {
		return fmt.Errorf("timed out after %s", waitTimeout)
	}
	return run.Sleep(ctx, max(500*time.Microsecond, waited/50))
}
