package server_test

import (
	"context"
	"testing"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	discoveryv1 "aether.io/aether/api/discovery/v1"
	"aether.io/aether/internal/discovery"
	"aether.io/aether/internal/discovery/server"
	"aether.io/aether/internal/model/fleet"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/model/scope"
)

const (
	agentID     = "spiffe://cluster.local/ns/aether-system/sa/aether-agent"
	registrarID = "spiffe://cluster.local/ns/aether-system/sa/aether-registrar"
	workloadID  = "spiffe://cluster.local/ns/shop/sa/cart"
)

func TestAgentScopes(t *testing.T) {
	own, _ := scope.Node("node-1") // the node in every SVID of the rig
	other, _ := scope.Node("node-2")
	colliding, _ := scope.Gateway("aether-system", "aether")
	rigs := map[bool]*rig{}
	for _, mesh := range []bool{false, true} {
		rigs[mesh] = newRig(t, func(c *server.Config) {
			rule := c.Authorizer.(server.Rule)
			rule.Mesh = mesh
			c.Authorizer = rule
		})
		rigs[mesh].cache.Publish(map[scope.Scope]resource.Delta{scope.Mesh(): {}, scope.Registry(): {}, other: {}, colliding: {}}, resource.Watermark{})
		rigs[mesh].gws.set("aether-system/aether", "agent")
	}
	for name, c := range map[string]struct {
		mesh    bool
		id, pod string
		scope   scope.Scope
		want    codes.Code
	}{
		"an agent, Mesh":                        {true, agentID, "p", scope.Mesh(), codes.OK},
		"an agent, its node":                    {true, agentID, "p", own, codes.OK},
		"an agent, another node":                {true, agentID, "p", other, codes.PermissionDenied},
		"an agent, Registry":                    {true, agentID, "p", scope.Registry(), codes.PermissionDenied},
		"an agent, the shared pool":             {true, agentID, "p", pool, codes.PermissionDenied},
		"an agent, Mesh while it is disabled":   {false, agentID, "p", scope.Mesh(), codes.PermissionDenied},
		"an agent, its node while disabled":     {false, agentID, "p", own, codes.PermissionDenied},
		"a Gateway with the agents' account":    {true, agentID, "p", colliding, codes.PermissionDenied},
		"that Gateway without the mesh":         {false, agentID, "p", colliding, codes.OK},
		"the registrar, Mesh":                   {true, registrarID, "p", scope.Mesh(), codes.PermissionDenied},
		"the registrar, Trust":                  {true, registrarID, "p", scope.Trust(), codes.OK},
		"the registrar, Trust while disabled":   {false, registrarID, "p", scope.Trust(), codes.PermissionDenied},
		"an agent, Trust":                       {true, agentID, "p", scope.Trust(), codes.PermissionDenied},
		"a proxy, Trust":                        {true, poolID, "p", scope.Trust(), codes.PermissionDenied},
		"a proxy, Mesh":                         {true, poolID, "p", scope.Mesh(), codes.PermissionDenied},
		"a proxy, its node":                     {true, poolID, "p", own, codes.PermissionDenied},
		"a workload SVID, Mesh":                 {true, workloadID, "", scope.Mesh(), codes.PermissionDenied},
		"a workload SVID with a Gateway's name": {true, edgeID, "", edge(t), codes.PermissionDenied},
	} {
		t.Run(name, func(t *testing.T) {
			r := rigs[c.mesh]
			stream := r.open(r.ca.leaf(c.id, c.pod))
			defer stream.close()
			stream.send(subscribeMessage(c.pod, func(m *discoveryv1.Subscribe) { m.Scope = discovery.ScopeToProto(c.scope) }))
			if _, err := stream.Recv(); status.Code(err) != c.want {
				t.Errorf("%v, want %s", err, c.want)
			}
		})
	}
}

// echoCaller fails every request with the caller's identity and node.
type echoCaller struct{}

func (echoCaller) Issue(_ context.Context, p fleet.Peer, _ *discoveryv1.IssueWorkloadRequest) (*discoveryv1.IssueWorkloadResponse, error) {
	return nil, status.Error(codes.Aborted, p.Identity+" "+p.Node)
}

func (echoCaller) Warn(context.Context, fleet.Peer, *discoveryv1.WarnWorkloadRequest) (*discoveryv1.WarnWorkloadResponse, error) {
	return &discoveryv1.WarnWorkloadResponse{}, nil
}

func (echoCaller) Report(_ context.Context, p fleet.Peer, _ *discoveryv1.ReportWorkloadRequest) (*discoveryv1.ReportWorkloadResponse, error) {
	return nil, status.Error(codes.Aborted, p.Identity+" "+p.Node)
}

func TestUnaryRPCs(t *testing.T) {
	for name, c := range map[string]struct {
		workloads server.Workloads
		skew      time.Duration
		want      codes.Code
	}{
		"without a handler":                   {nil, 0, codes.Unimplemented},
		"with a handler":                      {echoCaller{}, 0, codes.Aborted},
		"the SVID expired on open connection": {echoCaller{}, 2 * time.Hour, codes.Unauthenticated},
	} {
		t.Run(name, func(t *testing.T) {
			r := newRig(t, func(cfg *server.Config) {
				cfg.Workloads, cfg.Now = c.workloads, func() time.Time { return time.Now().Add(c.skew) }
			})
			conn := r.dial(r.ca.leaf(agentID, "p"))
			defer conn.Close()
			client := discoveryv1.NewDiscoveryClient(conn)
			_, issue := client.IssueWorkload(t.Context(), &discoveryv1.IssueWorkloadRequest{})
			_, report := client.ReportWorkload(t.Context(), &discoveryv1.ReportWorkloadRequest{})
			for _, err := range []error{issue, report} {
				if st := status.Convert(err); st.Code() != c.want || c.want == codes.Aborted && st.Message() != agentID+" node-1" {
					t.Errorf("%v, want %s", err, c.want)
				}
			}
			if _, err := client.Bootstrap(t.Context(), &discoveryv1.BootstrapRequest{}); status.Code(err) != codes.Unimplemented {
				t.Errorf("Bootstrap: %v, want Unimplemented", err)
			}
		})
	}
}
