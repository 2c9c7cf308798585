package bootstrap

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/keepalive"
	"google.golang.org/grpc/stats"
	"google.golang.org/grpc/status"

	discoveryv1 "aether.io/aether/api/discovery/v1"
	"aether.io/aether/internal/discovery/listen"
	"aether.io/aether/internal/process/connlimit"
)

const (
	// A pod needs one short-lived connection, which uses about 50 KiB of memory.
	maxConnections = 2048
	maxPerAddress  = 128
	maxRequest     = 64 << 10        // bytes per message
	maxHeaders     = 8 << 10         // bytes per header list
	maxStreams     = 4               // concurrent streams per connection
	shutdownGrace  = 3 * time.Second // time for in-flight requests to finish at shutdown
)

// ErrInsecure is returned for a TLS configuration that allows versions below 1.3.
var ErrInsecure = errors.New("bootstrap listener requires TLS 1.3")

// Serve serves requests on lis until ctx is done, then returns nil. It always closes lis. Each
// handshake runs in its own goroutine and times out after Limits.Handshake.
func (s *Server) Serve(ctx context.Context, lis net.Listener, conf *tls.Config) error {
	if conf == nil || conf.MinVersion < tls.VersionTLS13 {
		_ = lis.Close()
		return ErrInsecure
	}
	options := []grpc.ServerOption{
		grpc.Creds(credentials.NewTLS(conf)),
		grpc.ReadBufferSize(0), // TLS already buffers reads, so this saves 32 KiB for each connection
		grpc.ConnectionTimeout(s.cfg.Limits.Handshake),
		grpc.MaxRecvMsgSize(maxRequest),
		grpc.MaxHeaderListSize(maxHeaders),
		grpc.MaxConcurrentStreams(maxStreams),
		// A client needs only one request, so limit the connection age. This also disconnects clients
		// that never finish sending a request, for which no handler or RPC timeout has started.
		grpc.KeepaliveParams(keepalive.ServerParameters{
			MaxConnectionIdle: s.cfg.Limits.Connection, MaxConnectionAge: s.cfg.Limits.Connection, MaxConnectionAgeGrace: s.cfg.Limits.RPC,
		}),
		grpc.StatsHandler(unhandled{s}),
	}
	if s.cfg.Calls != nil {
		options = append(options, grpc.StatsHandler(s.cfg.Calls))
	}
	g := grpc.NewServer(options...)
	desc := discoveryv1.Discovery_ServiceDesc
	desc.Streams = nil // do not expose the Stream RPC on this listener
	g.RegisterService(&desc, s)

	return listen.Serve(ctx, g, connlimit.New(lis, maxConnections, maxPerAddress), shutdownGrace)
}

// unhandled audits requests that gRPC rejects before they reach the handler.
type unhandled struct{ s *Server }

// TagRPC implements stats.Handler.
func (unhandled) TagRPC(ctx context.Context, _ *stats.RPCTagInfo) context.Context {
	return context.WithValue(ctx, callKey{}, newCall(ctx))
}

// HandleRPC implements stats.Handler.
func (u unhandled) HandleRPC(ctx context.Context, st stats.RPCStats) {
	end, ok := st.(*stats.End)
	c := callOf(ctx)
	if !ok || c.handled || end.Error == nil {
		return
	}
	e := Entry{Time: u.s.cfg.Now(), Result: Rejected, Addr: c.addr}
	switch status.Code(end.Error) {
	case codes.ResourceExhausted:
		e.Reason = ReasonTooLarge
	case codes.Internal:
		e.Reason = ReasonMalformed
	default:
		return // the client disconnected or called an unknown method
	}
	u.s.audit.record(ctx, c.source, e)
}

// TagConn implements stats.Handler.
func (unhandled) TagConn(ctx context.Context, _ *stats.ConnTagInfo) context.Context { return ctx }

// HandleConn implements stats.Handler.
func (unhandled) HandleConn(context.Context, stats.ConnStats) {}
