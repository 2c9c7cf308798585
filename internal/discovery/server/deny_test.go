package server_test

import (
	"testing"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	discoveryv1 "aether.io/aether/api/discovery/v1"
	"aether.io/aether/internal/discovery"
	"aether.io/aether/internal/discovery/server"
	"aether.io/aether/internal/identity/deny"
	"aether.io/aether/internal/identity/svid"
	"aether.io/aether/internal/model/fleet"
)

func TestDeniedClientIsDisconnectedAndRejected(t *testing.T) {
	for _, kind := range []deny.Kind{deny.SPIFFEID, deny.PodUID, deny.Serial} {
		t.Run(string(kind), func(t *testing.T) {
			r := newRig(t, func(c *server.Config) { c.Workloads = echoCaller{} })
			cert := r.ca.leaf(edgeID, "e1")
			join := func() *client {
				c := r.open(cert)
				c.send(subscribeMessage("e1", func(s *discoveryv1.Subscribe) { s.Scope = discovery.ScopeToProto(edge(t)) }))
				return c
			}
			open := join()
			open.snapshot()
			r.join("p1").snapshot()
			conn := r.dial(cert)
			defer conn.Close()
			unary := discoveryv1.NewDiscoveryClient(conn)
			if _, err := unary.IssueWorkload(t.Context(), &discoveryv1.IssueWorkloadRequest{}); status.Code(err) != codes.Aborted {
				t.Fatalf("before the denial: %v, want the handler's error", err)
			}

			value := map[deny.Kind]string{deny.SPIFFEID: edgeID, deny.PodUID: "e1-uid", deny.Serial: svid.Serial(cert.Leaf)}[kind]
			r.s.SetDenials(deny.NewList(deny.Target{Kind: kind, Value: value}))
			_, closed := open.end()
			_, reopened := join().Recv()
			_, issue := unary.IssueWorkload(t.Context(), &discoveryv1.IssueWorkloadRequest{})
			_, report := unary.ReportWorkload(t.Context(), &discoveryv1.ReportWorkloadRequest{})
			for call, err := range map[string]error{"the open stream": closed, "a new stream": reopened, "IssueWorkload": issue, "ReportWorkload": report} {
				if status.Code(err) != codes.PermissionDenied || !discovery.IsDenied(err) {
					t.Errorf("%s: %v, want a denial", call, err)
				}
			}
			r.log.wait(t, "stream ended", value+" is on the denial list")
			r.until("only the denied client to disconnect", func(ps []fleet.Proxy) bool {
				return len(ps) == 2 && !ps[0].Connected && ps[1].ID == "p1" && ps[1].Connected
			})

			r.s.SetDenials(deny.List{})
			join().snapshot()
		})
	}
}
