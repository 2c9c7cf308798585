package roster

import (
	"context"
	"errors"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	discoveryv1 "aether.io/aether/api/discovery/v1"
	"aether.io/aether/internal/model/fleet"
	"aether.io/aether/internal/process/logkey"
)

var errExpired = errors.New("the caller's certificate has expired")

// Serve handles the Roster RPC for an authenticated caller. It sends updates until ctx is done, the
// caller's certificate expires or a root is retired. The errors are gRPC statuses.
func (r *Roster) Serve(ctx context.Context, caller fleet.Peer, req *discoveryv1.RosterRequest, rpc grpc.ServerStreamingServer[discoveryv1.RosterUpdate]) error {
	// Only a controller's own certificate has its SPIFFE ID and names no pod.
	if caller.Identity != r.c.ID.String() || caller.ID != "" {
		r.c.Log.Warn("roster request denied: the caller is not a controller", logkey.Identity, caller.Identity, logkey.Addr, caller.Addr)
		return status.Error(codes.PermissionDenied, "permission denied")
	}
	if req.GetReplica() != r.c.Name {
		return status.Errorf(codes.NotFound, "the address belongs to replica %s", r.c.Name)
	}
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	defer time.AfterFunc(time.Until(caller.NotAfter), func() { cancel(errExpired) }).Stop()
	roots := r.c.CA.Roots()
	defer start(ctx, func(ctx context.Context) { r.watchRoots(ctx, roots, cancel) })()
	// A caller that stops reading blocks Send until this handler returns, so the handler does not wait.
	go func() { cancel(r.send(ctx, rpc)) }()
	<-ctx.Done()
	return status.Error(codes.Unavailable, context.Cause(ctx).Error())
}

// send sends an update after each change, but at most one per interval. It returns when ctx is done or
// the stream fails.
func (r *Roster) send(ctx context.Context, rpc grpc.ServerStreamingServer[discoveryv1.RosterUpdate]) error {
	next, clientsChanged, stop := r.c.Clients.Reports()
	defer stop()
	var sent <-chan struct{} // identifies the findings that were sent last
	for {
		trustChanged := r.c.CA.Changed()
		m := encodeReport(next())
		m.Trust = encodeTrust(r.c.CA.Trust())
		// Read the findings after the clients, so that no ACK arrives before the entry that led to it.
		findings, findingsChanged := r.c.Quarantine.Findings()
		if findingsChanged != sent {
			var err error
			if m.Quarantine, err = encodeFindings(findings); err != nil {
				return err
			}
			sent = findingsChanged
		}
		if err := rpc.Send(m); err != nil {
			return err
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(r.c.Interval):
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-clientsChanged:
		case <-trustChanged:
		case <-findingsChanged:
		}
	}
}
