package server

import (
	"context"
	"slices"
	"strings"

	"google.golang.org/grpc"

	discoveryv1 "aether.io/aether/api/discovery/v1"
	"aether.io/aether/internal/model/fleet"
)

// Workloads handles the unary RPCs of agents. The server authenticates the caller, and Workloads must
// authorize it. Errors are gRPC statuses and are sent to the caller.
type Workloads interface {
	Issue(ctx context.Context, caller fleet.Peer, req *discoveryv1.IssueWorkloadRequest) (*discoveryv1.IssueWorkloadResponse, error)
	Report(ctx context.Context, caller fleet.Peer, req *discoveryv1.ReportWorkloadRequest) (*discoveryv1.ReportWorkloadResponse, error)
	Warn(ctx context.Context, caller fleet.Peer, req *discoveryv1.WarnWorkloadRequest) (*discoveryv1.WarnWorkloadResponse, error)
}

// workloadMethods returns the descriptions of the RPCs that Workloads handles.
func workloadMethods() []grpc.MethodDesc {
	return slices.DeleteFunc(slices.Clone(discoveryv1.Discovery_ServiceDesc.Methods), func(m grpc.MethodDesc) bool {
		return !strings.HasSuffix(m.MethodName, "Workload")
	})
}

// IssueWorkload implements discoveryv1.DiscoveryServer. Serve exposes it only if Config.Workloads is set.
func (s *Server) IssueWorkload(ctx context.Context, req *discoveryv1.IssueWorkloadRequest) (*discoveryv1.IssueWorkloadResponse, error) {
	caller, err := s.workloadCaller(ctx)
	if err != nil {
		return nil, err
	}
	return s.cfg.Workloads.Issue(ctx, caller, req)
}

// ReportWorkload implements discoveryv1.DiscoveryServer. Serve exposes it only if Config.Workloads is set.
func (s *Server) ReportWorkload(ctx context.Context, req *discoveryv1.ReportWorkloadRequest) (*discoveryv1.ReportWorkloadResponse, error) {
	caller, err := s.workloadCaller(ctx)
	if err != nil {
		return nil, err
	}
	return s.cfg.Workloads.Report(ctx, caller, req)
}

// WarnWorkload implements discoveryv1.DiscoveryServer. Serve exposes it only if Config.Workloads is set.
func (s *Server) WarnWorkload(ctx context.Context, req *discoveryv1.WarnWorkloadRequest) (*discoveryv1.WarnWorkloadResponse, error) {
	caller, err := s.workloadCaller(ctx)
	if err != nil {
		return nil, err
	}
	return s.cfg.Workloads.Warn(ctx, caller, req)
}
