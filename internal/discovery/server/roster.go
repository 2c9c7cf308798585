package server

import (
	"context"

	"google.golang.org/grpc"

	discoveryv1 "aether.io/aether/api/discovery/v1"
	"aether.io/aether/internal/model/fleet"
)

// Roster handles the RPC of other controller replicas. The server authenticates the caller, and Roster
// must authorize it. Serve must return when ctx is done. Its errors are sent to the caller.
type Roster interface {
	Serve(ctx context.Context, caller fleet.Peer, req *discoveryv1.RosterRequest, rpc grpc.ServerStreamingServer[discoveryv1.RosterUpdate]) error
}

// Roster implements discoveryv1.DiscoveryServer.
func (s *Server) Roster(req *discoveryv1.RosterRequest, rpc grpc.ServerStreamingServer[discoveryv1.RosterUpdate]) error {
	if s.cfg.Roster == nil {
		return s.UnimplementedDiscoveryServer.Roster(req, rpc)
	}
	caller, err := s.identify(rpc.Context())
	if err != nil {
		return statusOf(err).Err()
	}
	ctx, cancel := context.WithCancelCause(rpc.Context())
	defer cancel(nil)
	go func() { // exits when the call ends
		select {
		case <-s.stopped:
			cancel(errStopping)
		case <-ctx.Done():
		}
	}()
	return s.cfg.Roster.Serve(ctx, caller, req, rpc)
}
