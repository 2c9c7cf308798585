package enrollment

import (
	"context"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	corev1 "k8s.io/api/core/v1"

	discoveryv1 "aether.io/aether/api/discovery/v1"
	"aether.io/aether/internal/kube/agentpod"
	"aether.io/aether/internal/model/fleet"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/process/logkey"
)

// Successors predicts whether a terminating agent is replaced, and reports when it must stop.
type Successors interface {
	// NoSuccessor returns why no agent will replace the given one, or "" if one will or may.
	NoSuccessor(ctx context.Context, agent fleet.Peer) (string, error)
	// DrainEnded reports whether the agent's pod is gone, or its grace period is over.
	DrainEnded(ctx context.Context, agent fleet.Peer) (bool, error)
}

// reportTermination answers an agent whose pod is terminating. The agent asks about either its drain or its successor.
func (s *Service) reportTermination(ctx context.Context, caller fleet.Peer, drain bool) (_ *discoveryv1.ReportWorkloadResponse, err error) {
	defer func() { s.requests.WithLabelValues("ReportWorkload", status.Code(err).String()).Inc() }()
	if err := s.limit(caller); err != nil {
		return nil, err
	}
	if !s.isAgent(caller) {
		return nil, errNotAgent
	}
	if drain && s.c.Successors != nil {
		return s.checkDrain(ctx, caller)
	}
	if s.c.Successors == nil || s.isRemoving() { // a removal cleans the nodes itself
		return &discoveryv1.ReportWorkloadResponse{}, nil
	}
	reason, err := s.c.Successors.NoSuccessor(ctx, caller)
	if err != nil {
		s.c.Log.WarnContext(ctx, "cannot check whether a terminating agent is replaced", logkey.Node, caller.Node, logkey.Error, err)
		return nil, status.Error(codes.Unavailable, err.Error())
	}
	return &discoveryv1.ReportWorkloadResponse{NoSuccessor: reason}, nil
}

// checkDrain answers from the cache while the drain continues, because every draining agent asks every few seconds.
// The API server confirms the end, so that a stale cache cuts no connections.
func (s *Service) checkDrain(ctx context.Context, caller fleet.Peer) (*discoveryv1.ReportWorkloadResponse, error) {
	pod, cached := s.c.Objects.Object(object.Key{Kind: object.Pod, Namespace: s.c.Policy.ReleaseNamespace, Name: caller.ID}).(*corev1.Pod)
	if cached && !agentpod.DrainEnded(pod, time.Now()) {
		return &discoveryv1.ReportWorkloadResponse{}, nil
	}
	ended, err := s.c.Successors.DrainEnded(ctx, caller)
	if err != nil {
		s.c.Log.WarnContext(ctx, "cannot check whether the drain of an agent has ended", logkey.Node, caller.Node, logkey.Error, err)
		return nil, status.Error(codes.Unavailable, err.Error())
	}
	return &discoveryv1.ReportWorkloadResponse{DrainEnded: ended}, nil
}
