package server

import (
	"context"
	"fmt"

	"aether.io/aether/internal/identity/deny"
	"aether.io/aether/internal/model/fleet"
	"aether.io/aether/internal/process/logkey"
)

// SetDenials replaces the denial list without blocking. The server closes the streams of denied clients
// and rejects their further requests. Until the first call, no client is denied.
func (s *Server) SetDenials(list deny.List) {
	s.denials.Store(&list)
	s.Recheck()
}

// checkDenials returns errListed if the peer is on the denial list.
func (s *Server) checkDenials(p fleet.Peer) error {
	list := s.denials.Load()
	if list == nil {
		return nil
	}
	if target, denied := list.Match(deny.Client{Identity: p.Identity, PodUID: p.PodUID, Serial: p.Serial}); denied {
		return fmt.Errorf("%s is %w", target, errListed)
	}
	return nil
}

// workloadCaller identifies the caller of a workload RPC and checks it against the denial list. Its
// errors are gRPC statuses.
func (s *Server) workloadCaller(ctx context.Context) (fleet.Peer, error) {
	caller, err := s.identify(ctx)
	if err != nil {
		return caller, statusOf(err).Err()
	}
	if err := s.checkDenials(caller); err != nil {
		s.deniedLog.Do(func() {
			s.cfg.Log.WarnContext(ctx, "workload request rejected", logkey.Addr, caller.Addr, logkey.Identity, caller.Identity, logkey.NodeID, caller.ID, logkey.Error, err)
		})
		return caller, statusOf(err).Err()
	}
	return caller, nil
}
