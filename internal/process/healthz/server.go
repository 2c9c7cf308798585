// Package healthz serves a pod's health and metrics ports, and aggregates readiness checks.
//
// Anyone on the network can reach these ports. The server therefore limits connections in total and
// per address, times out slow requests, and rejects request bodies.
package healthz

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"time"

	"aether.io/aether/internal/process/connlimit"
	"aether.io/aether/internal/process/logkey"
)

// Limits for each port.
const (
	maxConnections = 512
	maxPerAddress  = 32 // package connlimit keeps other peers from locking out the kubelet
	maxHeader      = 16 << 10
	headerTimeout  = 5 * time.Second
	idleTimeout    = time.Minute
)

// ValidateAddress returns an error unless address is host:port, where host is empty or an IP address.
func ValidateAddress(address string) error {
	host, _, err := net.SplitHostPort(address)
	if err != nil {
		return fmt.Errorf("%q is not host:port", address)
	}
	if host != "" && net.ParseIP(host) == nil {
		return fmt.Errorf("%q: the host is not an IP address", address)
	}
	if _, err := net.ResolveTCPAddr("tcp", address); err != nil {
		return fmt.Errorf("%q: %w", address, err)
	}
	return nil
}

// Serve serves h on address until ctx is done. It then cancels in-flight requests and closes their
// connections.
func Serve(ctx context.Context, log *slog.Logger, address string, h http.Handler) error {
	var lc net.ListenConfig
	l, err := lc.Listen(ctx, "tcp", address)
	if err != nil {
		return fmt.Errorf("listen on %s: %w", address, err)
	}
	return serve(ctx, log, l, h)
}

func serve(ctx context.Context, log *slog.Logger, l net.Listener, h http.Handler) error {
	srv := &http.Server{
		Handler: rejectBodies(h), ReadHeaderTimeout: headerTimeout, IdleTimeout: idleTimeout, MaxHeaderBytes: maxHeader,
		BaseContext: func(net.Listener) context.Context { return ctx },
		ErrorLog:    slog.NewLogLogger(log.Handler(), slog.LevelDebug), // peers must not be able to flood the log
	}
	served := make(chan error, 1)
	go func() { served <- srv.Serve(connlimit.New(l, maxConnections, maxPerAddress)) }()
	log.Debug("listening", logkey.Addr, l.Addr().String())
	select {
	case err := <-served:
		return fmt.Errorf("serve %s: %w", l.Addr(), err)
	case <-ctx.Done():
		_ = srv.Close()
		if err := <-served; !errors.Is(err, http.ErrServerClosed) {
			return fmt.Errorf("serve %s: %w", l.Addr(), err)
		}
		return ctx.Err()
	}
}

// rejectBodies rejects requests with a body, which no handler on these ports needs.
func rejectBodies(h http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.ContentLength != 0 {
			w.Header().Set("Connection", "close")
			http.Error(w, "request body not allowed", http.StatusRequestEntityTooLarge)
			return
		}
		h.ServeHTTP(w, r)
	})
}
