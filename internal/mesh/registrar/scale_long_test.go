//go:build long

package registrar_test

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/spiffe/go-spiffe/v2/spiffeid"

	discoveryv1 "aether.io/aether/api/discovery/v1"
	"aether.io/aether/internal/discovery"
	"aether.io/aether/internal/discovery/dial"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/model/scope"
	"aether.io/aether/test/framework/controller"
	"aether.io/aether/test/framework/largemesh"
	"aether.io/aether/test/framework/wait"
)

// TestLongScale prints the registrar's results of "make bench BENCHFLAGS='-only scale'", on lines that
// start with "result: ". It asserts that each agent gets exactly the changed record, but no time.
func TestLongScale(t *testing.T) {
	const agents, changes = 500, 20
	for _, mesh := range []largemesh.Mesh{{Services: 100, Pods: 1000}, {Services: 1000, Pods: 10_000}} {
		t.Run(fmt.Sprint(mesh.Pods, " pods"), func(t *testing.T) {
			ca, backend := controller.New(t), make(script)
			r := startReplica(t, ca, loopback(t), backend)
			backend <- resource.Delta{Changed: mesh.Records()}
			wait.Contains(t, "200 OK", r.readiness)
			received := make(chan int, agents)
			expect := func(records int) {
				t.Helper()
				select {
				case got := <-received:
					if got != records {
						t.Fatalf("an agent received %d records, want %d", got, records)
					}
				case <-time.After(timeout):
					t.Fatal("an agent received no snapshot")
				}
			}
			for i := range agents {
				simulateAgent(t, ca, r, fmt.Sprint("agent-", i), received)
				expect(mesh.Services + mesh.Pods)
			}
			var took []time.Duration
			for i := range changes { // back to back, so that the registrar's batching delay applies
				s := mesh.Service(i)
				s.Ports[0].Endpoints[0].Ready = false
				at := time.Now()
				backend <- resource.Delta{Changed: []*resource.Resource{largemesh.Record(s.GetNamespace()+"/"+s.GetName(), s)}}
				for range agents {
					expect(1)
				}
				took = append(took, time.Since(at).Round(100*time.Microsecond))
			}
			slices.Sort(took)
			t.Logf("result: one change to the last of %d agents, %d Services, %d pods: median %v, maximum %v (target: 250ms)",
				agents, mesh.Services, mesh.Pods, took[changes/2], took[changes-1])
		})
	}
}

// simulateAgent subscribes with its own SVID and connection. It acknowledges each snapshot and reports its
// number of records. It stores none, because 500 copies of the mesh would slow the registrar's process.
func simulateAgent(t *testing.T, ca *controller.Controller, r *replica, pod string, received chan<- int) {
	t.Helper()
	id := newIdentity(t, ca, agentID, pod)
	endpoint, err := dial.ParseEndpoint("https://" + r.GRPCAddress)
	if err != nil {
		t.Fatal(err)
	}
	conn, err := dial.New(endpoint, id.ClientTLSFor(id.Current(), spiffeid.RequireFromString(registrarID)), nil)
	if err != nil {
		t.Fatal(err)
	}
	background(t, func(ctx context.Context) error {
		defer conn.Close()
		if err := acknowledgeAll(ctx, discoveryv1.NewDiscoveryClient(conn), pod, received); ctx.Err() == nil {
			return fmt.Errorf("%s: %w", pod, err)
		}
		return nil
	})
}

func acknowledgeAll(ctx context.Context, client discoveryv1.DiscoveryClient, pod string, received chan<- int) error {
	stream, err := client.Stream(ctx)
	if err != nil {
		return err
	}
	err = stream.Send(&discoveryv1.ClientMessage{Message: &discoveryv1.ClientMessage_Subscribe{Subscribe: &discoveryv1.Subscribe{
		NodeId: pod, WireVersion: discovery.WireVersion, Scope: discovery.ScopeToProto(scope.Registry()),
	}}})
	for records := 0; err == nil; {
		var m *discoveryv1.ServerMessage
		m, err = stream.Recv()
		s := m.GetSnapshot()
		if records += len(s.GetResources()); !s.GetLast() {
			continue
		}
		err = stream.Send(&discoveryv1.ClientMessage{Message: &discoveryv1.ClientMessage_Ack{Ack: &discoveryv1.Ack{Version: s.GetVersion(), Nonce: s.GetNonce()}}})
		select {
		case received <- records:
			records = 0
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return err
}
