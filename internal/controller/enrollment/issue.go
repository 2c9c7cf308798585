package enrollment

import (
	"context"
	"errors"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	corev1 "k8s.io/api/core/v1"

	discoveryv1 "aether.io/aether/api/discovery/v1"
	"aether.io/aether/internal/identity/svid"
	"aether.io/aether/internal/model/fleet"
	"aether.io/aether/internal/process/logkey"
)

// Issue handles the IssueWorkload RPC. The SVID has no pod extension, so no discovery server accepts it.
func (s *Service) Issue(ctx context.Context, caller fleet.Peer, req *discoveryv1.IssueWorkloadRequest) (resp *discoveryv1.IssueWorkloadResponse, err error) {
	err = s.handle(ctx, "IssueWorkload", caller, req.GetPod(), func(pod *corev1.Pod) error {
		if s.c.SPIRE {
			return status.Error(codes.FailedPrecondition, "SPIRE issues the SVIDs of this mesh; replace the agent with one that has --spire-enabled")
		}
		id, err := s.identityOf(pod)
		if err != nil {
			return err
		}
		key, err := svid.ParseCSR(req.GetCsrDer())
		if err != nil {
			return status.Errorf(codes.InvalidArgument, "csr_der: %v", err)
		}
		issued, err := s.c.CA.Sign(ctx, svid.Request{ID: id, PublicKey: key})
		switch {
		case errors.Is(err, svid.ErrUnusable), err != nil && ctx.Err() != nil:
			return status.Error(codes.Unavailable, err.Error())
		case err != nil:
			return status.Error(codes.Internal, err.Error())
		}
		s.logFor(caller, req.GetPod()).InfoContext(ctx, "workload SVID issued",
			logkey.Identity, id.String(), logkey.Serial, issued.Serial, logkey.NotAfter, issued.NotAfter, logkey.KeyID, issued.KeyID)
		resp = &discoveryv1.IssueWorkloadResponse{SvidChainDer: issued.Chain}
		return nil
	})
	return resp, err
}
