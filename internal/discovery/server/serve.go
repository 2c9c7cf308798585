package server

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"sync"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/keepalive"

	discoveryv1 "aether.io/aether/api/discovery/v1"
	"aether.io/aether/internal/discovery"
	"aether.io/aether/internal/discovery/listen"
	"aether.io/aether/internal/process/connlimit"
)

const (
	// A proxy needs one connection, and a second during a handover. Connections that present no
	// certificate are closed when the handshake times out.
	maxConnections = 20000
	maxPerAddress  = 1024
	maxHeaders     = 8 << 10          // bytes per header list
	maxPerConn     = 4                // concurrent streams per connection; a client needs one
	maxPerAgent    = 64               // the same with Config.Workloads, because pods start concurrently
	maxIdle        = time.Minute      // how long a connection without streams stays open
	keepaliveTime  = 30 * time.Second // idle time before the server sends a keepalive ping
	keepaliveReply = 10 * time.Second
	minKeepalive   = 10 * time.Second // minimum interval allowed between client pings
	shutdownGrace  = 3 * time.Second
)

// ErrInsecure is returned unless a TLS configuration requires TLS 1.3, verifies mandatory client
// certificates against an explicit CA pool, and disables session resumption. A resumed session could
// outlive the certificates that established it.
var ErrInsecure = errors.New("stream listener requires mutual TLS 1.3 without session resumption")

// Serve serves streams on lis until ctx is done, then sends Goodbye to all clients and returns nil. It
// always closes lis and may be called only once. Each handshake runs in its own goroutine with a
// timeout. conf, and every result of its GetConfigForClient, must meet the requirements described at
// ErrInsecure.
func (s *Server) Serve(ctx context.Context, lis net.Listener, conf *tls.Config) error {
	conf, err := enforceMutualTLS(conf)
	if err != nil {
		_ = lis.Close()
		return err
	}
	perConn := uint32(maxPerConn)
	desc := discoveryv1.Discovery_ServiceDesc
	desc.Methods = nil
	if s.cfg.Workloads != nil {
		perConn, desc.Methods = maxPerAgent, workloadMethods()
	}
	options := []grpc.ServerOption{
		grpc.Creds(credentials.NewTLS(conf)),
		grpc.ReadBufferSize(0), // TLS already buffers reads, so this saves 32 KiB for each connection
		grpc.ConnectionTimeout(s.cfg.Handshake),
		grpc.MaxRecvMsgSize(discovery.MaxMessage),
		grpc.MaxHeaderListSize(maxHeaders),
		grpc.MaxConcurrentStreams(perConn),
		// MaxConnectionAge forces a client to use a new connection after Goodbye. It does not end
		// streams, which have their own age limit.
		grpc.KeepaliveParams(keepalive.ServerParameters{
			Time: keepaliveTime, Timeout: keepaliveReply, MaxConnectionIdle: maxIdle, MaxConnectionAge: s.cfg.MaxConnectionAge,
		}),
		grpc.KeepaliveEnforcementPolicy(keepalive.EnforcementPolicy{MinTime: minKeepalive, PermitWithoutStream: true}),
	}
	if s.cfg.Calls != nil {
		options = append(options, grpc.StatsHandler(s.cfg.Calls))
	}
	g := grpc.NewServer(options...)
	g.RegisterService(&desc, s)

	inner, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	running.Go(func() { s.recheckLoop(inner) })
	running.Go(func() {
		<-inner.Done()
		s.stop()
	})
	err = listen.Serve(ctx, g, connlimit.New(lis, maxConnections, maxPerAddress), shutdownGrace)
	cancel()
	running.Wait()
	return err
}

// enforceMutualTLS validates conf and returns a copy that also validates each per-client
// configuration.
func enforceMutualTLS(conf *tls.Config) (*tls.Config, error) {
	if !isMutualTLS(conf) {
		return nil, ErrInsecure
	}
	conf = conf.Clone()
	pick := conf.GetConfigForClient
	if pick == nil {
		return conf, nil
	}
	conf.GetConfigForClient = func(hello *tls.ClientHelloInfo) (*tls.Config, error) {
		c, err := pick(hello)
		if err == nil && c != nil && !isMutualTLS(c) {
			return nil, ErrInsecure
		}
		return c, err
	}
	return conf, nil
}

// isMutualTLS reports whether c is secure enough for the stream listener. ClientCAs must be set,
// because crypto/tls otherwise trusts the system roots.
func isMutualTLS(c *tls.Config) bool {
	return c != nil && c.MinVersion >= tls.VersionTLS13 && c.ClientAuth == tls.RequireAndVerifyClientCert &&
		c.ClientCAs != nil && c.SessionTicketsDisabled && !c.InsecureSkipVerify
}
