package enrollment

import (
	"context"
	"slices"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	corev1 "k8s.io/api/core/v1"

	discoveryv1 "aether.io/aether/api/discovery/v1"
	"aether.io/aether/internal/model/fleet"
	"aether.io/aether/internal/model/mesh"
)

// Warn handles the WarnWorkload RPC. It accepts only known reasons, because they become metric labels.
func (s *Service) Warn(ctx context.Context, caller fleet.Peer, req *discoveryv1.WarnWorkloadRequest) (*discoveryv1.WarnWorkloadResponse, error) {
	err := s.handle(ctx, "WarnWorkload", caller, req.GetPod(), func(pod *corev1.Pod) error {
		if !slices.Contains(mesh.WarningReasons(), req.GetReason()) {
			return status.Errorf(codes.InvalidArgument, "reason must be one of %v", mesh.WarningReasons())
		}
		s.c.Warn(reference(pod), req.GetReason(), truncate(req.GetMessage(), mesh.MaxConditionMessage))
		return nil
	})
	if err != nil {
		return nil, err
	}
	return &discoveryv1.WarnWorkloadResponse{}, nil
}

func reference(pod *corev1.Pod) corev1.ObjectReference {
	return corev1.ObjectReference{APIVersion: "v1", Kind: "Pod", Namespace: pod.Namespace, Name: pod.Name, UID: pod.UID}
}
